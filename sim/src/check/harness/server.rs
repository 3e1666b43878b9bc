//! The scenario's API server, which responds to each action as the file's `replies` steps specify.

use super::{Harness, START_TIME};
use crate::check::{
    pods::{self, Cluster, PodRecord},
    values::{Answer, Reply},
};
use evenkeel::{
    api::labels,
    core::{
        ActionId, ExecutorId, Group,
        input::{ClaimView, Failure, Labels},
        observed::{Denial, Input, Outcome, PodView, Refusal},
        output::Action,
    },
};
use evenkeel_api::stored;

/// The current response for each request type.
#[derive(Clone, Copy, Debug)]
pub struct Replies {
    pub create: Reply,
    pub delete: Reply,
    pub label: Reply,
    pub resize: Reply,
    pub claim: Reply,
    pub list: Reply,
}

impl Default for Replies {
    fn default() -> Self {
        Self {
            create: Reply::OK,
            delete: Reply::OK,
            label: Reply::OK,
            resize: Reply::OK,
            claim: Reply::OK,
            list: Reply::OK,
        }
    }
}

impl Harness {
    pub(super) fn execute(&mut self, id: ActionId, action: Action) {
        let reply = match &action {
            Action::Create { .. } => consume_reply(&mut self.replies.create),
            Action::Delete { .. } => consume_reply(&mut self.replies.delete),
            Action::MarkFinished { .. } => consume_reply(&mut self.replies.label),
            Action::Resize { .. } => consume_reply(&mut self.replies.resize),
            Action::CreateClaim { .. } | Action::DeleteClaim { .. } => {
                consume_reply(&mut self.replies.claim)
            }
        };
        if reply.answer == Answer::Silence {
            self.withheld.insert(id, action);
            return;
        }
        self.respond(id, &action, reply);
    }

    /// Queues the response to an action.
    pub fn respond(&mut self, id: ActionId, action: &Action, reply: Reply) {
        let outcome = self.outcome(action, reply);
        self.responses.push_back(Input::Answered {
            action: id,
            outcome,
        });
    }

    fn outcome(&mut self, action: &Action, reply: Reply) -> Outcome {
        let refused = Outcome::Refused;
        match reply.answer {
            Answer::Ok => self.apply_action(action),
            Answer::Lost => {
                self.apply_action(action);
                Outcome::Unclear(Failure::TimedOut.into())
            }
            Answer::Timeout | Answer::Silence => Outcome::Unclear(Failure::TimedOut.into()),
            Answer::ServerError => Outcome::Unclear(Failure::Server(500).into()),
            Answer::Unreachable => refused(Refusal::NotSent(Failure::Unreachable.into())),
            Answer::Exists => match action {
                Action::Create { .. } => {
                    self.apply_action(action);
                    self.already_exists(action)
                }
                _ => self.apply_action(action),
            },
            Answer::ExistsOther => match action {
                Action::Create { executor, .. } => {
                    let mut view = current_pod_view(&self.cluster, *executor, action);
                    view.labels = Labels::default();
                    view.uid = pods::uid(*executor, Some("stranger"));
                    view.revision = self.cluster.next_revision();
                    Outcome::Exists(Some(Box::new(view)))
                }
                Action::CreateClaim { .. } => Outcome::Exists(None),
                _ => Outcome::Conflict,
            },
            Answer::LabelsRemoved => match action {
                Action::Create { executor, .. } => {
                    let mut view = current_pod_view(&self.cluster, *executor, action);
                    (view.labels, view.age_ms) = (Labels::default(), 0);
                    view.revision = self.cluster.next_revision();
                    stored::altered_pod(view)
                }
                Action::CreateClaim { .. } => stored::altered_claim(&[labels::FLEET]),
                _ => self.apply_action(action),
            },
            Answer::NotFound => match action {
                Action::Create { .. } => Outcome::Exists(None),
                _ => Outcome::Absent,
            },
            Answer::Conflict => match action {
                Action::Create { .. } => refused(Refusal::QuotaRace),
                _ => Outcome::Conflict,
            },
            Answer::Quota => refused(Refusal::Quota("exceeded quota".into())),
            Answer::MemoryQuota => refused(Refusal::Quota(
                "exceeded quota: memory, requested: limits.memory=1Gi, used: limits.memory=2Gi, \
                 limited: limits.memory=2560Mi"
                    .into(),
            )),
            Answer::NoCapacity => {
                refused(Refusal::NotPermitted(Denial::NoCapacity, "sold out".into()))
            }
            Answer::Webhook => refused(Refusal::NotPermitted(
                Denial::WebhookFailing,
                "failed calling webhook \"by the story\"".into(),
            )),
            Answer::ClassMissing => refused(Refusal::NotPermitted(
                Denial::PriorityClassMissing,
                "no such class".into(),
            )),
            Answer::QuotaConflict => refused(Refusal::QuotaRace),
            Answer::Terminating => refused(Refusal::NamespaceGone),
            Answer::Forbidden => refused(Refusal::Forbidden("forbidden by the story".into())),
            Answer::Invalid => refused(Refusal::Invalid("invalid by the story".into())),
            Answer::Throttled => refused(Refusal::Throttled {
                retry_after_ms: reply.retry_after.map(|after| after.0.0),
            }),
        }
    }

