//! LIVE-3: maintains the owner that expires.
//!
//! Kubernetes has no time to live for pods, so a Job that never starts a pod serves as a *timer*.
//! The timer owns an empty Lease, the *anchor*, which owns the executors. The driver keeps extending
//! the Job's deadline. When it stops, the Job fails and is deleted after its time to live, and the
//! garbage collector deletes the rest.
//!
//! One rule protects a live driver's executors: the anchor has a timer only while the server has
//! confirmed that the timer lasts. Requests for Jobs and for the anchor don't wait for each other,
//! so nothing that happens to the former can delay the detachment. Each incarnation creates its own
//! timer, and trusts no other.

use super::{
    lane::Lane,
    port::{
        Anchor, DEADLINE, ExpiryRequest, LifetimeError, OwnerReference, Parent, Request, Response,
        TIME_TO_LIVE, Timer, TimerState,
    },
};
use crate::{
    fleet::command::{CommandId, Outbox, Warning},
    types::{Span, Time},
};

/// How often the timer is extended and the anchor is read.
const RENEW_INTERVAL: Span = Span::seconds(30);
/// With a shorter time to live, a driver might not get through in time after an outage.
const MIN_TIME_TO_LIVE: Span = Span::seconds(60);
/// How long a detachment may take before the user learns that the executors will be deleted.
const DETACH_TIMEOUT: Span = Span::seconds(10);

/// The state that the anchor is to reach.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Goal {
    /// It exists and has a timer. The driver's pod owns the timer, or the anchor while it has none.
    Expire(Option<OwnerReference>),
    /// If it exists, it has this owner.
    Fix(Option<OwnerReference>),
    /// It does not exist.
    Remove,
    /// It stays as it is, because the fleet does not start.
    Keep,
}

/// The timer that this incarnation maintains.
#[derive(Clone, Debug)]
struct OwnTimer {
    stored: Timer,
    /// When the request that returned `stored` was sent.
    seen_at: Time,
    /// When to read the timer again, or `None` if it is to be extended now.
    read_at: Option<Time>,
}

impl OwnTimer {
    /// Returns the earliest time at which the timer can be deleted, unless it never expires.
    fn deleted_at(&self) -> Option<Time> {
        let fails_in = self.stored.deadline?.0.saturating_sub(self.stored.age.0);
        Some(
            self.seen_at
                .after(Span(fails_in))
                .after(self.stored.time_to_live?),
        )
    }

    /// Returns until when the timer keeps its promise to a driver that is cut off.
    fn lasts_until(&self) -> Time {
        let is_long_enough = self.stored.time_to_live >= Some(MIN_TIME_TO_LIVE);
        let deleted_at = self.deleted_at().filter(|_| is_long_enough);
        deleted_at.map_or(Time(0), |at| at.before(TIME_TO_LIVE))
    }

    fn outlasts_next_renewal(&self) -> bool {
        self.lasts_until() > self.seen_at.after(RENEW_INTERVAL).after(RENEW_INTERVAL)
    }

    /// Returns the next deadline, which makes up for a time to live that a policy has shortened.
    fn next_deadline(&self, now: Time) -> Span {
        let stored = self
            .stored
            .time_to_live
            .filter(|it| *it >= MIN_TIME_TO_LIVE);
        let missing = TIME_TO_LIVE
            .0
            .saturating_sub(stored.unwrap_or(TIME_TO_LIVE).0);
        Span(self.stored.age.0 + now.since(self.seen_at).0 + DEADLINE.0 + missing)
    }
}

/// The timer that owned the anchor when that was last seen.
#[derive(Clone, Debug)]
struct Attachment {
    timer: OwnerReference,
    /// The UID of the anchor.
    anchor: String,
    detach_at: Time,
    /// When the executors are deleted, if the timer is this driver's.
    deleted_at: Option<Time>,
    is_reported: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Expiry {
    /// The anchor, or `None` if it has to be read first.
    anchor: Option<Option<Anchor>>,
    read_anchor_at: Time,
    /// Whether this incarnation's latest write of the anchor has succeeded. The new revision
    /// invalidates all earlier requests, which may still be on their way.
    is_fenced: bool,
    /// Whether a write of the anchor may yet take effect.
    has_unclear_write: bool,
    attachment: Option<Attachment>,
    timer: Option<OwnTimer>,
    /// The timers to delete once they don't own the anchor.
    obsolete: Vec<OwnerReference>,
    /// Until when the anchor is left as it was found, while there is no timer for it yet.
    wait_until: Time,
    /// Whether a new timer was refused, possibly because an obsolete one fills a quota.
    waits_for_quota: bool,
    /// Whether this driver has ever seen the anchor with a timer.
    pub has_had_timer: bool,
    anchors: Lane,
    timers: Lane,
}

impl Expiry {
    /// Forgets all that another driver may have changed. The first timer has until `wait_until`.
    pub fn begin_incarnation(&mut self, wait_until: Time) {
        let mut obsolete = std::mem::take(&mut self.obsolete);
        obsolete.extend(self.timer.take().map(|it| it.stored.reference));
        let mut attachment = self.attachment.take();
        attachment
            .iter_mut()
            .for_each(|it| it.detach_at = wait_until);
        *self = Self {
            obsolete,
            attachment,
            wait_until,
            has_unclear_write: self.has_unclear_write || self.anchors.is_busy(),
            has_had_timer: self.has_had_timer,
            ..Self::default()
        };
    }

