//! Decides when to create the Secrets from which pods read their credentials.
//!
//! One immutable Secret has a key for each executor in a range of ids. Some of their pods own it, so
//! it cannot outlive the fleet, and the driver needs no permission but `create`. When its last owner
//! is gone, the garbage collector deletes it, and the driver creates it again for the other pods. A
//! container needs the Secret only at its start, and the kubelet retries while it is missing.

use super::command::{ActionWrite, CommandId, Outbox, SecretId, Warning, Write};
use crate::{
    observed::{Input, Outcome, PodView, Refusal, WatchEvent},
    plan::Class,
    snapshot::Snapshot,
    types::{ExecutorId, Span, Time},
};
use std::collections::{BTreeMap, BTreeSet};

const FIRST_RETRY_DELAY: Span = Span(250);
const MAX_RETRY_DELAY: Span = Span::seconds(60);
/// The number of attempts, in two minutes, for a Secret that no pod is seen to wait for. It may exist
/// with owners that an earlier driver chose, or only until the garbage collector gets to it.
const MAX_UNNEEDED_ATTEMPTS: u8 = 10;
/// The garbage collector rewrites a Secret whenever one of its owners is deleted.
const MAX_OWNERS: usize = 16;
/// The waiting reason of a container whose Secret is missing.
const CONFIG_ERROR: &str = "CreateContainerConfigError";

#[derive(Clone, Debug, Default)]
struct Secret {
    /// The executors that have a pod, or whose create is open.
    members: BTreeSet<ExecutorId>,
    /// The members whose containers wait for a Secret or a ConfigMap.
    waiting: BTreeSet<ExecutorId>,
    /// The members that are known to own the Secret.
    owners: BTreeSet<ExecutorId>,
    /// Whether the latest request has shown that the cluster accepts the Secret.
    is_accepted: bool,
    /// The creates of pods that wait for the dry run.
    held: Vec<ActionWrite>,
    /// When the next attempt is due. It stays set while that attempt is in flight.
    due_at: Option<Time>,
    attempts: u8,
    /// Whether the latest attempt has failed, and has not merely found the Secret.
    is_failing: bool,
    is_creating: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Secrets {
    secrets: BTreeMap<SecretId, Secret>,
    /// The members whose pods are not known to exist yet.
    unconfirmed: BTreeSet<ExecutorId>,
    /// The Secrets that have an attempt scheduled, and none in flight.
    scheduled: BTreeSet<SecretId>,
    /// The requests in flight, with their owners.
    in_flight: BTreeMap<CommandId, (SecretId, Vec<ExecutorId>)>,
    /// The executors that the controller's latest input may have changed.
    changed: Vec<(ExecutorId, Option<bool>)>,
}

fn is_starting(snapshot: &Snapshot, id: ExecutorId) -> bool {
    let executor = snapshot.executor(id).filter(|it| it.counts());
    executor.is_some_and(|it| matches!(it.class(), Some(Class::Created | Class::Pending)))
}

/// Returns a pod's executor, and whether it may wait for its Secret.
fn describe(pod: &PodView) -> Option<(ExecutorId, Option<bool>)> {
    let is_waiting = (pod.conditions.waiting.iter()).any(|it| **it == *CONFIG_ERROR);
    Some((pod.executor_id()?, Some(is_waiting)))
}

impl Secrets {
    /// Returns the create of a pod if it may be sent now. Otherwise it waits for a dry run, because
    /// a pod without its Secret cannot start.
    pub fn on_create(
        &mut self,
        executor: ExecutorId,
        write: ActionWrite,
        outbox: &mut Outbox,
    ) -> Option<ActionWrite> {
        let id = SecretId::of(executor);
        let secret = self.secrets.entry(id).or_default();
        if secret.members.insert(executor) {
            self.unconfirmed.insert(executor);
        }
        if secret.is_accepted {
            return Some(write);
        }
        if secret.held.is_empty() {
            let dry_run = outbox.write(Write::Secret(id, Vec::new()));
            self.in_flight.insert(dry_run, (id, Vec::new()));
        }
        secret.held.push(write);
        None
    }

    /// Notes the executors that `input` concerns. [`run`](Self::run) examines them afterward.
    pub fn on_input(&mut self, input: &Input) {
        match input {
            Input::Watched {
                event: WatchEvent::Seen(pod) | WatchEvent::Left(pod),
                ..
            } => self.changed.extend(describe(pod)),
            Input::Listed {
                outcome: Ok(listing),
                ..
            } => {
                let members = self.secrets.values().flat_map(|it| &it.members);
                self.changed.extend(members.map(|id| (*id, None)));
                self.changed
                    .extend(listing.pods.iter().filter_map(describe));
            }
            _ => {}
        }
    }

    pub fn run(&mut self, now: Time, snapshot: &Snapshot, outbox: &mut Outbox) {
        let is_settled =
            |id: &&ExecutorId| snapshot.executor(**id).is_none_or(|it| it.uid().is_some());
        let settled = self.unconfirmed.iter().filter(is_settled);
        self.changed.extend(settled.map(|id| (*id, None)));
        for (executor, is_waiting) in std::mem::take(&mut self.changed) {
            self.update_member(now, snapshot, executor, is_waiting);
        }
        while let Some((_, id)) = self.next_due(snapshot).filter(|(at, _)| *at <= now) {
            self.scheduled.remove(&id);
            self.create(id, snapshot, outbox);
        }
    }

