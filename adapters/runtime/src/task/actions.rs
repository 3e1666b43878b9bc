//! Executes the controller's actions: builds each request, sends it before its deadline, and
//! reports exactly one result.

use super::{
    Task, TaskResult, clock::Clock, credentials::check_secret, message::Message,
    write_permit::WritePermit,
};
use crate::{diagnostic::Diagnostic, groups::request::extras_for, handle::Event};
use evenkeel_api::answer::asks_for_restricted;
use evenkeel_core::{
    ActionId, Time,
    input::Failure,
    observed::{Input, Outcome, Refusal},
    output::Action,
};
use evenkeel_port::AvoidedNodes;
use evenkeel_port::{
    Cluster, Observer, PRIVATE_DIR_ENV_VAR, Request, Step, template::Extras, util::lock,
};
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};

/// Which attempt at an action a request represents.
enum Attempt {
    /// The first attempt. If the pod is rejected for its security context, the action is retried.
    First(Action),
    /// The retry with a restricted pod.
    Restricted,
    /// An attempt that is never retried.
    Final,
}

/// An action whose result has not been reported to the controller yet.
pub(crate) struct PendingAction {
    id: ActionId,
    /// The request must not be sent after this time.
    not_after: Time,
    permit: WritePermit,
    deadline: Instant,
    /// The nodes that the pod avoids, if the action creates one.
    avoidance: AvoidedNodes,
    /// The dry run of the pod's Secret, which must succeed first.
    secret_check: Option<Request>,
}

impl PendingAction {
    pub fn complete(self, outcome: Outcome, inputs: &mpsc::UnboundedSender<Message>) {
        let answered = Input::Answered {
            action: self.id,
            outcome,
        };
        // Sending fails only after the fleet has ended, when the result is no longer needed.
        let _ = inputs.send(answered.into());
    }
}

impl Task {
    pub(crate) fn execute(&mut self, id: ActionId, not_after: Time, action: Action) {
        // Use the same log target as the action's result.
        tracing::debug!(target: "evenkeel::runtime::task", id = id.0, ?action, "action started");
        self.pending_reasons.on_action_started(id, &action);
        if matches!(action, Action::Delete { .. }) {
            self.diagnostics.on_delete(id);
        }
        let (mut extras, mut attempt) = (self.extras(&action), Attempt::Final);
        let mut avoidance = AvoidedNodes::default();
        if let (
            Ok(extras),
            Action::Create {
                executor, group, ..
            },
        ) = (&mut extras, &action)
        {
            let diagnostics = self.diagnostics.on_create(group, *executor, extras);
            self.emit_diagnostics(diagnostics);
            // The form of the affinity depends on the cluster, so it is added when sending.
            let nodes = std::mem::take(&mut extras.avoid);
            avoidance = self.replacements.avoidance(*executor, group, nodes);
            if !self.requests().templates.are_restricted() {
                attempt = Attempt::First(action.clone());
            }
        }
        let (extras, config) = (
            self.check_owner_exists(&action).and(extras),
            self.controller.config(),
        );
        let request = extras.and_then(|extras| self.requests().build(&action, config, &extras));
        let secret_check = match (&action, &request) {
            (Action::Create { executor, .. }, Ok(Request::Create { manifest, .. })) => {
                self.expect_secret(*executor, manifest)
            }
            _ => None,
        };
        let pending = PendingAction {
            id,
            not_after,
            permit: self.write_permits.issue(self.controller.snapshot()),
            deadline: Instant::now() + self.request_timeout(),
            avoidance,
            secret_check,
        };
        let is_retained =
            (request.as_ref()).is_ok_and(|request| self.retain_pool_pod(&action, request));
        if self.emit_actions {
            self.emit(Event::Action { id, action });
        }
        if is_retained {
            return pending.complete(Outcome::Absent, &self.inputs);
        }
        self.send(pending, request, attempt);
    }

