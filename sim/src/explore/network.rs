//! The messages in flight between the controller and the cluster.

use crate::invariants::executor::verb;
use evenkeel::core::{
    ActionId, ExecutorId, Name, RequestId, Revision, Time,
    observed::{Listing, Outcome, PodView, WatchEvent},
    output::{Action, Why},
};
use serde::Serialize;
use std::collections::VecDeque;

/// All in-flight requests, responses and watch events. `canon` recognizes this struct by its name.
#[derive(Clone, Default, Serialize)]
pub(super) struct Wire {
    #[serde(rename = "effects")]
    pub requests: Vec<Request>,
    #[serde(rename = "answers")]
    pub responses: Vec<Response>,
    pub listing: Option<PendingList>,
    pub watch: Option<Watch>,
    /// Events that a watch may still need to deliver, oldest first.
    pub history: VecDeque<WatchEvent>,
    /// The latest revision delivered to the controller.
    pub shown: Option<Revision>,
}

impl Wire {
    /// Returns whether a list request is in flight and the server has not read the pods for it yet.
    pub fn has_unread_list(&self) -> bool {
        let listing = self.listing.as_ref();
        listing.is_some_and(|listing| listing.read.is_none())
    }

    /// Adds an in-flight request. Requests are kept in a canonical order, because any of them may
    /// arrive next regardless of when it was sent.
    pub fn send(&mut self, request: Request) {
        let key = |item: &Request| (item.process, item.action.executor(), verb(&item.action));
        let before = |item: &Request| key(item) <= key(&request);
        let index = self.requests.partition_point(before);
        self.requests.insert(index, request);
    }

    /// Returns the requests whose response the controller is waiting for.
    pub fn awaited(&self) -> impl Iterator<Item = &Request> {
        self.requests.iter().filter(|item| !item.is_abandoned())
    }

    /// Removes and returns an in-flight request.
    pub fn take_request(&mut self, process: u32, id: u64) -> Option<Request> {
        let is_match = |request: &Request| request.process == process && request.id.0 == id;
        let index = self.requests.iter().position(is_match)?;
        Some(self.requests.remove(index))
    }

    /// Returns the executors that any in-flight message refers to.
    pub fn executors(&self) -> impl Iterator<Item = ExecutorId> {
        let requested = self
            .requests
            .iter()
            .filter_map(|item| item.action.executor());
        let read = self.listing.iter().filter_map(|item| item.read.as_ref());
        let listed = read.flat_map(|listing| &listing.pods);
        let watch = self.watch.iter();
        let events = watch.flat_map(|watch| watch.queue.iter().chain(&watch.late));
        let events = events.chain(&self.history).filter_map(view);
        let views = listed.chain(events);
        let shown = views.filter_map(|view| view.labels.executor.as_deref()?.parse().ok());
        requested.chain(shown)
    }

    /// Drops the events that no watch can need any more.
    pub fn compact_history(&mut self) {
        let read = self
            .listing
            .as_ref()
            .and_then(|listing| listing.read.as_ref());
        let read = read.map(|listing| listing.revision);
        // A process that has received nothing starts with a list, so it needs no history.
        let needed = [self.shown, read].into_iter().flatten().min();
        while let Some(first) = self.history.front()
            && needed.is_none_or(|needed| first.revision() <= Some(needed))
        {
            self.history.pop_front();
        }
    }
}

/// A write request in flight.
#[derive(Clone, Serialize)]
pub(super) struct Request {
    pub process: u32,
    /// The ID by which a `Choice` refers to the request.
    #[serde(skip)]
    pub id: ActionId,
    pub action: Action,
    pub why: Why,
    /// The action to respond to. `None` if the response is no longer awaited, because the process
    /// crashed or the request timed out.
    pub awaited: Option<ActionId>,
}

impl Request {
    pub fn is_abandoned(&self) -> bool {
        self.awaited.is_none()
    }
}

/// A response in flight.
#[derive(Clone, Serialize)]
pub(super) struct Response {
    pub action: ActionId,
    pub outcome: Outcome,
    pub slow: bool,
}

/// A list request in flight.
#[derive(Clone, Serialize)]
pub(super) struct PendingList {
    pub request: RequestId,
    pub all: bool,
    pub started: Time,
    pub read: Option<Listing>,
    pub slow: bool,
}

/// An open watch.
#[derive(Clone, Serialize)]
pub(super) struct Watch {
    pub request: RequestId,
    /// Events waiting to be delivered.
    pub queue: VecDeque<WatchEvent>,
    /// A delayed event, which events of other pods may overtake.
    pub late: Option<WatchEvent>,
    /// A fault to apply to the next event. Used when events are delivered immediately and so are
    /// never queued.
    #[serde(rename = "next")]
    pub next_fault: Option<EventFault>,
}

impl Watch {
    /// Returns whether an event can be delivered. Events of the same pod stay in order.
    pub fn has_next(&self) -> bool {
        let next = self.queue.front();
        next.is_some_and(|next| self.late.as_ref().and_then(pod_of) != pod_of(next))
    }
}

impl Response {
    pub fn new(action: ActionId, outcome: Outcome) -> Self {
        Self {
            action,
            outcome,
            slow: false,
        }
    }
}

/// A fault that affects a watch event.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
pub(super) enum EventFault {
    Lost,
    Late,
}

fn view(event: &WatchEvent) -> Option<&PodView> {
    match event {
        WatchEvent::Seen(view) | WatchEvent::Left(view) => Some(view),
        _ => None,
    }
}

fn pod_of(event: &WatchEvent) -> Option<&Name> {
    view(event).map(|view| &view.name)
}
