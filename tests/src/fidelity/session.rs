//! Tracks the responses that a client has received, in order to refer to objects in later requests
//! and to normalize responses for comparison.

use super::{Call, Op, PodStage, PodVariant, Precondition, Reply, Server, Version, op::SELECTORS};
use evenkeel::{
    api::{
        answer::Refused,
        pod::{
            Condition, ContainerState, ContainerStatus, PodStatus, Running, Terminated, Waiting,
        },
    },
    core::{Revision, Uid},
    fake::{DeleteOptions, ListOptions, Patch, Resize},
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// A UID that no object has.
pub(super) const WRONG_UID: &str = "6f2c1b0a-0000-4000-8000-000000000001";
/// A revision below all real ones.
const WRONG_REVISION: u64 = 1;
/// Name of the sentinel pod that marks the end of a watch.
const FENCE: &str = "fence";

/// Executes `ops` in order on `server`, and returns the normalized response to each.
pub async fn run(ops: &[Op], server: &mut dyn Server) -> Vec<Value> {
    Session::default().run(ops, server).await
}

/// The UIDs and revisions that one client has received from a server.
#[derive(Default)]
pub struct Session {
    /// The latest known version of each object, keyed by resource and name.
    known: BTreeMap<String, Version>,
    /// UIDs in order of first appearance.
    uids: Vec<String>,
    revisions: Vec<u64>,
    /// The options for requesting the next page of the last list.
    next: Option<ListOptions>,
}

fn pod(n: u8) -> String {
    format!("pod-{n}")
}

fn claim(n: u8) -> String {
    format!("claim-{n}")
}

fn lease(n: u8) -> String {
    format!("lease-{n}")
}

impl Session {
    /// Executes `ops` in order, continuing from the state of earlier calls.
    pub async fn run(&mut self, ops: &[Op], server: &mut dyn Server) -> Vec<Value> {
        let mut responses = Vec::new();
        for op in ops {
            responses.push(self.execute(op, server).await);
        }
        responses
    }

    async fn execute(&mut self, op: &Op, server: &mut dyn Server) -> Value {
        let Op::Watch { selector, back } = op else {
            let Some(call) = self.call(op) else {
                return json!("nothing to ask for");
            };
            return self.send(call, server).await;
        };
        let (selector, labels) = SELECTORS[usize::from(*selector) % SELECTORS.len()];
        let mut newest = self.revisions.clone();
        newest.sort_unstable_by(|a, b| b.cmp(a));
        let Some(from) = newest.get(usize::from(*back)).copied() else {
            return json!("no such revision yet");
        };
        let labels: BTreeMap<&str, &str> = labels.iter().copied().collect();
        let mut fence = manifest(FENCE, PodVariant::Plain);
        fence["metadata"]["labels"] = json!(labels);
        self.send(Call::Create(fence), server).await;
        let watch = Call::Watch {
            selector: selector.to_owned(),
            from,
            until: FENCE.to_owned(),
        };
        let events = self.send(watch, server).await;
        let immediately = DeleteOptions {
            grace: Some(0),
            ..DeleteOptions::default()
        };
        self.send(Call::Delete(FENCE.to_owned(), immediately), server)
            .await;
        events
    }

    async fn send(&mut self, call: Call, server: &mut dyn Server) -> Value {
        let list = match &call {
            Call::List(options) => Some(options.clone()),
            _ => None,
        };
        match server.send(call).await {
            Ok(Reply::Empty) => json!("done"),
            Ok(Reply::Object(object)) => self.normalize_object(object),
            Ok(Reply::Events(events)) => events
                .into_iter()
                .map(|(kind, object)| json!({kind: self.normalize_object(object)}))
                .collect(),
            Ok(Reply::List {
                revision,
                items,
                next,
            }) => {
                let more = next.is_some();
                if let Some(options) = list {
                    self.next = next.map(|token| ListOptions {
                        continue_token: Some(token),
                        ..options
                    });
                }
                let items: Vec<Value> = items
                    .into_iter()
                    .map(|item| self.normalize_object(item))
                    .collect();
                json!({"at": self.latest_known_at(revision), "items": items, "more": more})
            }
            Err(refused) => self.normalize_error(&refused),
        }
    }

    fn call(&self, op: &Op) -> Option<Call> {
        Some(match op {
            Op::Create { pod: n, variant } => Call::Create(manifest(&pod(*n), *variant)),
            Op::Get(n) => Call::Get(pod(*n)),
            Op::Delete {
                pod: n,
                uid,
                revision,
                grace,
            } => {
                let (uid, revision) = self.preconditions("pods", &pod(*n), *uid, *revision);
                let grace = *grace;
                let options = DeleteOptions {
                    uid,
                    revision,
                    grace,
                };
                Call::Delete(pod(*n), options)
            }
            Op::Label {
                pod: n,
                key,
                value,
                uid,
                revision,
            } => {
                let (uid, revision) = self.preconditions("pods", &pod(*n), *uid, *revision);
                let labels = [(key.clone(), value.clone())].into();
                let patch = Patch {
                    uid,
                    revision,
                    labels,
                    ..Patch::default()
                };
                Call::Patch(pod(*n), patch)
            }
            Op::Annotate { pod: n, value } => {
                let annotations = [("example.org/note".to_owned(), value.clone())].into();
                let patch = Patch {
                    annotations,
                    ..Patch::default()
                };
                Call::Patch(pod(*n), patch)
            }
            Op::Hold { pod: n, finalizers } => {
                let names = (0..*finalizers).map(|nth| format!("example.org/hold-{nth}"));
                let patch = Patch {
                    finalizers: Some(names.collect()),
                    ..Patch::default()
                };
                Call::Patch(pod(*n), patch)
            }
            Op::Bind { pod: n, node } => Call::Bind(pod(*n), format!("node-{node}")),
            Op::Status { pod: n, stage } => Call::Status(pod(*n), Box::new(status(*stage))),
            Op::Evict(n) => Call::Evict(pod(*n)),
            Op::Resize {
                pod: n,
                mebibytes,
                uid,
            } => {
                let (uid, _) = self.preconditions("pods", &pod(*n), *uid, Precondition::None);
                let bytes = mebibytes << 20;
                let resize = Resize {
                    uid,
                    container: "main".to_owned(),
                    request: bytes,
                    limit: bytes,
                };
                Call::Resize(pod(*n), resize)
            }
            Op::List { selector, limit } => {
                let (selector, _) = SELECTORS[usize::from(*selector) % SELECTORS.len()];
                Call::List(ListOptions {
                    selector: selector.to_owned(),
                    limit: Some(usize::from(*limit)).filter(|limit| *limit > 0),
                    ..ListOptions::default()
                })
            }
            Op::More => Call::List(self.next.clone()?),
            Op::Watch { .. } => return None,
            Op::CreateClaim {
                claim: n,
                mebibytes,
            } => Call::CreateClaim(json!({
                "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": claim(*n)},
                "spec": {
                    "accessModes": ["ReadWriteOnce"], "storageClassName": "fast",
                    "resources": {"requests": {"storage": format!("{mebibytes}Mi")}},
                },
            })),
            Op::GetClaim(n) => Call::GetClaim(claim(*n)),
            Op::DeleteClaim(n) => Call::DeleteClaim(claim(*n)),
            Op::ListClaims => Call::ListClaims(String::new()),
            Op::GetLease(n) => Call::GetLease(lease(*n)),
            Op::CreateLease(n) => Call::CreateLease(lease(*n), "holder-0".to_owned()),
            Op::ReplaceLease {
                lease: n,
                uid,
                revision,
                holder,
            } => {
                let version = self.version("leases", &lease(*n), *uid, *revision)?;
                Call::ReplaceLease(lease(*n), version, format!("holder-{holder}"))
            }
            Op::DeleteLease {
                lease: n,
                uid,
                revision,
            } => {
                let version = self.version("leases", &lease(*n), *uid, *revision)?;
                Call::DeleteLease(lease(*n), version)
            }
        })
    }

    fn preconditions(
        &self,
        resource: &str,
        name: &str,
        uid: Precondition,
        revision: Precondition,
    ) -> (Option<Uid>, Option<Revision>) {
        let known = self.known.get(&format!("{resource}/{name}"));
        let uid = match uid {
            Precondition::None => None,
            Precondition::Known => known.map(|known| known.uid.as_str()),
            Precondition::Wrong => Some(WRONG_UID),
        };
        let revision = match revision {
            Precondition::None => None,
            Precondition::Known => known.map(|known| known.revision),
            Precondition::Wrong => Some(WRONG_REVISION),
        };
        (uid.map(Uid::from), revision.and_then(Revision::new))
    }

    /// Returns the preconditions for a request that requires both a UID and a revision.
    fn version(
        &self,
        resource: &str,
        name: &str,
        uid: Precondition,
        revision: Precondition,
    ) -> Option<Version> {
        let (uid, revision) = self.preconditions(resource, name, uid, revision);
        Some(Version {
            uid: uid?.to_string(),
            revision: revision?.get(),
        })
    }

    fn normalize_object(&mut self, mut normalize_object: Value) -> Value {
        let kind = normalize_object["kind"]
            .as_str()
            .unwrap_or("pods")
            .to_owned();
        let meta = &mut normalize_object["metadata"];
        let name = meta["name"].as_str().unwrap_or_default().to_owned();
        let uid = meta["uid"].as_str().unwrap_or_default().to_owned();
        let revision = meta["resourceVersion"].as_str();
        let revision: u64 = revision.and_then(|text| text.parse().ok()).unwrap_or(0);
        if let Some(meta) = meta.as_object_mut() {
            meta.remove("namespace");
            for field in ["creationTimestamp", "deletionTimestamp"] {
                if let Some(at) = meta.get_mut(field) {
                    *at = json!(!at.is_null());
                }
            }
        }
        meta["uid"] = json!(self.uid(&uid));
        meta["resourceVersion"] = json!(self.revision(revision));
        // An older event or page must not overwrite a newer known version.
        let known = self.known.entry(format!("{kind}/{name}"));
        let known = known.or_insert_with(|| Version {
            uid: uid.clone(),
            revision,
        });
        if revision >= known.revision {
            *known = Version { uid, revision };
        }
        normalize_object
    }

    fn uid(&mut self, uid: &str) -> String {
        let known = self.uids.iter().position(|known| known == uid);
        let nth = known.unwrap_or_else(|| {
            self.uids.push(uid.to_owned());
            self.uids.len() - 1
        });
        format!("uid {nth}")
    }

    /// Returns the normalized name of a revision. For a new revision, the name includes its
    /// position among the known ones.
    fn revision(&mut self, revision: u64) -> String {
        if let Some(nth) = self.revisions.iter().position(|known| *known == revision) {
            return format!("revision {nth}");
        }
        let after = self.latest_known_at(revision);
        self.revisions.push(revision);
        format!("revision {} after {after}", self.revisions.len() - 1)
    }

    /// Returns the normalized name of a revision in an error message. A revision that the client
    /// never saw has no number.
    fn revision_in_message(&self, revision: u64) -> String {
        let nth = self.revisions.iter().position(|known| *known == revision);
        nth.map_or_else(|| "another".to_owned(), |nth| format!("revision {nth}"))
    }

    /// Returns the name of the highest known revision that is at most `revision`. The exact value
    /// varies because other clients write to the same server.
    fn latest_known_at(&self, revision: u64) -> String {
        let known = self.revisions.iter().enumerate();
        let below = known.filter(|(_, known)| **known <= revision);
        let last = below.max_by_key(|(_, known)| **known);
        last.map_or_else(|| "none".to_owned(), |(nth, _)| format!("revision {nth}"))
    }

    fn normalize_error(&self, refused: &Refused) -> Value {
        let mut message = refused.message.clone();
        for (nth, uid) in self.uids.iter().enumerate() {
            message = message.replace(uid, &format!("uid {nth}"));
        }
        // The oldest available revision depends on other clients' writes.
        if let Some(at) = message.find("too old resource version") {
            message.truncate(at + "too old resource version".len());
        }
        if message.contains("ResourceVersion") {
            let parts = message.split_inclusive(['(', ')']);
            let parts = parts.map(|part| match part.trim_end_matches(')').parse() {
                Ok(revision) => format!("{})", self.revision_in_message(revision)),
                Err(_) => part.to_owned(),
            });
            message = parts.collect();
        }
        // The server validates a patch several times and repeats the cause each time, so
        // deduplicate.
        let causes: BTreeSet<&String> = refused.causes.iter().collect();
        json!({"code": refused.code, "reason": refused.reason, "message": message, "causes": causes})
    }
}

