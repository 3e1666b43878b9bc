//! The methods of [`Handle`] that pass on less common reports about executors.

use super::{Disruption, Handle, internals::Internals};
use crate::{error::Closed, message::Message};
use evenkeel_core::{
    ExecutorId, Name, Span,
    input::EngineReport,
    observed::{Input, WorkReport},
    work::{WorkReply, WorkState},
};
use evenkeel_port::util::lock;
use std::time::Duration;

/// # Report more about executors
impl Handle {
    /// Like [`failed`](Self::failed), but waits for `within` instead of 5 seconds. With zero, the
    /// executor is killed immediately.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn failed_within(
        &self,
        executor: ExecutorId,
        reason: impl Into<Name>,
        within: Duration,
    ) -> Result<(), Closed> {
        let millis = within.as_nanos().div_ceil(1_000_000);
        self.send(Message::Event(evenkeel_core::fleet::Event::Lost {
            executor,
            reason: reason.into(),
            within: evenkeel_core::Span(millis.try_into().unwrap_or(u64::MAX)),
        }))
    }

    /// Reports that an executor is about to be lost, for example because its spot instance is being
    /// reclaimed. The executor is drained immediately. `within` is the time remaining, if known.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn disrupted(
        &self,
        executor: ExecutorId,
        reason: Disruption,
        within: Option<Duration>,
    ) -> Result<(), Closed> {
        let deadline = within.map(|within| {
            let millis = u64::try_from(within.as_millis()).unwrap_or(u64::MAX);
            self.clock.now().after(Span(millis))
        });
        self.send_input(Input::from(EngineReport::Disrupted {
            executor,
            reason: reason.into(),
            deadline,
        }))
    }

    /// Reports a metric for an executor: `memory` (in bytes, used by `resize`), `oom_kills` (the
    /// number of its processes killed so far, used by `more_memory_for_all`), `tasks` (the number
    /// completed so far), or a metric named in the group's `roll.policy`. Other metrics are
    /// ignored.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn metric(
        &self,
        executor: ExecutorId,
        name: impl Into<Name>,
        value: i64,
    ) -> Result<(), Closed> {
        self.report([EngineReport::Metric {
            executor,
            name: name.into(),
            value,
        }])
    }

    /// Reports on many executors in one call.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn report(&self, reports: impl IntoIterator<Item = EngineReport>) -> Result<(), Closed> {
        let is_allowed = |report: &EngineReport| match report {
            EngineReport::Metric { name, .. } => !name.starts_with(EngineReport::CLUSTER),
            _ => true,
        };
        let mut reports = reports.into_iter().filter(is_allowed);
        reports.try_for_each(|report| self.send_input(Input::from(report)))
    }

    /// Applies the report of a worker in a `self_reporting` group, and returns the reply, which the
    /// caller must pass on to the worker. The first report also registers the worker. An `idle` or
    /// `busy` report is ignored if its `sequence` is lower than that of an earlier one.
    ///
    /// If the worker cannot act on replies, use [`busy`](Self::busy) and [`idle`](Self::idle)
    /// instead. It is then deleted without a confirmation, once it is chosen and reported idle.
    ///
    /// # Errors
    /// The fleet has ended.
    pub async fn report_work(
        &self,
        executor: ExecutorId,
        state: WorkState,
        sequence: Option<u64>,
    ) -> Result<WorkReply, Closed> {
        Internals(self)
            .answer_work(WorkReport::new(executor, state, sequence))
            .await
    }
}

impl Internals<'_> {
    /// Applies a report with any source, and returns the reply.
    pub async fn answer_work(&self, report: WorkReport) -> Result<WorkReply, Closed> {
        self.send_work(report)?;
        let snapshot = self.snapshot().await?;
        Ok(snapshot.reply_to(&lock(&self.desired).requests.config, &report))
    }

    /// Applies a report without waiting for the reply.
    pub fn send_work(&self, report: WorkReport) -> Result<(), Closed> {
        self.send(Input::from(report).into())
    }
}
