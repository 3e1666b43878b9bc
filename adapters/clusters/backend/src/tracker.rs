//! Keeps one pod in the store for each of the fleet's jobs, from lists and from the results of
//! requests. This module never calls the back end.

use super::{
    End, Error, Job, JobState, Options,
    entry::Entry,
    evidence::{Lists, Poll},
    pods,
    shortages::Shortages,
    stops::Stops,
    storage::{JobKey, RecordKind, Storage, job_key, start_record},
    tag::Tag,
    tombstones::Tombstones,
    unlisted::Unlisted,
};
use evenkeel_api::pod::Pod;
use evenkeel_core::{Name, Revision, Time, observed::PodView};
use evenkeel_store::SharedStore;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    io,
    sync::Arc,
};
use tokio::time::Instant;

#[derive(Debug)]
pub(super) struct Tracker {
    fleet: String,
    options: Options,
    store: Arc<SharedStore>,
    storage: Storage,
    /// The jobs that have a pod, or may still run.
    entries: BTreeMap<JobKey, Entry>,
    /// The job that each pod stands for. Any other job with that pod's name is a duplicate.
    owners: BTreeMap<Name, JobKey>,
    tombstones: Tombstones,
    pub lists: Lists,
    pub unlisted: Unlisted,
    pub stops: Stops,
    pub shortages: Shortages,
    /// Whether the back end has [`Feature::StopEnded`](super::Feature::StopEnded).
    stops_ended: bool,
}

impl Tracker {
    pub fn new(
        fleet: &str,
        options: Options,
        store: Arc<SharedStore>,
        storage: Storage,
        stops_ended: bool,
    ) -> Self {
        Self {
            fleet: fleet.to_owned(),
            store,
            entries: BTreeMap::new(),
            owners: BTreeMap::new(),
            tombstones: Tombstones::new(storage.clone()),
            lists: Lists::new(&options),
            unlisted: Unlisted::new(storage.clone(), options.call_timeout),
            stops: Stops::new(options.stop_grace),
            shortages: Shortages::default(),
            stops_ended,
            options,
            storage,
        }
    }

    /// Applies a list. Only the leader deletes jobs, because two drivers might choose different
    /// duplicates to keep.
    pub fn apply_list(&mut self, poll: Poll, jobs: Vec<Job>, is_leader: bool) -> io::Result<()> {
        self.tombstones.load(&self.lists)?;
        (self.unlisted).inherit(poll, &self.lists, |key| self.entries.contains_key(key))?;
        let mut listed = BTreeMap::new();
        for job in jobs {
            if let Some(tag) = Tag::parse(&job.tag).filter(|tag| tag.fleet == self.fleet) {
                listed.insert(job_key(&tag, &job.id), (tag, job));
            }
        }
        let found = self.find_unlisted(&listed);
        let is_known = |key: &JobKey| listed.contains_key(key) || self.entries.contains_key(key);
        self.tombstones.prune(poll, &self.lists, is_known);
        let mut ended = Vec::new();
        for (key, entry) in &mut self.entries {
            if !listed.contains_key(key) && entry.on_missing(poll) {
                ended.push(key.clone());
            }
        }
        for key in ended {
            self.publish(&key);
        }
        // Of several new jobs with one name, the first becomes the pod: a wanted one that has not
        // ended, and has got the furthest.
        let mut listed = Vec::from_iter(listed);
        listed.sort_by_key(|(key, (_, job))| {
            let is_deleted = self.tombstones.contains(key);
            let progress = Reverse((job.state.rank(), job.age));
            (is_deleted, job.state.has_ended(), progress)
        });
        for (key, (tag, job)) in listed {
            if !self.is_settled(poll, &key, &job) {
                self.track(&key, tag, &job, is_leader);
                self.update(poll, &key, job, is_leader);
            }
        }
        self.unlisted.apply_list(poll, &found, is_leader);
        Ok(())
    }

