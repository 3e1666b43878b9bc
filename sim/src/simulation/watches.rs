//! Simulates a controller's list and watch requests, including their faults.

use super::{
    Simulation,
    network::{ScheduledEvent, failure_for},
    process::OpenWatch,
};
use crate::test_case::{RequestFault, Verb};
use evenkeel::{
    core::{
        Name, RequestId, Revision, Span, Time,
        fleet::Event,
        input::Failure,
        observed::{Input, WatchEnd, WatchEvent},
    },
    port::ListParams,
};
use std::collections::{BTreeMap, VecDeque};

/// Minimum delivery delay of a watch event.
const WATCH_DELAY: Span = Span(2);
/// Number of watch events that are kept for replay faults.
const HISTORY_LEN: usize = 24;

impl Simulation {
    pub(super) fn begin_list(
        &mut self,
        process: u32,
        requested_at: Time,
        request: RequestId,
        all: bool,
        claims: bool,
    ) {
        let fault = self.next_fault(Verb::List);
        let (mut delay, _) = self.delays(fault);
        delay = Span(delay.0 + self.replica_lag().0);
        self.schedule(
            self.world.now().after(delay),
            ScheduledEvent::List {
                process,
                request,
                options: ListParams { all, claims },
                requested_at,
                fault,
            },
        );
    }

    pub(super) fn replica_lag(&self) -> Span {
        let now = self.world.now();
        let replica_lag = self.network.lag.filter(|(_, until)| now < *until);
        replica_lag.map_or(Span(0), |(extra_delay, _)| extra_delay)
    }

    pub(super) fn serve_list(
        &mut self,
        process: u32,
        request: RequestId,
        options: ListParams,
        requested_at: Time,
        fault: Option<RequestFault>,
    ) {
        let fleet = self.setup.fleet.clone();
        let is_down = self.is_network_down();
        let mut outcome = match failure_for(fault) {
            _ if is_down => Err(Failure::Unreachable),
            Some(failure) => Err(failure),
            None => self.world.list_pods(&fleet, options),
        };
        let Some(index) = self.process_index(process) else {
            return;
        };
        let state = &mut self.processes[index];
        let incarnation = Some(state.controller().snapshot().incarnation());
        // A list is repeated if the owner of its pods is gone, and the controller gets only the last.
        let is_repeated =
            self.setup.protections.lifetime && !state.controller().snapshot().is_acting();
        let is_first = state.last_list_incarnation != incarnation || is_repeated;
        if outcome.is_ok() {
            state.last_list_incarnation = incarnation;
        }
        if let Ok(listing) = &mut outcome {
            // Never make the first list stale, because the controller has no earlier state to
            // detect that with.
            if !is_first && let Some(behind) = self.network.list_stale.take() {
                let revision = self.world.revision().saturating_sub(u64::from(behind));
                if let Some(older) = self.world.list_pods_at(&fleet, options, revision) {
                    *listing = older;
                }
            }
            // Don't truncate a list during shutdown either, because the controller finishes based
            // on its last list.
            let may_truncate = !is_first && self.desired.shutdown.is_none();
            if may_truncate && let Some(percent) = self.network.list_partial.take() {
                let omit_count = (listing.pods.len() * usize::from(percent)).div_ceil(100);
                let keep_count = listing.pods.len().saturating_sub(omit_count);
                let omitted = listing.pods.split_off(keep_count);
                if let Some(checker) = &mut self.checker {
                    let names: Vec<Name> = omitted.into_iter().map(|pod| pod.name).collect();
                    checker.mark_omitted(&names);
                }
            }
        }
        self.reply(
            process,
            Input::Listed {
                request,
                started: requested_at,
                outcome: outcome.map_err(Into::into),
            },
        );
    }

    pub(super) fn begin_watch(&mut self, process: u32, request: RequestId, from: Revision) {
        let fault = self.next_fault(Verb::Watch);
        let (delay, _) = self.delays(fault);
        self.schedule(
            self.world.now().after(delay),
            ScheduledEvent::Watch {
                process,
                request,
                from,
                fault,
            },
        );
    }

    pub(super) fn open_watch(
        &mut self,
        process: u32,
        request: RequestId,
        from: Revision,
        fault: Option<RequestFault>,
    ) {
        let fleet = self.setup.fleet.clone();
        let opened = match failure_for(fault) {
            _ if self.is_network_down() => Err(WatchEnd::Failed(Failure::Unreachable.into())),
            Some(failure) => Err(WatchEnd::Failed(failure.into())),
            None => self.world.open_pod_watch(&fleet, from),
        };
        let Some(index) = self.process_index(process) else {
            return;
        };
        match opened {
            Ok(id) => {
                let last = self.world.now();
                let watch = OpenWatch {
                    id,
                    last_delivery: last,
                    last_per_object: BTreeMap::new(),
                    barrier: Time(0),
                    history: VecDeque::new(),
                };
                let previous = self.processes[index].watches.insert(request, watch);
                debug_assert!(previous.is_none(), "each request opens at most one watch");
                self.seen_signals = u64::MAX;
            }
            Err(end) => self.reply(
                process,
                Input::Watched {
                    request,
                    event: WatchEvent::Ended(end),
                },
            ),
        }
    }