    /// Applies an action to the cluster and returns the response that the server gives when no
    /// fault is injected.
    fn apply_action(&mut self, action: &Action) -> Outcome {
        match action {
            Action::Create {
                executor,
                group,
                template,
                claims,
            } => {
                if self
                    .cluster
                    .pods
                    .get(executor)
                    .is_some_and(|record| record.exists)
                {
                    return self.already_exists(action);
                }
                let mut record = self.pod_record(*executor, group);
                record.template = *template;
                let revision = self.cluster.next_revision();
                record.claims.clone_from(claims);
                let state = self.controller.snapshot().executor(*executor);
                let granted = state.and_then(|state| state.grant().memory);
                if let Some((view, memory)) = record.memory.as_mut().zip(granted) {
                    (view.limit, view.asked) = (memory, memory);
                }
                record.create_response = Some((revision, self.local_time()));
                self.cluster.pods.insert(*executor, record);
                Outcome::Done {
                    revision: Some(revision),
                    uid: Some(pods::uid(*executor, None)),
                }
            }
            Action::Delete { executor, uid, .. } => {
                let record = self.cluster.pods.get(executor);
                if uid.is_none() && !record.is_some_and(|record| record.exists) {
                    return Outcome::Absent;
                }
                self.write_succeeded(uid.clone().or_else(|| Some(pods::uid(*executor, None))))
            }
            Action::MarkFinished { uid, .. } => self.write_succeeded(Some(uid.clone())),
            Action::Resize {
                executor,
                uid,
                memory,
                ..
            } => {
                if let Some(record) = self.cluster.pods.get_mut(executor)
                    && let Some(view) = &mut record.memory
                {
                    view.asked = *memory;
                    view.limit = *memory;
                }
                self.write_succeeded(Some(uid.clone()))
            }
            Action::CreateClaim { name, group } => {
                let revision = self.cluster.next_revision();
                let claim_config = self.config.group(group).claims.as_ref();
                let view = ClaimView {
                    name: name.clone(),
                    revision,
                    group: group.clone(),
                    class: claim_config.and_then(|claim_config| claim_config.class.clone()),
                    bytes: claim_config.map_or(0, |claim_config| claim_config.bytes),
                    age_ms: 0,
                    deleting: false,
                };
                self.cluster.claims.entry(name.clone()).or_insert(view);
                self.cluster
                    .claim_creation_times
                    .entry(name.clone())
                    .or_insert(self.now);
                Outcome::Done {
                    revision: Some(revision),
                    uid: None,
                }
            }
            Action::DeleteClaim { name } => match self.cluster.claims.remove(name) {
                Some(_) => self.write_succeeded(None),
                None => Outcome::Absent,
            },
        }
    }

    fn write_succeeded(&mut self, uid: Option<evenkeel::core::Uid>) -> Outcome {
        Outcome::Done {
            revision: Some(self.cluster.next_revision()),
            uid,
        }
    }

    /// Returns an AlreadyExists response that contains the executor's own pod.
    fn already_exists(&mut self, action: &Action) -> Outcome {
        let Action::Create { executor, .. } = action else {
            return Outcome::Exists(None);
        };
        let mut view = current_pod_view(&self.cluster, *executor, action);
        let revision = match self
            .cluster
            .pods
            .get(executor)
            .and_then(|record| record.create_response)
        {
            Some((revision, _)) => revision.max(view.revision),
            None => self.cluster.next_revision(),
        };
        let age_ms = self
            .cluster
            .pods
            .get(executor)
            .map_or(0, |record| self.now.since(record.created_at).0);
        (view.revision, view.age_ms) = (revision, age_ms);
        Outcome::Exists(Some(Box::new(view)))
    }

    pub(super) fn take_list_failure(&mut self) -> Option<Failure> {
        Some(match consume_reply(&mut self.replies.list).answer {
            Answer::Timeout | Answer::Lost => Failure::TimedOut,
            Answer::ServerError => Failure::Server(500),
            Answer::Unreachable => Failure::Unreachable,
            Answer::Throttled => Failure::Throttled,
            Answer::Forbidden => Failure::Forbidden,
            _ => return None,
        })
    }
}

/// Returns the pod's latest observed view, or the view of a newly created pod if it has not been
/// observed.
fn current_pod_view(cluster: &Cluster, id: ExecutorId, action: &Action) -> PodView {
    let Some(record) = cluster.pods.get(&id) else {
        let group = match action {
            Action::Create { group, .. } => group.clone(),
            _ => Group::from(""),
        };
        let record = PodRecord {
            group,
            template: 0,
            created_at: START_TIME,
            last_view: None,
            create_response: None,
            exists: false,
            memory: None,
            claims: Vec::new(),
        };
        return cluster.new_pod_view(id, &record);
    };
    record
        .last_view
        .clone()
        .unwrap_or_else(|| cluster.new_pod_view(id, record))
}

/// Returns the reply for the next request and decrements its remaining count, if it has one.
fn consume_reply(reply: &mut Reply) -> Reply {
    let current = *reply;
    match &mut reply.times {
        Some(0) => {
            *reply = Reply::OK;
            return Reply::OK;
        }
        Some(remaining) => *remaining -= 1,
        None => {}
    }
    current
}