    /// Records that another driver looks after the executors.
    pub fn on_superseded(&mut self) {
        self.attachment = None;
    }

    pub fn on_new_goal(&mut self) {
        self.anchors.wake();
        self.timers.wake();
    }

    /// Makes a read of the anchor due, because it may be gone.
    pub fn check_anchor(&mut self) {
        self.read_anchor_at = Time(0);
    }

    /// Returns the anchor, once it is safe from the requests of earlier drivers.
    pub fn owner(&self) -> Option<&OwnerReference> {
        let anchor = self.anchor.as_ref()?.as_ref().filter(|_| self.is_fenced)?;
        Some(&anchor.reference)
    }

    pub fn is_anchor_absent(&self) -> bool {
        self.anchor == Some(None)
    }

    pub fn anchor_error(&self) -> Option<&LifetimeError> {
        self.anchors.error.as_ref()
    }

    /// Returns why the anchor has no timer, if that is more than a moment between two timers.
    pub fn timer_error(&self) -> Option<&LifetimeError> {
        (self.timers.error.as_ref()).filter(|_| self.attachment.is_none())
    }

    pub fn has_timer(&self) -> bool {
        self.attachment.is_some()
    }

    /// Returns whether the anchor is as `goal` requires. For `Expire`, it may lack its timer.
    pub fn has_reached(&self, goal: &Goal) -> bool {
        match (goal, &self.anchor) {
            (Goal::Keep, _) => true,
            (Goal::Expire(_), _) => self.owner().is_some(),
            (Goal::Fix(owner), Some(Some(anchor))) => {
                self.is_fenced && anchor.parent == Parent::Fixed(owner.clone())
            }
            (_, anchor) => *anchor == Some(None),
        }
    }

    /// Returns whether a timer is about to be deleted, or a request for one is in flight.
    pub fn is_cleaning_up(&self, now: Time, goal: &Goal) -> bool {
        self.timers.is_busy() || self.next_for_timer(now, goal).is_some()
    }

    pub fn run(&mut self, now: Time, goal: &Goal, outbox: &mut Outbox) {
        if !matches!(goal, Goal::Expire(_)) {
            self.discard_timer();
        }
        let wrap =
            |next: Option<(Time, ExpiryRequest)>| next.map(|it| (it.0, Request::Expiry(it.1)));
        (self.anchors).run(now, wrap(self.next_for_anchor(now, goal)), outbox);
        (self.timers).run(now, wrap(self.next_for_timer(now, goal)), outbox);
    }

    pub fn wake_at(&self, now: Time, goal: &Goal) -> Option<Time> {
        let anchor = self.next_for_anchor(now, goal);
        let anchor = anchor.and_then(|(at, _)| self.anchors.ready_at(at));
        let timer = self.next_for_timer(now, goal);
        let timer = timer.and_then(|(at, _)| self.timers.ready_at(at));
        anchor.into_iter().chain(timer).min()
    }

    fn next_for_anchor(&self, now: Time, goal: &Goal) -> Option<(Time, ExpiryRequest)> {
        let Some(anchor) = &self.anchor else {
            return (*goal != Goal::Keep).then_some((now, ExpiryRequest::ReadAnchor));
        };
        let write = |at, parent| (at, ExpiryRequest::WriteAnchor(anchor.clone(), parent));
        let has = |parent: &Parent| {
            self.is_fenced && anchor.as_ref().is_some_and(|it| it.parent == *parent)
        };
        let pod = match goal {
            Goal::Expire(pod) => pod,
            Goal::Keep => return None,
            _ if self.has_reached(goal) => return None,
            Goal::Fix(owner) => return Some(write(now, Parent::Fixed(owner.clone()))),
            Goal::Remove => return Some((now, ExpiryRequest::DeleteAnchor(anchor.clone()?))),
        };
        let timer = self.timer.as_ref().filter(|it| now < it.lasts_until());
        let timer = timer.map(|it| Parent::Timer(it.stored.reference.clone()));
        let detached = Parent::Fixed(pod.clone());
        let write = match (timer, &self.attachment) {
            (Some(timer), _) if !has(&timer) => Some(write(now, timer)),
            (_, Some(attachment)) => Some(write(attachment.detach_at, detached)),
            _ => (!has(&detached)).then(|| write(self.wait_until, detached)),
        };
        let write = write.filter(|(at, _)| *at <= self.read_anchor_at.max(now));
        write.or(Some((self.read_anchor_at, ExpiryRequest::ReadAnchor)))
    }

