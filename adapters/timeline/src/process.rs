//! Replays the controller of one process, so that the page can show its state at each point in
//! time.

use super::{
    Limits,
    bounded::Bounded,
    describe,
    marks::{self, OpenRequest},
    model::{Process, Request},
};
use evenkeel_core::{
    ActionId, Controller, Output, RequestId, Time,
    flight::{Difference, Entry, Head, Replay},
    input::LeaseResult,
    observed::{Input, WatchEvent},
};
use std::collections::BTreeMap;

/// Matches a response to its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RequestKey {
    Action(ActionId),
    Listing(RequestId),
    Watch(RequestId),
    Lease,
}

/// A process whose controller is being replayed.
#[derive(Clone)]
pub struct ReplayedProcess {
    number: u32,
    began: Time,
    pub died: Option<Time>,
    pub replay: Replay,
    led: Vec<(Time, Time)>,
    /// If the process is leading: when it became leader and when its lease expires, on the page's
    /// clock.
    leadership: Option<(Time, Time)>,
    /// When the lease expires, on the process's own clock.
    held_until: Time,
    open: BTreeMap<RequestKey, OpenRequest>,
}

impl ReplayedProcess {
    pub fn new(number: u32, began: Time, head: Head) -> Self {
        Self {
            number,
            began,
            died: None,
            replay: Replay::new(head),
            led: Vec::new(),
            leadership: None,
            held_until: Time::NEVER,
            open: BTreeMap::new(),
        }
    }

    pub fn controller(&self) -> &Controller {
        self.replay.controller()
    }

    pub fn is_acting(&self) -> bool {
        self.controller().snapshot().is_acting()
    }

    /// Returns whether the process is alive, was leading at its last step, and has a lease that is
    /// still valid at `at`.
    pub fn is_leader_at(&self, at: Time) -> bool {
        self.died.is_none() && self.leadership.is_some_and(|(_, until)| at <= until)
    }

    /// Replays a step.
    ///
    /// # Errors
    /// Returns the difference if the outputs do not match the record.
    pub fn replay_step(&mut self, at: Time, step: &Entry) -> Result<(), Difference> {
        let result = self.replay.apply(step);
        if let Input::Lease(LeaseResult::Held { until, .. } | LeaseResult::Renewed { until }) =
            &step.input
        {
            self.held_until = *until;
        }
        self.update_leadership(at, step.at);
        result
    }

    /// Updates the leadership intervals. The lease's expiry is recorded in advance, because a
    /// paused process takes no step when its lease expires.
    fn update_leadership(&mut self, at: Time, process_time: Time) {
        let until = at.after(self.held_until.since(process_time));
        self.leadership = match (self.leadership, self.is_acting()) {
            (Some((since, before)), true) if before >= at => Some((since, until)),
            (led, is_acting) => {
                self.led
                    .extend(led.map(|(since, before)| (since, before.min(at))));
                is_acting.then_some((at, until))
            }
        };
    }

    /// Returns the open request that this step's input responds to. Call this before
    /// `track_requests` closes it.
    pub fn answered_request(&self, step: &Entry) -> Option<&OpenRequest> {
        match &step.input {
            Input::Answered { action, .. } => self.open.get(&RequestKey::Action(*action)),
            _ => None,
        }
    }

    /// Closes the request that the step's input responds to, and opens the requests among its
    /// outputs.
    pub fn track_requests(&mut self, at: Time, step: &Entry, done: &mut Bounded<Request>) {
        match &step.input {
            Input::Answered { action, .. } => self.close(at, RequestKey::Action(*action), done),
            Input::Listed { request, .. } => self.close(at, RequestKey::Listing(*request), done),
            Input::Lease(_) | Input::LeaseUnchanged => self.close(at, RequestKey::Lease, done),
            Input::Watched {
                request,
                event: WatchEvent::Ended(_),
            } => self.close(at, RequestKey::Watch(*request), done),
            _ => {}
        }
        for output in &step.outputs {
            let (key, executor) = match output {
                Output::Execute { id, action, .. } => (RequestKey::Action(*id), action.executor()),
                Output::List { request, .. } => (RequestKey::Listing(*request), None),
                Output::Watch { request, .. } => (RequestKey::Watch(*request), None),
                Output::Lease(_) => (RequestKey::Lease, None),
                Output::Close { request } => {
                    self.close(at, RequestKey::Listing(*request), done);
                    self.close(at, RequestKey::Watch(*request), done);
                    continue;
                }
                Output::Notice(_) | Output::Status(_) | Output::Finished => continue,
            };
            let request = Request {
                process: self.number,
                sent: at,
                until: None,
                what: match output {
                    Output::Execute { action, .. } => describe::action(action),
                    output => describe::output(output),
                },
                rule: marks::rule(output),
            };
            self.open.insert(key, (executor, request));
        }
    }

    fn close(&mut self, at: Time, key: RequestKey, done: &mut Bounded<Request>) {
        if let Some((_, mut request)) = self.open.remove(&key) {
            request.until = Some(at);
            done.push(at, request);
        }
    }

    /// Returns the process's summary and the requests that are still open at `end_time`.
    pub fn finish(mut self, end_time: Time, limits: &Limits) -> (Process, Vec<Request>) {
        let last = self.died.unwrap_or(end_time);
        self.led.extend(
            self.leadership
                .map(|(since, until)| (since, until.min(last))),
        );
        self.led.truncate(limits.marks);
        let open = self.open.into_values().map(|(_, request)| Request {
            until: self.died,
            ..request
        });
        let process = Process {
            number: self.number,
            began: self.began,
            died: self.died,
            led: self.led,
        };
        (process, open.collect())
    }
}
