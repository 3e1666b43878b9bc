//! **S35**: a driver abandons a shutdown 10 minutes after its last drain, and never during a task.

use crate::simulation::Simulation;
use evenkeel::core::{Span, fleet::Abandoned};

const LIMIT: Span = Span::seconds(600);
/// The driver checks its limit periodically.
const SLACK: Span = Span::seconds(60);

impl Simulation {
    pub(in crate::simulation) fn check_shutdown_limit(&mut self, index: usize) {
        let (now, process) = (self.world.now(), &mut self.processes[index]);
        let controller = process.fleet.controller();
        let has_drain = || {
            controller
                .snapshot()
                .executors()
                .any(|(_, it)| it.is_draining())
        };
        if controller.desired().shutdown.is_none() || has_drain() {
            process.history.drained_at = now;
        }
        let since = process
            .history
            .drained_at
            .max(process.history.resumed_at)
            .max(process.started);
        if now.since(since) > Span(LIMIT.0 + SLACK.0) {
            self.violate("S35", "a shutdown without drains has outlasted its limit");
        }
    }

    pub(in crate::simulation) fn on_abandoned(&mut self, index: usize, reason: Abandoned) {
        let controller = self.processes[index].controller();
        let has_task = (controller.snapshot().executors())
            .any(|(_, it)| it.is_finishing_tasks(controller.config()));
        if reason == Abandoned::TimedOut && has_task {
            self.violate("S35", "a shutdown was abandoned during a task");
        }
    }
}