    fn next_for_timer(&self, now: Time, goal: &Goal) -> Option<(Time, ExpiryRequest)> {
        let attached = self.attachment.as_ref().map(|it| &it.timer);
        // An unused timer also deletes itself, so it is left alone in any doubt.
        let is_certain =
            self.anchor.is_some() && !self.has_unclear_write && !self.anchors.is_busy();
        let is_unused = |it: &&OwnerReference| is_certain && Some(*it) != attached;
        if let Some(timer) = self.obsolete.iter().find(is_unused) {
            return Some((now, ExpiryRequest::DeleteTimer(timer.clone())));
        }
        let Goal::Expire(pod) = goal else {
            return None;
        };
        let Some(timer) = &self.timer else {
            // A timer that cannot be attached would only be left behind.
            let limit = if self.waits_for_quota { 0 } else { 1 };
            let may_create = self.anchor.is_some() && self.obsolete.len() <= limit;
            return may_create.then(|| (now, ExpiryRequest::CreateTimer(pod.clone())));
        };
        Some(match timer.read_at {
            Some(at) => (at, ExpiryRequest::ReadTimer(timer.stored.reference.clone())),
            None => {
                let deadline = timer.next_deadline(now);
                (
                    now,
                    ExpiryRequest::ExtendTimer(timer.stored.clone(), deadline),
                )
            }
        })
    }

    pub fn on_response(
        &mut self,
        now: Time,
        id: CommandId,
        response: Response,
        outbox: &mut Outbox,
    ) {
        if let Some((Request::Expiry(request), _)) = self.anchors.take(id) {
            self.on_anchor_response(now, &request, response, outbox);
        } else if let Some((Request::Expiry(request), sent_at)) = self.timers.take(id) {
            self.on_timer_response(now, (request, sent_at), response);
        } else if let Response::Timer(Some(Timer { reference, .. })) = response
            && !self.obsolete.contains(&reference)
        {
            // The previous incarnation has sent the request.
            self.obsolete.push(reference);
        }
        if let Some((timer, attachment)) = self.timer.as_ref().zip(self.attachment.as_mut())
            && timer.stored.reference == attachment.timer
        {
            (attachment.detach_at, attachment.deleted_at) =
                (timer.lasts_until(), timer.deleted_at());
            attachment.is_reported &= attachment.detach_at <= now;
        }
    }

    fn on_anchor_response(
        &mut self,
        now: Time,
        request: &ExpiryRequest,
        response: Response,
        outbox: &mut Outbox,
    ) {
        let is_read = *request == ExpiryRequest::ReadAnchor;
        let anchor = match response {
            Response::Anchor(anchor) => anchor,
            Response::Done => None,
            response => {
                let error = response.into_error();
                // A refused write has had no effect, and a failed read changes nothing either.
                if !is_read && matches!(error, LifetimeError::Failed(_)) {
                    (self.anchor, self.is_fenced, self.has_unclear_write) = (None, false, true);
                }
                if let ExpiryRequest::DeleteAnchor(_) = request {
                    self.attachment = None;
                }
                return self.anchors.fail(now, error);
            }
        };
        if !is_read {
            (self.is_fenced, self.has_unclear_write) = (true, false);
        } else if self.anchor.as_ref() != Some(&anchor) {
            self.is_fenced = false;
        }
        // A read does not show that writes work again.
        if self.is_fenced {
            self.anchors.succeed();
        }
        let uid = anchor.as_ref().map(|it| &it.reference.uid);
        if let Some(lost) = self
            .attachment
            .take_if(|it| is_read && Some(&it.anchor) != uid)
        {
            // The timer is probably gone too, and would take a new anchor with it.
            self.discard_timer();
            outbox.warn(Warning::TimerGone {
                timer: lost.timer,
                has_expired: lost.deleted_at.is_some_and(|at| at <= now),
            });
        }
        self.update_attachment(anchor.as_ref());
        (self.anchor, self.read_anchor_at) = (Some(anchor), now.after(RENEW_INTERVAL));
    }

    fn update_attachment(&mut self, anchor: Option<&Anchor>) {
        let before = self.attachment.take();
        let Some((anchor, Parent::Timer(timer))) = anchor.map(|it| (it, &it.parent)) else {
            return;
        };
        let is_own = (self.timer.as_ref()).is_some_and(|it| it.stored.reference == *timer);
        if !is_own && !self.obsolete.contains(timer) {
            self.obsolete.push(timer.clone());
        }
        self.has_had_timer = true;
        self.attachment = before.filter(|it| it.timer == *timer).or(Some(Attachment {
            timer: timer.clone(),
            anchor: anchor.reference.uid.clone(),
            detach_at: self.wait_until,
            deleted_at: None,
            is_reported: false,
        }));
    }

