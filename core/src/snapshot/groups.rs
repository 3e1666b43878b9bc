//! What is known of each group, and of the fleet as a whole.

use super::{
    costs::UsageMeter, extra_resources::ExtraResources, fallbacks::TemplateSelection, gang::Gang,
    index::RemovalCandidates, restart_backoff::RestartBackoff, startup::Startup,
};
use crate::{
    config::{Config, Ramp},
    input::GroupWish,
    plan::{Class, Unmet},
    types::{ActionId, ExecutorId, Span, Time},
};
use im::OrdMap;
use serde::{Deserialize, Serialize};

/// How many executors of a group there are, by what matters about them. Kept by difference at each change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Tally {
    /// By [`Class`], in its order.
    pub by_class: [u32; 8],
    /// GROW-1.
    pub counting: u32,
    /// Of use to the engine, and counting.
    #[serde(rename = "serving")]
    pub ready: u32,
    /// Counting, and started well (FAIL-2).
    #[serde(rename = "well")]
    pub healthy: u32,
    /// Counting, and requested, created or pending (GROW-2).
    pub pending: u32,
    /// Counting; their create is under way.
    #[serde(rename = "sent")]
    pub create_in_flight: u32,
    /// Counting; their create is to be repeated.
    #[serde(rename = "again")]
    pub create_retrying: u32,
    /// Counting, created or pending, not on a node, and not registered.
    pub unscheduled: u32,
    /// Counting, pending on a node, and not registered.
    pub starting: u32,
    /// Counting, running or unknown, and not registered (`engine: none`: not yet well).
    pub unready: u32,
    /// Not counting, and not gone.
    pub leaving: u32,
    /// Leaving, and not seen finished (GROW-2).
    #[serde(rename = "going")]
    pub stopping: u32,
    /// Leaving since they are replaced by newer ones, and not yet seen to go (ROLL).
    #[serde(rename = "parting")]
    pub rolling_out: u32,
    /// Leaving, and not yet seen finished, where they hold their place until then: *waiting* (GROW-1).
    #[serde(rename = "holding")]
    pub blocking_replacement: u32,
    /// Counting, and made from another template than the group's (ROLL).
    pub outdated: u32,
    /// With a write of ours that is open.
    #[serde(rename = "open")]
    pub open_writes: u32,
    /// Having work (COST).
    pub busy: u32,
    /// Counting, and having none.
    pub idle: u32,
    /// Holding a place on a node.
    #[serde(rename = "paid")]
    pub billable: u32,
    /// Counting, and waiting for their turn.
    pub queued: u32,
}

impl Tally {
    pub fn count_of(&self, class: Class) -> u32 {
        self.by_class[class as usize]
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// GROW-2: those that may be in the way of other groups' executors.
    pub fn unqueued_pending(&self) -> u32 {
        self.pending.saturating_sub(self.queued)
    }

    /// An executor counts by these marks now, and did by those `before`.
    pub fn change(&mut self, before: CounterFlags, now: CounterFlags) {
        let mut changed_bits = before.0 ^ now.0;
        while changed_bits != 0 {
            let bit = changed_bits.trailing_zeros();
            changed_bits &= changed_bits - 1;
            let count = self.counter_mut(bit);
            if now.0 & 1 << bit == 0 {
                *count -= 1;
            } else {
                *count += 1;
            }
        }
    }

    fn counter_mut(&mut self, bit: u32) -> &mut u32 {
        const FIRST: u32 = Counter::Counting as u32;
        match bit.checked_sub(FIRST) {
            None => &mut self.by_class[bit as usize],
            Some(0) => &mut self.counting,
            Some(1) => &mut self.ready,
            Some(2) => &mut self.healthy,
            Some(3) => &mut self.pending,
            Some(4) => &mut self.create_in_flight,
            Some(5) => &mut self.create_retrying,
            Some(6) => &mut self.unscheduled,
            Some(7) => &mut self.starting,
            Some(8) => &mut self.unready,
            Some(9) => &mut self.leaving,
            Some(10) => &mut self.stopping,
            Some(11) => &mut self.rolling_out,
            Some(12) => &mut self.blocking_replacement,
            Some(13) => &mut self.outdated,
            Some(14) => &mut self.open_writes,
            Some(15) => &mut self.busy,
            Some(16) => &mut self.idle,
            Some(17) => &mut self.billable,
            Some(_) => &mut self.queued,
        }
    }
}

/// Where one executor counts in its group's [`Tally`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct CounterFlags(u32);

/// A count of the [`Tally`], in its order; those by class come before.
#[derive(Clone, Copy)]
pub(crate) enum Counter {
    Counting = 8,
    Ready,
    Healthy,
    Pending,
    CreateInFlight,
    CreateRetrying,
    Unscheduled,
    Starting,
    Unready,
    Leaving,
    Stopping,
    RollingOut,
    BlockingReplacement,
    Outdated,
    OpenWrite,
    Busy,
    Idle,
    Billable,
    Queued,
}

impl CounterFlags {
    pub fn of_class(class: Class) -> Self {
        Self(1 << class as u32)
    }