    /// Sends an action's request in a background task.
    fn send(
        &mut self,
        pending: PendingAction,
        request: Result<Request, Refusal>,
        attempt: Attempt,
    ) {
        let (clock, cluster) = (self.clock.clone(), self.cluster.clone());
        let (inputs, observer) = (self.inputs.clone(), self.observer.clone());
        self.tasks.spawn(async move {
            let outcome = match request {
                Err(refusal) => Outcome::Refused(refusal),
                Ok(request) => {
                    let observer = observer.as_deref();
                    let response =
                        send_before_deadline(&clock, &*cluster, observer, &pending, request);
                    let response = timeout_at(pending.deadline, response);
                    let outcome = clock.run_unless_suspended(response).await;
                    outcome.unwrap_or(Outcome::Unclear(Failure::TimedOut.into()))
                }
            };
            match (attempt, &outcome) {
                (
                    Attempt::First(action),
                    Outcome::Refused(Refusal::Forbidden(message) | Refusal::Invalid(message)),
                ) if asks_for_restricted(message) => TaskResult::Denied(pending, action, outcome),
                (Attempt::Restricted, Outcome::Done { .. }) => {
                    TaskResult::Restricted(pending, outcome)
                }
                _ => {
                    pending.complete(outcome, &inputs);
                    TaskResult::Nothing
                }
            }
        });
    }

    /// Retries a create that was rejected for its pod's security context. The rejection guarantees
    /// that no pod was created, so the retry is part of the same action. If the pod cannot be
    /// restricted, reports the rejection instead.
    pub(crate) fn retry_restricted(
        &mut self,
        pending: PendingAction,
        action: &Action,
        refused: Outcome,
    ) {
        let request = self.extras(action).map(|mut extras| {
            // `pending` already has the nodes to avoid.
            extras.avoid.clear();
            self.requests().build_restricted(action, &extras)
        });
        match request {
            Ok(Some(request)) => self.send(pending, request, Attempt::Restricted),
            _ => pending.complete(refused, &self.inputs),
        }
    }

    /// Returns the per-executor additions to a new pod's template, including its number and its
    /// control API token.
    fn extras(&self, action: &Action) -> Result<Extras, Refusal> {
        let mut extras = extras_for(action, &self.controller);
        let Action::Create {
            executor, group, ..
        } = action
        else {
            return Ok(extras);
        };
        // A pool's processes serve different users, which must not share a directory (POOL).
        if self.controller.config().group(group).pool && self.cluster.info().runs_processes {
            extras
                .variables
                .push((PRIVATE_DIR_ENV_VAR, "true".to_owned()));
        }
        extras.protect_from_autoscalers = self.controller.config().shrinking.protect_busy;
        match self.numbers.assign(*executor) {
            Ok(number) => extras.number = Some(number),
            // The numbers are exhausted, but the engine does not use them.
            Err(Refusal::Invalid(_)) if !self.numbers.is_in_use() => {}
            Err(refusal) => return Err(refusal),
        }
        self.add_credentials(*executor, &mut extras);
        if let Some(certificates) = &self.api_ca {
            let certificates = certificates.borrow().clone();
            extras.variables.push(("EVENKEEL_CA_PEM", certificates));
        }
        Ok(extras)
    }

    /// Restricts all future pods where possible. Called once the cluster has accepted a restricted
    /// pod after rejecting the original.
    pub(crate) fn enable_restricted_pods(&mut self) {
        if !self.requests().templates.are_restricted() {
            lock(&self.handle.desired)
                .requests_mut()
                .templates
                .set_restricted(true);
            self.emit_diagnostics([Diagnostic::PodsRestricted]);
        }
    }
}

/// Sends `request`, or returns `TooLate` if the action expires or the lease is lost before it can
/// be sent.
async fn send_before_deadline(
    clock: &Clock,
    cluster: &dyn Cluster,
    observer: Option<&dyn Observer>,
    pending: &PendingAction,
    mut request: Request,
) -> Outcome {
    let may_send = |now| now <= pending.not_after && pending.permit.is_valid();
    if may_send(clock.now()) {
        if let Some(dry_run) = pending.secret_check.clone()
            && let Some(refusal) = check_secret(cluster, dry_run).await
        {
            return Outcome::Refused(refusal);
        }
        request = cluster.prepare(request, &pending.avoidance).await;
    }
    let now = clock.now();
    if !may_send(now) {
        return Outcome::Refused(Refusal::TooLate);
    }
    if let Some(observer) = observer {
        observer.observe(Step::Sending(now, pending.id));
    }
    cluster.submit(request).await
}
