//! The deleted jobs, which every driver stops and hides until the back end has forgotten them.

use super::{
    evidence::{Evidence, Lists, Poll},
    storage::{JobKey, RecordKind, Storage},
};
use std::{collections::BTreeMap, io};
use tokio::time::Instant;

#[derive(Debug)]
struct Tombstone {
    absence: Evidence,
    /// Set once the absence is proven: the time from which no outdated list can show the job. It
    /// counts from the last list of the proof, because the earlier ones may have been incomplete.
    unlisted_from: Option<Instant>,
    /// Set once the job has ended. Lists that it does not admit may still show the job as running.
    ended: Option<Evidence>,
}

impl Tombstone {
    fn new(lists: &Lists) -> Self {
        Self {
            absence: lists.evidence(),
            unlisted_from: None,
            ended: None,
        }
    }

    /// Applies a list, and returns whether no later list can show the job.
    fn apply_list(&mut self, poll: Poll, lists: &Lists, is_known: bool) -> bool {
        if !self.absence.record(poll, !is_known) {
            self.unlisted_from = None;
            return false;
        }
        let unlisted_from = *self.unlisted_from.get_or_insert(lists.known_from());
        Instant::now() >= unlisted_from
    }
}

#[derive(Debug)]
pub(super) struct Tombstones {
    storage: Storage,
    all: BTreeMap<JobKey, Tombstone>,
}

impl Tombstones {
    pub fn new(storage: Storage) -> Self {
        let all = BTreeMap::new();
        Self { storage, all }
    }

    /// Reads the tombstones that other drivers have added.
    pub fn load(&mut self, lists: &Lists) -> io::Result<()> {
        for key in self.storage.names(RecordKind::Deleted)? {
            self.all.entry(key).or_insert_with(|| Tombstone::new(lists));
        }
        Ok(())
    }

    pub fn contains(&self, key: &JobKey) -> bool {
        self.all.contains_key(key)
    }

    pub fn add(&mut self, key: &JobKey, lists: &Lists) {
        if self.contains(key) {
            return;
        }
        self.all.insert(key.clone(), Tombstone::new(lists));
        // A full disk must not keep a job from being stopped.
        if let Err(error) = self.storage.add(RecordKind::Deleted, key) {
            tracing::warn!(target: "evenkeel::backend::tombstones", %error, "cannot record a deleted job; the next driver may report it again");
        }
    }

    /// Records that a deleted job has ended.
    pub fn on_ended(&mut self, key: &JobKey, lists: &Lists) {
        if let Some(tombstone) = self.all.get_mut(key) {
            tombstone.ended.get_or_insert_with(|| lists.evidence());
        }
    }

    /// Returns whether the job has ended so recently that this list may not show it yet.
    pub fn has_just_ended(&self, key: &JobKey, poll: Poll) -> bool {
        let ended = self.all.get(key).and_then(|tombstone| tombstone.ended);
        ended.is_some_and(|ended| !ended.admits(poll))
    }

    /// Removes the tombstones of jobs that the back end has forgotten.
    pub fn prune(&mut self, poll: Poll, lists: &Lists, is_known: impl Fn(&JobKey) -> bool) {
        self.all.retain(|key, tombstone| {
            let is_forgotten = tombstone.apply_list(poll, lists, is_known(key));
            if is_forgotten {
                self.storage.remove(RecordKind::Deleted, key);
            }
            !is_forgotten
        });
    }
}
