//! Keeps one pod in the store for each of the fleet's jobs, from lists and from the results of
//! requests. This module never calls the back end.

use super::{
    End, Error, Job, JobState, Options, pods,
    storage::{JobKey, Storage, job_key},
    tag::Tag,
};
use crate::{api::pod::Pod, store::SharedStore};
use evenkeel_core::{Name, Revision, Time, observed::PodView};
use std::{cmp::Reverse, collections::BTreeMap, sync::Arc, time::Duration};
use tokio::time::Instant;

/// The time after which a stop that has not been acknowledged is sent again.
const STOP_RETRY: Duration = Duration::from_secs(5);

/// The start of a list call. Polls are numbered from 1.
#[derive(Clone, Copy, Debug)]
pub(super) struct Poll {
    pub number: u64,
    at: Instant,
}

impl Poll {
    /// Returns whether this poll is late enough to show everything that `first` must show.
    fn covers(self, first: Self) -> bool {
        self.number >= first.number && self.at >= first.at
    }
}

/// A job that has a pod, or has not ended.
#[derive(Debug)]
struct Entry {
    tag: Tag,
    /// The job as it was last listed, except that its state never moves backward.
    job: Job,
    /// The first poll in which the job's absence means that it has ended.
    expected_in: Poll,
    /// Whether `stop_if_queued` was called for the job.
    is_dequeued: bool,
    stop: Option<Stop>,
}

/// The progress of stopping a deleted job.
#[derive(Debug)]
struct Stop {
    next_attempt: Instant,
    /// The latest attempt's error, or `Ok` if any attempt was acknowledged.
    result: Result<(), Error>,
}

#[derive(Debug)]
pub(super) struct Tracker {
    fleet: String,
    options: Options,
    store: Arc<SharedStore>,
    storage: Storage,
    entries: BTreeMap<JobKey, Entry>,
    /// The job that each pod stands for. Any other job with that pod's name is a duplicate.
    owners: BTreeMap<Name, JobKey>,
    /// The deleted jobs, each with the first poll in which its absence means that it is forgotten.
    tombstones: BTreeMap<JobKey, Poll>,
    /// The pods whose start had an unknown outcome, each with the first poll that shows it.
    unclear: BTreeMap<Name, Poll>,
    /// The number of polls that have begun.
    pub polls: u64,
}

impl Tracker {
    pub fn new(fleet: &str, options: Options, store: Arc<SharedStore>, storage: Storage) -> Self {
        Self {
            fleet: fleet.to_owned(),
            options,
            store,
            storage,
            entries: BTreeMap::new(),
            owners: BTreeMap::new(),
            tombstones: BTreeMap::new(),
            unclear: BTreeMap::new(),
            polls: 0,
        }
    }

    pub fn begin_poll(&mut self) -> Poll {
        self.polls += 1;
        Poll {
            number: self.polls,
            at: Instant::now(),
        }
    }

    /// Returns the first poll that must show a job that exists now. A list that is already under
    /// way may miss it.
    fn next_complete_poll(&self) -> Poll {
        Poll {
            number: self.polls + 1,
            at: Instant::now() + self.options.list_lag,
        }
    }

    /// Applies a complete list. Only the leader deletes duplicates, because two drivers might
    /// choose different jobs to keep.
    pub fn apply_list(&mut self, poll: Poll, jobs: Vec<Job>, is_leader: bool) -> Result<(), Error> {
        let stored = self.storage.tombstones();
        let stored = stored
            .map_err(|error| Error::unclear(format!("cannot read the state directory: {error}")))?;
        let next = self.next_complete_poll();
        for key in stored {
            self.tombstones.entry(key).or_insert(next);
        }
        let mut listed = BTreeMap::new();
        for job in jobs {
            if let Some(tag) = Tag::parse(&job.tag).filter(|tag| tag.fleet == self.fleet) {
                listed.insert(job_key(&tag, &job.id), (tag, job));
            }
        }
        self.prune_tombstones(poll, |key| listed.contains_key(key));
        let entries = self.entries.iter();
        let missing = entries
            .filter(|(key, entry)| !listed.contains_key(*key) && poll.covers(entry.expected_in));
        let missing: Vec<_> = missing
            .map(|(key, entry)| (key.clone(), entry.as_missing()))
            .collect();
        for (key, job) in missing {
            self.update(&key, job);
        }
        // Of several new jobs with one name, the first becomes the pod: a wanted one that has not
        // ended, and has got the furthest.
        let mut listed = Vec::from_iter(listed);
        listed.sort_by_key(|(key, (_, job))| {
            let is_deleted = self.tombstones.contains_key(key);
            let progress = Reverse((job.state.rank(), job.age));
            (is_deleted, job.state.has_ended(), progress)
        });
        for (key, (tag, job)) in listed {
            if job.state.has_ended() && self.is_deleted(&key) && !self.entries.contains_key(&key) {
                continue;
            }
            self.track(&key, tag, &job, is_leader).expected_in = poll;
            self.update(&key, job);
        }
        self.unclear.retain(|_, first| !poll.covers(*first));
        Ok(())
    }

