//! The fake cluster as a `Server` under comparison, with its scheduler and kubelets disabled.

use super::{Call, Reply, Server, Version, history::Disruption};
use async_trait::async_trait;
use evenkeel::{
    api::answer::Refused,
    core::{Revision, Uid},
    fake::{Answer, Event, FaultProfile, World, WorldConfig},
    port::{Lease, LeaseSpec},
};
use serde::Serialize;
use serde_json::{Value, json};

/// A fake API server whose clock never advances.
pub struct FakeServer(pub(super) World);

impl Default for FakeServer {
    fn default() -> Self {
        let fault_profile = FaultProfile {
            nodes: 0,
            ..FaultProfile::default()
        };
        Self(World::new(
            WorldConfig {
                scheduler: false,
                kubelet: false,
                ..WorldConfig::default()
            }
            .with_fault_profile(fault_profile),
        ))
    }
}

fn json_of(object: &impl Serialize) -> Value {
    serde_json::to_value(object).expect("JSON")
}

fn object(response: Answer<impl Serialize>) -> Answer<Reply> {
    response.map(|object| Reply::Object(json_of(&object)))
}

fn claim(claim: &impl Serialize) -> Value {
    let mut object = json_of(claim);
    object["kind"] = json!("claims");
    object
}

fn lease(name: &str, lease: &Lease) -> Reply {
    Reply::Object(json!({
        "kind": "leases", "holder": lease.spec.holder, "metadata": {
            "name": name, "uid": lease.uid.to_string(), "resourceVersion": lease.revision.to_string(),
        },
    }))
}

fn held_by(holder: String) -> LeaseSpec {
    LeaseSpec {
        holder: Some(holder),
        transitions: 1,
        duration_s: 15,
        acquired: None,
        renewed: None,
        annotations: [].into(),
    }
}

fn version(version: &Version) -> (Uid, Revision) {
    let revision = Revision::new(version.revision).expect("not 0");
    (Uid::from(version.uid.as_str()), revision)
}

#[async_trait]
impl Server for FakeServer {
    async fn send(&mut self, call: Call) -> Result<Reply, Refused> {
        self.execute(call)
    }
}

impl FakeServer {
    pub(super) fn execute(&mut self, call: Call) -> Result<Reply, Refused> {
        if let Call::Watch {
            selector,
            from,
            until,
        } = &call
        {
            return self.watch(selector, *from, until);
        }
        let mut api = self.0.api("client");
        match call {
            Call::Create(pod) => object(api.create(&pod.to_string())),
            Call::Get(pod) => object(api.get(&pod)),
            Call::Delete(pod, options) => object(api.delete(&pod, &options)),
            Call::Patch(pod, patch) => object(api.patch(&pod, &patch)),
            Call::Status(pod, status) => object(api.set_status(&pod, *status)),
            Call::Bind(pod, node) => api.bind(&pod, &node).map(|_| Reply::Empty),
            Call::Evict(pod) => api
                .evict(&pod, &evenkeel::fake::DeleteOptions::default())
                .map(|_| Reply::Empty),
            Call::Resize(pod, resize) => object(api.resize(&pod, &resize)),
            Call::List(options) => {
                let list = api.list(&options)?;
                Ok(Reply::List {
                    revision: list.revision,
                    items: list.items.iter().map(json_of).collect(),
                    next: list.next,
                })
            }
            Call::Watch { .. } => unreachable!("handled above"),
            Call::CreateClaim(manifest) => {
                let created = api.create_claim(&manifest.to_string())?;
                Ok(Reply::Object(claim(&created)))
            }
            Call::GetClaim(name) => Ok(Reply::Object(claim(&api.get_claim(&name)?))),
            Call::DeleteClaim(name) => Ok(Reply::Object(claim(&api.delete_claim(&name)?))),
            Call::ListClaims(selector) => {
                let list = api.list_claims(&selector)?;
                Ok(Reply::List {
                    revision: list.revision,
                    items: list.items.iter().map(claim).collect(),
                    next: None,
                })
            }
            Call::GetLease(name) => Ok(lease(&name, &api.get_lease(&name)?)),
            Call::CreateLease(name, holder) => {
                Ok(lease(&name, &api.create_lease(&name, &held_by(holder))?))
            }
            Call::ReplaceLease(name, at, holder) => {
                let (uid, revision) = version(&at);
                let written = api.replace_lease(&name, &uid, revision, &held_by(holder))?;
                Ok(lease(&name, &written))
            }
            Call::DeleteLease(name, at) => {
                let (uid, revision) = version(&at);
                api.delete_lease(&name, &uid, revision)
                    .map(|_| Reply::Empty)
            }
        }
    }

    /// Applies a compaction or restart to the server.
    pub(super) fn disrupt(&mut self, disruption: Disruption) {
        match disruption {
            Disruption::Compacted => {
                // Simulate another client's write, so that revisions read earlier are older than
                // the compaction point.
                let other = held_by("other".to_owned());
                let written = self.0.api("other").create_lease("other", &other);
                written.expect("the lease does not exist yet");
                self.0.compact();
            }
            Disruption::Restarted => self.0.restart_api_server(),
        }
    }

    fn watch(&mut self, selector: &str, from: u64, until: &str) -> Result<Reply, Refused> {
        let id = self.0.api("client").watch(selector, from)?;
        let mut events = Vec::new();
        while let Some(event) = self.0.watch_event(id) {
            let (kind, pod) = match event {
                Event::Added(pod) => ("ADDED", pod),
                Event::Modified(pod) => ("MODIFIED", pod),
                Event::Deleted(pod) => ("DELETED", pod),
                Event::Bookmark(_) => continue,
                Event::Error(refused) => return Err(refused),
                Event::Closed => break,
            };
            let last = pod.metadata.name == until;
            events.push((kind.to_owned(), json_of(&pod)));
            if last {
                break;
            }
        }
        self.0.watch_close(id);
        Ok(Reply::Events(events))
    }
}
