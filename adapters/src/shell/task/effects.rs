//! What the fleet's task does with an action: the request that it takes, sent in time, and its one answer.

#[cfg(any(feature = "http", feature = "kube"))]
use crate::shell::token::VARIABLE;
use crate::shell::{
    clock::Clock,
    handle::Event,
    message::Message,
    request::decided,
    task::{Done, Task},
    trouble::RESTRICTED,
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
    Only,
}

/// An effect that is owed its one answer.
pub(in crate::shell) struct Effect {
    id: ActionId,
    /// It may not begin later.
    not_after: Time,
    answer_by: Instant,
}

impl Effect {
    pub fn answer(self, outcome: Outcome, inputs: &mpsc::UnboundedSender<Message>) {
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
        self.words.begun(id, &action);
        let (extras, mut attempt) = (self.extras(&action), Attempt::Only);
        if let (
            Ok(extras),
            Action::Create {
                executor, group, ..
            },
        ) = (&extras, &action)
        {
            let news = self.grants.news(group, *executor, extras.grant);
            self.say(news);
            self.leave_out(&extras.avoid);
            if !self.requests().templates.are_restricted() {
                attempt = Attempt::First(action.clone());
            }
        }
        let (extras, config) = (
            self.has_owner_for(&action).and(extras),
            self.controller.config(),
        );
        let request = extras.and_then(|extras| self.requests().with(&action, config, &extras));
        let effect = Effect {
            id,
            not_after,
            answer_by: Instant::now() + self.request_timeout(),
        };
        if self.effects {
            self.tell(Event::Action { id, action });
        }
        self.send(effect, request, attempt);
    }

    /// Sends the request of an effect.
    fn send(&mut self, effect: Effect, request: Result<Request, Refusal>, attempt: Attempt) {
        let (clock, cluster) = (self.clock.clone(), self.cluster.clone());
        let inputs = self.inputs.clone();
        self.tasks.spawn(async move {
            let outcome = match request {
                Err(refusal) => Outcome::Refused(refusal),
                Ok(request) => {
                    let answered = sent(&clock, &*cluster, effect.not_after, request);
                    let answered = timeout_at(effect.answer_by, answered);
                    let outcome = clock.while_awake(answered).await;
                    outcome.unwrap_or(Outcome::Unclear(Failure::TimedOut))
                }
            };
            match (attempt, &outcome) {
                (
                    Attempt::First(action),
                    Outcome::Refused(Refusal::Forbidden(why) | Refusal::Invalid(why)),
                ) if asks_for_restricted(why) => Done::Denied(effect, action, outcome),
                (Attempt::Restricted, Outcome::Done { .. }) => Done::Restricted(effect, outcome),
                _ => {
                    effect.answer(outcome, &inputs);
                    Done::Nothing
                }
            }
        });
    }

    /// A create was refused over its pod's security context. That has certainly made nothing: where the pod can be made as
    /// the cluster asks, it is, within the same effect.
    pub(in crate::shell) fn restrict(&mut self, effect: Effect, action: &Action, refused: Outcome) {
        let request = self
            .extras(action)
            .map(|extras| self.requests().restricted(action, &extras));
        match request {
            Ok(Some(request)) => self.send(effect, request, Attempt::Restricted),
            _ => effect.answer(refused, &self.inputs),
        }
    }

    /// What the pod that is made has beside its template, with its number and its token for the control API.
    fn extras(&self, action: &Action) -> Result<Extras, Refusal> {
        let mut extras = decided(action, &self.controller);
        let Action::Create { executor, .. } = action else {
            return Ok(extras);
        };
        extras.protect_from_autoscalers = self.controller.config().shrinking.protect_busy;
        match self.numbers.give(*executor) {
            Ok(number) => {
                let number = ("EVENKEEL_EXECUTOR_NUMBER", number.to_string());
                extras.variables.push(number);
            }
            // All are spent, and nobody looks at them.
            Err(Refusal::Invalid(_)) if !self.numbers.are_asked() => {}
            Err(refusal) => return Err(refusal),
        }
        #[cfg(any(feature = "http", feature = "kube"))]
        if let Some(tokens) = &self.tokens {
            extras.variables.push((VARIABLE, tokens.of(*executor)));
        }
        Ok(extras)
    }

    /// That was what the cluster asks for: all pods that can be are made so from now on.
    pub(in crate::shell) fn restricts(&mut self) {
        if !self.requests().templates.are_restricted() {
            lock(&self.handle.wanted)
                .requests_mut()
                .templates
                .set_restricted(true);
            self.say([RESTRICTED.to_owned()]);
        }
    }

    /// GROW-7: new executors go to none of these nodes. Tells of each that was not left out before.
    fn leave_out(&mut self, nodes: &[Name]) {
        let before = std::mem::replace(&mut self.left_out, nodes.to_vec());
        let new = nodes.iter().filter(|node| !before.contains(node));
        self.say(new.map(|node| format!(
            "node {node} gets no new executors for a while: others keep failing there, and do well elsewhere (avoid_nodes)"
        )));
    }
}

/// Sends an effect, if it can be sent in time.
async fn sent(
    clock: &Clock,
    cluster: &dyn Cluster,
    not_after: Time,
    mut request: Request,
) -> Outcome {
    if clock.now() <= not_after {
        cluster.ready().await;
        fit(cluster, &mut request).await;
    }
    match clock.now() > not_after {
        true => Outcome::Refused(Refusal::TooLate),
        false => cluster.execute(request).await,
    }
}

/// SIZE: a pod's own memory may be apart from that of its template, which may be another by now.
async fn fit(cluster: &dyn Cluster, request: &mut Request) {
    if let Request::Resize {
        name,
        container,
        request,
        limit,
        ..
    } = request
        && let Some(own) = cluster.resize_of(name, *limit).await
    {
        (*container, *request) = own;
    }
}