fn manifest(name: &str, variant: PodVariant) -> Value {
    let container = json!({"name": "main", "image": "registry.example/worker:1"});
    let mut pod = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {"containers": [container]},
    });
    let memory = |request: u64, limit: u64| json!({"requests": {"memory": format!("{request}Mi")}, "limits": {"memory": format!("{limit}Mi")}});
    let (meta, spec) = ("metadata", "spec");
    match variant {
        PodVariant::Plain => {}
        PodVariant::LabelledA => pod[meta]["labels"] = json!({"app": "a"}),
        PodVariant::LabelledB => pod[meta]["labels"] = json!({"app": "b", "tier": "x"}),
        PodVariant::Held => pod[meta]["finalizers"] = json!(["example.org/hold-0"]),
        PodVariant::Grace(seconds) => pod[spec]["terminationGracePeriodSeconds"] = json!(seconds),
        PodVariant::Memory(request) => {
            pod[spec]["containers"][0]["resources"] = memory(request, 2 * request);
        }
        PodVariant::NameInCapitals => pod[meta]["name"] = json!(name.to_uppercase()),
        PodVariant::NoContainers => pod[spec]["containers"] = json!([]),
        PodVariant::NoImage => pod[spec]["containers"] = json!([{"name": "main"}]),
        PodVariant::DuplicateContainerName => {
            pod[spec]["containers"] = json!([container, container])
        }
        PodVariant::UnknownField => pod[spec]["containres"] = json!([]),
        PodVariant::LabelWithSpaces => pod[meta]["labels"] = json!({"app": "a b"}),
        PodVariant::RequestAboveLimit => pod[spec]["containers"][0]["resources"] = memory(2, 1),
        PodVariant::OtherNamespace => pod[meta]["namespace"] = json!("elsewhere"),
        PodVariant::WithRevision => pod[meta]["resourceVersion"] = json!("7"),
    }
    pod
}

