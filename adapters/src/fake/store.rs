//! What etcd and the watch cache keep of the pods, with one counter of revisions for all kinds.

use super::versioned_store::VersionedStore;
use crate::api::pod::Pod;
use evenkeel_core::Name;
use im::{OrdMap, OrdSet};
use std::sync::Arc;

#[derive(Clone, Debug)]
pub(super) struct Store {
    revision: u64,
    pub pods: VersionedStore<Arc<Pod>>,
    /// What the API server shows of the history begins after this revision.
    discarded: u64,
    /// Watches go on from this revision or later: the watch cache holds what came after it.
    cached: u64,
    /// etcd has compacted what was before this revision.
    compacted: u64,
    /// Pods whose next event is lost.
    to_lose: OrdSet<Name>,
}

impl Store {
    pub fn new(max_history: usize) -> Self {
        Self {
            revision: 1,
            pods: VersionedStore::new(max_history),
            discarded: 1,
            cached: 1,
            compacted: 0,
            to_lose: OrdSet::new(),
        }
    }

    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// The revision from which on watches can be resumed.
    pub fn cached(&self) -> u64 {
        self.cached.max(self.pods.history_start())
    }

    /// Whether the API server still knows all that happened after this revision.
    pub fn has_history_after(&self, revision: u64) -> bool {
        revision >= self.discarded.max(self.pods.history_start())
    }

    /// Writes the pod at the next revision.
    pub fn write(&mut self, mut pod: Pod) -> Arc<Pod> {
        let revision = self.next_revision();
        pod.metadata.resource_version = revision.to_string();
        let name: Name = pod.metadata.name.as_str().into();
        let lost = self.to_lose.remove(&name).is_some();
        let stored = Arc::new(pod);
        self.pods.write(revision, name, Arc::clone(&stored), lost);
        stored
    }

    /// Removes the pod at the next revision: what is left of it carries that revision.
    pub fn remove(&mut self, name: &str) -> Option<Arc<Pod>> {
        let mut last = Pod::clone(self.pods.get(name)?);
        let revision = self.next_revision();
        last.metadata.resource_version = revision.to_string();
        let lost = self.to_lose.remove(name).is_some();
        let last = Arc::new(last);
        self.pods.remove(revision, name, Arc::clone(&last), lost);
        Some(last)
    }

    /// The revision of the next change, of whatever kind.
    pub fn next_revision(&mut self) -> u64 {
        self.revision += 1;
        self.revision
    }

    /// All pods as they were at that revision, if the API server can still tell.
    pub fn at(&self, revision: u64) -> Option<OrdMap<Name, Arc<Pod>>> {
        let readable = revision >= self.compacted || revision >= self.cached();
        let can_serve = readable && self.has_history_after(revision);
        can_serve.then(|| self.kept_at(revision)).flatten()
    }

    /// All pods as they were at that revision, if it is not still to come, and the history goes back so far.
    pub fn kept_at(&self, revision: u64) -> Option<OrdMap<Name, Arc<Pod>>> {
        let pods = self.pods.at(revision);
        pods.filter(|_| revision <= self.revision)
    }

    /// The next event of that pod is lost.
    pub fn lose_next(&mut self, name: &str) {
        self.to_lose.insert(name.into());
    }

    /// etcd is compacted. The watch cache of a running server does not mind.
    pub fn compact(&mut self) {
        self.compacted = self.revision;
    }

    /// The server starts anew: its cache begins with now. It makes some objects of its own while it starts, so what
    /// was newest before is too old even where no pod has changed.
    pub fn restart(&mut self) {
        self.revision += 4;
        self.cached = self.revision;
    }

    /// The watch cache has wrapped around.
    pub fn discard_history(&mut self) {
        self.discarded = self.revision;
        self.cached = self.revision;
    }

    /// Goes back to how the pods were at that revision, its number included: what came after it never was. Returns
    /// the pods as they were last; None where that revision is still to come, or the history does not go back so far.
    pub fn roll_back(&mut self, revision: u64) -> Option<OrdMap<Name, Arc<Pod>>> {
        if revision > self.revision {
            return None;
        }
        let last = self.pods.roll_back(revision)?;
        self.revision = revision;
        self.discarded = self.discarded.min(revision);
        self.cached = self.cached.min(revision);
        self.compacted = self.compacted.min(revision);
        Some(last)
    }
}
