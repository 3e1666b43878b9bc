//! Sends the requests of one lease operation, and sets the executors' lifetime with it.

use super::{
    Lease, TaskResult,
    clock::Clock,
    lifetime::{LifetimeStep, Verdict},
};
use crate::lease::{LeaseStep, always_ours};
use evenkeel_core::{
    input::{Failure, LeaseResult},
    output::LeaseOperation,
};
use evenkeel_port::{Cluster, util::wall_clock};
use std::{sync::Arc, time::Duration};
use tokio::time::timeout;

pub(super) struct LeaseRequests {
    pub clock: Clock,
    pub cluster: Arc<dyn Cluster>,
    pub time_limit: Duration,
}

impl LeaseRequests {
    pub async fn run(
        &self,
        mut lease: Lease,
        operation: LeaseOperation,
        lifetime: Option<LifetimeStep>,
    ) -> TaskResult {
        let is_last = matches!(operation, LeaseOperation::GiveUp | LeaseOperation::Remove);
        let (result, attempt) = match lifetime {
            None => (self.operate(&mut lease, operation).await, None),
            Some(step) if is_last => match step.before_release().await {
                (attempt, Verdict::Retry(why)) => (LeaseResult::Failed(why), Some(attempt)),
                (attempt, _) => (self.operate(&mut lease, operation).await, Some(attempt)),
            },
            Some(step) => {
                let result = self.operate(&mut lease, operation).await;
                let LeaseResult::Held {
                    incarnation, until, ..
                } = result
                else {
                    return TaskResult::Lease(lease, result, None);
                };
                match step.after_acquisition(until).await {
                    (attempt, Verdict::Proceed) => (result, Some(attempt)),
                    (attempt, Verdict::Retry(why)) => (LeaseResult::Failed(why), Some(attempt)),
                    (_, Verdict::Refuse(reason)) => {
                        // The Lease of an earlier driver holds the state of its executors.
                        let release = match incarnation {
                            1 => LeaseOperation::Remove,
                            _ => LeaseOperation::GiveUp,
                        };
                        self.operate(&mut lease, release).await;
                        return TaskResult::NoOwner(reason);
                    }
                }
            }
        };
        TaskResult::Lease(lease, result, attempt.map(Box::new))
    }

    async fn operate(&self, lease: &mut Lease, operation: LeaseOperation) -> LeaseResult {
        let Lease::On(keeper) = lease else {
            return always_ours(&operation);
        };
        let (clock, cluster) = (&self.clock, &*self.cluster);
        let requests = async {
            let mut step = keeper.begin(clock.now(), wall_clock(cluster), operation);
            loop {
                match step {
                    LeaseStep::Say(result) => return result,
                    LeaseStep::Ask(request) => {
                        let response = cluster.lease(request).await;
                        step = keeper.answered(clock.now(), wall_clock(cluster), response);
                    }
                }
            }
        };
        let result = timeout(self.time_limit, requests).await;
        result.unwrap_or(LeaseResult::Failed(Failure::TimedOut))
    }
}
