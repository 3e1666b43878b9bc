//! Converts between the types in [`observed`](super) and those in [`input`].

pub(crate) mod encoding;

use crate::{input, observed};

impl From<input::Input> for observed::Input {
    #[inline]
    fn from(input: input::Input) -> Self {
        use input::Input;
        match input {
            Input::Wake => Self::Wake,
            Input::Relist => Self::Relist,
            Input::Desired(change) => Self::Desired(change),
            Input::Engine(report) => Self::Report(report.into()),
            Input::Lease(result) => Self::Lease(result),
            Input::Listed {
                request,
                started,
                outcome,
            } => Self::Listed {
                request,
                started,
                outcome: outcome.map(Into::into).map_err(Into::into),
            },
            Input::Watched { request, event } => Self::Watched {
                request,
                event: event.into(),
            },
            Input::Answered { action, outcome } => Self::Answered {
                action,
                outcome: outcome.into(),
            },
        }
    }
}

impl From<observed::Input> for input::Input {
    fn from(input: observed::Input) -> Self {
        use observed::Input;
        match input {
            Input::Wake => Self::Wake,
            Input::Relist => Self::Relist,
            Input::Desired(change) => Self::Desired(change),
            Input::Report(report) => Self::Engine(report.into()),
            Input::Lease(result) => Self::Lease(result),
            Input::Listed {
                request,
                started,
                outcome,
            } => Self::Listed {
                request,
                started,
                outcome: outcome.map(Into::into).map_err(Into::into),
            },
            Input::Watched { request, event } => Self::Watched {
                request,
                event: event.into(),
            },
            Input::Answered { action, outcome } => Self::Answered {
                action,
                outcome: outcome.into(),
            },
        }
    }
}

impl From<input::PodView> for observed::PodView {
    #[inline]
    fn from(view: input::PodView) -> Self {
        Self {
            age_ms: view.age_ms,
            deleting: view.deleting,
            phase: view.phase,
            node: view.node,
            ip: view.ip,
            reason: view.reason,
            disruption: view.disruption,
            ready: view.ready,
            main: view.main,
            sidecar_failed: view.sidecar_failed,
            memory: view.memory,
            claims: view.claims,
            message: view.message,
            conditions: view.waiting.into(),
            ..Self::accepted(view.name, view.labels, view.uid, view.revision)
        }
    }
}

impl From<observed::PodView> for input::PodView {
    fn from(view: observed::PodView) -> Self {
        Self {
            name: view.name,
            labels: view.labels,
            uid: view.uid,
            revision: view.revision,
            age_ms: view.age_ms,
            deleting: view.deleting,
            phase: view.phase,
            node: view.node,
            ip: view.ip,
            reason: view.reason,
            disruption: view.disruption,
            ready: view.ready,
            main: view.main,
            sidecar_failed: view.sidecar_failed,
            memory: view.memory,
            claims: view.claims,
            message: view.message,
            waiting: view.conditions.into(),
        }
    }
}

impl From<observed::Error> for input::Failure {
    fn from(error: observed::Error) -> Self {
        error.failure
    }
}

impl From<input::Listing> for observed::Listing {
    fn from(listing: input::Listing) -> Self {
        Self {
            revision: listing.revision,
            pods: listing.pods.into_iter().map(Into::into).collect(),
            claims: listing.claims,
            undecodable: listing.undecodable,
        }
    }
}

impl From<input::WatchEvent> for observed::WatchEvent {
    #[inline]
    fn from(event: input::WatchEvent) -> Self {
        use input::WatchEvent;
        match event {
            WatchEvent::Seen(view) => Self::Seen(view.into()),
            WatchEvent::Left(view) => Self::Left(view.into()),
            WatchEvent::Bookmark(revision) => Self::Bookmark(revision),
            WatchEvent::Undecodable(name) => Self::Undecodable(name),
            WatchEvent::Ended(end) => Self::Ended(end.into()),
        }
    }
}

impl From<input::WatchEnd> for observed::WatchEnd {
    fn from(end: input::WatchEnd) -> Self {
        use input::WatchEnd;
        match end {
            WatchEnd::Closed => Self::Closed,
            WatchEnd::Expired => Self::Expired,
            WatchEnd::Failed(error) => Self::Failed(error.into()),
        }
    }
}