    /// Removes the tombstones of jobs that the back end has forgotten.
    fn prune_tombstones(&mut self, poll: Poll, is_listed: impl Fn(&JobKey) -> bool) {
        self.tombstones.retain(|key, first| {
            let is_needed =
                is_listed(key) || self.entries.contains_key(key) || !poll.covers(*first);
            if !is_needed {
                self.storage.remove_tombstone(key);
            }
            is_needed
        });
    }

    /// Returns a job's entry, which is added if it is new. The job gets a pod if its name is free.
    /// Otherwise it is a duplicate, and is deleted if `may_delete` is set.
    fn track(&mut self, key: &JobKey, tag: Tag, job: &Job, may_delete: bool) -> &mut Entry {
        match self.owners.get(&tag.pod) {
            Some(owner) if owner != key && may_delete => self.add_tombstone(key),
            Some(_) => {}
            None => {
                self.owners.insert(tag.pod.clone(), key.clone());
                let (is_deleted, grace) = (self.is_deleted(key), self.options.stop_grace);
                self.store.transact(|server| {
                    let mut pod = pods::new(&tag, job, server.now);
                    pods::set_state(&mut pod, job);
                    if is_deleted || matches!(job.state, JobState::Ended(End::Canceled(_))) {
                        pods::set_deleting(&mut pod, job, grace, server.now);
                    }
                    server.store.write(pod)
                });
            }
        }
        let expected_in = self.next_complete_poll();
        self.entries.entry(key.clone()).or_insert_with(|| Entry {
            tag,
            job: job.clone(),
            expected_in,
            is_dequeued: false,
            stop: None,
        })
    }

    /// Applies a job's current state to its entry and its pod.
    fn update(&mut self, key: &JobKey, job: Job) {
        // A cancellation is a delete by another client.
        if matches!(job.state, JobState::Ended(End::Canceled(_))) {
            self.add_tombstone(key);
        }
        let Some(entry) = self.entries.get_mut(key) else {
            return;
        };
        let before = entry.job.state;
        let has_advanced = job.state.rank() > before.rank();
        if has_advanced || job.state == before {
            entry.job = job;
        }
        if self.is_deleted(key) {
            return self.apply_deletion(key);
        }
        let entry = &self.entries[key];
        if has_advanced {
            self.update_pod(key, |pod, _| pods::set_state(pod, &entry.job));
        } else if before == JobState::Queued && entry.tag.avoids_nodes {
            self.update_pod(key, |pod, _| pods::set_nodes_excluded(pod));
        }
        if entry.job.state.has_ended() && !self.has_pod(key) {
            self.entries.remove(key);
        }
    }