    /// Returns the records that the listed jobs account for. A deleted job may have the same
    /// executor id as a new start, if it belongs to an earlier run of the fleet.
    fn find_unlisted(&self, listed: &BTreeMap<JobKey, (Tag, Job)>) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        for (key, (tag, _)) in listed.iter().filter(|_| !self.unlisted.is_empty()) {
            found.insert(key.clone());
            if !self.tombstones.contains(key) {
                found.insert(start_record(tag));
            }
        }
        found
    }

    /// Returns whether a listed job is deleted, has ended, and needs no further stop.
    fn is_settled(&mut self, poll: Poll, key: &JobKey, job: &Job) -> bool {
        let is_open = self.entries.contains_key(key) || self.unlisted.contains(key);
        if is_open || !self.tombstones.contains(key) {
            return false;
        }
        if job.state.has_ended() {
            self.tombstones.on_ended(key, &self.lists);
        }
        job.state.has_ended() || self.tombstones.has_just_ended(key, poll)
    }

    /// Adds a job's entry if it is new. The job gets a pod if its name is free. Otherwise it is a
    /// duplicate, and is deleted if `may_delete` is set.
    fn track(&mut self, key: &JobKey, tag: Tag, job: &Job, may_delete: bool) {
        let name = tag.pod.clone();
        let entry = self.entries.entry(key.clone()).or_insert_with(|| {
            if let Err(error) = self.storage.add(RecordKind::Live, key) {
                tracing::warn!(target: "evenkeel::backend::tracker", %error, "cannot record a job; the next driver must find it in its first list");
            }
            Entry::new(tag, job.clone(), &self.lists)
        });
        let is_deleted = self.tombstones.contains(key);
        match self.owners.get(&name) {
            Some(owner) if owner != key && may_delete => self.tombstones.add(key, &self.lists),
            Some(_) => {}
            None if is_deleted && entry.job.state.has_ended() => {}
            None => {
                self.owners.insert(name, key.clone());
                let grace = self.options.stop_grace;
                self.store.transact(|server| {
                    let mut pod = pods::new(&entry.tag, job, server.now);
                    pods::set_state(&mut pod, entry);
                    if is_deleted || matches!(job.state, JobState::Ended(End::Canceled(_))) {
                        pods::set_deleting(&mut pod, entry, grace, server.now);
                    }
                    server.store.write(pod)
                });
            }
        }
    }

    /// Applies a job as a list shows it.
    fn update(&mut self, poll: Poll, key: &JobKey, job: Job, is_leader: bool) {
        let Some(entry) = self.entries.get_mut(key) else {
            return;
        };
        let before = entry.state();
        let eviction = entry.on_listed(poll, job, &self.lists, self.options.unknown_timeout);
        if eviction.is_some() && is_leader && !self.tombstones.contains(key) {
            entry.eviction = eviction;
            self.tombstones.add(key, &self.lists);
        }
        let state = entry.state();
        if state != before {
            self.shortages.on_state(&entry.tag, &entry.job);
        }
        if state != before || state.has_ended() || self.tombstones.contains(key) {
            self.publish(key);
        } else if state == JobState::Queued && entry.tag.avoids_nodes {
            self.update_pod(key, |pod, _| pods::set_nodes_excluded(pod));
        }
    }

    /// Updates a job's pod from its entry.
    fn publish(&mut self, key: &JobKey) {
        let entry = &self.entries[key];
        // A cancellation is a delete by another client.
        if matches!(entry.job.state, JobState::Ended(End::Canceled(_))) {
            self.tombstones.add(key, &self.lists);
        }
        if self.tombstones.contains(key) {
            return self.apply_deletion(key);
        }
        self.update_pod(key, |pod, _| pods::set_state(pod, entry));
        if entry.job.state.has_ended() && !self.has_pod(key) {
            self.forget(key);
        }
    }

    /// Marks a deleted job's pod as terminating, and schedules the job's stop. Removes the pod once
    /// the job has ended. Any exit code is then attributed to the delete.
    fn apply_deletion(&mut self, key: &JobKey) {
        let (entry, grace) = (&self.entries[key], self.options.stop_grace);
        let state = entry.job.state;
        self.update_pod(key, |pod, now| {
            pods::set_deleting(pod, entry, grace, now);
            if state.has_ended() {
                pods::set_state(pod, entry);
            }
        });
        if state.has_ended() && self.has_pod(key) {
            let name = &entry.tag.pod;
            self.store.transact(|server| server.store.remove(name));
            self.owners.remove(name);
        }
        let needs_stop = state.may_return() || self.stops_ended;
        if state.has_ended() && (!needs_stop || self.stops.is_acknowledged(key)) {
            self.forget(key);
        } else {
            self.stops.add(key, &entry.job.id, entry.known_from);
        }
    }

    /// Removes a job that has ended for good.
    fn forget(&mut self, key: &JobKey) {
        self.entries.remove(key);
        self.stops.remove(key);
        self.tombstones.on_ended(key, &self.lists);
        self.storage.remove(RecordKind::Live, key);
    }

    fn has_pod(&self, key: &JobKey) -> bool {
        let entry = self.entries.get(key);
        entry.is_some_and(|entry| self.owners.get(&entry.tag.pod) == Some(key))
    }

    /// Changes the job's pod, if it has one.
    fn update_pod(&self, key: &JobKey, change: impl FnOnce(&mut Pod, Time)) {
        if self.has_pod(key) {
            let name = &self.entries[key].tag.pod;
            let _ = self.store.transact(|server| {
                let now = server.now;
                server.update_pod(name, |pod| change(pod, now))
            });
        }
    }

    /// Records a successful start. A poll may have found the job, or an earlier one, in the meantime.
    pub fn on_started(&mut self, tag: &Tag, id: &str) {
        let key = job_key(tag, id);
        if !self.entries.contains_key(&key) && !self.tombstones.contains(&key) {
            let job = Job::new(id, tag.to_string(), JobState::Queued);
            self.track(&key, tag.clone(), &job, true);
            if self.tombstones.contains(&key) {
                self.apply_deletion(&key);
            }
        }
        self.unlisted.end_start(tag);
    }

    /// Returns the pod with this name, and its job.
    pub fn pod(&self, name: &str) -> Option<(PodView, &Job)> {
        let job = &self.entries.get(self.owners.get(name)?)?.job;
        let view = self.store.transact(|server| {
            let pod = server.store.pods.get(name)?;
            pods::view(pod, &self.fleet, server.timestamp()).ok()
        });
        Some((view?, job))
    }

    /// Returns the entry of the pod's job.
    pub fn entry_mut(&mut self, name: &str) -> Option<&mut Entry> {
        self.entries.get_mut(self.owners.get(name)?)
    }

    /// Deletes a pod. Returns the revision that shows the delete, and the pod's job.
    pub fn delete(&mut self, name: &str) -> Option<(Option<Revision>, JobKey)> {
        let key = self.owners.get(name)?.clone();
        self.tombstones.add(&key, &self.lists);
        self.apply_deletion(&key);
        let revision = match self.pod(name) {
            Some((view, _)) => Some(view.revision),
            None => Revision::new(self.store.transact(|server| server.store.revision())),
        };
        Some((revision, key))
    }

    pub fn on_stop_result(&mut self, key: &JobKey, sent: Instant, error: Option<&Error>) {
        self.stops.finish(key, sent, error);
        if self.entries.contains_key(key) && self.tombstones.contains(key) {
            self.apply_deletion(key);
        }
    }

    /// Fails if a deleted job may still run. No list can show the end of a job whose state is
    /// unknown, so an acknowledged stop has to suffice for it.
    pub fn check_all_stopped(&self) -> Result<(), Error> {
        for (key, entry) in &self.entries {
            let is_given_up = entry.state() == JobState::Unknown && self.stops.is_acknowledged(key);
            if self.tombstones.contains(key) && !is_given_up {
                let id = &entry.job.id;
                return Err(Error::unclear(format!("job {id} may still be running")));
            }
        }
        Ok(())
    }
}
