//! SPOT: maintains the annotations that stop cluster autoscalers from removing the nodes of busy
//! executors. Each pod is created protected, and is marked as evictable while it is idle.

use super::command::{CommandId, Outbox, Write};
use crate::{
    observed::{Outcome, Refusal},
    snapshot::Snapshot,
    types::{ExecutorId, Revision, Span, Time, Uid},
};
use std::collections::{BTreeMap, VecDeque};

/// An executor that changes its state and changes back within this interval causes no request.
const SYNC_INTERVAL: Span = Span::seconds(10);
const MAX_CONCURRENT_PATCHES: usize = 8;
const MAX_PATCHES_PER_SYNC: usize = 400;

/// The annotations that a pod was created or last patched with.
#[derive(Clone, Copy, Debug)]
struct Known {
    is_protected: bool,
    /// The revision of that patch. A later change may be an earlier patch that has arrived late.
    patched: Option<Revision>,
}

impl Known {
    const CREATED: Self = Self {
        is_protected: true,
        patched: None,
    };
}

#[derive(Clone, Debug)]
pub(super) struct Annotations {
    /// The annotations of each executor's pod, or `None` if they are unknown.
    known: BTreeMap<ExecutorId, Option<Known>>,
    outdated: VecDeque<(ExecutorId, Uid, bool)>,
    in_flight: BTreeMap<CommandId, (ExecutorId, bool)>,
    sync_at: Time,
}

impl Annotations {
    pub fn new() -> Self {
        Self {
            known: BTreeMap::new(),
            outdated: VecDeque::new(),
            in_flight: BTreeMap::new(),
            sync_at: Time(0).after(SYNC_INTERVAL),
        }
    }

    pub fn run(&mut self, now: Time, snapshot: &Snapshot, outbox: &mut Outbox) {
        if self.wake_at().is_some_and(|at| at <= now) {
            self.sync_at = now.after(SYNC_INTERVAL);
            self.find_outdated(snapshot);
        }
        if !snapshot.is_acting() {
            self.outdated.clear();
        }
        while self.in_flight.len() < MAX_CONCURRENT_PATCHES
            && let Some((executor, uid, is_protected)) = self.outdated.pop_front()
        {
            let id = outbox.write(Write::Annotate {
                executor,
                uid,
                is_protected,
            });
            self.in_flight.insert(id, (executor, is_protected));
        }
    }

    pub fn on_outcome(&mut self, now: Time, id: CommandId, outcome: &Outcome) {
        let Some((executor, is_protected)) = self.in_flight.remove(&id) else {
            return;
        };
        self.sync_at = now.after(SYNC_INTERVAL);
        match outcome {
            Outcome::Done { revision, .. } => {
                let known = Known {
                    is_protected,
                    patched: *revision,
                };
                self.known.insert(executor, Some(known));
            }
            // GROW-4: the API server may be overloaded, so wait for the next sync.
            Outcome::Refused(Refusal::Throttled { .. }) | Outcome::Unclear(_) => {
                self.outdated.clear();
            }
            // The next sync retries, unless the pod is gone.
            _ => {}
        }
    }

    pub fn wake_at(&self) -> Option<Time> {
        self.in_flight.is_empty().then_some(self.sync_at)
    }

    fn find_outdated(&mut self, snapshot: &Snapshot) {
        let before = std::mem::take(&mut self.known);
        for (id, executor) in snapshot.executors() {
            let Some(uid) = executor.uid().filter(|_| executor.is_registered()) else {
                continue;
            };
            let is_busy = !executor.is_idle();
            let initial = (id.incarnation == snapshot.incarnation()).then_some(Known::CREATED);
            // An outdated entry is unknown until a patch succeeds, because a patch can take effect
            // even if its response is lost.
            let known = before.get(&id).copied().unwrap_or(initial);
            let is_unchanged = |patched| executor.record().revision() <= Some(patched);
            let known = known
                .filter(|it| it.is_protected == is_busy && it.patched.is_none_or(is_unchanged));
            if known.is_none() && self.outdated.len() < MAX_PATCHES_PER_SYNC {
                self.outdated.push_back((id, uid.clone(), is_busy));
            }
            self.known.insert(id, known);
        }
    }
}
