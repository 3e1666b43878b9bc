//! The admission webhook, which turns the eviction of a worker into a drain.
//!
//! Every operator answers it from the API server's state alone. The leader also keeps its
//! configuration up to date, and checks that the API server can reach it.

mod budgets;

mod eviction;
mod identity;
mod registration;
mod server;

use self::identity::Identity;
use crate::{installation::Installation, resource::Key};
use evenkeel_kube::{KubeCluster, shared::objects::Objects};
use std::{collections::BTreeSet, sync::Arc};
use tokio::{net::TcpListener, sync::watch};

/// The result of the leader's latest check of the webhook.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) enum Health {
    #[default]
    Unknown,
    /// Why the API server does not get an answer.
    Failing(String),
    /// The API server asks the webhook about the workers of these Fleets.
    Working(BTreeSet<Key>),
}

impl Health {
    /// Returns whether the webhook protects a Fleet, or `None` if that is not known yet.
    pub fn of(&self, fleet: &Key) -> Option<Result<(), &str>> {
        match self {
            Self::Unknown => None,
            Self::Failing(error) => Some(Err(error)),
            Self::Working(fleets) => fleets.contains(fleet).then_some(Ok(())),
        }
    }
}

pub(super) struct Webhook {
    /// A client of its own, so that no other request delays an answer.
    objects: Objects,
    /// The operator's namespace.
    namespace: String,
    identity: watch::Sender<Identity>,
    installation: Arc<Installation>,
    /// The Fleets that the operator runs, once it has listed them.
    pub fleets: watch::Sender<Option<BTreeSet<Key>>>,
    pub health: watch::Sender<Health>,
}

impl Webhook {
    /// Loads or generates the certificate for `listener`.
    pub async fn new(
        cluster: Arc<KubeCluster>,
        listener: &TcpListener,
        installation: Arc<Installation>,
    ) -> Result<Self, String> {
        let namespace = cluster.namespace().to_owned();
        let mut hosts = vec![format!("evenkeel-webhook.{namespace}.svc")];
        let address = listener.local_addr().map_err(|error| error.to_string())?;
        hosts.extend((!address.ip().is_unspecified()).then(|| address.ip().to_string()));
        let objects = Objects::new(cluster);
        let identity = Identity::load_or_generate(&objects, &namespace, &hosts).await?;
        Ok(Self {
            objects,
            namespace,
            installation,
            identity: watch::Sender::new(identity),
            fleets: watch::Sender::default(),
            health: watch::Sender::default(),
        })
    }
}