impl From<input::Outcome> for observed::Outcome {
    fn from(outcome: input::Outcome) -> Self {
        use input::Outcome;
        match outcome {
            Outcome::Done { revision, uid } => Self::Done { revision, uid },
            Outcome::Exists(view) => Self::Exists(view.map(|view| Box::new((*view).into()))),
            Outcome::Absent => Self::Absent,
            Outcome::Conflict => Self::Conflict,
            Outcome::Refused(refusal) => Self::Refused(refusal.into()),
            Outcome::Unclear(error) => Self::Unclear(error.into()),
        }
    }
}

impl From<input::Refusal> for observed::Refusal {
    fn from(refusal: input::Refusal) -> Self {
        use input::Refusal;
        match refusal {
            Refusal::NotSent(error) => Self::NotSent(error.into()),
            Refusal::TooLate => Self::TooLate,
            Refusal::Throttled { retry_after_ms } => Self::Throttled { retry_after_ms },
            Refusal::Quota(message) => Self::Quota(message),
            Refusal::QuotaRace => Self::QuotaRace,
            Refusal::NotPermitted(encoded) => {
                let (denial, message) = observed::Denial::decode(&encoded);
                Self::NotPermitted(denial, message.into())
            }
            Refusal::Forbidden(message) => Self::Forbidden(message),
            Refusal::Invalid(message) => Self::Invalid(message),
            Refusal::NamespaceGone => Self::NamespaceGone,
            Refusal::Unauthorized => Self::Unauthorized,
        }
    }
}

impl From<observed::Listing> for input::Listing {
    fn from(listing: observed::Listing) -> Self {
        Self {
            revision: listing.revision,
            pods: listing.pods.into_iter().map(Into::into).collect(),
            claims: listing.claims,
            undecodable: listing.undecodable,
        }
    }
}

impl From<observed::WatchEvent> for input::WatchEvent {
    #[inline]
    fn from(event: observed::WatchEvent) -> Self {
        use observed::WatchEvent;
        match event {
            WatchEvent::Seen(view) => Self::Seen(view.into()),
            WatchEvent::Left(view) => Self::Left(view.into()),
            WatchEvent::Bookmark(revision) => Self::Bookmark(revision),
            WatchEvent::Undecodable(name) => Self::Undecodable(name),
            WatchEvent::Ended(end) => Self::Ended(end.into()),
        }
    }
}

impl From<observed::WatchEnd> for input::WatchEnd {
    fn from(end: observed::WatchEnd) -> Self {
        use observed::WatchEnd;
        match end {
            WatchEnd::Closed => Self::Closed,
            WatchEnd::Expired => Self::Expired,
            WatchEnd::Failed(error) => Self::Failed(error.into()),
        }
    }
}

impl From<observed::Outcome> for input::Outcome {
    fn from(outcome: observed::Outcome) -> Self {
        use observed::Outcome;
        match outcome {
            Outcome::Done { revision, uid } => Self::Done { revision, uid },
            Outcome::Exists(view) => Self::Exists(view.map(|view| Box::new((*view).into()))),
            Outcome::Absent => Self::Absent,
            Outcome::Conflict => Self::Conflict,
            Outcome::Refused(refusal) => Self::Refused(refusal.into()),
            Outcome::Unclear(error) => Self::Unclear(error.into()),
        }
    }
}

impl From<observed::Refusal> for input::Refusal {
    fn from(refusal: observed::Refusal) -> Self {
        use observed::Refusal;
        match refusal {
            Refusal::NotSent(error) => Self::NotSent(error.into()),
            Refusal::TooLate => Self::TooLate,
            Refusal::Throttled { retry_after_ms } => Self::Throttled { retry_after_ms },
            Refusal::Quota(message) => Self::Quota(message),
            Refusal::QuotaRace => Self::QuotaRace,
            Refusal::NotPermitted(denial, message) => denial.refusal(&message),
            Refusal::Forbidden(message) => Self::Forbidden(message),
            Refusal::Invalid(message) => Self::Invalid(message),
            Refusal::NamespaceGone => Self::NamespaceGone,
            Refusal::Unauthorized => Self::Unauthorized,
        }
    }
}
