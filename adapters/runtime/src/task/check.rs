//! Checks the cluster for a fleet that cannot start.

use super::state::{Task, TaskResult};
use crate::{diagnostic::Diagnostic, error::RunError, groups::plan::PlanSource};
use evenkeel_api::expiry::explain_cause;
use evenkeel_core::fleet::LifetimeError;
use evenkeel_port::{admission::Report, util::lock};
use std::time::Duration;

/// The limit is short, because the engine learns of the failure only afterward.
const TIMEOUT: Duration = Duration::from_secs(5);

impl Task {
    fn check(&self) -> impl Future<Output = Report> + use<> {
        let credentials = self.credentials.clone();
        let source = {
            let desired = lock(&self.handle.desired);
            let limit = crate::lease::time_limit(&desired.requests.config);
            PlanSource::new(&desired, credentials, self.has_lease.then_some(limit))
        };
        let cluster = self.cluster.clone();
        async move {
            match cluster.admission() {
                Some(admission) => admission.check(&source.build(), TIMEOUT).await,
                None => Report::default(),
            }
        }
    }

    pub(super) fn begin_due_check(&mut self) {
        if self.pending_reasons.with_start_check(|it| it.begin()) {
            let check = self.check();
            self.tasks.spawn(async { TaskResult::Checked(check.await) });
        }
    }

    pub(super) fn on_checked(&mut self, report: &Report) {
        let diagnostic = self
            .pending_reasons
            .with_start_check(|it| it.finish(report));
        self.emit_diagnostics(diagnostic);
        // This wakes those who wait for executors.
        self.publish_status(true);
    }

    /// Reports that the cluster allows no owner, together with all other obstacles.
    pub(super) async fn fail_without_owner(&mut self, mut message: String) -> RunError {
        if let Some(LifetimeError::Refused(reason)) = self.owner_error.take() {
            let report = self.check().await;
            if report.is_blocked() {
                message = format!("{}\n{report}", explain_cause(&reason));
            }
        }
        let error = RunError::NoOwner(message.clone());
        lock(&self.handle.desired).failure = Some(error.clone());
        self.emit_diagnostics([Diagnostic::LifetimeNotSet { message }]);
        error
    }
}
