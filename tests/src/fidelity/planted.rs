//! Planted API server bugs, which show that the comparison detects them.

use super::{Call, Reply, Server, Version};
use async_trait::async_trait;
use evenkeel::{
    api::answer::Refused,
    fake::{DeleteOptions, ListOptions, Patch},
};
use serde_json::json;

/// A bug planted in a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are self-explanatory")]
pub enum ServerBug {
    IgnoresUids,
    IgnoresRevisions,
    DeletesAtOnce,
    IgnoresFinalizers,
    IgnoresSelectors,
    ListsOnOnePage,
    HidesDeletions,
    ShowsChangesAsNew,
    ReplacesAnyLease,
    RepeatedCreateSucceeds,
    BindsTwice,
    IgnoresStatus,
    AcceptsUnknownFields,
    AcceptsEmptyClaims,
    ReturnsGoneForMissing,
}

impl ServerBug {
    /// All planted bugs.
    pub const ALL: [Self; 15] = [
        Self::IgnoresUids,
        Self::IgnoresRevisions,
        Self::DeletesAtOnce,
        Self::IgnoresFinalizers,
        Self::IgnoresSelectors,
        Self::ListsOnOnePage,
        Self::HidesDeletions,
        Self::ShowsChangesAsNew,
        Self::ReplacesAnyLease,
        Self::RepeatedCreateSucceeds,
        Self::BindsTwice,
        Self::IgnoresStatus,
        Self::AcceptsUnknownFields,
        Self::AcceptsEmptyClaims,
        Self::ReturnsGoneForMissing,
    ];

    /// Returns the request as the buggy server interprets it.
    fn rewrite_request(self, call: Call) -> Call {
        match (self, call) {
            (Self::IgnoresUids, Call::Delete(name, options)) => Call::Delete(
                name,
                DeleteOptions {
                    uid: None,
                    ..options
                },
            ),
            (Self::IgnoresUids, Call::Patch(name, patch)) => {
                Call::Patch(name, Patch { uid: None, ..patch })
            }
            (Self::IgnoresRevisions, Call::Delete(name, options)) => {
                let revision = None;
                Call::Delete(
                    name,
                    DeleteOptions {
                        revision,
                        ..options
                    },
                )
            }
            (Self::IgnoresRevisions, Call::Patch(name, patch)) => {
                let revision = None;
                Call::Patch(name, Patch { revision, ..patch })
            }
            (Self::DeletesAtOnce, Call::Delete(name, options)) => {
                let grace = Some(0);
                Call::Delete(name, DeleteOptions { grace, ..options })
            }
            (Self::IgnoresSelectors, Call::List(options)) => {
                let selector = String::new();
                Call::List(ListOptions {
                    selector,
                    ..options
                })
            }
            (Self::ListsOnOnePage, Call::List(options)) => {
                let limit = None;
                Call::List(ListOptions { limit, ..options })
            }
            (Self::IgnoresStatus, Call::Status(name, _)) => Call::Get(name),
            (Self::AcceptsUnknownFields, Call::Create(mut pod)) => {
                if let Some(spec) = pod["spec"].as_object_mut() {
                    spec.remove("containres");
                }
                Call::Create(pod)
            }
            (Self::AcceptsEmptyClaims, Call::CreateClaim(mut claim)) => {
                claim["spec"]["resources"]["requests"]["storage"] = json!("64Mi");
                Call::CreateClaim(claim)
            }
            (_, call) => call,
        }
    }
}

/// A server wrapped with a planted bug.
pub struct BuggyServer<S> {
    /// The correct server.
    pub server: S,
    /// The planted bug.
    pub bug: ServerBug,
}

#[async_trait]
impl<S: Server> Server for BuggyServer<S> {
    async fn send(&mut self, call: Call) -> Result<Reply, Refused> {
        let (bug, server) = (self.bug, &mut self.server);
        match (bug, &call) {
            (ServerBug::IgnoresFinalizers, Call::Delete(name, _)) => {
                let finalizers = Some(Vec::new());
                let patch = Patch {
                    finalizers,
                    ..Patch::default()
                };
                let _ = server.send(Call::Patch(name.clone(), patch)).await;
            }
            (ServerBug::ReplacesAnyLease, Call::ReplaceLease(name, _, holder)) => {
                let Reply::Object(existing) = server.send(Call::GetLease(name.clone())).await?
                else {
                    unreachable!("a Lease is an object");
                };
                let meta = |field: &str| existing["metadata"][field].as_str().unwrap_or_default();
                let at = Version {
                    uid: meta("uid").to_owned(),
                    revision: meta("resourceVersion").parse().unwrap_or(0),
                };
                let call = Call::ReplaceLease(name.clone(), at, holder.clone());
                return server.send(call).await;
            }
            _ => {}
        }
        let created_name = match &call {
            Call::Create(pod) => pod["metadata"]["name"].as_str().map(str::to_owned),
            _ => None,
        };
        let is_bind = matches!(call, Call::Bind(..));
        match (bug, server.send(bug.rewrite_request(call)).await) {
            (ServerBug::RepeatedCreateSucceeds, Err(refused)) if refused.code == 409 => {
                match created_name {
                    Some(name) => server.send(Call::Get(name)).await,
                    None => Err(refused),
                }
            }
            (ServerBug::BindsTwice, Err(refused)) if refused.code == 409 && is_bind => {
                Ok(Reply::Empty)
            }
            (ServerBug::ReturnsGoneForMissing, Err(refused)) if refused.code == 404 => {
                Err(Refused {
                    code: 410,
                    reason: "Gone".into(),
                    ..refused
                })
            }
            (ServerBug::HidesDeletions, Ok(Reply::Events(mut events))) => {
                events.retain(|(kind, _)| kind != "DELETED");
                Ok(Reply::Events(events))
            }
            (ServerBug::ShowsChangesAsNew, Ok(Reply::Events(mut events))) => {
                for (kind, _) in &mut events {
                    if kind == "MODIFIED" {
                        "ADDED".clone_into(kind);
                    }
                }
                Ok(Reply::Events(events))
            }
            (_, response) => response,
        }
    }
}
