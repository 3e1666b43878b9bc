//! FAIL-2: slows down replacements. Startup failures cause a probing backoff, other early ends a
//! rate limit, and repeated quick exits an exponential delay.

use crate::{
    config::{Config, FailureConfig},
    input::{BackoffCheckpoint, Checkpoint, LastFailure},
    output::Notice,
    plan::WakeReason,
    reconcile::Planner,
    snapshot::{Executor, RecentEvents},
    types::{ExecutorId, Group, Moment, Span, Time},
};
use im::Vector;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::Arc};

/// Minimum number of replacements that the rate limit allows per `backoff_first`.
const MIN_REPLACEMENTS: u64 = 10;

/// A group's startup failures and backoff. Times restored from an earlier incarnation may predate
/// this controller's start.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Startup {
    /// Times of the recent startup failures that count toward a backoff, oldest first.
    pub failures: RecentEvents,
    pub backoff: Option<Backoff>,
    /// The time of the next probe as last reported to the engine, or `None` if the engine knows of
    /// no backoff.
    #[serde(rename = "told")]
    pub reported_probe_at: Option<Time>,
    /// Number of executors that ended early for an external cause and have not been replaced yet.
    #[serde(rename = "owed")]
    pub pending_replacements: u64,
    /// Times at which such executors were replaced, oldest first.
    replaced: RecentEvents,
    /// The probe that ended the last backoff, until it ends itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    healthy_probe: Option<HealthyProbe>,
    /// The group's most recent failure of any kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<Arc<LastFailure>>,
}

/// A probe that has ended a backoff.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct HealthyProbe {
    executor: ExecutorId,
    since: Time,
    /// The number of probes in that backoff.
    probes: u32,
}

/// A backoff, during which the group creates one probe executor at a time.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Backoff {
    /// When the last probe was created, or when the backoff began.
    since: Moment,
    probes: u32,
    /// The current probe, which has neither started successfully nor ended yet.
    pub probe: Option<ExecutorId>,
}

/// Changes whenever the state written by [`Startup::save`] changes, ignoring ages.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct StartupFingerprint {
    failures: usize,
    newest: Option<Moment>,
    backoff: Option<(Moment, u32, bool)>,
}

impl Backoff {
    /// Restores a backoff from an earlier incarnation's checkpoint.
    pub fn restore(now: Time, memory: &BackoffCheckpoint) -> Self {
        Self {
            since: Moment::from(now).before(Span(memory.since)),
            probes: memory.probes,
            probe: memory.probe,
        }
    }

    /// Returns when the next probe is due.
    pub fn due(&self, failing: &FailureConfig) -> Time {
        self.since.after(self.delay(failing))
    }

    fn delay(&self, failing: &FailureConfig) -> Span {
        let tries = u8::try_from(self.probes).unwrap_or(u8::MAX);
        failing.backoff_first.doubled(tries, failing.backoff_max)
    }
}

impl Startup {
    /// Returns whether the executor is the current probe of the backoff.
    pub fn is_probed_by(&self, id: ExecutorId) -> bool {
        let backoff = self.backoff.as_ref();
        backoff.is_some_and(|backoff| backoff.probe == Some(id))
    }

    /// Returns whether the backoff continues although a probe has ended.
    pub fn has_failed_probe(&self) -> bool {
        (self.backoff).is_some_and(|it| it.probes > u32::from(it.probe.is_some()))
    }

    pub fn record_failure(&mut self, failing: &FailureConfig, now: Time, id: ExecutorId) {
        if self.backoff.is_some() {
            return self.end_probe(id);
        }
        self.failures.record(now, failing.backoff_window);
        if self.failures.0.len() >= usize::try_from(failing.backoff_after).unwrap_or(usize::MAX) {
            self.back_off(now);
        }
    }

