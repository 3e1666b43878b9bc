//! Watches the Fleet objects, and keeps one runner for each.

use super::{Context, resource::Resource, runner};
use crate::{kube::shared::objects::Objects, messages};
use evenkeel_core::{Revision, input::WatchEnd};
use serde::Deserialize;
use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};
use tokio::{sync::watch, task::JoinHandle, time::sleep};
use tracing::Instrument;

const MIN_RETRY_DELAY: Duration = Duration::from_millis(500);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(10);

/// Checks at startup that the resource is installed and may be listed.
pub(super) async fn check_access(objects: &Objects, collection: &str) -> Result<(), String> {
    match objects.get(&format!("{collection}?limit=1")).await {
        Ok(_) => Ok(()),
        Err(error) if error.code == Some(404) => Err(
            "the cluster has no Fleet resource; install it with `evenkeel crd | kubectl apply -f -`"
                .to_owned(),
        ),
        Err(error) => Err(format!("cannot list Fleets: {error}")),
    }
}

/// Runs the Fleets in `collection`. Never returns.
pub(super) async fn run(context: Arc<Context>, collection: String) {
    let mut fleets = Fleets {
        context,
        collection,
        runners: HashMap::new(),
        revision: None,
    };
    let mut delay = MIN_RETRY_DELAY;
    loop {
        delay = match fleets.follow().await {
            WatchEnd::Closed => MIN_RETRY_DELAY,
            end => {
                if let WatchEnd::Failed(failure) = end {
                    tracing::warn!("cannot watch Fleets: {}", messages::failure(&failure));
                }
                fleets.revision = None;
                MAX_RETRY_DELAY.min(delay * 2)
            }
        };
        sleep(delay).await;
    }
}

/// A Fleet's namespace and name.
type Key = (String, String);

struct Runner {
    /// The latest version of the Fleet. Dropping the sender stops the runner.
    updates: Option<watch::Sender<Arc<Resource>>>,
    task: JoinHandle<()>,
}

struct Fleets {
    context: Arc<Context>,
    collection: String,
    runners: HashMap<Key, Runner>,
    /// The revision from which the watch resumes, or `None` if a list is needed first.
    revision: Option<Revision>,
}

#[derive(Deserialize)]
struct Event {
    r#type: String,
    object: Resource,
}

fn key_of(fleet: &Resource) -> Key {
    let metadata = &fleet.metadata;
    (metadata.namespace.clone(), metadata.name.clone())
}

impl Fleets {
    /// Lists the Fleets if necessary, and follows their changes until the watch ends.
    async fn follow(&mut self) -> WatchEnd {
        let connection = self.context.connection.clone();
        let objects = connection.objects();
        let from = match self.revision {
            Some(revision) => Ok(revision),
            None => self.relist(objects).await,
        };
        let watch = match from {
            Ok(from) => objects.watch(&self.collection, from).await,
            Err(end) => Err(end),
        };
        let mut watch = match watch {
            Ok(watch) => watch,
            Err(end) => return end,
        };
        loop {
            let line = match watch.next_line().await {
                Ok(line) => line,
                Err(end) => return end,
            };
            let event = serde_json::from_slice::<Event>(&line);
            let Some(event) = event.ok().filter(|event| event.r#type != "ERROR") else {
                return WatchEnd::Expired;
            };
            self.revision = event.object.metadata.resource_version.parse().ok();
            match event.r#type.as_str() {
                "ADDED" | "MODIFIED" => self.update(event.object),
                "DELETED" => self.stop(&key_of(&event.object)),
                _ => self.runners.retain(|_, runner| !runner.task.is_finished()),
            }
        }
    }

    async fn relist(&mut self, objects: &Objects) -> Result<Revision, WatchEnd> {
        let (collection, mut listed) = (self.collection.clone(), HashSet::new());
        let on_item = |item: &[u8]| match serde_json::from_slice::<Resource>(item) {
            Ok(fleet) => {
                listed.insert(key_of(&fleet));
                self.update(fleet);
            }
            Err(error) => tracing::warn!(%error, "cannot decode a Fleet"),
        };
        let revision = objects.list(&collection, on_item).await;
        let revision = revision.map_err(WatchEnd::Failed)?;
        for (key, runner) in &mut self.runners {
            runner.updates.take_if(|_| !listed.contains(key));
        }
        self.revision = Some(revision);
        Ok(revision)
    }

    fn update(&mut self, fleet: Resource) {
        let key = key_of(&fleet);
        if fleet.metadata.deletion_timestamp.is_some() {
            return self.stop(&key);
        }
        let runner = self.runners.get(&key);
        if let Some(updates) = runner.and_then(|runner| runner.updates.as_ref()) {
            let known = updates.borrow().metadata.clone();
            if known.uid == fleet.metadata.uid && !updates.is_closed() {
                if known.generation != fleet.metadata.generation {
                    updates.send_replace(Arc::new(fleet));
                }
                return;
            }
        }
        // An earlier Fleet of this name must have released its Lease first.
        let previous = self.runners.remove(&key).map(|runner| runner.task);
        let (updates, receiver) = watch::channel(Arc::new(fleet));
        let context = self.context.clone();
        let run = async move {
            if let Some(previous) = previous {
                let _ = previous.await;
            }
            runner::run(context, receiver).await;
        };
        let span = tracing::info_span!("operator", namespace = %key.0, name = %key.1);
        let (updates, task) = (Some(updates), tokio::spawn(run.instrument(span)));
        self.runners.insert(key, Runner { updates, task });
    }

    /// Stops a Fleet's runner. Garbage collection deletes its pods.
    fn stop(&mut self, key: &Key) {
        if let Some(runner) = self.runners.get_mut(key) {
            runner.updates = None;
        }
    }
}
