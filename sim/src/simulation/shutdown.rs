//! S19: a shutdown that removes executors and reports success has left nothing, unless the fleet
//! belongs to another controller that is alive.

use super::Simulation;
use evenkeel::core::{Span, input::Shutdown};

impl Simulation {
    /// Checks a process that has just finished. If it has not removed the lease, another holder must
    /// have written the Lease recently, and during this process's life.
    pub(super) fn check_handover(&mut self, serial: u32) {
        let (Some(index), Some(checker)) = (self.process_index(serial), &self.checker) else {
            return;
        };
        let (process, now) = (&self.processes[index], self.world.now());
        let model = checker.ground_truth().processes.get(&serial);
        if process.controller().desired().shutdown == Some(Shutdown::Leave)
            || model.is_some_and(|model| model.removed_lease)
        {
            return;
        }
        // The process sees a renewal within one lease duration, and trusts it for another.
        let trusted_for = Span(2 * self.setup.config.living.lease_duration.0);
        let since = process.started.max(now.before(trusted_for));
        let mut writes = self.lease_writes.iter();
        if writes.any(|(writer, at)| *writer != Some(serial) && *at >= since) {
            return;
        }
        if let Some((leftover, checker)) = self.find_leftover().zip(self.checker.as_mut()) {
            let message = format!(
                "the shutdown reported success, but {leftover} still exists, and no other \
                 controller is alive"
            );
            checker.report_violation(now, "S19", message);
        }
    }

    /// Checks that the shutdown has completed and left nothing behind. Use
    /// [`violation`](Self::violation) to get the result.
    pub fn judge_end(&mut self, shutdown: Shutdown) {
        if self.violation().is_some() {
            return;
        }
        // A claim is removed shortly after the last pod that used it.
        let now = self.world.now().after(Span::seconds(60));
        self.world.advance(now);
        self.sync_pod_changes();
        if shutdown == Shutdown::Leave {
            self.check_left_executors();
        }
        let leftover = self.find_leftover();
        // `check_handover` has judged a controller that finished without removing the lease.
        let mut models = self
            .checker
            .iter()
            .flat_map(|checker| checker.ground_truth().processes.values());
        let lease_removed = models.any(|model| model.removed_lease);
        let finished = self.report.finished;
        let Some(checker) = &mut self.checker else {
            return;
        };
        if !finished {
            checker.report_violation(
                now,
                "L1",
                format!("the shutdown ({shutdown:?}) did not complete"),
            );
        } else if let Some(leftover) =
            leftover.filter(|_| shutdown != Shutdown::Leave && lease_removed)
        {
            checker.report_violation(
                now,
                "S19",
                format!("{leftover} still exists after the shutdown"),
            );
        }
    }

    /// Returns the name of a pod or claim of the fleet that still exists.
    fn find_leftover(&self) -> Option<String> {
        let ground_truth = self.checker.as_ref()?.ground_truth();
        let pod = ground_truth.pods.values().find(|pod| {
            let is_ours = pod
                .executor
                .is_some_and(|id| ground_truth.ids.contains_key(&id));
            let name_matches = pod
                .executor
                .is_some_and(|id| id.pod_name(&ground_truth.fleet) == pod.view.name);
            // Skip pods that lacked the fleet label for a while, because it may have been restored
            // after the controller last checked.
            let in_view = pod.view.labels.executor.is_some() && !pod.was_out_of_view;
            let late = ground_truth.late_pods.contains(&pod.view.name);
            is_ours && name_matches && in_view && !late && pod.view.labels.group.is_some()
        });
        if let Some(pod) = pod {
            return Some(pod.view.name.to_string());
        }
        let mut claims = self.world.claims();
        let claim = claims.find(|claim| {
            let late = ground_truth.late_claims.contains(&*claim.metadata.name);
            let exists = claim.metadata.deletion_timestamp.is_none() && !late;
            claim.is_of(&self.setup.fleet) && exists
        })?;
        Some(format!("claim {}", claim.metadata.name))
    }
}
