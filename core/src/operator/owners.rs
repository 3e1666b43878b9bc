//! SERVICE: decides who owns a Fleet's pods, its Lease and its Secrets.
//!
//! A pod belongs to its Fleet and to the Fleet's Lease, which belongs to the Fleet and to the
//! operator's installation. The garbage collector deletes an object with its last owner. The pods of
//! a deleted Fleet therefore stay for their drain while an operator is installed, and no longer.

use super::{
    command::{Command, Owners, Write},
    inputs::{Existence, Memory, Spec, Written},
    writes::Outbox,
};
use crate::{
    ExecutorState, Snapshot,
    plan::Class,
    types::{ExecutorId, Name, Span, Time, Uid},
};
use std::collections::{BTreeMap, BTreeSet};

/// The garbage collector reads every owner of a Secret whenever one of them is deleted.
const MAX_SECRET_OWNERS: usize = 16;
/// How long the operator tries to remove the owners of an orphaned Fleet's pods.
const ORPHAN_TIMEOUT: Span = Span::seconds(60);
const FIRST_RETRY_DELAY: Span = Span::seconds(4);
const MAX_RETRY_DELAY: Span = Span::seconds(120);

/// Delays the repetition of a write that has failed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Backoff {
    failures: u8,
    until: Time,
}

impl Backoff {
    pub fn is_over(self, now: Time) -> bool {
        now >= self.until
    }

    pub fn on_written(&mut self, now: Time, result: &Written) {
        *self = match result {
            Written::Done => Self::default(),
            _ => Self {
                failures: self.failures.saturating_add(1),
                until: now.after(FIRST_RETRY_DELAY.doubled(self.failures, MAX_RETRY_DELAY)),
            },
        };
    }
}

/// The values that decide the content of the Lease.
type LeaseContent = (Write, Spec, Memory);

#[derive(Clone, Debug)]
pub(super) struct Ownership {
    pub existence: Existence,
    /// The UID of the Fleet's Lease, or `Some(None)` if it does not exist.
    pub lease: Option<Option<Uid>>,
    pub has_finalizer: bool,
    lease_sent: Option<LeaseContent>,
    lease_stored: Option<LeaseContent>,
    backoff: Backoff,
    /// For each Secret, the pods that this operator has made its owners.
    secrets: BTreeMap<Name, (BTreeSet<Uid>, Backoff)>,
    orphaned_at: Option<Time>,
    pub is_finished: bool,
}

impl Ownership {
    pub fn new(existence: Existence) -> Self {
        Self {
            existence,
            lease: None,
            has_finalizer: false,
            lease_sent: None,
            lease_stored: None,
            backoff: Backoff::default(),
            secrets: BTreeMap::new(),
            orphaned_at: None,
            is_finished: false,
        }
    }

    fn fleet(&self) -> Option<Uid> {
        match &self.existence {
            Existence::Present(uid) => Some(uid.clone()),
            Existence::Deleted | Existence::Orphaned => None,
        }
    }

    pub fn owners(&self, has_controller: bool) -> Owners {
        let lease = self.lease.clone().flatten();
        Owners {
            fleet: self.fleet(),
            lease: lease.filter(|_| self.existence != Existence::Orphaned),
            has_controller,
        }
    }

    /// Returns the change that gives a live pod its owners, if it needs one. The view does not show
    /// which owner is the controller, so the pod of a deleted Fleet needs one unless `is_handed_over`.
    pub fn change_for(
        &self,
        worker: ExecutorState<'_>,
        is_handed_over: bool,
    ) -> Option<(Owners, Vec<Uid>)> {
        self.lease.as_ref()?.as_ref()?;
        let pod = worker.worker_pod()?;
        let owners = self.owners(!pod.refuses_controller);
        let wanted = BTreeSet::from_iter(owners.fleet.iter().chain(&owners.lease).cloned());
        let is_due =
            wanted != pod.owners || self.existence == Existence::Deleted && !is_handed_over;
        is_due.then(|| (owners, pod.owners.difference(&wanted).cloned().collect()))
    }

    /// Finishes a deleted Fleet whose Lease is gone, because its pods are going with that.
    pub fn check_lease(&mut self, outbox: &mut Outbox) {
        if self.lease == Some(None) && self.fleet().is_none() {
            self.finish(outbox);
        }
    }