    pub(super) fn close_request(&mut self, process: u32, request: RequestId) {
        let Some(index) = self.process_index(process) else {
            return;
        };
        if let Some(watch) = self.processes[index].watches.remove(&request) {
            self.world.watch_close(watch.id);
        }
        // Cancel the request if it has not reached the API server yet.
        self.event_queue.retain(|_, event| match event {
            ScheduledEvent::Watch {
                process: event_process,
                request: event_request,
                ..
            }
            | ScheduledEvent::List {
                process: event_process,
                request: event_request,
                ..
            } => *event_process != process || *event_request != request,
            _ => true,
        });
    }

    /// Schedules the delivery of all events that are ready on open watches.
    pub(super) fn poll_watches(&mut self) {
        if self.seen_signals == self.world.signals() {
            return;
        }
        self.seen_signals = self.world.signals();
        let fleet = self.setup.fleet.clone();
        for index in 0..self.processes.len() {
            let open: Vec<RequestId> = self.processes[index].watches.keys().copied().collect();
            for request in open {
                while let Some(watch) = self.processes[index].watches.get(&request)
                    && let Some(event) = self.world.next_watch_event(&fleet, watch.id)
                {
                    self.schedule_watch_event(index, request, event);
                }
            }
        }
    }

    /// Schedules the delivery of one watch event, applying any delay, reordering or coalescing
    /// fault.
    fn schedule_watch_event(&mut self, index: usize, request: RequestId, event: WatchEvent) {
        let now = self.world.now();
        let is_active = |until: Time| now < until;
        let network = &self.network;
        let mut delay = WATCH_DELAY.0 + self.replica_lag().0;
        if let Some((extra_delay, _)) = network.watch_slow.filter(|(_, until)| is_active(*until)) {
            delay += extra_delay.0;
        }
        let shuffle = network.watch_shuffle.filter(|(_, until)| is_active(*until));
        let coalesce = network.watch_coalesce.is_some_and(is_active);
        if let Some((extra_delay, _)) = shuffle {
            delay += self.rng.u64(0..=extra_delay.0);
        }
        let process = self.processes[index].serial;
        let Some(watch) = self.processes[index].watches.get_mut(&request) else {
            return;
        };
        if self.network.keep_watch_history {
            watch.history.push_back(event.clone());
            if watch.history.len() > HISTORY_LEN {
                watch.history.pop_front();
            }
        }
        let object: Option<Name> = match &event {
            WatchEvent::Seen(view) | WatchEvent::Left(view) => Some(view.name.clone()),
            _ => None,
        };
        let mut at = now.after(Span(delay));
        let ends_watch = matches!(event, WatchEvent::Ended(_));
        let mut merged = None;
        match &object {
            Some(name) if shuffle.is_some() || coalesce => {
                at = at.max(watch.barrier);
                if let Some((last, key)) = watch.last_per_object.get(name) {
                    at = at.max(*last);
                    if coalesce && *last > now && matches!(event, WatchEvent::Seen(_)) {
                        merged = Some((*last, *key));
                    }
                }
                if shuffle.is_none() {
                    at = at.max(watch.last_delivery);
                }
                watch
                    .last_per_object
                    .insert(name.clone(), (at, self.next_sequence + 1));
            }
            // Bookmarks, the end of the watch, and events without a reordering fault are delivered
            // after all earlier events.
            _ => {
                at = at.max(watch.last_delivery);
                watch.barrier = at;
                watch.last_per_object.clear();
            }
        }
        watch.last_delivery = watch.last_delivery.max(at);
        if ends_watch {
            self.processes[index].watches.remove(&request);
        }
        if let Some(key) = merged
            && matches!(
                self.event_queue.get(&key),
                Some(ScheduledEvent::Event { event, .. }) if matches!(**event, Event::Input(Input::Watched { event: WatchEvent::Seen(_), .. }))
            )
        {
            self.event_queue.remove(&key);
        }
        let event = Box::new(Input::Watched { request, event }.into());
        self.schedule(at, ScheduledEvent::Event { process, event });
    }

    /// Delivers the last `count` watch events to the newest process again, as a lagging replica
    /// would.
    pub(super) fn replay_watch_events(&mut self, count: u32) {
        let Some(process) = self.processes.last() else {
            return;
        };
        let serial = process.serial;
        let mut replayed = Vec::new();
        for (request, watch) in &process.watches {
            let skip = watch.history.len().saturating_sub(count as usize);
            for event in watch.history.iter().skip(skip) {
                if !matches!(event, WatchEvent::Ended(_)) {
                    replayed.push((*request, watch.last_delivery, event.clone()));
                }
            }
        }
        for (request, last, event) in replayed {
            let at = self.world.now().after(WATCH_DELAY).max(last);
            let event = Box::new(Input::Watched { request, event }.into());
            self.schedule(
                at,
                ScheduledEvent::Event {
                    process: serial,
                    event,
                },
            );
        }
    }
}