    /// If the executor is the probe, makes the next probe due immediately, as if this one had never
    /// been created.
    pub fn cancel_probe(&mut self, failing: &FailureConfig, now: Time, id: ExecutorId) {
        if let Some(backoff) = &mut self.backoff
            && backoff.probe == Some(id)
        {
            backoff.probe = None;
            backoff.probes = backoff.probes.saturating_sub(1);
            backoff.since = Moment::from(now).before(backoff.delay(failing));
        }
    }

    /// Puts the group in backoff. An existing backoff continues unchanged.
    pub fn back_off(&mut self, now: Time) {
        self.failures.0.clear();
        self.backoff.get_or_insert(Backoff {
            since: now.into(),
            probes: 0,
            probe: None,
        });
    }

    /// Ends the backoff, because its probe has become healthy.
    pub fn end_backoff(&mut self, config: &Config, now: Time, executor: ExecutorId) {
        let backoff = self.backoff.take().filter(|_| config.continues_backoff());
        self.healthy_probe = backoff.map(|backoff| HealthyProbe {
            executor,
            since: now,
            probes: backoff.probes,
        });
    }

    /// Handles an executor's end. If it ended the last backoff and has failed within `short_life`, a
    /// new backoff continues with the delay that the last one had reached.
    pub fn on_end(&mut self, failing: &FailureConfig, now: Time, id: ExecutorId, has_failed: bool) {
        if let Some(probe) = self.healthy_probe.take_if(|probe| probe.executor == id)
            && has_failed
            && (failing.short_life).is_some_and(|short| now.since(probe.since) < short)
            && let Some(backoff) = &mut self.backoff
        {
            backoff.probes = backoff.probes.max(probe.probes);
        }
    }

    /// Records an issued create. It becomes the probe if the backoff has none, and a new executor
    /// counts as one pending replacement.
    pub fn on_create_issued(
        &mut self,
        failing: &FailureConfig,
        now: Time,
        id: ExecutorId,
        is_new: bool,
    ) {
        if let Some(backoff) = &mut self.backoff
            && backoff.probe.is_none()
        {
            backoff.probe = Some(id);
            backoff.probes = backoff.probes.saturating_add(1);
            backoff.since = now.into();
        }
        if is_new && self.pending_replacements > 0 {
            self.pending_replacements -= 1;
            self.replaced.record(now, failing.backoff_first);
        }
    }

    /// Returns how many of the `missing` executors the replacement rate limit delays, and until
    /// when.
    pub fn delayed(
        &self,
        failing: &FailureConfig,
        now: Time,
        target: u64,
        missing: u64,
    ) -> (u64, Option<Time>) {
        let pending_replacements = self.pending_replacements.min(missing);
        if pending_replacements == 0 {
            return (0, None);
        }
        let (used, until) = self.replaced.count(now, failing.backoff_first);
        let held =
            pending_replacements.saturating_sub(target.max(MIN_REPLACEMENTS).saturating_sub(used));
        (held, until.filter(|_| held > 0))
    }

    /// Returns whether there is no backoff and no recorded startup failure.
    pub fn has_no_failures(&self) -> bool {
        self.backoff.is_none() && self.failures.0.is_empty()
    }

    /// Clears the backoff and failures of a removed group. A later group with the same name starts
    /// without them.
    pub fn clear(&mut self) {
        (self.backoff, self.healthy_probe) = (None, None);
        self.failures.0.clear();
    }

    /// Saves the startup failures and the backoff in the checkpoint for the next incarnation.
    pub fn save(&self, now: Time, failing: &FailureConfig, group: &Group, memory: &mut Checkpoint) {
        let fresh = self.failures.0.iter().map(|at| at.age(now).0);
        let fresh = fresh.filter(|age| *age < failing.backoff_window.0);
        memory
            .startup_failures
            .extend(fresh.map(|age| (group.clone(), age)));
        if let Some(backoff) = &self.backoff {
            let backoff = BackoffCheckpoint {
                since: backoff.since.age(now).0,
                probes: backoff.probes,
                probe: backoff.probe,
            };
            memory.backoffs.insert(group.clone(), backoff);
        }
    }