    /// Marks a deleted job's pod as terminating, and schedules the job's stop. Removes the pod once
    /// the job has ended. Any exit code is then attributed to the delete.
    fn apply_deletion(&mut self, key: &JobKey) {
        let (entry, grace) = (&self.entries[key], self.options.stop_grace);
        let has_ended = entry.job.state.has_ended();
        self.update_pod(key, |pod, now| {
            pods::set_deleting(pod, &entry.job, grace, now);
            if has_ended {
                pods::set_state(pod, &entry.job);
            }
        });
        if has_ended {
            if self.has_pod(key) {
                let name = &entry.tag.pod;
                self.store.transact(|server| server.store.remove(name));
                self.owners.remove(name);
            }
            self.entries.remove(key);
        } else if let Some(entry) = self.entries.get_mut(key) {
            entry.stop.get_or_insert_with(|| Stop {
                next_attempt: Instant::now(),
                result: Err(Error::unclear("the stop is in progress")),
            });
        }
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

    fn is_deleted(&self, key: &JobKey) -> bool {
        self.tombstones.contains_key(key)
    }

    fn add_tombstone(&mut self, key: &JobKey) {
        if self.is_deleted(key) {
            return;
        }
        self.tombstones
            .insert(key.clone(), self.next_complete_poll());
        // A full disk must not keep a job from being stopped.
        if let Err(error) = self.storage.add_tombstone(key) {
            tracing::warn!(%error, "cannot record a deleted job; the next driver may report it again");
        }
    }

    /// Records a start that may have created a job.
    pub fn on_unclear_start(&mut self, name: Name) {
        self.unclear.insert(name, self.next_complete_poll());
    }

    /// Returns when a poll can show whether an unclear start has created a job for this pod, or
    /// `None` if that is known.
    pub fn unclear_until(&self, name: &str) -> Option<Instant> {
        let first = self.unclear.get(name);
        first
            .filter(|_| !self.owners.contains_key(name))
            .map(|first| first.at)
    }

    /// Records a successful start. A poll may have found the job, or an earlier one, in the meantime.
    pub fn on_started(&mut self, tag: Tag, id: &str) {
        let key = job_key(&tag, id);
        if self.entries.contains_key(&key) || self.is_deleted(&key) {
            return;
        }
        let job = Job::new(id, tag.to_string(), JobState::Queued);
        self.track(&key, tag, &job, true);
        if self.is_deleted(&key) {
            self.apply_deletion(&key);
        }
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

    /// Records that `stop_if_queued` is about to be called for the pod's job.
    pub fn on_dequeue(&mut self, name: &str) {
        let key = self.owners.get(name);
        if let Some(entry) = key.and_then(|key| self.entries.get_mut(key)) {
            entry.is_dequeued = true;
        }
    }

    /// Deletes a pod. Returns the revision that shows the delete, and the job to stop now.
    pub fn delete(&mut self, name: &str) -> (Option<Revision>, Option<(JobKey, String)>) {
        let Some(key) = self.owners.get(name).cloned() else {
            return (None, None);
        };
        self.add_tombstone(&key);
        self.apply_deletion(&key);
        let revision = match self.pod(name) {
            Some((view, _)) => Some(view.revision),
            None => Revision::new(self.store.transact(|server| server.store.revision())),
        };
        let id = self.begin_stop(&key);
        (revision, id.map(|id| (key, id)))
    }

    /// Returns the jobs whose stop is due, the longest overdue first.
    pub fn due_stops(&self) -> Vec<JobKey> {
        let entries = self.entries.iter();
        let stops =
            entries.filter_map(|(key, entry)| Some((entry.stop.as_ref()?.next_attempt, key)));
        let mut due: Vec<_> = stops.filter(|(at, _)| *at <= Instant::now()).collect();
        due.sort();
        due.into_iter().map(|(_, key)| key.clone()).collect()
    }

    /// If the job's stop is due, records an attempt and returns the job's id.
    pub fn begin_stop(&mut self, key: &JobKey) -> Option<String> {
        let (entry, now) = (self.entries.get_mut(key)?, Instant::now());
        let stop = entry
            .stop
            .as_mut()
            .filter(|stop| stop.next_attempt <= now)?;
        stop.next_attempt = now + STOP_RETRY;
        Some(entry.job.id.clone())
    }

    pub fn on_stop_result(&mut self, key: &JobKey, result: Result<(), Error>) {
        let entry = self.entries.get_mut(key);
        if let Some(stop) = entry.and_then(|entry| entry.stop.as_mut()) {
            if result.is_ok() {
                stop.next_attempt = Instant::now() + self.options.stop_grace.max(STOP_RETRY);
            }
            stop.result = stop.result.clone().or(result);
        }
    }

    /// Fails if a deleted job may keep running, because the back end has not acknowledged its stop.
    pub fn check_all_stopped(&self) -> Result<(), Error> {
        for entry in self.entries.values() {
            if let Some(Err(error)) = entry.stop.as_ref().map(|stop| &stop.result) {
                let id = &entry.job.id;
                return Err(Error::unclear(format!(
                    "job {id} is not stopped yet: {error}"
                )));
            }
        }
        Ok(())
    }
}

impl Entry {
    /// Returns the job as it is after it has disappeared from the list.
    fn as_missing(&self) -> Job {
        let mut job = self.job.clone();
        if job.state == JobState::Queued && self.is_dequeued {
            (job.state, job.message) = (JobState::Ended(End::Canceled(None)), None);
        } else if !job.state.has_ended() {
            job.state = JobState::Ended(End::Unknown);
            job.message = Some("the back end no longer lists the job".to_owned());
        }
        // The last known run time is shorter than the actual one.
        job.run_time = job.run_time.filter(|_| self.job.state.has_ended());
        job
    }
}
