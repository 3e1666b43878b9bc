//! Keeps the label `evenkeel.dev/state` of a Fleet's pods up to date.
//!
//! The controller depends only on whether the label says that a worker has reported, or is draining.
//! Changes between busy and idle are for people, and are delayed so that tasks cause few writes.

use super::pods::Pods;
use evenkeel_core::{ExecutorId, ExecutorState, Snapshot, observed::RecordedState, plan::Class};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::{task::JoinSet, time::Instant};

/// How long a worker must have been busy or idle before its label says so.
const SETTLE_TIME: Duration = Duration::from_secs(4);
/// Minimum interval between such changes of one pod. An adopted worker has as long to report.
const MIN_INTERVAL: Duration = Duration::from_secs(30);

/// The templates that decide the label of a worker that has not reported.
pub(super) struct Templates<'a> {
    pub probed: &'a BTreeSet<u64>,
    /// Templates of version 0.1, whose pods have no label, that are known never to have reported.
    pub silent: &'a BTreeSet<u64>,
}

#[derive(Clone, Copy)]
struct Timing {
    differs_since: Option<Instant>,
    not_before: Instant,
}

#[derive(Default)]
pub(super) struct StateLabels {
    timings: BTreeMap<ExecutorId, Timing>,
    /// The patches in flight, as one task.
    writer: JoinSet<()>,
}

fn wanted(worker: ExecutorState<'_>, templates: &Templates<'_>) -> RecordedState {
    let recorded = worker.worker().recorded;
    match worker.is_registered() {
        true if worker.leaves_by().is_some() => RecordedState::Draining,
        true if worker.is_idle() => RecordedState::Idle,
        true => RecordedState::Busy,
        false if recorded.has_reported() => recorded,
        false if templates.probed.contains(&worker.template()) => RecordedState::Unknown,
        false if templates.silent.contains(&worker.template()) => RecordedState::Silent,
        false => recorded,
    }
}

impl StateLabels {
    /// Starts the patches that are due, unless earlier ones are still in flight.
    pub fn sync(&mut self, pods: &Pods, snapshot: &Snapshot, templates: &Templates<'_>) {
        while self.writer.try_join_next().is_some() {}
        if !self.writer.is_empty() {
            return;
        }
        let (now, mut patches) = (Instant::now(), Vec::new());
        self.timings
            .retain(|id, _| snapshot.executor(*id).is_some());
        for (id, worker) in snapshot.executors() {
            let is_live = matches!(worker.class(), Some(Class::Pending | Class::Running));
            let Some(uid) = worker.uid().filter(|_| is_live) else {
                continue;
            };
            let is_adopted = id.incarnation < snapshot.incarnation();
            let timing = self.timings.entry(id).or_insert(Timing {
                differs_since: None,
                not_before: now + MIN_INTERVAL * u32::from(is_adopted),
            });
            let (recorded, wanted) = (worker.worker().recorded, wanted(worker, templates));
            if wanted == recorded {
                timing.differs_since = None;
                continue;
            }
            if recorded.has_reported() && wanted != RecordedState::Draining {
                let settled_at = *timing.differs_since.get_or_insert(now) + SETTLE_TIME;
                if now < settled_at.max(timing.not_before) {
                    continue;
                }
                (timing.differs_since, timing.not_before) = (None, now + MIN_INTERVAL);
            }
            patches.push((id, uid.clone(), wanted));
        }
        if !patches.is_empty() {
            let pods = pods.clone();
            self.writer.spawn(async move {
                for (id, uid, state) in patches {
                    if !pods.record_state(id, &uid, state).await {
                        break;
                    }
                }
            });
        }
    }

    /// Waits for the patches in flight. Returns whether there were any.
    pub async fn flush(&mut self) -> bool {
        self.writer.join_next().await.is_some()
    }
}
