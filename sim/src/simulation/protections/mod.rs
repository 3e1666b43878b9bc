//! Executes and checks the requests of a fleet's [protections](crate::test_case::Protections).
//!
//! The fleet's own Lease is never garbage-collected here. A process that starts without it reuses
//! executor ids, which the other invariants cannot distinguish.

mod at_rest;
mod lifetime;
mod owner_requests;
mod secrets;
mod shutdown_limit;

pub(super) use lifetime::{DriverHistory, OwnerHistory};
pub(super) use owner_requests::OwnerCall;
pub(super) use secrets::SecretHistory;

use evenkeel::core::observed::{Input, Outcome};

/// Returns whether `input` reports that Pod Security admission has rejected a pod.
pub(super) fn pod_security_rejection(input: &Input) -> bool {
    let Input::Answered {
        outcome: Outcome::Refused(refusal),
        ..
    } = input
    else {
        return false;
    };
    refusal
        .message()
        .is_some_and(|it| it.contains("PodSecurity"))
}
