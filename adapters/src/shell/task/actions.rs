//! What the fleet's task does with an action: the request that it takes, sent in time, and its one answer.

#[cfg(any(feature = "http", feature = "kube"))]
use crate::shell::token::TOKEN_ENV_VAR;
use crate::shell::{
    clock::Clock,
    diagnostics::RESTRICTED_PODS_MESSAGE,
    handle::Event,
    message::Message,
    request::extras_for,
    task::{Task, TaskResult},
};
use crate::{
    api::answer::asks_for_restricted,
    lock::lock,
    port::{Cluster, Request},
    template::Extras,
};
use evenkeel_core::{
    ActionId, Input, Name, Time,
    input::{Failure, Outcome, Refusal},
    output::Action,
};
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};

/// Which try of an effect it is.
enum Attempt {
    /// A refusal over its pod's security context is no answer yet.
    First(Action),
    /// After that, with a restricted pod.
    Restricted,
    /// Whatever comes of it is the answer.
    Final,
}

/// An effect that is owed its one answer.
pub(in crate::shell) struct PendingAction {
    id: ActionId,
    /// It may not begin later.
    not_after: Time,
    deadline: Instant,
}

impl PendingAction {
    pub fn complete(self, outcome: Outcome, inputs: &mpsc::UnboundedSender<Message>) {
        let answered = Input::Answered {
            action: self.id,
            outcome,
        };
        // Nobody waits for it after the end.
        let _ = inputs.send(answered.into());
    }
}

impl Task {
    pub(in crate::shell) fn execute(&mut self, id: ActionId, not_after: Time, action: Action) {
        // Its answer is logged there.
        tracing::debug!(target: "evenkeel::shell::task", id = id.0, ?action, "begun");
        self.pending_reasons.on_action_started(id, &action);
        let (extras, mut attempt) = (self.extras(&action), Attempt::Final);
        if let (
            Ok(extras),
            Action::Create {
                executor, group, ..
            },
        ) = (&extras, &action)
        {
            let message = self
                .grants
                .message_if_changed(group, *executor, extras.grant);
            self.emit_diagnostics(message);
            self.report_excluded_nodes(&extras.avoid);
            if !self.requests().templates.are_restricted() {
                attempt = Attempt::First(action.clone());
            }
        }
        let (extras, config) = (
            self.check_owner_exists(&action).and(extras),
            self.controller.config(),
        );
        let request = extras.and_then(|extras| self.requests().build(&action, config, &extras));
        let pending = PendingAction {
            id,
            not_after,
            deadline: Instant::now() + self.request_timeout(),
        };
        if self.emit_actions {
            self.emit(Event::Action { id, action });
        }
        self.send(pending, request, attempt);
    }

    /// Sends the request of an effect.
    fn send(
        &mut self,
        pending: PendingAction,
        request: Result<Request, Refusal>,
        attempt: Attempt,
    ) {
        let (clock, cluster) = (self.clock.clone(), self.cluster.clone());
        let inputs = self.inputs.clone();
        self.tasks.spawn(async move {
            let outcome = match request {
                Err(refusal) => Outcome::Refused(refusal),
                Ok(request) => {
                    let response =
                        send_before_deadline(&clock, &*cluster, pending.not_after, request);
                    let response = timeout_at(pending.deadline, response);
                    let outcome = clock.run_unless_suspended(response).await;
                    outcome.unwrap_or(Outcome::Unclear(Failure::TimedOut))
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

    /// A create was refused over its pod's security context. That has certainly made nothing: where the pod can be made as
    /// the cluster asks, it is, within the same effect.
    pub(in crate::shell) fn retry_restricted(
        &mut self,
        pending: PendingAction,
        action: &Action,
        refused: Outcome,
    ) {
        let request = self
            .extras(action)
            .map(|extras| self.requests().build_restricted(action, &extras));
        match request {
            Ok(Some(request)) => self.send(pending, request, Attempt::Restricted),
            _ => pending.complete(refused, &self.inputs),
        }
    }

    /// What the pod that is made has beside its template, with its number and its token for the control API.
    fn extras(&self, action: &Action) -> Result<Extras, Refusal> {
        let mut extras = extras_for(action, &self.controller);
        let Action::Create { executor, .. } = action else {
            return Ok(extras);
        };
        extras.protect_from_autoscalers = self.controller.config().shrinking.protect_busy;
        match self.numbers.assign(*executor) {
            Ok(number) => {
                let number = ("EVENKEEL_EXECUTOR_NUMBER", number.to_string());
                extras.variables.push(number);
            }
            // All are spent, and nobody looks at them.
            Err(Refusal::Invalid(_)) if !self.numbers.is_in_use() => {}
            Err(refusal) => return Err(refusal),
        }
        #[cfg(any(feature = "http", feature = "kube"))]
        if let Some(tokens) = &self.tokens {
            extras
                .variables
                .push((TOKEN_ENV_VAR, tokens.token_for(*executor)));
        }
        Ok(extras)
    }

    /// That was what the cluster asks for: all pods that can be are made so from now on.
    pub(in crate::shell) fn enable_restricted_pods(&mut self) {
        if !self.requests().templates.are_restricted() {
            lock(&self.handle.desired)
                .requests_mut()
                .templates
                .set_restricted(true);
            self.emit_diagnostics([RESTRICTED_PODS_MESSAGE.to_owned()]);
        }
    }

    /// GROW-7: new executors go to none of these nodes. Tells of each that was not left out before.
    fn report_excluded_nodes(&mut self, nodes: &[Name]) {
        let before = std::mem::replace(&mut self.excluded_nodes, nodes.to_vec());
        let new = nodes.iter().filter(|node| !before.contains(node));
        self.emit_diagnostics(new.map(|node| format!(
            "node {node} gets no new executors for a while: others keep failing there, and do well elsewhere (avoid_nodes)"
        )));
    }
}

/// Sends an effect, if it can be sent in time.
async fn send_before_deadline(
    clock: &Clock,
    cluster: &dyn Cluster,
    not_after: Time,
    mut request: Request,
) -> Outcome {
    if clock.now() <= not_after {
        cluster.ready().await;
        adjust_resize(cluster, &mut request).await;
    }
    match clock.now() > not_after {
        true => Outcome::Refused(Refusal::TooLate),
        false => cluster.execute(request).await,
    }
}

/// SIZE: a pod's own memory may be apart from that of its template, which may be another by now.
async fn adjust_resize(cluster: &dyn Cluster, request: &mut Request) {
    if let Request::Resize {
        name,
        container,
        request,
        limit,
        ..
    } = request
        && let Some(actual) = cluster.resize_of(name, *limit).await
    {
        (*container, *request) = actual;
    }
}
