//! GROW-8: limits the pods that wait at a scheduling gate.
//!
//! A pod rarely shows why it waits, so the window follows the pattern of admissions. These come in
//! *bursts*: a quota admits pods until it is full, whereas a gate that waits for new nodes eventually
//! admits all that it was offered.

use crate::{
    config::GroupConfig,
    observed::{Conditions, PodView},
    plan::Class,
    snapshot::{Executor, GroupState, Reducer, Scope, Tally},
    types::{Span, Time},
};
use serde::{Deserialize, Serialize};

/// The size of the window between bursts.
const BASE: u32 = 5;
/// A pause of at least this length ends a burst.
const MIN_PAUSE: Span = Span::seconds(2);
/// The window stops growing once pods wait twice as long as the burst's first, and this much more.
const WAIT_TOLERANCE: Span = Span::seconds(1);
/// A wait of at least this length may be one for new nodes.
const LONG_WAIT: Span = Span::seconds(20);
/// The time in which a free quota admits the next pod.
const PROMPT: Span = Span::seconds(5);
/// How long a gate that may be waiting for all pods has to admit none, without and with admitted pods.
const STALL_TIMEOUTS: [Span; 2] = [Span::seconds(30), Span::seconds(600)];

/// The way in which a gate admits pods.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum GateKind {
    Separately,
    Together,
    Unknown,
}

impl GateKind {
    fn of(conditions: &Conditions) -> Self {
        match (conditions.queued_together, conditions.queued_separately) {
            (true, _) => Self::Together,
            (_, true) => Self::Separately,
            _ => Self::Unknown,
        }
    }
}

/// Admissions without a pause between them.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Burst {
    first_at: Time,
    last_at: Time,
    /// How long the first pod had waited.
    wait: Span,
    /// The number of pods that were waiting at the first admission.
    offered: u32,
    admitted: u32,
    size: u32,
    /// Whether the previous burst [suggested a wait for nodes](Self::suggests_new_nodes).
    repeats: bool,
}

impl Burst {
    /// Nodes that are requested together arrive within a fraction of their wait.
    fn ends_at(&self) -> Time {
        self.last_at.after(MIN_PAUSE.max(Span(self.wait.0 / 4)))
    }

    /// Returns whether the gate took all that it was offered, and none of the pods that followed.
    fn was_limited_by_window(&self) -> bool {
        self.admitted == self.offered
    }

    /// A busy queue behaves like this too, if the next pods wait behind those of other applications.
    /// But it rarely does so twice in a row.
    fn suggests_new_nodes(&self) -> bool {
        self.was_limited_by_window() && self.wait >= LONG_WAIT
    }

