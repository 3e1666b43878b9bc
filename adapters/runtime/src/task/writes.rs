//! Builds the request for a write, sends it before its deadline, and reports exactly one outcome.

use super::{
    state::{Task, TaskResult},
    write_permit::WritePermit,
};
use crate::{clock::Clock, message::Message};
use evenkeel_core::{
    ActionId, ExecutorId, Group, Time,
    fleet::{CommandId, Event, Write},
    input::Failure,
    observed::{Outcome, Refusal},
};
use evenkeel_port::{
    AvoidedNodes, Cluster, Observer, Request, Step, environment::PRIVATE_DIR_ENV_VAR,
    template::Extras,
};
use std::sync::Arc;
use tokio::time::timeout;

/// The context of a request on its way to the cluster.
struct Sender {
    clock: Clock,
    cluster: Arc<dyn Cluster>,
    observer: Option<Arc<dyn Observer>>,
    permit: WritePermit,
    /// The action, and the time after which its request must not be sent.
    action: Option<(ActionId, Time)>,
    /// The form of the affinity depends on the cluster, so it is added when sending.
    avoided: AvoidedNodes,
}

impl Task {
    pub(super) fn send_write(&mut self, id: CommandId, write: &Write) {
        let (mut avoided, mut created) = (AvoidedNodes::default(), None);
        let context = (self.controller(), &self.credentials);
        let request = self
            .requests()
            .for_write(write, context, |executor, group, extras| {
                self.complete_extras(executor, group, extras)?;
                created = Some((group.clone(), executor, extras.grant));
                avoided.nodes = std::mem::take(&mut extras.avoid);
                Ok(())
            });
        if let Some((group, executor, grant)) = created {
            let diagnostics = self
                .diagnostics
                .on_create(&group, executor, grant, &avoided.nodes);
            self.emit_diagnostics(diagnostics);
        }
        let (permits, action) = match write {
            Write::Action(write) => {
                avoided.is_replacement = write.is_replacement;
                (&self.write_permits, Some((write.id, write.not_after)))
            }
            Write::Collect { .. } => (&self.lease_permits, None),
            Write::Secret(..) | Write::Annotate { .. } => (&self.write_permits, None),
        };
        let sender = Sender {
            clock: self.clock.clone(),
            cluster: self.cluster.clone(),
            observer: self.observer.clone(),
            permit: permits.issue(),
            action,
            avoided,
        };
        let (inputs, time_limit) = (self.inputs.clone(), self.request_timeout());
        self.tasks.spawn(async move {
            let outcome = match request {
                Err(refusal) => Outcome::Refused(refusal),
                Ok(request) => {
                    let response = timeout(time_limit, sender.send(request));
                    let outcome = sender.clock.run_unless_suspended(response).await;
                    outcome.unwrap_or(Outcome::Unclear(Failure::TimedOut.into()))
                }
            };
            // Sending fails only after the fleet has ended, when the outcome is no longer needed.
            let _ = inputs.send(Message::Event(Event::Written(id, outcome)));
            TaskResult::Nothing
        });
    }

    /// Adds the executor's number, and what follows from the cluster and the control API.
    fn complete_extras(
        &self,
        executor: ExecutorId,
        group: &Group,
        extras: &mut Extras,
    ) -> Result<(), Refusal> {
        let config = self.controller().config();
        // A pool's processes serve different users, which must not share a directory (POOL).
        if config.group(group).pool && self.cluster.info().runs_processes {
            (extras.variables).push((PRIVATE_DIR_ENV_VAR, "true".to_owned()));
        }
        extras.protect_from_autoscalers = config.shrinking.protect_busy;
        match self.numbers.assign(executor) {
            Ok(number) => extras.number = Some(number),
            // The numbers are exhausted, but the engine does not use them.
            Err(Refusal::Invalid(_)) if !self.numbers.is_in_use() => {}
            Err(refusal) => return Err(refusal),
        }
        if let Some(certificates) = &self.api_ca {
            let certificates = certificates.borrow().clone();
            extras.variables.push(("EVENKEEL_CA_PEM", certificates));
        }
        Ok(())
    }
}

impl Sender {
    /// Sends `request`, or returns `TooLate` if its action expires or its permit ends first.
    async fn send(&self, mut request: Request) -> Outcome {
        let may_send = |now| {
            self.permit.is_valid() && self.action.is_none_or(|(_, not_after)| now <= not_after)
        };
        if may_send(self.clock.now()) {
            request = self.cluster.prepare(request, &self.avoided).await;
        }
        let now = self.clock.now();
        if !may_send(now) {
            return Outcome::Refused(Refusal::TooLate);
        }
        if let Some((observer, (action, _))) = self.observer.as_ref().zip(self.action) {
            observer.observe(Step::Sending(now, action));
        }
        self.cluster.submit(request).await
    }
}
