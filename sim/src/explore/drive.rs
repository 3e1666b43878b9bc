//! Drives the controller: sends it inputs and handles its outputs.

use super::{
    network::{PendingList, Request, Watch},
    state::{MAX_INPUTS_PER_EVENT, State},
};
use crate::{invariants::Fact, recorder::Step};
use evenkeel::core::{
    Output, Revision, Time,
    config::EngineMode,
    flight,
    input::{Checkpoint, LeaseResult},
    observed::{Input, WatchEnd, WatchEvent},
    output::{Action, LeaseOperation, Notice},
};
use std::collections::VecDeque;

impl State {
    /// Sends an input to the controller and handles its outputs. Also delivers any wake-up that is
    /// due.
    pub(super) fn handle(&mut self, input: Input) {
        let mut inputs = VecDeque::from([input]);
        let due = |state: &Self| {
            let wake = state.controller.wake_at();
            wake.filter(|(at, _)| *at <= state.now).map(|_| Input::Wake)
        };
        let mut iterations = 0;
        while let Some(input) = inputs.pop_front().or_else(|| due(self)) {
            iterations += 1;
            if iterations > MAX_INPUTS_PER_EVENT {
                let message =
                    format!("livelock: {MAX_INPUTS_PER_EVENT} inputs without time advancing");
                return self.checker.report_violation(self.now, "S6", message);
            }
            let (process, at) = (self.process, self.now);
            let wake = self.controller.wake_at();
            self.observe(&Fact::Input {
                process,
                at,
                input: &input,
                wake_due: wake.is_some_and(|(wake, _)| wake <= at),
            });
            let recorded_input = self.recorder.is_some().then(|| input.clone());
            self.controller.observe(at, input);
            let outputs: Vec<Output> = std::iter::from_fn(|| self.controller.poll()).collect();
            if let (Some(recorder), Some(input)) = (&mut self.recorder, recorded_input) {
                recorder.record_step(Step {
                    process,
                    world: at,
                    step: flight::Entry::new(at, input, outputs.clone()),
                });
            }
            for output in outputs {
                self.observe(&Fact::Output {
                    process,
                    at,
                    output: &output,
                });
                inputs.extend(self.handle_output(output));
            }
            self.checker.observe(
                self.now,
                &Fact::InputHandled {
                    process,
                    controller: &self.controller,
                },
            );
        }
    }

    /// Handles one controller output. Returns the response if it is immediate, as for lease
    /// requests.
    fn handle_output(&mut self, output: Output) -> Option<Input> {
        let process = self.process;
        match output {
            Output::Execute {
                id, action, why, ..
            } => {
                self.observe(&Fact::RequestSent {
                    process,
                    at: self.now,
                    action: id,
                });
                self.used.creates += u32::from(matches!(action, Action::Create { .. }));
                self.network.send(Request {
                    process,
                    id,
                    action,
                    why,
                    awaited: Some(id),
                });
            }
            Output::List { request, all, .. } => {
                self.network.listing = Some(PendingList {
                    request,
                    all,
                    started: self.now,
                    read: None,
                    slow: false,
                });
            }
            Output::Watch { request, from } => {
                if from < self.compacted_revision() {
                    let event = WatchEvent::Ended(WatchEnd::Expired);
                    return Some(Input::Watched { request, event });
                }
                // A watch delivers all events after `from`, regardless of when it is opened.
                let events = self.network.history.iter();
                let queue = events.filter(|event| event.revision() > Some(from));
                self.network.watch = Some(Watch {
                    request,
                    queue: queue.cloned().collect(),
                    late: None,
                    next_fault: None,
                });
            }
            Output::Close { request } => {
                let network = &mut self.network;
                network
                    .listing
                    .take_if(|listing| listing.request == request);
                network.watch.take_if(|watch| watch.request == request);
            }
            Output::Lease(request) => {
                return Some(Input::Lease(self.handle_lease_request(request)));
            }
            Output::Notice(Notice::Drain { executor, .. })
                if self.scope.engine == EngineMode::Registering
                    && self.engine.registered.contains(&executor) =>
            {
                self.engine.draining.insert(executor);
            }
            Output::Notice(_) | Output::Status(_) | Output::Finished => {}
        }
        None
    }

    /// Returns the revision up to which the server's history is compacted. A watch from an earlier
    /// revision expires.
    fn compacted_revision(&self) -> Revision {
        let retained = self.network.history.len() as u64;
        let newest = self.cluster.revision();
        newest
            .get()
            .checked_sub(retained)
            .and_then(Revision::new)
            .unwrap_or(newest)
    }

    /// Responds to a lease request. In this model the lease is uncontended and its requests never
    /// fail.
    fn handle_lease_request(&mut self, request: LeaseOperation) -> LeaseResult {
        let until = Time::NEVER;
        match request {
            LeaseOperation::Take => LeaseResult::Held {
                incarnation: self.process,
                until,
                memory: self.aged_memory(),
            },
            LeaseOperation::Renew { memory, .. } => {
                if let Some(memory) = memory {
                    self.memory = (self.now, memory);
                }
                LeaseResult::Renewed { until }
            }
            LeaseOperation::GiveUp | LeaseOperation::Remove => LeaseResult::Gone,
        }
    }

    /// Returns the state stored in the lease, with its ages increased by the time since it was
    /// written.
    fn aged_memory(&self) -> Checkpoint {
        let (at, mut memory) = self.memory.clone();
        let elapsed = self.now.since(at).0;
        let failures = memory.failures.iter_mut();
        for (_, age) in failures.chain(&mut memory.startup_failures) {
            *age += elapsed;
        }
        for backoff in memory.backoffs.values_mut() {
            backoff.since += elapsed;
        }
        memory
    }
}