    fn on_timer_response(
        &mut self,
        now: Time,
        (request, sent_at): (ExpiryRequest, Time),
        response: Response,
    ) {
        use ExpiryRequest::{CreateTimer, DeleteTimer, ReadTimer};
        match (request, response) {
            // The timer also deletes itself, so one attempt is enough.
            (DeleteTimer(timer), _) => self.obsolete.retain(|it| *it != timer),
            (_, Response::Timer(Some(stored))) if self.obsolete.contains(&stored.reference) => {}
            (request, Response::Timer(Some(stored))) => {
                self.on_timer(now, &request, stored, sent_at)
            }
            (ReadTimer(_), Response::Timer(None)) => {
                self.timer = None;
                self.detach_now(now);
            }
            (CreateTimer(_), Response::Failed(LifetimeError::Refused(_)))
                if !self.obsolete.is_empty() =>
            {
                self.waits_for_quota = true;
                self.detach_now(now);
            }
            (_, response) => {
                let error = response.into_error();
                if let LifetimeError::Refused(_) = error {
                    self.discard_timer();
                }
                self.timer.iter_mut().for_each(|it| it.read_at = Some(now));
                self.timers.fail(now, error);
            }
        }
    }

    fn on_timer(&mut self, now: Time, request: &ExpiryRequest, stored: Timer, seen_at: Time) {
        let mut timer = OwnTimer {
            stored,
            seen_at,
            read_at: None,
        };
        let is_read = matches!(request, ExpiryRequest::ReadTimer(_));
        let (state, lasts) = (timer.stored.state, timer.outlasts_next_renewal());
        let problem = match (state, request) {
            (TimerState::Suspended, _) => Some(SUSPENDED),
            (_, ExpiryRequest::ExtendTimer(..)) if !lasts => Some(SHORTENED),
            _ => None,
        };
        if !is_read {
            timer.read_at = Some(if lasts {
                seen_at.after(RENEW_INTERVAL)
            } else {
                now
            });
        }
        let is_attached =
            (self.attachment.as_ref()).is_some_and(|it| it.timer == timer.stored.reference);
        (self.timer, self.waits_for_quota) = (Some(timer), false);
        // A shortened timer is extended until it is detached, because that may be refused.
        let is_needed = is_attached && problem == Some(SHORTENED);
        if problem.is_some() && !is_needed || state == TimerState::Finished {
            self.discard_timer();
            if is_attached {
                self.detach_now(now);
            }
        }
        match problem {
            Some(problem) => (self.timers).fail(now, LifetimeError::Refused(problem.to_owned())),
            None if !is_read && lasts => self.timers.succeed(),
            None => {}
        }
    }

    fn discard_timer(&mut self) {
        (self.obsolete).extend(self.timer.take().map(|it| it.stored.reference));
    }

    fn detach_now(&mut self, now: Time) {
        (self.attachment.iter_mut()).for_each(|it| it.detach_at = it.detach_at.min(now));
    }

    /// Returns when the executors count as about to be deleted, unless that has been reported.
    pub fn overdue_at(&self) -> Option<Time> {
        let attachment = self.attachment.as_ref().filter(|it| !it.is_reported)?;
        Some(
            attachment
                .detach_at
                .max(self.wait_until)
                .after(DETACH_TIMEOUT),
        )
    }

    /// Returns when the cluster deletes the executors unless their timer is extended, if that is known.
    pub fn deleted_at(&self) -> Option<Time> {
        self.attachment.as_ref()?.deleted_at
    }

    pub fn is_expiring(&self) -> bool {
        self.attachment.as_ref().is_some_and(|it| it.is_reported)
    }

    /// Says when the executors will be deleted, once for each timer.
    pub fn report_expiry(&mut self, now: Time, outbox: &mut Outbox) {
        if let Some(attachment) = self.attachment.as_mut().filter(|it| !it.is_reported) {
            attachment.is_reported = true;
            outbox.warn(Warning::Expiring {
                timer: attachment.timer.clone(),
                within: attachment.deleted_at.map(|at| at.since(now)),
                cause: self.anchors.error.clone().or(self.timers.error.clone()),
            });
        }
    }
}

/// Why a new timer is of no use if it is suspended.
pub const SUSPENDED: &str =
    "new Jobs are suspended, as by a queueing system, so they would never expire";
/// Unlike a refusal, this does not keep a fleet from starting.
pub(super) const SHORTENED: &str = "a policy shortens activeDeadlineSeconds or ttlSecondsAfterFinished, so that a \
     pause or an outage would delete the executors";
