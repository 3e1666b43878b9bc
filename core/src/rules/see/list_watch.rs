//! SEE-4: decides when to list and when to watch.

use crate::{
    config::Config,
    controller::Controller,
    input::Failure,
    observed::{Error, Input, Listing, WatchEnd, WatchEvent},
    output::Output,
    plan::WakeReason,
    rules::grow::limiter::retry_delay,
    snapshot::Snapshot,
    types::{RequestId, Revision, Span, Time, mix},
};
use serde::{Deserialize, Serialize};

/// Minimum interval between lists that are triggered by individual executors.
const MIN_RELIST_INTERVAL: Span = Span::seconds(1);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct ListWatch {
    #[serde(rename = "listing")]
    in_flight_list: Option<ListRequest>,
    /// Whether a list is due, for any reason.
    list_due: bool,
    /// The earliest time for the next list, as backoff after a failed one.
    list_after: Time,
    list_tries: u8,
    #[serde(rename = "asked_at")]
    requested_at: Option<Time>,
    /// When the last list was applied.
    applied_at: Option<Time>,
    watch: Option<OpenWatch>,
    /// The earliest time for opening the next watch.
    watch_after: Time,
    watch_tries: u8,
    /// The revision from which the next watch starts. All changes up to it have been received.
    #[serde(rename = "from")]
    resume_from: Option<Revision>,
    /// Whether the open watch must be replaced because the cluster was rolled back (SEE-2).
    reopen: bool,
    /// Whether the last list or watch has failed because the server was unreachable.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    is_unreachable: bool,
    /// A counter that makes each jitter value different.
    #[serde(rename = "draws")]
    jitter_counter: u64,
    /// The state of the final list at shutdown, which includes kept pods (LIVE-4). `None` until the
    /// fleet is empty, and again if more pods turn up.
    pub sweep: Option<Sweep>,
}