    /// Returns the period in which all pods may be created, so that they share the next long wait.
    fn open_period(&self) -> Option<(Time, Time)> {
        let spread = self.last_at.since(self.first_at);
        let from = self
            .last_at
            .after(PROMPT.max(Span(spread.0.saturating_mul(2))));
        let is_open = self.repeats && self.suggests_new_nodes();
        is_open.then_some((from, self.last_at.after(self.wait)))
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct GateWindow {
    /// The gate of the group's new pods, if they have one.
    gate: Option<GateKind>,
    /// Since when pods have been waiting without any admission.
    stalled_since: Time,
    burst: Option<Burst>,
    /// Whether the gate has requested a node for the last pod that it admitted.
    provisions_nodes: bool,
}

impl GateWindow {
    fn on_admitted(&mut self, now: Time, wait: Span, queued: u32) {
        let mut burst = match self.burst {
            Some(burst) if now < burst.ends_at() => burst,
            previous => Burst {
                first_at: now,
                last_at: now,
                wait,
                offered: queued,
                admitted: 0,
                size: match previous.is_some_and(|it| it.was_limited_by_window()) {
                    true => queued.max(BASE),
                    false => BASE,
                },
                repeats: previous.is_some_and(|it| it.suggests_new_nodes()),
            },
        };
        // If waits get longer, the gate already has more pods than it can process.
        let limit = burst
            .wait
            .0
            .saturating_mul(2)
            .saturating_add(WAIT_TOLERANCE.0);
        burst.size = match wait.0 <= limit {
            true => burst.size.saturating_add(1),
            false => (burst.size - 1).max(BASE),
        };
        (burst.last_at, burst.admitted) = (now, burst.admitted.saturating_add(1));
        (self.burst, self.stalled_since) = (Some(burst), now);
    }

    /// Returns when a gate that may be waiting for all pods gets them.
    fn gives_up_at(&self, tally: &Tally) -> Option<Time> {
        let timeout = STALL_TIMEOUTS[usize::from(tally.counting > waiting(tally))];
        let is_stalled = self.gate == Some(GateKind::Unknown) && tally.queued > 0;
        is_stalled.then(|| self.stalled_since.after(timeout))
    }

    fn open_period(&self, tally: &Tally) -> Option<(Time, Time)> {
        self.burst.filter(|_| tally.queued > 0)?.open_period()
    }

    /// Returns how many more pods the group may create, or `None` without a limit.
    pub fn room(&self, tally: &Tally, config: &GroupConfig, now: Time) -> Option<u64> {
        let is_open = self.gate? == GateKind::Together
            || self.provisions_nodes
            || self.gives_up_at(tally).is_some_and(|at| at <= now)
            || (self.open_period(tally)).is_some_and(|(from, until)| (from..until).contains(&now));
        let burst = self.burst.filter(|burst| now < burst.ends_at());
        let room = burst
            .map_or(BASE, |it| it.size)
            .saturating_sub(waiting(tally));
        // GANG: the gate may admit none of the group's minimum before it has seen all.
        let minimum = config.minimum.map_or(0, |minimum| minimum.executors);
        let room = u64::from(room).max(minimum.saturating_sub(tally.counting.into()));
        (!is_open).then_some(room)
    }

    /// Returns the next time at which the [room](Self::room) changes by itself.
    pub fn changes_at(&self, tally: &Tally, now: Time) -> Option<Time> {
        self.gate?;
        let (from, until) = self.open_period(tally).unzip();
        let times = [
            from,
            until,
            self.gives_up_at(tally),
            self.burst.map(|it| it.ends_at()),
        ];
        times.into_iter().flatten().filter(|at| *at > now).min()
    }
}

/// Returns the number of pods that wait at the gate, or have not been observed yet.
fn waiting(tally: &Tally) -> u32 {
    tally.queued + tally.count_of(Class::Requested) + tally.count_of(Class::Created)
}

impl<S: Scope> Reducer<'_, S> {
    /// Updates the group's window with an observation that `executor` does not reflect yet.
    pub(crate) fn observe_gate(&mut self, executor: &Executor, view: &PodView, is_queued: bool) {
        let was_queued = executor.is_queued();
        let is_new = executor.seen().is_none() && !executor.adopted;
        if !(is_queued != was_queued || is_new)
            || !executor.counts()
            || !self.config.limits_gated_pods()
        {
            return;
        }
        let now = self.now;
        let has_gate = |state: &GroupState| state.gate_window.gate.is_some();
        if !is_queued && !self.groups.get(&executor.group).is_some_and(has_gate) {
            return;
        }
        let Some(state) = self.groups.get_mut(&executor.group) else {
            return;
        };
        let (window, queued) = (&mut state.gate_window, state.tally.queued);
        match executor.seen().filter(|_| was_queued) {
            None if is_queued => {
                window.gate = Some(GateKind::of(&view.conditions));
                if queued == 0 {
                    window.stalled_since = now;
                }
            }
            // The pod has never had a gate.
            None if queued == 0 => *window = GateWindow::default(),
            Some(seen) if view.deleting.is_none() => {
                window.provisions_nodes = view.conditions.provisioned;
                window.on_admitted(now, now.since(seen.startup_phase_since), queued);
            }
            _ => {}
        }
    }
}