    fn update_member(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        executor: ExecutorId,
        is_waiting: Option<bool>,
    ) {
        let (id, state) = (SecretId::of(executor), snapshot.executor(executor));
        let has_pod = state.is_some_and(|it| it.uid().is_some());
        if !has_pod && state.is_some() && self.unconfirmed.contains(&executor) {
            return;
        }
        let is_created = self.unconfirmed.remove(&executor);
        let secret = self.secrets.entry(id).or_default();
        let mut needs_check = if has_pod {
            let is_adopted = secret.members.insert(executor);
            is_created || is_adopted && is_starting(snapshot, executor)
        } else {
            secret.owners.remove(&executor);
            secret.members.remove(&executor) && !is_created
        };
        if !has_pod || is_waiting == Some(false) {
            secret.waiting.remove(&executor);
        } else if is_waiting == Some(true) && secret.waiting.insert(executor) {
            needs_check = true;
        }
        if secret.members.is_empty() && secret.held.is_empty() && !secret.is_creating {
            self.secrets.remove(&id);
            self.scheduled.remove(&id);
        } else if needs_check && secret.may_be_missing() {
            match secret.due_at {
                Some(_) if secret.is_failing => return,
                Some(at) => secret.due_at = Some(at.min(now.after(FIRST_RETRY_DELAY))),
                None => secret.due_at = Some(now),
            }
            secret.attempts = 0;
            self.scheduled.extend((!secret.is_creating).then_some(id));
        }
    }

    fn create(&mut self, id: SecretId, snapshot: &Snapshot, outbox: &mut Outbox) {
        let Some(secret) = self.secrets.get_mut(&id) else {
            return;
        };
        let pods = secret.members.iter().filter_map(|id| {
            let executor = snapshot
                .executor(*id)
                .filter(|it| !it.has_ended() && it.class() != Some(Class::Terminating))?;
            Some((*id, executor.uid()?.clone()))
        });
        let owners = Vec::from_iter(pods.take(MAX_OWNERS));
        if owners.is_empty() {
            secret.due_at = None;
            return;
        }
        secret.is_creating = true;
        let executors = owners.iter().map(|(id, _)| *id).collect();
        let request = outbox.write(Write::Secret(id, owners));
        self.in_flight.insert(request, (id, executors));
    }

    /// Handles the outcome of a request, and returns the creates of pods that no longer wait.
    pub fn on_outcome(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        (request, outcome): (CommandId, &Outcome),
        outbox: &mut Outbox,
    ) -> Vec<ActionWrite> {
        let Some((id, owners)) = self.in_flight.remove(&request) else {
            return Vec::new();
        };
        let secret = self.secrets.entry(id).or_default();
        let refusal = match outcome {
            Outcome::Refused(Refusal::QuotaRace) => None,
            Outcome::Refused(refusal) => Some(refusal.clone()),
            Outcome::Unclear(error) => Some(Refusal::NotSent(error.clone())),
            _ => None,
        };
        secret.is_accepted = refusal.is_none();
        let mut released = Vec::new();
        if owners.is_empty() {
            released = std::mem::take(&mut secret.held);
            (released.iter_mut()).for_each(|it| it.secret_refusal.clone_from(&refusal));
        } else {
            secret.on_created(now, snapshot, owners, outcome);
            if secret.is_failing && secret.attempts == 2 {
                outbox.warn(Warning::SecretNotCreated(outcome.clone()));
            }
            self.scheduled.extend(secret.due_at.map(|_| id));
        }
        if secret.members.is_empty() && secret.held.is_empty() && !secret.is_creating {
            self.secrets.remove(&id);
            self.scheduled.remove(&id);
        }
        released
    }

    fn next_due(&self, snapshot: &Snapshot) -> Option<(Time, SecretId)> {
        let due_at = |id: &SecretId| Some((self.secrets.get(id)?.due_at?, *id));
        let due = self.scheduled.iter().filter_map(due_at).min();
        due.filter(|_| snapshot.is_acting())
    }

    pub fn wake_at(&self, snapshot: &Snapshot) -> Option<Time> {
        self.next_due(snapshot).map(|(at, _)| at)
    }
}

impl Secret {
    /// Someone may have deleted a Secret for which a container waits.
    fn may_be_missing(&self) -> bool {
        self.owners.is_empty() || !self.waiting.is_empty()
    }

    fn on_created(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        owners: Vec<ExecutorId>,
        outcome: &Outcome,
    ) {
        self.is_creating = false;
        self.is_failing = !self.is_accepted;
        match outcome {
            Outcome::Done { .. } => {
                let remaining = owners.into_iter().filter(|id| self.members.contains(id));
                self.owners = remaining.collect();
            }
            Outcome::Exists(_) => {}
            _ => self.owners.clear(),
        }
        let delay = FIRST_RETRY_DELAY.doubled(self.attempts, MAX_RETRY_DELAY);
        self.attempts = self.attempts.saturating_add(1);
        let is_awaited =
            || !self.waiting.is_empty() || self.members.iter().any(|id| is_starting(snapshot, *id));
        let retries =
            self.may_be_missing() && (self.attempts < MAX_UNNEEDED_ATTEMPTS || is_awaited());
        self.due_at = retries.then(|| now.after(delay));
    }
}
