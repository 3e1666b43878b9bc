//! FAIL-2: executors that end before they have started well: backoff with probes, and how many are replaced at once.

use super::recent::RecentEvents;
use crate::{
    config::Failing,
    input::{BackoffMemory, Memory},
    types::{ExecutorId, Group, Moment, Span, Time},
};
use serde::{Deserialize, Serialize};

/// At least so many are replaced in any case within `backoff_first`.
const MIN_REPLACEMENTS: u64 = 10;

/// What is known of a group's starts. Moments of an earlier incarnation are before this controller's start.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Startup {
    /// When the failures were that may still put it in backoff; oldest first.
    pub failures: RecentEvents,
    pub backoff: Option<Backoff>,
    /// The moment of the next probe that the engine was last told; None: that there is no backoff.
    #[serde(rename = "told")]
    pub reported_probe_at: Option<Time>,
    /// Executors that ended early through nobody's fault, and were not yet replaced.
    #[serde(rename = "owed")]
    pub pending_replacements: u64,
    /// When those were that have been; oldest first.
    replaced: RecentEvents,
}

/// A group is tried with one executor at a time.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Backoff {
    /// When the last probe was asked for, or the backoff entered.
    since: Moment,
    probes: u32,
    /// The probe whose fate is not known yet.
    pub probe: Option<ExecutorId>,
}

/// Tells whether what [`Startup::remember`] says has changed, but for ages.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct StartupFingerprint {
    failures: usize,
    newest: Option<Moment>,
    backoff: Option<(Moment, u32, bool)>,
}

impl Backoff {
    /// What an earlier incarnation wrote down.
    pub fn restore(now: Time, memory: &BackoffMemory) -> Self {
        Self {
            since: Moment::from(now).before(Span(memory.since)),
            probes: memory.probes,
            probe: memory.probe,
        }
    }

    /// When the next probe is due.
    pub fn due(&self, failing: &Failing) -> Time {
        let tries = u8::try_from(self.probes).unwrap_or(u8::MAX);
        let wait = failing.backoff_first.doubled(tries, failing.backoff_max);
        self.since.after(wait)
    }
}

impl Startup {
    /// Whether that executor is the probe of a backoff.
    pub fn is_probed_by(&self, id: ExecutorId) -> bool {
        let backoff = self.backoff.as_ref();
        backoff.is_some_and(|backoff| backoff.probe == Some(id))
    }

    pub fn record_failure(&mut self, failing: &Failing, now: Time, id: ExecutorId) {
        if let Some(backoff) = &mut self.backoff {
            if backoff.probe == Some(id) {
                backoff.probe = None;
            }
            return;
        }
        self.failures.record(now, failing.backoff_window);
        if self.failures.0.len() >= usize::try_from(failing.backoff_after).unwrap_or(usize::MAX) {
            self.back_off(now);
        }
    }

    /// From now on the group is tried with one executor at a time; where it is already, that goes on.
    pub fn back_off(&mut self, now: Time) {
        self.failures.0.clear();
        self.backoff.get_or_insert(Backoff {
            since: now.into(),
            probes: 0,
            probe: None,
        });
    }

    /// A create was issued.
    pub fn on_create_issued(&mut self, failing: &Failing, now: Time, id: ExecutorId, is_new: bool) {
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

    /// How many of `missing` executors are held back, since too many ended early, and until when.
    pub fn delayed(
        &self,
        failing: &Failing,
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

    /// Whether nothing is known of it.
    pub fn has_no_failures(&self) -> bool {
        self.backoff.is_none() && self.failures.0.is_empty()
    }

    /// Its group is gone, and so long ago that one of its name would be another.
    pub fn clear(&mut self) {
        self.backoff = None;
        self.failures.0.clear();
    }

    /// Writes down what the next incarnation must know.
    pub fn save(&self, now: Time, failing: &Failing, group: &Group, memory: &mut Memory) {
        let fresh = self.failures.0.iter().map(|at| at.age(now).0);
        let fresh = fresh.filter(|age| *age < failing.backoff_window.0);
        memory
            .startup_failures
            .extend(fresh.map(|age| (group.clone(), age)));
        if let Some(backoff) = &self.backoff {
            let backoff = BackoffMemory {
                since: backoff.since.age(now).0,
                probes: backoff.probes,
                probe: backoff.probe,
            };
            memory.backoffs.insert(group.clone(), backoff);
        }
    }

    /// Changes whenever what [`Self::remember`] says does, but for ages.
    pub fn fingerprint(&self) -> StartupFingerprint {
        StartupFingerprint {
            failures: self.failures.0.len(),
            newest: self.failures.0.back().copied(),
            backoff: self
                .backoff
                .map(|backoff| (backoff.since, backoff.probes, backoff.probe.is_some())),
        }
    }
}