/// LIVE-4: the state of the final list, which looks for pods that the fleet would leave behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Sweep {
    Due,
    Done,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct ListRequest {
    request: RequestId,
    #[serde(rename = "all")]
    include_kept: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct OpenWatch {
    request: RequestId,
    #[serde(rename = "heard")]
    last_activity: Time,
}

impl ListWatch {
    /// Returns `false` for a list response or watch event whose request is no longer open, and
    /// `true` for any other input. Also records the activity of the open watch.
    pub fn accepts(&mut self, at: Time, input: &Input) -> bool {
        match input {
            Input::Listed { request, .. } => self
                .in_flight_list
                .is_some_and(|list| list.request == *request),
            Input::Watched { request, event } => match &mut self.watch {
                Some(open) if open.request == *request => {
                    // The end of a watch does not count as activity: it may have been silent until
                    // then.
                    if !matches!(event, WatchEvent::Ended(_)) {
                        open.last_activity = at;
                    }
                    true
                }
                _ => false,
            },
            _ => true,
        }
    }

    pub fn on_list_result(
        &mut self,
        config: &Config,
        at: Time,
        outcome: &Result<Listing, Error>,
        snapshot: &Snapshot,
    ) {
        let include_kept = self
            .in_flight_list
            .take()
            .is_some_and(|list| list.include_kept);
        self.is_unreachable = matches!(outcome, Err(it) if it.failure == Failure::Unreachable);
        match outcome {
            Ok(listing) if !snapshot.view.discarded => {
                self.list_tries = 0;
                self.list_due = false;
                self.applied_at = Some(at);
                self.resume_from = self.resume_from.max(Some(listing.revision));
                if snapshot.view.replaced {
                    // The cluster was rolled back, so the earlier revisions are invalid.
                    self.resume_from = Some(listing.revision);
                    self.reopen = true;
                    self.watch_after = at;
                }
                if include_kept {
                    self.sweep = Some(Sweep::Done);
                }
            }
            Ok(_) if snapshot.view.set_aside == Some(at) => {
                self.list_due = true;
                self.list_after = at;
            }
            Ok(_) | Err(_) => {
                self.list_due = true;
                let delay = self.backoff(config, self.list_tries);
                self.list_after = at.after(delay);
                self.list_tries = self.list_tries.saturating_add(1);
            }
        }
    }

    pub fn on_watch_event(&mut self, config: &Config, at: Time, event: &WatchEvent) {
        self.is_unreachable = matches!(
            event,
            WatchEvent::Ended(WatchEnd::Failed(it)) if it.failure == Failure::Unreachable
        );
        if let WatchEvent::Ended(end) = event {
            let silent_for = self.watch.take().map(|open| at.since(open.last_activity));
            // Proxies close idle watches. That is not an error, however often it happens, so reset
            // the backoff.
            if *end == WatchEnd::Closed && silent_for >= Some(retry_delay(config, self.watch_tries))
            {
                self.watch_tries = 0;
            }
            let expired = *end == WatchEnd::Expired;
            self.list_due |= expired;
            // After a first 410, the relist is delay enough. Consecutive 410s also get the normal
            // backoff.
            self.watch_after = if expired && self.watch_tries == 0 {
                at
            } else {
                at.after(self.backoff(config, self.watch_tries))
            };
            self.watch_tries = self.watch_tries.saturating_add(1);
            return;
        }
        self.watch_tries = 0;
        self.resume_from = self.resume_from.max(event.revision());
    }

    /// Schedules an immediate list, overriding any backoff.
    pub fn relist(&mut self, at: Time) {
        self.list_due = true;
        self.list_after = self.list_after.min(at);
    }

    /// Cuts the list and watch backoffs short, because the server is reachable again.
    pub fn on_reachable(&mut self, config: &Config, at: Time) {
        self.list_after = self.list_after.min(at);
        self.watch_after = self.watch_after.min(at.after(retry_delay(config, 0)));
        self.list_tries = 0;
        self.watch_tries = 0;
        self.is_unreachable = false;
    }

    /// GROW-4: records a renewal of the lease. It shows that an unreachable server is back only if
    /// it `has_recovered` from a failure.
    pub fn on_lease_renewed(&mut self, config: &Config, at: Time, has_recovered: bool) {
        if has_recovered || !self.is_unreachable || !config.probes_unreachable_server() {
            self.on_reachable(config, at);
        }
    }

    /// Requests the final list that includes kept pods, and returns whether it has completed.
    pub fn request_sweep(&mut self) -> bool {
        self.sweep.get_or_insert(Sweep::Due) == &Sweep::Done
    }

    pub fn wake_at(&self, config: &Config, snapshot: &Snapshot) -> Option<(Time, WakeReason)> {
        if self.applied_at.is_none() {
            // No list has been applied yet, so wake up only to retry the first one.
            return Some((self.list_after, WakeReason::Relist))
                .filter(|_| self.in_flight_list.is_none() && snapshot.leadership.is_held());
        }
        let due = self.list_due || self.sweep == Some(Sweep::Due);
        let due = due.then_some((self.list_after, WakeReason::Relist));
        let list = self.list_deadlines(config, snapshot);
        let list = list.map(|(at, reason)| (at.max(self.list_after), reason));
        let list = list
            .chain(due)
            .min()
            .filter(|_| self.in_flight_list.is_none());
        let watch = match self.watch {
            Some(open) => (
                open.last_activity.after(config.seeing.watch_silence),
                WakeReason::WatchSilence,
            ),
            None => (self.watch_after, WakeReason::WatchResume),
        };
        let watch = Some(watch).filter(|_| self.watch.is_some() || !self.list_due);
        list.into_iter().chain(watch).min()
    }

    /// Returns the times at which a list is due: the periodic relist, and the one needed to resolve
    /// individual executors.
    fn list_deadlines(
        &self,
        config: &Config,
        snapshot: &Snapshot,
    ) -> impl Iterator<Item = (Time, WakeReason)> + use<> {
        let every = config.seeing.relist_every;
        let regular = match self.applied_at {
            Some(applied) => every.map(|every| applied.after(every)),
            None => Some(Time(0)),
        };
        let earliest = self
            .requested_at
            .map(|last| last.after(MIN_RELIST_INTERVAL));
        let wanted = snapshot.relist_due_at(config);
        let wanted = wanted.map(|at| at.max(earliest.unwrap_or_default()));
        let regular = regular.map(|at| (at, WakeReason::Relist));
        let wanted = wanted.map(|at| (at, WakeReason::Missing));
        regular.into_iter().chain(wanted)
    }

    fn backoff(&mut self, config: &Config, tries: u8) -> Span {
        let full = retry_delay(config, tries);
        if !config.jitter {
            return full;
        }
        self.jitter_counter = self.jitter_counter.wrapping_add(1);
        let jitter = mix(config.seed ^ self.jitter_counter) % (full.0 / 4 + 1);
        Span(full.0 - jitter)
    }
}

impl Controller {
    /// Cancels any in-flight list and schedules a new one, because more kinds of object must be
    /// listed now.
    pub(crate) fn restart_list(&mut self) {
        self.list_watch.relist(self.snapshot.now());
        if let Some(ListRequest { request, .. }) = self.list_watch.in_flight_list.take() {
            self.outputs.push_back(Output::Close { request });
        }
    }

    /// Emits the list and watch requests that are due, and closes the ones that are no longer
    /// needed.
    pub(crate) fn run_list_watch(&mut self, at: Time) {
        let list_watch = &mut self.list_watch;
        if self.shutdown.is_finished() {
            let listing = list_watch.in_flight_list.map(|list| list.request);
            let watch = list_watch.watch.map(|open| open.request);
            for request in listing.into_iter().chain(watch) {
                self.outputs.push_front(Output::Close { request });
            }
            return;
        }
        let leadership = &self.snapshot.leadership;
        if list_watch.applied_at.is_none() && !leadership.is_held() {
            return;
        }
        let reopen = std::mem::take(&mut list_watch.reopen);
        let silence = self.config.seeing.watch_silence;
        let is_silent = |open: OpenWatch| open.last_activity.after(silence) <= at;
        let silent = !reopen && list_watch.watch.is_some_and(is_silent);
        if silent {
            list_watch.list_due = true;
            list_watch.watch_after = at;
        }
        if (reopen || silent)
            && let Some(open) = list_watch.watch.take()
        {
            let request = open.request;
            self.outputs.push_back(Output::Close { request });
        }
        let unsynced = leadership.is_held() && !leadership.synced;
        let mut deadlines = list_watch.list_deadlines(&self.config, &self.snapshot);
        list_watch.list_due |= unsynced || deadlines.any(|(due, _)| due <= at);
        let due = list_watch.list_due || list_watch.sweep == Some(Sweep::Due);
        if due && list_watch.in_flight_list.is_none() && list_watch.list_after <= at {
            let include_kept = list_watch.sweep == Some(Sweep::Due);
            list_watch.requested_at = Some(at);
            let request = self.next_request_id();
            self.list_watch.in_flight_list = Some(ListRequest {
                request,
                include_kept,
            });
            self.snapshot.on_list_requested();
            self.outputs.push_back(Output::List {
                request,
                all: include_kept,
                claims: self.config.uses_claims(),
            });
        }
        let list_watch = &self.list_watch;
        let must_list = list_watch.list_due
            && list_watch
                .resume_from
                .is_none_or(|_| list_watch.watch.is_none() && list_watch.in_flight_list.is_some());
        if list_watch.watch.is_none()
            && !must_list
            && list_watch.watch_after <= at
            && let Some(from) = list_watch.resume_from
        {
            let request = self.next_request_id();
            self.list_watch.watch = Some(OpenWatch {
                request,
                last_activity: at,
            });
            self.outputs.push_back(Output::Watch { request, from });
        }
    }

    fn next_request_id(&mut self) -> RequestId {
        let request = self.next_request;
        self.next_request = RequestId(request.0 + 1);
        request
    }
}
