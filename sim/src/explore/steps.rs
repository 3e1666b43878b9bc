//! Applies transitions to the in-flight messages, the pods and the engine.

use super::{
    Choice, Order,
    cluster::{ClusterAt, Pod},
    network::{EventFault, Response, Watch},
    state::{MAX_INPUTS_PER_EVENT, State},
};
use crate::invariants::Fact;
use evenkeel::core::{
    ActionId,
    input::{DesiredChange, EngineReport, Failure},
    observed::{Input, Listing, Outcome, Refusal, WatchEnd, WatchEvent},
};

impl State {
    /// Applies `choice` if it is enabled, and returns whether it was.
    pub fn try_apply(&mut self, choice: Choice) -> bool {
        let is_enabled = self.choices().contains(&choice);
        if is_enabled {
            self.apply(choice);
        }
        is_enabled
    }

    /// Applies `choice`, which must be enabled.
    pub fn apply(&mut self, choice: Choice) {
        self.used.faults += u32::from(choice.is_fault());
        match choice {
            Choice::ApplyRequest(process, id) => self.apply_request(process, id),
            Choice::ApplyRequestSlowly(process, id) => {
                self.apply_request(process, id);
                if let Some(response) = self.network.responses.last_mut() {
                    response.slow = true;
                }
            }
            Choice::DeliverResponse(id) => self.deliver_response(id),
            Choice::ReadSlowly => {
                self.read_list();
                if let Some(listing) = &mut self.network.listing {
                    listing.slow = true;
                }
            }
            Choice::Read => self.read_list(),
            Choice::List => self.deliver_list(),
            Choice::FailListing => {
                if let Some(listing) = self.network.listing.take() {
                    self.handle(Input::Listed {
                        request: listing.request,
                        started: listing.started,
                        outcome: Err(Failure::Unreachable.into()),
                    });
                }
            }
            Choice::Event => self.deliver_event(|watch| watch.queue.pop_front()),
            Choice::LateEvent => self.deliver_event(|watch| watch.late.take()),
            Choice::DelayEvent => self.inject_event_fault(EventFault::Late),
            Choice::DropEvent => self.inject_event_fault(EventFault::Lost),
            Choice::Close => self.end_watch(WatchEnd::Closed),
            Choice::Expire => self.end_watch(WatchEnd::Expired),
            Choice::Start(id) => self.update_cluster(|cluster| cluster.start(id)),
            Choice::FinishDeletion(id) => self.update_cluster(|cluster| cluster.remove(id)),
            Choice::Fail(id) => self.update_cluster(|cluster| cluster.fail(id, 1)),
            Choice::ExternalDelete(id) => {
                self.update_cluster(|cluster| cluster.delete_externally(id))
            }
            Choice::StuckPending(id) => {
                if let Some(pod) = self.cluster.pods.get_mut(&id) {
                    pod.stuck = true;
                }
                self.update_cluster(|cluster| cluster.schedule_only(id));
            }
            Choice::Register(id) => {
                self.engine.registered.insert(id);
                self.engine.reported.insert(id);
                self.handle(Input::from(EngineReport::Registered(id)));
                // The model has no work to run, so an executor is idle as soon as it registers.
                self.handle(Input::from(EngineReport::Idle {
                    executor: id,
                    keep: 0,
                }));
            }
            Choice::Drain(id) => {
                self.engine.draining.remove(&id);
                self.handle(Input::from(EngineReport::Drained(id)));
            }
            Choice::NextTarget => {
                self.engine.targets_sent += 1;
                let groups = self.desired_groups();
                self.handle(Input::Desired(DesiredChange {
                    groups,
                    ..DesiredChange::default()
                }));
            }
            Choice::Wait | Choice::Delay => {
                if let Some((at, _)) = self.controller.wake_at() {
                    self.now = at;
                }
                self.handle(Input::Wake);
            }
            Choice::Unclear(process, id) => {
                let mut requests = self.network.requests.iter_mut();
                let found =
                    requests.find(|request| request.process == process && request.id.0 == id);
                if let Some(request) = found {
                    request.awaited = None;
                    let lost = Outcome::Unclear(Failure::TimedOut.into());
                    self.network
                        .responses
                        .push(Response::new(ActionId(id), lost));
                }
            }
            Choice::Refuse(process, id) => {
                if self.network.take_request(process, id).is_some() {
                    let refused = Outcome::Refused(Refusal::Throttled {
                        retry_after_ms: None,
                    });
                    self.network
                        .responses
                        .push(Response::new(ActionId(id), refused));
                }
            }
            Choice::Crash => self.crash(),
        }
        if self.scope.order == Order::Prompt {
            self.deliver_immediate();
        }
        self.network.compact_history();
        self.prune_executors();
    }

