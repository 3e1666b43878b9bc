//! The task's main loop, which turns messages and results into events.

use super::{
    state::{Task, TaskResult},
    wakeup::{TimeSlice, Wakeup},
};
use crate::{
    diagnostic::Diagnostic, error::RunError, message::Message, record::buffer::RecordBuffer,
};
use evenkeel_core::{Config, ConfigError, fleet::Event, observed::Input};
use evenkeel_port::{
    Step,
    util::{inspect, lock},
};
use std::{collections::BTreeMap, ops::ControlFlow};

/// Breaks with the fleet's result once it has ended.
type Flow = ControlFlow<Result<(), RunError>>;

impl Task {
    /// Runs the fleet until it has ended.
    pub async fn run(mut self) -> Result<(), RunError> {
        let (mut turn, mut slice) = (0, TimeSlice::default());
        loop {
            slice.yield_if_used_up().await;
            let needs_renewal = self.needs_lease_write();
            if self.inbox.is_empty() {
                if !self.gone_groups.is_empty() {
                    self.clean_up_groups();
                }
                self.flush_record();
                self.meter.record_status(&self.status.get());
                (self.meter).record_groups(self.verdicts.tracker.take_changes());
                self.meter.record_requests(inspect(&*self.cluster).calls());
            }
            let wakeup = match needs_renewal {
                true => Wakeup::Message(Input::RenewLease.into()),
                false => self.next_wakeup(&mut turn).await,
            };
            slice.begin_step();
            if let ControlFlow::Break(mut result) = self.on_wakeup(wakeup) {
                if let Err(RunError::NoOwner(message)) = result {
                    result = Err(Box::pin(self.fail_without_owner(message)).await);
                }
                self.flush_record();
                self.save_last_verdict();
                self.meter.record_requests(inspect(&*self.cluster).calls());
                self.meter.reset_gauges();
                return result;
            }
            self.begin_due_check();
        }
    }

    fn on_wakeup(&mut self, wakeup: Wakeup) -> Flow {
        match wakeup {
            Wakeup::Message(message) => self.on_message(message)?,
            Wakeup::TaskFinished(Ok(TaskResult::Lease(lease, result))) => {
                self.update_policy()?;
                for event in self.on_lease_result(lease, result) {
                    self.handle_event(event)?;
                }
            }
            Wakeup::TaskFinished(Ok(TaskResult::Checked(report))) => self.on_checked(&report),
            // A list that is repeated keeps its request id.
            Wakeup::TaskFinished(Ok(TaskResult::Stream(request, task))) => {
                self.streams
                    .retain(|id, it| *id != request || it.id() != task);
            }
            Wakeup::TaskFinished(Err(error)) if error.is_panic() => {
                std::panic::resume_unwind(error.into_panic())
            }
            // The task has no result, or was aborted by `Output::Close`.
            Wakeup::TaskFinished(_) => {}
            Wakeup::Timer => {
                self.update_policy()?;
                self.handle_event(Input::Wake.into())?;
            }
        }
        ControlFlow::Continue(())
    }

    /// Reports a change of the engine's choices, which a reload of the fleet file can make.
    fn update_policy(&mut self) -> Flow {
        let policy = lock(&self.handle.desired).policy();
        match policy == *self.fleet.policy() {
            true => ControlFlow::Continue(()),
            false => self.handle_event(Event::Policy(policy)),
        }
    }

    /// Drops the state of groups that are neither desired nor present in the status. Engines may
    /// add a group per job, so this state would otherwise grow without bound.
    fn clean_up_groups(&mut self) {
        let mut desired = lock(&self.handle.desired);
        // A `Handle` holds this lock while it sends the messages for a group change. If a message
        // is queued, a change may be only partly applied, so clean up later.
        if !self.inbox.is_empty() {
            return;
        }
        for group in std::mem::take(&mut self.gone_groups) {
            if self.fleet.controller().status().groups.contains_key(&group) {
                continue;
            }
            if !desired.groups.contains_key(&group) && !desired.initial_groups.contains(&group) {
                desired.requests_mut().remove_group(&group);
                self.diagnostics.remove_group(&group);
            }
        }
    }

    fn on_dropped(&mut self, is_last_handle: bool) -> Flow {
        self.update_policy()?;
        if !is_last_handle {
            self.observe(Step::Dropped(self.fleet.policy().drop_mode()));
        }
        let desired = lock(&self.handle.desired);
        let event = Event::Dropped {
            requested: desired.shutdown,
            is_stranded: is_last_handle && !desired.is_abandoned,
        };
        drop(desired);
        self.handle_event(event)
    }

    fn on_message(&mut self, message: Message) -> Flow {
        // Failed replies are ignored, because the caller may have stopped waiting.
        match message {
            Message::Event(event) => return self.handle_event(event),
            Message::Dropped => return self.on_dropped(false),
            Message::LastHandleDropped => return self.on_dropped(true),
            Message::GroupConfig(group, config) => {
                let current = self.controller().config();
                let errors = |config| current.group_errors(Some(&group), config);
                self.warn_about_config(errors(&config), &errors(current.group(&group)));
                let groups = BTreeMap::from([(group, *config)]);
                self.fleet.configure(&groups);
                self.observe(Step::Configured(self.controller()));
                self.recorder.record_group_configs(&groups);
            }
            Message::Config(config) => self.reconfigure(*config),
            Message::WatchOpened => {
                let diagnostic = self.diagnostics.on_watch_opened();
                self.emit_diagnostics(diagnostic);
                self.publish_status(false);
            }
            Message::Problem(name, fact) => {
                self.verdicts.problems.remove(name);
                self.verdicts.problems.extend(fact.map(|it| (name, it)));
                self.publish_status(false);
            }
            Message::Effect(request, reply_tx) => {
                drop(reply_tx.send(request.effect(self.controller())));
            }
            Message::FlushTargets(waiter) => self.target_saver.add_waiter(waiter),
            Message::Snapshot(reply_tx) => {
                drop(reply_tx.send(self.controller().snapshot().clone()))
            }
            Message::SnapshotAndStatus(reply_tx) => {
                let (verdicts, status) = (self.current_verdicts(), self.fleet.status());
                drop(reply_tx.send((self.controller().snapshot().clone(), status, verdicts)));
            }
            Message::Flight(reply_tx) => {
                let flight = self.recorder.buffer.as_ref().map(RecordBuffer::flight);
                drop(reply_tx.send(flight));
            }
        }
        ControlFlow::Continue(())
    }

    /// Emits a warning for each of `errors` that is not already `known`.
    pub fn warn_about_config(&self, errors: Vec<ConfigError>, known: &[ConfigError]) {
        let new = errors.into_iter().filter(|error| !known.contains(error));
        self.emit_diagnostics(new.map(|error| Diagnostic::InvalidConfig { error }));
    }

    /// Applies a new fleet config.
    fn reconfigure(&mut self, config: Config) {
        // The groups are not checked, because a reload updates them after the fleet's config.
        self.warn_about_config(
            config.fleet_errors(),
            &self.controller().config().fleet_errors(),
        );
        self.pending_reasons
            .set_short_life(config.failing.short_life);
        self.recorder.record_config(&config);
        self.fleet.reconfigure(config);
        self.observe(Step::Configured(self.controller()));
    }
}