    /// Returns a value that changes whenever the state written by [`Self::save`] changes, ignoring
    /// ages.
    pub fn fingerprint(&self) -> StartupFingerprint {
        StartupFingerprint {
            failures: self.failures.0.len(),
            newest: self.failures.0.back().copied(),
            backoff: self
                .backoff
                .map(|backoff| (backoff.since, backoff.probes, backoff.probe.is_some())),
        }
    }

    /// Allows another probe if this executor was the probe. The backoff itself continues.
    pub fn end_probe(&mut self, id: ExecutorId) {
        if let Some(backoff) = &mut self.backoff {
            backoff.probe.take_if(|probe| *probe == id);
        }
    }
}

impl Planner<'_> {
    /// FAIL-2: notifies the engine of each group's next probe time, and of the end of a backoff.
    pub(crate) fn emit_backoff_notices(&mut self, groups: &BTreeSet<Group>) {
        for (group, state) in self.snapshot.states_of(groups) {
            let until = match &state.startup.backoff {
                // The time of the next probe is unknown until the current probe ends.
                Some(backoff) if backoff.probe.is_some() => continue,
                Some(backoff) => Some(backoff.due(&self.config.failing)),
                None => None,
            };
            // SHRINK-4: the backoff of a removed group ends when its last failure expires.
            if until.is_some() && state.spec.is_none() {
                let window = self.config.failing.failure_window;
                self.wake_at(self.snapshot.budget.next_expiry(window), WakeReason::Probe);
            }
            if until != state.startup.reported_probe_at {
                let group = group.clone();
                self.plan.notices.push(Notice::Backoff { group, until });
            }
        }
    }
}

/// A group's vacant slots whose executors exited within `short_life`, in sorted order. Each entry
/// holds the time at which the slot may be refilled and its number of consecutive quick exits.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct RestartBackoff(Vector<(Time, u8)>);

impl RestartBackoff {
    /// Adds the slot of an executor that exited quickly, after `previous_exits` predecessors did
    /// the same.
    pub fn record_exit(&mut self, failing: &FailureConfig, now: Time, previous_exits: u8) {
        let wait = match previous_exits.checked_sub(1) {
            // The first quick exit may be a one-off, so it is replaced without delay.
            None => Span(0),
            Some(doublings) => failing
                .backoff_first
                .doubled(doublings, failing.backoff_max),
        };
        self.0
            .insert_ord((now.after(wait), previous_exits.saturating_add(1)));
    }

    /// Takes the first slot that is due for a new executor. Returns its number of consecutive quick
    /// exits, or 0 if no slot is due.
    pub fn take(&mut self, now: Time) -> u8 {
        match self.0.front() {
            Some((due, _)) if *due <= now => self.0.pop_front().map_or(0, |(_, exits)| exits),
            _ => 0,
        }
    }

    /// Returns how many of the `missing` executors must wait, and when the first of them may be
    /// created.
    pub fn delayed(&self, now: Time, missing: u64) -> (u64, Option<Time>) {
        let due = match self.0.binary_search(&(now, u8::MAX)) {
            Ok(at) => at + 1,
            Err(at) => at,
        };
        let held = missing.min((self.0.len() - due) as u64);
        let until = self.0.get(due).filter(|_| held > 0);
        (held, until.map(|(due, _)| *due))
    }

    /// Keeps at most `missing` slots, dropping those that would be refilled last.
    pub fn truncate(&mut self, missing: u64) {
        let missing = usize::try_from(missing).unwrap_or(usize::MAX);
        if missing < self.0.len() {
            self.0.truncate(missing);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Executor {
    /// Returns how long the executor has been observed running. For an adopted executor, the pod's
    /// age is used instead.
    pub fn run_time(&self, now: Time) -> Span {
        match self.seen().filter(|_| self.is_running()) {
            Some(seen) if self.adopted => seen.created_at.age(now),
            Some(seen) => now.since(seen.since),
            None => Span(0),
        }
    }
}
