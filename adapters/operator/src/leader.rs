//! Leader election: the Lease that decides which operator of a namespace runs the Fleets.

use super::{Context, record};
use evenkeel_core::{
    Span, Time,
    config::LeaseConfig,
    input::{Failure, LeaseResult},
    output::LeaseOperation,
};
use evenkeel_kube::{KubeCluster, shared::Term};
use evenkeel_port::{Cluster, LeaseError, LeaseSpec};
use evenkeel_runtime::{Identity, LeaseKeeper, LeaseStep, status_lines};
use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::Lease;
use std::time::{Duration, Instant, SystemTime};
use tokio::time::{sleep, timeout};

/// The Lease is named like that of a fleet with this name, which no real fleet can have.
const NAME: &str = "operator.leader";
const DURATION: Span = Span::seconds(15);
const RENEW_INTERVAL: Duration = Duration::from_secs(3);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// The duration of a Fleet's Lease that an operator of version 0.3 holds, and never renews.
const UNRENEWED_DURATION_S: u32 = 10 * 365 * 24 * 3600;
/// How long the leader Lease of such an operator must have been left alone before it counts as gone.
const ABANDONED_AFTER_S: i64 = 60;

/// Makes such a Lease expire like any other, once no operator leads in its holder's namespace.
pub(super) async fn expire_abandoned(context: &Context, lease: &mut LeaseSpec) {
    let holder = lease
        .holder
        .as_deref()
        .filter(|_| lease.duration_s == UNRENEWED_DURATION_S);
    let Some(namespace) = holder.and_then(Identity::operator_namespace) else {
        return;
    };
    let path = record::path(&(namespace.to_owned(), NAME.to_owned()));
    let is_gone = match context
        .lanes
        .reviews
        .turn(namespace)
        .await
        .get::<Lease>(&path)
        .await
    {
        Ok(leader) => (leader.spec.and_then(|it| it.renew_time))
            .is_none_or(|at| Timestamp::now().as_second() - at.0.as_second() > ABANDONED_AFTER_S),
        Err(error) => error.code == Some(404),
    };
    if is_gone {
        lease.duration_s = 1;
    }
}

pub(super) struct Leader {
    cluster: KubeCluster,
    keeper: LeaseKeeper,
    started: Instant,
    incarnation: u32,
    term: Term,
}

impl Leader {
    pub fn new(cluster: &KubeCluster) -> Self {
        Self {
            cluster: cluster.for_fleet(NAME),
            keeper: LeaseKeeper::new(Identity::of_this_process(None), DURATION),
            started: Instant::now(),
            incarnation: 0,
            term: Term::default(),
        }
    }

    pub fn term(&self) -> Term {
        self.term.clone()
    }

    /// Waits until this operator is the leader.
    pub async fn acquire(&mut self) {
        let mut last_message = String::new();
        loop {
            let result = self.execute(LeaseOperation::Take).await;
            let has_failed = matches!(result, LeaseResult::Failed(_));
            let message = match result {
                LeaseResult::Held { incarnation, .. } => {
                    self.incarnation = incarnation;
                    return tracing::info!(target: "evenkeel::operator::leader", "acquired the leader Lease");
                }
                LeaseResult::Failed(failure) => status_lines::failure(&failure),
                _ => {
                    let holder = self.keeper.waits_for();
                    format!(
                        "held by {}",
                        holder.as_deref().unwrap_or("another operator")
                    )
                }
            };
            if message != last_message {
                // The chart's second replica waits for as long as it runs.
                if has_failed {
                    tracing::warn!(target: "evenkeel::operator::leader", "cannot acquire the leader Lease: {message}");
                } else {
                    tracing::info!(target: "evenkeel::operator::leader", "waiting for the leader Lease: {message}");
                }
                last_message = message;
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Renews the Lease, and returns when another operator has taken it. While the server is
    /// unreachable, the term runs out. A later renewal proves that there was no other leader.
    pub async fn hold(&mut self) {
        let mut delay = RENEW_INTERVAL;
        loop {
            sleep(delay).await;
            let renewal = LeaseOperation::Renew {
                incarnation: self.incarnation,
                memory: None,
            };
            delay = match self.execute(renewal).await {
                LeaseResult::Renewed { .. } => RENEW_INTERVAL,
                LeaseResult::Failed(failure) => {
                    if delay == RENEW_INTERVAL {
                        let failure = status_lines::failure(&failure);
                        tracing::warn!(target: "evenkeel::operator::leader", "cannot renew the leader Lease: {failure}");
                    }
                    RETRY_INTERVAL
                }
                _ => return self.term.end(),
            };
        }
    }

    /// Releases the Lease if it is held, so that the next operator need not wait for its expiry.
    pub async fn release(&mut self) {
        self.execute(LeaseOperation::GiveUp).await;
    }

    /// Runs one lease operation, and extends the term if the Lease was acquired or renewed.
    async fn execute(&mut self, operation: LeaseOperation) -> LeaseResult {
        let (start, started) = ((Instant::now(), SystemTime::now()), self.started);
        let now = || Time(u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX));
        let mut step = self.keeper.begin(now(), Timestamp::now(), operation);
        let result = loop {
            let request = match step {
                LeaseStep::Send(request) => request,
                LeaseStep::Done(result) => break result,
            };
            let response = timeout(REQUEST_TIMEOUT, self.cluster.lease(request)).await;
            let response = response.unwrap_or(Err(LeaseError::Failed(Failure::TimedOut)));
            step = self.keeper.answered(now(), Timestamp::now(), response);
        };
        if let LeaseResult::Held { .. } | LeaseResult::Renewed { .. } = result {
            let duration = Duration::from_millis(DURATION.0 - LeaseConfig::MARGIN.0);
            self.term.extend(start, duration);
        }
        result
    }
}