    fn finish(&mut self, outbox: &mut Outbox) {
        if !std::mem::replace(&mut self.is_finished, true) {
            outbox.push(Command::Finish);
        }
    }

    pub fn run(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        (spec, memory, installation): (&Spec, &Memory, Option<Uid>),
        outbox: &mut Outbox,
    ) {
        self.own_secrets(now, snapshot, outbox);
        let Some(Some(uid)) = self.lease.clone() else {
            return;
        };
        let write = Write::Lease {
            uid,
            fleet: self.fleet().filter(|_| installation.is_some()),
            installation,
        };
        let content = Some((write.clone(), spec.clone(), memory.clone()));
        let is_stored = content == self.lease_stored;
        if !is_stored && self.backoff.is_over(now) && outbox.send(write) {
            self.lease_sent = content;
        }
        // A pod that has not been seen yet may already have a task.
        let is_unseen = |it: ExecutorState<'_>| {
            matches!(it.class(), Some(Class::Requested | Class::Created)) && !it.has_ended()
        };
        let remaining = || {
            let workers = snapshot.executors().map(|(_, worker)| worker);
            workers.filter(|it| super::is_live(*it) || is_unseen(*it))
        };
        let are_owned =
            || remaining().all(|it| !is_unseen(it) && self.change_for(it, true).is_none());
        let is_over = match self.existence {
            Existence::Present(_) => false,
            Existence::Deleted => remaining().next().is_none(),
            Existence::Orphaned => {
                are_owned() || now >= self.orphaned_at.unwrap_or(now).after(ORPHAN_TIMEOUT)
            }
        };
        if self.has_finalizer && is_stored && self.backoff.is_over(now) && are_owned() {
            outbox.send(Write::RemoveFinalizer);
        }
        if self.existence == Existence::Orphaned {
            self.orphaned_at.get_or_insert(now);
        }
        if is_over {
            self.finish(outbox);
        }
    }

    /// Keeps several owners on each Secret. A restored Secret has none, and one that goes with its
    /// only owner while no operator runs would keep the other pods' containers from restarting.
    fn own_secrets(&mut self, now: Time, snapshot: &Snapshot, outbox: &mut Outbox) {
        let mut users: BTreeMap<&Name, Vec<(ExecutorId, &Uid)>> = BTreeMap::new();
        let workers = Vec::from_iter(snapshot.executors().filter(|(_, it)| super::is_live(*it)));
        for (id, worker) in &workers {
            let secret = worker.worker_pod().and_then(|it| it.token_secret.as_ref());
            if let Some((secret, uid)) = secret.zip(worker.uid()) {
                users.entry(secret).or_default().push((*id, uid));
            }
        }
        self.secrets.retain(|name, _| users.contains_key(name));
        for (name, mut pods) in users {
            let (owners, backoff) = self.secrets.entry(name.clone()).or_default();
            let enough = pods.len().min(MAX_SECRET_OWNERS / 2);
            owners.retain(|owner| pods.iter().any(|(_, uid)| *uid == owner));
            if owners.len() < enough && backoff.is_over(now) {
                pods.retain(|(_, uid)| !owners.contains(*uid));
                let new = pods.into_iter().take(MAX_SECRET_OWNERS - owners.len());
                let new = new.map(|(id, uid)| (id, uid.clone()));
                outbox.send(Write::Secret(name.clone(), new.collect()));
            }
        }
    }

    pub fn on_written(&mut self, now: Time, write: &Write, result: &Written) {
        let is_done = *result == Written::Done;
        match write {
            Write::Lease { .. } => {
                self.lease_stored = self.lease_sent.take().filter(|_| is_done);
                self.backoff.on_written(now, result);
            }
            Write::RemoveFinalizer => {
                self.has_finalizer &= !is_done;
                self.backoff.on_written(now, result);
            }
            Write::Secret(name, pods) => {
                if let Some((owners, backoff)) = self.secrets.get_mut(name) {
                    owners.extend(pods.iter().filter(|_| is_done).map(|it| it.1.clone()));
                    backoff.on_written(now, result);
                }
            }
            _ => {}
        }
    }
}
