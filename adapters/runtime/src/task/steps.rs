//! Passes an event to the state machine, and records and reports each of the controller's steps.

use super::{disk, state::Task};
use crate::{
    error::RunError, event::Event, pool_pods::take_private_outputs,
    record::truncate::truncate_refusal, reporting::costs,
};
use evenkeel_core::{Controller, Output, Time, fleet, observed::Input, output::Action};
use evenkeel_port::{Ownership, Step, util::inspect};
use std::ops::ControlFlow;

impl Task {
    /// Handles an event and executes the resulting commands. Breaks once the fleet has ended.
    pub fn handle_event(&mut self, mut event: fleet::Event) -> ControlFlow<Result<(), RunError>> {
        take_private_outputs(&self.handle.pool_pods, &mut event, self.controller());
        match &mut event {
            fleet::Event::Written(_, outcome) => truncate_refusal(outcome),
            fleet::Event::Input(input) => {
                for report in disk::exceeded_limits(input) {
                    self.handle_event(Input::Report(report).into())?;
                }
            }
            _ => {}
        }
        let at = self.clock.now();
        let written = self
            .recorder
            .record_event(at, &event, self.fleet.controller());
        self.report_record_error(written);
        self.fleet.observe(at, event);
        let mut outputs = Vec::new();
        loop {
            let input = self.fleet.next_input();
            self.execute_commands(at)?;
            // The engine gets a step's notices before its actions.
            outputs.into_iter().for_each(|it| self.report_action(it));
            match input {
                Some(input) => outputs = self.step(at, input),
                None => break,
            }
        }
        self.publish_status(false);
        let diagnostics = self.diagnostics.after_step(self.fleet.controller());
        self.emit_diagnostics(diagnostics);
        if self.fleet.has_owner()
            && self
                .cluster
                .ownership()
                .is_some_and(Ownership::take_ownerless)
        {
            return self.handle_event(fleet::Event::Ownerless);
        }
        ControlFlow::Continue(())
    }

    fn step(&mut self, at: Time, input: Input) -> Vec<Output> {
        self.report_input(&input);
        self.target_saver.needs_check |= matches!(input, Input::Desired(_) | Input::Lease(_));
        let recorded_input = self.recorder.is_enabled().then(|| input.clone());
        let is_running = |controller: &Controller| controller.desired().shutdown.is_none();
        let may_idle_out = !matches!(input, Input::Desired(_)) && is_running(self.controller());
        self.observe(Step::Input(self.controller(), at, &input));
        let reported_tasks = self.controller().snapshot().reports_tasks();
        let outputs = self.fleet.step(input);
        let controller = self.fleet.controller();
        if !reported_tasks && controller.snapshot().reports_tasks() {
            self.handle.record_task_reports();
        }
        if may_idle_out && !is_running(controller) {
            self.handle
                .record_idle_shutdown(controller.desired().shutdown);
            self.emit_diagnostics(costs::idle_shutdown(&controller.config().costs));
        }
        self.observe(Step::Outputs(controller, at, &outputs));
        if let Some(input) = recorded_input {
            let written = self.recorder.record_step(at, &input, &outputs, controller);
            self.report_record_error(written);
        }
        outputs
    }

    fn report_input(&mut self, input: &Input) {
        if let Some(errors) = inspect(&*self.cluster).job_errors() {
            let diagnostics = self.diagnostics.on_job_errors(errors);
            self.emit_diagnostics(diagnostics);
        }
        let diagnostic = self.diagnostics.on_input(input);
        self.emit_diagnostics(diagnostic);
        if let Input::Answered { action, outcome } = input {
            tracing::debug!(target: "evenkeel::runtime::task", id = action.0, ?outcome, "action completed");
            self.pending_reasons.on_action_completed(*action, outcome);
            let diagnostic = self.diagnostics.on_action_completed(*action, outcome);
            self.emit_diagnostics(diagnostic);
            if self.emit_actions {
                let (id, outcome) = (*action, outcome.clone());
                self.emit(Event::Answer { id, outcome });
            }
        }
    }

    fn report_action(&mut self, output: Output) {
        let Output::Execute { id, action, .. } = output else {
            return;
        };
        tracing::debug!(target: "evenkeel::runtime::task", id = id.0, ?action, "action started");
        self.pending_reasons.on_action_started(id, &action);
        if matches!(action, Action::Delete { .. }) {
            self.diagnostics.on_delete(id);
        }
        if self.emit_actions {
            self.emit(Event::Action { id, action });
        }
    }
}
