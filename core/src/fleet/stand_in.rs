//! GROW-6: registers executors and confirms their drains for a fleet that has no engine.

use super::command::Outbox;
use crate::{
    config::{Config, EngineMode},
    controller::Controller,
    input::EngineReport,
    output::Notice,
    plan::Class,
    types::{ExecutorId, Span, Time},
};
use serde::Serialize;

/// How long an engine that may exist has for its first report, after the first executor has started.
/// Without this wait, a restarted driver could delete busy executors before their engine reconnects.
const FIRST_REPORT_TIMEOUT: Span = Span::seconds(10);

/// When a fleet performs the duties of an engine itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum StandIn {
    /// No engine exists.
    Always,
    /// An engine may exist. The fleet stands in if none reports in time, and only until one does.
    /// Pools and self-reporting workers make their own reports, so they are left alone.
    UntilEngineReports,
}

#[derive(Clone, Debug, Default)]
pub(super) struct EngineStandIn {
    mode: Option<StandIn>,
    /// Whether the fleet has handled the executors that were waiting, and now reacts to notices.
    is_active: bool,
    has_engine_reported: bool,
    /// When the wait for an engine's first report ends, once an executor has started.
    deadline: Option<Time>,
}

fn needs_engine(config: &Config, group: &str) -> bool {
    !config.group(group).pool && config.self_reporting(group).is_none()
}

impl EngineStandIn {
    pub fn set_mode(&mut self, mode: StandIn) {
        (self.mode, self.is_active) = (Some(mode), false);
    }

    pub fn on_report(&mut self, report: &EngineReport, controller: &Controller) {
        use EngineReport::{Busy, Drained, Idle, Registered};
        let (Registered(id) | Busy(id) | Drained(id) | Idle { executor: id, .. }) = report else {
            return;
        };
        self.has_engine_reported |= match controller.snapshot().executor(*id) {
            Some(executor) => needs_engine(controller.config(), executor.group()),
            // After a restart of the driver, an engine may register executors before the first list.
            None => matches!(report, Registered(_)),
        };
    }

    pub fn on_notice(
        &mut self,
        now: Time,
        notice: &Notice,
        controller: &Controller,
        outbox: &mut Outbox,
    ) {
        let config = controller.config();
        let (executor, report) = match notice {
            Notice::Started {
                executor, group, ..
            } => {
                if self.deadline.is_none() && needs_engine(config, group) {
                    let limit = config
                        .growing
                        .register_timeout
                        .map_or(u64::MAX, |it| it.0 / 2);
                    self.deadline = Some(now.after(FIRST_REPORT_TIMEOUT.min(Span(limit))));
                }
                (*executor, EngineReport::Registered(*executor))
            }
            Notice::Drain { executor, .. } => (*executor, EngineReport::Drained(*executor)),
            _ => return,
        };
        if self.is_active && self.covers(executor, controller) {
            outbox.inputs.push_back(report.into());
        }
    }

    fn covers(&self, id: ExecutorId, controller: &Controller) -> bool {
        let config = controller.config();
        let executor = controller.snapshot().executor(id);
        let lacks_engine = !self.has_engine_reported
            && executor.is_some_and(|executor| needs_engine(config, executor.group()));
        config.engine == EngineMode::Registering
            && (self.mode == Some(StandIn::Always) || lacks_engine)
    }

    /// Begins to stand in if that is due, with the executors that are already waiting for a report.
    pub fn run(&mut self, now: Time, controller: &Controller, outbox: &mut Outbox) {
        if self.wake_at().is_none_or(|at| now < at) {
            return;
        }
        self.is_active = true;
        let executors = controller.snapshot().executors();
        for (id, executor) in executors.filter(|(id, _)| self.covers(*id, controller)) {
            if executor.is_draining() {
                outbox.inputs.push_back(EngineReport::Drained(id).into());
            } else if executor.class() == Some(Class::Running) && !executor.is_registered() {
                outbox.inputs.push_back(EngineReport::Registered(id).into());
            }
        }
    }

    pub fn wake_at(&self) -> Option<Time> {
        match self.mode.filter(|_| !self.is_active)? {
            StandIn::Always => Some(Time(0)),
            StandIn::UntilEngineReports => self.deadline,
        }
    }
}
