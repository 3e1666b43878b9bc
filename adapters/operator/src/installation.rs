//! The object that exists for as long as the operator is installed: the Role or the ClusterRole that
//! lets it run Fleets. It owns what must not outlast an uninstall.

use evenkeel_api::pod::OwnerReference;
use evenkeel_core::Uid;
use evenkeel_kube::shared::objects::Objects;
use serde_json::Value;
use std::time::Duration;
use tokio::{sync::watch, time::sleep};

const API_VERSION: &str = "rbac.authorization.k8s.io/v1";
const NAME: &str = "evenkeel-operator";
/// How soon the operator notices that the role was created again.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);

pub(super) struct Installation {
    kind: &'static str,
    path: String,
    pub uid: watch::Sender<Option<Uid>>,
}

impl Installation {
    /// Looks for the Role in `namespace`, or for the ClusterRole.
    pub async fn find(objects: &Objects, namespace: Option<&str>) -> Self {
        let (kind, collection) = match namespace {
            Some(namespace) => ("Role", format!("namespaces/{namespace}/roles")),
            None => ("ClusterRole", "clusterroles".to_owned()),
        };
        let installation = Self {
            kind,
            path: format!("/apis/{API_VERSION}/{collection}/{NAME}"),
            uid: watch::Sender::default(),
        };
        installation.refresh(objects).await;
        installation
    }

    async fn refresh(&self, objects: &Objects) {
        let uid = match objects.get::<Value>(&self.path).await {
            Ok(role) => role["metadata"]["uid"].as_str().map(Uid::from),
            Err(error) if error.code == Some(404) => None,
            Err(_) => return,
        };
        (self.uid).send_if_modified(|known| std::mem::replace(known, uid) != *known);
    }

    /// Keeps the UID current. Never returns.
    pub async fn follow(&self, objects: &Objects) {
        loop {
            sleep(REFRESH_INTERVAL).await;
            self.refresh(objects).await;
        }
    }

    pub fn reference(&self, uid: &Uid) -> OwnerReference {
        OwnerReference {
            api_version: API_VERSION.to_owned(),
            kind: self.kind.to_owned(),
            name: NAME.to_owned(),
            uid: uid.to_string(),
        }
    }

    pub fn current(&self) -> Option<OwnerReference> {
        self.uid.borrow().as_ref().map(|uid| self.reference(uid))
    }
}
