//! Limits the concurrent requests for each kind of object, so that a webhook that hangs delays only
//! its own kind in its own namespace.

use evenkeel_kube::{KubeCluster, shared::objects::Objects};
use evenkeel_port::util::lock;
use std::{
    collections::HashMap,
    ops::Deref,
    sync::{Arc, Mutex, Weak},
};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

const MAX_PER_NAMESPACE: usize = 8;
const MAX_PER_KIND: usize = 32;

pub(super) struct Lanes {
    pub pods: Lane,
    pub secrets: Lane,
    pub budgets: Lane,
    pub statuses: Lane,
    pub leases: Lane,
    pub deployments: Lane,
    /// Reads and access reviews, which no webhook can delay.
    pub reviews: Lane,
}

impl Lanes {
    pub fn new(cluster: &Arc<KubeCluster>) -> Self {
        let lane = || Lane {
            objects: Objects::with_limit(cluster.clone(), MAX_PER_KIND),
            namespaces: Mutex::default(),
        };
        Self {
            pods: lane(),
            secrets: lane(),
            budgets: lane(),
            statuses: lane(),
            leases: lane(),
            deployments: lane(),
            reviews: lane(),
        }
    }
}

/// The client for one kind of object.
pub(super) struct Lane {
    objects: Objects,
    namespaces: Mutex<HashMap<String, Weak<Semaphore>>>,
}

impl Lane {
    /// Waits until a request in `namespace` may be sent.
    pub async fn turn(&self, namespace: &str) -> Turn<'_> {
        let limit = {
            let mut namespaces = lock(&self.namespaces);
            let known = namespaces.get(namespace).and_then(Weak::upgrade);
            known.unwrap_or_else(|| {
                let limit = Arc::new(Semaphore::new(MAX_PER_NAMESPACE));
                namespaces.retain(|_, limit| limit.strong_count() > 0);
                namespaces.insert(namespace.to_owned(), Arc::downgrade(&limit));
                limit
            })
        };
        Turn {
            objects: &self.objects,
            _permit: limit.acquire_owned().await.ok(),
        }
    }
}

/// A namespace's use of a [`Lane`].
pub(super) struct Turn<'a> {
    objects: &'a Objects,
    _permit: Option<OwnedSemaphorePermit>,
}

impl Deref for Turn<'_> {
    type Target = Objects;

    fn deref(&self) -> &Objects {
        self.objects
    }
}