    pub fn add(&mut self, counter: Counter, counts: bool) {
        self.0 |= u32::from(counts) << counter as u32;
    }
}

/// What is known of one group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct GroupState {
    /// What the engine wants of it; None: it is not among the wanted. [`Desired`](crate::Desired) has that for the decision;
    /// here it is since what comes in is judged by it, and flight records begin with it.
    #[serde(rename = "wish")]
    pub spec: Option<GroupWish>,
    /// The engine has named it at least once.
    #[serde(rename = "stated")]
    pub declared: bool,
    /// The largest target so far.
    #[serde(rename = "largest")]
    pub largest_target: u64,
    pub tally: Tally,
    #[serde(rename = "leavers")]
    pub candidates: RemovalCandidates,
    /// Failures within the window (FAIL-1).
    pub failures: u32,
    /// FAIL-3: it may create nothing for now.
    pub hold: Option<Hold>,
    /// GROW-4 (fixed): when the current batch began, and how many it has made.
    pub batch: Option<(Time, u32)>,
    /// FAIL-2.
    pub startup: Startup,
    /// FAIL-2: places that wait to be filled.
    #[serde(rename = "pace")]
    pub restart_backoff: RestartBackoff,
    /// NEXT.
    #[serde(rename = "choices")]
    pub templates: TemplateSelection,
    /// GROW-2: so many executors were given up to try others, which were not yet made: their places are for those.
    #[serde(rename = "left")]
    pub reserved_slots: u64,
    /// GANG.
    pub gang: Gang,
    /// ROLL: executors that are being replaced, each with its replacement once that is made.
    pub rolls: OrdMap<ExecutorId, Option<ExecutorId>>,
    /// ROLL: one was let go for a replacement that a queue holds: so many are to be well again before the next one is replaced.
    #[serde(rename = "regains")]
    pub required_healthy: u32,
    /// ROLL: when the group's turn last was, or when it was first wanted.
    pub rolled_at: Time,
    /// MORE.
    #[serde(rename = "more")]
    pub extra_resources: ExtraResources,
    /// COST.
    pub used: UsageMeter,
}

/// FAIL-3: a group is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hold {
    pub until: Time,
    pub tries: u8,
    /// Answers to creates numbered up to this one don't make it longer.
    #[serde(rename = "paid")]
    pub last_covered_action: ActionId,
    #[serde(rename = "why")]
    pub reason: HoldReason,
    /// A create has succeeded since: the next hold is a short one again.
    #[serde(rename = "anew")]
    pub succeeded_since: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum HoldReason {
    Quota,
    NamespaceGone,
    NotPermitted,
    /// The server fails at its creates, or does not answer them (GROW-4).
    Failing,
    /// The server asks for a pause from all, or fails them.
    Throttled,
    Unreachable,
}

impl HoldReason {
    pub fn unmet(self) -> Unmet {
        match self {
            Self::Quota => Unmet::Quota,
            Self::NamespaceGone => Unmet::NamespaceGone,
            Self::NotPermitted => Unmet::NotPermitted,
            Self::Failing | Self::Throttled => Unmet::Throttled,
            Self::Unreachable => Unmet::Unreachable,
        }
    }
}

impl GroupState {
    /// How many of its executors are wanted.
    pub fn target(&self) -> u64 {
        self.spec.as_ref().map_or(0, |spec| spec.target)
    }

    /// FAIL-1: the most that will be asked for; of a group that is gone, what was, while its failures count.
    pub fn maximum(&self) -> u64 {
        match &self.spec {
            Some(spec) => spec.maximum.unwrap_or(self.largest_target),
            None if self.failures > 0 => self.largest_target,
            None => 0,
        }
    }

    /// FAIL-3: until when it is held, and why.
    pub fn active_hold(&self, now: Time) -> Option<&Hold> {
        self.hold.as_ref().filter(|hold| hold.until > now)
    }

    /// FAIL-3: it was held, and no create has succeeded since: one at a time is tried, so that those that hang or fail take no
    /// places from other groups.
    pub fn single_create_reason(&self) -> Option<HoldReason> {
        let hold = self.hold.as_ref().filter(|hold| !hold.succeeded_since)?;
        let may_hang = matches!(hold.reason, HoldReason::Failing | HoldReason::NotPermitted);
        may_hang.then_some(hold.reason)
    }

