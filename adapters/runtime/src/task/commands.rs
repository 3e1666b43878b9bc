//! Executes the state machine's commands.

use super::{state::Task, warnings};
use crate::{diagnostic::Diagnostic, error::RunError, event::Event};
use evenkeel_core::{
    Output, Time,
    fleet::{Command, OwnerSupport},
    observed::{ClusterMetric, Input, Report, ZoneId},
    output::Notice,
};
use evenkeel_port::{
    ListParams, Ownership,
    template::{Template, spreads_over_zones},
    util::{inspect, lock, wall_clock},
};
use std::ops::ControlFlow;

/// Maximum number of cached node zones. This exceeds the number of nodes in any cluster.
const MAX_NODE_ZONES: usize = 20_000;

impl Task {
    /// Executes all queued commands. Breaks if the fleet has ended.
    pub(super) fn execute_commands(&mut self, at: Time) -> ControlFlow<Result<(), RunError>> {
        let snapshot = self.controller().snapshot();
        (self.write_permits).update(snapshot.acts_until().map(|it| (snapshot.incarnation(), it)));
        self.lease_permits.update(self.fleet.lease_permit());
        let mut flow = ControlFlow::Continue(());
        while let Some(command) = self.fleet.poll() {
            let written = self
                .recorder
                .record_command(at, &command, self.fleet.controller());
            self.report_record_error(written);
            if let Some(result) = self.execute(command) {
                flow = ControlFlow::Break(result);
            }
        }
        flow
    }

    /// Returns the fleet's result if the command ends it.
    fn execute(&mut self, command: Command) -> Option<Result<(), RunError>> {
        match command {
            Command::Output(Output::Finished) => {
                let shutdown = self.controller().desired().shutdown;
                self.emit_diagnostics(self.diagnostics.on_finished(shutdown));
                return Some(Ok(()));
            }
            Command::Output(output) => self.interpret(output),
            Command::Write(id, write) => self.send_write(id, &write),
            Command::Owner(id, request) => self.send_owner_request(id, request),
            Command::SetOwner(owner) => lock(&self.handle.desired).requests_mut().owner = owner,
            Command::RestrictPods => {
                let mut desired = lock(&self.handle.desired);
                desired.requests_mut().templates.set_restricted(true);
                drop(desired);
                self.emit_diagnostics([Diagnostic::PodsRestricted]);
            }
            Command::RestoreTargets => self.restore_targets(),
            Command::DiscardTargets => drop(self.target_saver.take_undecided()),
            // The fleet's own task receives the change, so the channel is open.
            Command::ShutDown(mode) => drop(self.handle.shutdown(mode)),
            Command::Warn(warning) => {
                let now = wall_clock(&*self.cluster);
                self.emit_diagnostics([warnings::describe(warning, now)]);
            }
            Command::Abandon(reason) => {
                return Some(Err(RunError::Abandoned(warnings::explain_abandonment(
                    reason,
                ))));
            }
            Command::Fail(reason) => {
                let message = match self.cluster.ownership().map(Ownership::support) {
                    Some(OwnerSupport::Timers { .. }) => warnings::explain_detachment(&reason),
                    _ => reason.to_string(),
                };
                self.owner_error = Some(reason);
                return Some(Err(RunError::NoOwner(message)));
            }
        }
        None
    }

    fn interpret(&mut self, output: Output) {
        match output {
            Output::List {
                request,
                all,
                claims,
            } => self.list(request, ListParams { all, claims }),
            Output::Watch { request, from } => self.watch(request, from),
            Output::Close { request } => {
                if let Some(stream) = self.streams.remove(&request) {
                    stream.abort();
                }
            }
            Output::Lease(operation) => {
                tracing::debug!(target: "evenkeel::runtime::task", ?operation, "lease operation started");
                self.start_lease_operation(operation);
            }
            Output::Notice(notice) => {
                (self.pending_reasons).on_notice(&notice, self.controller().snapshot());
                self.report_zone(&notice);
                self.emit(Event::Notice(notice));
            }
            Output::Status(status) => {
                let before = self.status.get();
                for (group, _, now) in status.changes_since(&before) {
                    if now.is_none() {
                        self.gone_groups.insert(group.clone());
                    }
                }
                self.pending_reasons.clear_converged_groups(&status);
                self.pending_reasons
                    .update_queued(self.controller().snapshot());
                self.publish_status(true);
            }
            Output::Execute { .. } | Output::Finished => {}
        }
    }

    /// Reports a started executor's zone to the core if its group's template spreads pods across
    /// zones (SHRINK-2).
    fn report_zone(&mut self, notice: &Notice) {
        if self.zones.len() >= MAX_NODE_ZONES {
            // Bound the cache in clusters with node churn. Each node's zone is then reported again.
            self.zones.clear();
        }
        if let Notice::Started {
            executor,
            group,
            node: Some(node),
            ..
        } = notice
            && let requests = self.requests()
            && let Some(hash) = requests.templates.newest(group)
            && let Some(Template::Same(template)) = requests.templates.get(hash)
            && spreads_over_zones(template)
            && let Some(zone) = inspect(&*self.cluster).zone_of(node)
            && self.zones.insert(node.clone(), zone.clone()) != Some(zone.clone())
        {
            let report = Report::Cluster(*executor, ClusterMetric::Zone(ZoneId::of(&zone)));
            let _ = self.inputs.send(Input::Report(report).into());
        }
    }
}
