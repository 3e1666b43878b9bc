//! Converts between the types in [`observed`] and those in [`input`].

use crate::{input, observed};

/// Implements the conversions from the types in `$from` to those in `$to`. The two directions
/// differ only in the match arms and fields that the caller passes.
macro_rules! convert {
    (
        $from:ident => $to:ident,
        Input { $($input:tt)* },
        Refusal { $($refusal:tt)* },
        PodView($view:ident) { $($fields:tt)* },
    ) => {
        impl From<$from::Input> for $to::Input {
            #[inline]
            fn from(input: $from::Input) -> Self {
                use $from::Input;
                match input {
                    Input::Wake => Self::Wake,
                    Input::Relist => Self::Relist,
                    Input::Desired(change) => Self::Desired(change),
                    $($input)*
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

        impl From<$from::PodView> for $to::PodView {
            #[inline]
            fn from($view: $from::PodView) -> Self {
                Self {
                    age_ms: $view.age_ms,
                    deleting: $view.deleting,
                    phase: $view.phase,
                    node: $view.node,
                    ip: $view.ip,
                    reason: $view.reason,
                    disruption: $view.disruption,
                    ready: $view.ready,
                    main: $view.main,
                    sidecar_failed: $view.sidecar_failed,
                    memory: $view.memory,
                    claims: $view.claims,
                    message: $view.message,
                    $($fields)*
                }
            }
        }

        impl From<$from::Listing> for $to::Listing {
            fn from(listing: $from::Listing) -> Self {
                Self {
                    revision: listing.revision,
                    pods: listing.pods.into_iter().map(Into::into).collect(),
                    claims: listing.claims,
                    undecodable: listing.undecodable,
                }
            }
        }

        impl From<$from::WatchEvent> for $to::WatchEvent {
            #[inline]
            fn from(event: $from::WatchEvent) -> Self {
                use $from::WatchEvent;
                match event {
                    WatchEvent::Seen(view) => Self::Seen(view.into()),
                    WatchEvent::Left(view) => Self::Left(view.into()),
                    WatchEvent::Bookmark(revision) => Self::Bookmark(revision),
                    WatchEvent::Undecodable(name) => Self::Undecodable(name),
                    WatchEvent::Ended(end) => Self::Ended(end.into()),
                }
            }
        }

        impl From<$from::WatchEnd> for $to::WatchEnd {
            fn from(end: $from::WatchEnd) -> Self {
                use $from::WatchEnd;
                match end {
                    WatchEnd::Closed => Self::Closed,
                    WatchEnd::Expired => Self::Expired,
                    WatchEnd::Failed(error) => Self::Failed(error.into()),
                }
            }
        }

        impl From<$from::Outcome> for $to::Outcome {
            fn from(outcome: $from::Outcome) -> Self {
                use $from::Outcome;
                match outcome {
                    Outcome::Done { revision, uid } => Self::Done { revision, uid },
                    Outcome::Exists(view) => Self::Exists(view.map(|it| Box::new((*it).into()))),
                    Outcome::Absent => Self::Absent,
                    Outcome::Conflict => Self::Conflict,
                    Outcome::Refused(refusal) => Self::Refused(refusal.into()),
                    Outcome::Unclear(error) => Self::Unclear(error.into()),
                }
            }
        }

        impl From<$from::Refusal> for $to::Refusal {
            fn from(refusal: $from::Refusal) -> Self {
                use $from::Refusal;
                match refusal {
                    Refusal::NotSent(error) => Self::NotSent(error.into()),
                    Refusal::TooLate => Self::TooLate,
                    Refusal::Throttled { retry_after_ms } => Self::Throttled { retry_after_ms },
                    Refusal::Quota(message) => Self::Quota(message),
                    Refusal::QuotaRace => Self::QuotaRace,
                    $($refusal)*
                    Refusal::Forbidden(message) => Self::Forbidden(message),
                    Refusal::Invalid(message) => Self::Invalid(message),
                    Refusal::NamespaceGone => Self::NamespaceGone,
                    Refusal::Unauthorized => Self::Unauthorized,
                }
            }
        }
    };
}

convert! {
    input => observed,
    Input { input::Input::Engine(report) => Self::Report(report.into()), },
    Refusal {
        input::Refusal::NotPermitted(encoded) => {
            let (denial, message) = observed::Denial::decode(&encoded);
            Self::NotPermitted(denial, message.into())
        }
    },
    PodView(view) {
        conditions: view.waiting.into(),
        ..Self::accepted(view.name, view.labels, view.uid, view.revision)
    },
}

convert! {
    observed => input,
    Input {
        observed::Input::Report(report) => Self::Engine(report.into()),
        observed::Input::LeaseUnchanged => Self::Lease(input::LeaseResult::HeldByOther),
    },
    Refusal { observed::Refusal::NotPermitted(denial, message) => denial.refusal(&message), },
    PodView(view) {
        name: view.name,
        labels: view.labels,
        uid: view.uid,
        revision: view.revision,
        waiting: view.conditions.into(),
    },
}

impl From<observed::Error> for input::Failure {
    fn from(error: observed::Error) -> Self {
        error.failure
    }
}