    /// FAIL-3: a create succeeded: the next hold is a short one again. One that lasts is let last: what was under way before
    /// it says nothing of the quota now.
    pub fn reset_hold_backoff(&mut self, now: Time) {
        match &mut self.hold {
            Some(hold) if hold.until > now => hold.succeeded_since = true,
            _ => self.hold = None,
        }
    }

    /// FAIL-3: a create was answered that the group must wait.
    pub fn extend_hold(
        &mut self,
        config: &Config,
        now: Time,
        action: ActionId,
        newest: ActionId,
        reason: HoldReason,
    ) {
        let tries = match &self.hold {
            Some(hold) if hold.reason == HoldReason::Failing => 0,
            Some(hold) if action <= hold.last_covered_action && hold.until > now => return,
            Some(hold) if hold.succeeded_since => 0,
            Some(hold) => hold.tries.saturating_add(1),
            None => 0,
        };
        let failing = &config.failing;
        let until = now.after(failing.quota_retry.doubled(tries, failing.quota_retry_max));
        self.hold = Some(Hold {
            until,
            tries,
            last_covered_action: newest,
            reason,
            succeeded_since: false,
        });
    }

    /// GROW-4: the server failed at one of its creates, or did not answer it: held until then, and in any case tried by one at a
    /// time. What was under way before makes that no longer.
    pub fn hold_after_server_error(
        &mut self,
        now: Time,
        until: Time,
        action: ActionId,
        newest: ActionId,
    ) {
        let is_covered = |hold: &Hold| {
            hold.until > now && (action <= hold.last_covered_action || hold.until >= until)
        };
        if !self.hold.as_ref().is_some_and(is_covered) {
            self.hold = Some(Hold {
                until,
                tries: 0,
                last_covered_action: newest,
                reason: HoldReason::Failing,
                succeeded_since: false,
            });
        }
    }

    /// GROW-4 (fixed): how many creates it may begin now, and when it may begin more.
    pub fn batch_capacity(&self, config: &Config, now: Time) -> (u32, Option<Time>) {
        match (config.growing.ramp, self.batch) {
            (Ramp::Governed, _) => (u32::MAX, None),
            (Ramp::Fixed { size, every }, Some((began, used))) if now < began.after(every) => {
                (size.saturating_sub(used), Some(began.after(every)))
            }
            (Ramp::Fixed { size, every }, _) => (size, Some(now.after(every))),
        }
    }

    /// GROW-4 (fixed): a create was issued.
    pub fn count_batch_create(&mut self, config: &Config, now: Time) {
        if let Ramp::Fixed { every, .. } = config.growing.ramp {
            self.batch = match self.batch {
                Some((began, used)) if now < began.after(every) => Some((began, used + 1)),
                _ => Some((now, 1)),
            };
        }
    }

    /// Whether that executor is a probe (FAIL-2), or tries a better template (NEXT).
    pub fn is_probe(&self, id: ExecutorId) -> bool {
        self.templates.is_probed_by(id) || self.startup.is_probed_by(id)
    }

    /// ROLL: a replacement was made.
    pub fn assign_replacement(&mut self, new: ExecutorId, counts: impl Fn(&ExecutorId) -> bool) {
        let mut rolls = self.rolls.iter();
        let waiting = rolls.find(|(old, new)| counts(old) && !new.as_ref().is_some_and(&counts));
        if let Some(old) = waiting.map(|(old, _)| *old) {
            self.rolls.insert(old, Some(new));
        }
    }

    /// ROLL: when the group's next turn comes.
    pub fn next_rollout_at(&self, every: Span) -> Time {
        self.rolled_at.after(Span(every.0.max(1)))
    }

    /// ROLL: its turns are `every` apart, however late one was taken.
    pub fn advance_rollout_schedule(&mut self, now: Time, every: Span) {
        let every = every.0.max(1);
        let periods = now.since(self.rolled_at).0 / every;
        self.rolled_at = self.rolled_at.after(Span(every.saturating_mul(periods)));
    }

    /// Whether nobody wants it, nobody is left of it, and none of its failures counts any more.
    pub fn is_gone(&self) -> bool {
        self.spec.is_none() && self.tally.is_empty() && self.failures == 0
    }

    /// Whether nothing else is known of one that is gone which would matter if it came back.
    pub fn is_removable(&self, now: Time) -> bool {
        self.active_hold(now).is_none()
            && self.startup.has_no_failures()
            && self.startup.reported_probe_at.is_none()
            && self.restart_backoff.is_empty()
            && self.extra_resources == ExtraResources::default()
            && self.gang.cooldown_until(now).is_none()
            && self.used.usage.is_none()
    }
}
