//! A program that takes tasks. It follows the protocol of the manual, or serves a probe.

use crate::test_case::FleetPlan;
use evenkeel::core::{
    Span, Time,
    observed::Load,
    operator::probes::Answer,
    work::{WorkReply, WorkState},
};
use fastrand::Rng;

/// How long reports must have failed before a program takes a task without permission.
const OPERATOR_TIMEOUT: Span = Span::seconds(10);

#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "the traits are independent")]
pub(super) struct Program {
    /// Unique within a run. It is also the name of a program in a pool.
    pub serial: u64,
    pub is_named: bool,
    pub sequence: u64,
    pub has_exited: bool,
    /// Whether it takes no more tasks.
    pub is_stopping: bool,
    /// When it last sent a report.
    pub reported_at: Time,
    /// When it took its latest task, if no operator can know that it works.
    pub unasked_at: Option<Time>,
    /// When it sent the first report that has had no reply.
    unanswered_since: Option<Time>,
    interval: Span,
    /// Whether it takes a task without a reply.
    goes_ahead: bool,
    /// Whether it neither reports nor responds during a task.
    is_single_threaded: bool,
    exits_when_drained: bool,
    is_admitted: bool,
    /// The sequence number of the report that asks for the next task.
    asking: Option<u64>,
    /// When the task in each slot ends.
    slots: Vec<Time>,
    listens_at: Time,
    next_step: Time,
}

impl Program {
    pub fn start(now: Time, is_named: bool, plan: &FleetPlan, rng: &mut Rng) -> Self {
        let listens_at = now.after(Span(rng.u64(..8000)));
        Self {
            serial: rng.u64(..),
            is_named,
            sequence: 0,
            has_exited: false,
            is_stopping: false,
            reported_at: Time(0),
            unasked_at: None,
            unanswered_since: None,
            interval: plan.interval,
            goes_ahead: rng.bool(),
            is_single_threaded: plan.is_single_threaded,
            exits_when_drained: rng.bool(),
            is_admitted: false,
            asking: None,
            slots: vec![Time(0); plan.slots as usize],
            listens_at,
            next_step: listens_at,
        }
    }

    pub fn has_task(&self, now: Time) -> bool {
        self.tasks(now) > 0
    }

    pub fn tasks(&self, now: Time) -> u32 {
        self.slots.iter().map(|end| u32::from(now < *end)).sum()
    }

    /// Returns the load to report. Only a program with several slots has one.
    pub fn load(&self, now: Time) -> Option<Load> {
        (self.slots.len() > 1).then(|| Load::of_tasks(self.tasks(now)))
    }

    fn wants_task(&self, now: Time, rng: &mut Rng) -> bool {
        !self.is_stopping && self.slots.iter().any(|end| *end <= now) && rng.bool()
    }

    fn take_task(&mut self, now: Time, rng: &mut Rng) {
        let longest = if rng.bool() { 5000 } else { 120_000 };
        let slot = self.slots.iter_mut().min().expect("a slot");
        *slot = now.after(Span(rng.u64(1..longest)));
        if self.is_single_threaded {
            self.next_step = *slot;
        }
    }

    fn is_due(&mut self, now: Time) -> bool {
        let is_due = now >= self.next_step && !self.has_exited;
        if is_due {
            self.next_step = now.after(self.interval);
        }
        is_due
    }

    /// Advances a program that reports, and returns the state to report, if any.
    pub fn step(&mut self, now: Time, rng: &mut Rng) -> Option<WorkState> {
        if !self.is_due(now) {
            return None;
        }
        if self.asking.take().is_some() && self.goes_ahead && !self.is_stopping {
            let is_known = self.is_admitted && !self.is_named;
            if is_known
                || self
                    .unanswered_since
                    .is_some_and(|at| now >= at.after(OPERATOR_TIMEOUT))
            {
                self.unasked_at = (!is_known).then_some(now);
                self.take_task(now, rng);
            }
        }
        let state = self.next_report(now, rng)?;
        self.reported_at = now;
        self.unanswered_since.get_or_insert(now);
        Some(state)
    }

    fn next_report(&mut self, now: Time, rng: &mut Rng) -> Option<WorkState> {
        self.sequence += 1;
        if self.wants_task(now, rng) {
            self.asking = Some(self.sequence);
            Some(WorkState::Busy)
        } else if self.has_task(now) {
            (!self.is_single_threaded).then_some(WorkState::Busy)
        } else if self.is_stopping {
            self.has_exited = self.exits_when_drained && !self.is_named;
            Some(WorkState::Drained)
        } else {
            Some(WorkState::Idle)
        }
    }

    pub fn on_reply(
        &mut self,
        now: Time,
        report: (WorkState, Option<u64>),
        reply: WorkReply,
        rng: &mut Rng,
    ) {
        let (state, sequence) = report;
        self.unanswered_since = None;
        self.is_stopping |= reply == WorkReply::Stop;
        self.has_exited |= self.is_named && state == WorkState::Drained && reply == WorkReply::Stop;
        if reply == WorkReply::Continue && !self.is_stopping {
            (self.is_admitted, self.unasked_at) = (true, None);
            if self
                .asking
                .take_if(|asking| Some(*asking) == sequence)
                .is_some()
            {
                self.take_task(now, rng);
            }
        }
    }

    /// Advances a probed program, which takes tasks without asking.
    pub fn step_unasked(&mut self, now: Time, rng: &mut Rng) {
        if !self.is_due(now) {
            return;
        }
        if self.wants_task(now, rng) {
            self.take_task(now, rng);
        } else if self.is_stopping && !self.has_task(now) {
            self.has_exited = self.exits_when_drained;
        }
    }

    pub fn answer(&self, now: Time) -> Answer {
        match self.has_task(now) {
            _ if now < self.listens_at => Answer::Refused,
            true if self.is_single_threaded => Answer::Missing,
            true => Answer::Busy,
            false => Answer::Idle,
        }
    }
}