    /// Delivers every in-flight message that is not delayed.
    fn deliver_immediate(&mut self) {
        for _ in 0..MAX_INPUTS_PER_EVENT {
            let network = &self.network;
            let response = network.responses.iter().find(|response| !response.slow);
            let listing = network.listing.as_ref();
            let watch = network.watch.as_ref();
            if self.violation().is_some() {
                return;
            } else if let Some(response) = response {
                self.deliver_response(response.action.0);
            } else if listing.is_some_and(|listing| listing.read.is_some() && !listing.slow) {
                self.deliver_list();
            } else if watch.is_some_and(Watch::has_next) {
                self.deliver_event(|watch| watch.queue.pop_front());
            } else {
                return;
            }
        }
        let message = format!("livelock: {MAX_INPUTS_PER_EVENT} responses without time advancing");
        self.checker.report_violation(self.now, "S6", message);
    }

    /// Delays or drops the first queued watch event or, if none is queued, the next one that
    /// occurs.
    fn inject_event_fault(&mut self, fault: EventFault) {
        if let Some(watch) = &mut self.network.watch {
            match watch.queue.pop_front() {
                Some(event) if fault == EventFault::Late => watch.late = Some(event),
                Some(_) => {}
                None => watch.next_fault = Some(fault),
            }
        }
    }

    fn deliver_response(&mut self, id: u64) {
        let responses = &mut self.network.responses;
        if let Some(index) = responses
            .iter()
            .position(|response| response.action.0 == id)
        {
            let Response {
                action, outcome, ..
            } = responses.remove(index);
            self.handle(Input::Answered { action, outcome });
        }
    }

    fn apply_request(&mut self, process: u32, id: u64) {
        let Some(request) = self.network.take_request(process, id) else {
            return;
        };
        let outcome = self.cluster.at(self.now).apply(&request.action);
        self.observe(&Fact::RequestArrived {
            process,
            action: &request.action,
            rule: request.why,
            outcome: &outcome,
            late: request.is_abandoned(),
        });
        self.publish_changes();
        if let Some(action) = request.awaited {
            self.network.responses.push(Response::new(action, outcome));
        }
    }

    /// Applies a change to the cluster and publishes the resulting pod changes.
    fn update_cluster(&mut self, update: impl FnOnce(&mut ClusterAt<'_>)) {
        update(&mut self.cluster.at(self.now));
        self.publish_changes();
    }

    /// Publishes pod changes to the invariant checker, the engine and the watch.
    fn publish_changes(&mut self) {
        for change in self.cluster.take_changes() {
            self.observe(&Fact::PodChanged {
                executor: Some(change.executor),
                view: &change.view,
                gone: change.gone,
            });
            let pod = self.cluster.pods.get(&change.executor);
            if !pod.is_some_and(Pod::is_running) {
                self.engine.registered.remove(&change.executor);
            }
            if change.gone {
                self.engine.reported.remove(&change.executor);
                self.engine.draining.remove(&change.executor);
            }
            let event = if change.gone || change.view.labels.finished {
                WatchEvent::Left(change.view)
            } else {
                WatchEvent::Seen(change.view)
            };
            if let Some(watch) = &mut self.network.watch {
                match watch.next_fault.take() {
                    None => watch.queue.push_back(event.clone()),
                    Some(EventFault::Late) => watch.late = Some(event.clone()),
                    Some(EventFault::Lost) => {}
                }
            }
            self.network.history.push_back(event);
        }
    }

    fn read_list(&mut self) {
        let Some(listing) = &mut self.network.listing else {
            return;
        };
        listing.read = Some(Listing::new(
            self.cluster.revision(),
            self.cluster.list(self.now, listing.all),
        ));
    }

    fn deliver_list(&mut self) {
        let Some(listing) = self.network.listing.take() else {
            return;
        };
        if let Some(read) = listing.read {
            self.network.shown = self.network.shown.max(Some(read.revision));
            self.handle(Input::Listed {
                request: listing.request,
                started: listing.started,
                outcome: Ok(read),
            });
        }
    }

    fn deliver_event(&mut self, select_event: impl FnOnce(&mut Watch) -> Option<WatchEvent>) {
        let Some(watch) = &mut self.network.watch else {
            return;
        };
        let request = watch.request;
        if let Some(event) = select_event(watch) {
            self.network.shown = self.network.shown.max(event.revision());
            self.handle(Input::Watched { request, event });
        }
    }

    fn end_watch(&mut self, end: WatchEnd) {
        if let Some(watch) = self.network.watch.take() {
            if end == WatchEnd::Expired {
                // An expired watch cannot be resumed.
                self.network.shown = None;
            }
            let event = WatchEvent::Ended(end);
            self.handle(Input::Watched {
                request: watch.request,
                event,
            });
        }
    }
}