fn status(stage: PodStage) -> PodStatus {
    let state = match stage {
        PodStage::Waiting => ContainerState {
            waiting: Some(Waiting {
                reason: "ImagePullBackOff".into(),
                ..Waiting::default()
            }),
            ..ContainerState::default()
        },
        PodStage::Running => ContainerState {
            running: Some(Running {
                started_at: Some(jiff::Timestamp::UNIX_EPOCH),
            }),
            ..ContainerState::default()
        },
        PodStage::Terminated(exit_code) => ContainerState {
            terminated: Some(Terminated {
                exit_code,
                reason: "Error".into(),
                ..Terminated::default()
            }),
            ..ContainerState::default()
        },
    };
    let phase = match stage {
        PodStage::Waiting => "Pending",
        PodStage::Running => "Running",
        PodStage::Terminated(0) => "Succeeded",
        PodStage::Terminated(_) => "Failed",
    };
    let ready = stage == PodStage::Running;
    PodStatus {
        phase: phase.into(),
        conditions: vec![Condition {
            kind: "Ready".into(),
            status: if ready { "True" } else { "False" }.into(),
            ..Condition::default()
        }],
        container_statuses: vec![ContainerStatus {
            name: "main".into(),
            ready,
            state,
            ..ContainerStatus::default()
        }],
        ..PodStatus::default()
    }
}
