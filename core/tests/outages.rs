//! GROW-4: tests which renewals of the lease end the waits for an unreachable server.

use crate::harness::{Harness, count_creates};
use evenkeel_core::{
    Input, Output, Time,
    input::{Failure, LeaseResult},
    observed::{Outcome, Refusal},
};

const RENEWED: Input = Input::Lease(LeaseResult::Renewed { until: Time::NEVER });

/// Fails the requests that are open, and returns the number of creates and of lists among them.
fn fail_requests(harness: &mut Harness) -> [usize; 2] {
    let is_list = |output: &&Output| matches!(output, Output::List { .. });
    let creates = count_creates(&harness.outputs);
    let lists = harness.outputs.iter().filter(is_list).count();
    if creates > 0 {
        let not_sent = Refusal::NotSent(Failure::Unreachable.into());
        harness.respond_to_latest_create(Outcome::Refused(not_sent));
    }
    if lists > 0 {
        harness.respond_to_list(Err(Failure::Unreachable));
    }
    harness.take_outputs();
    [creates, lists]
}

#[test]
fn renewal_ends_the_waits_only_after_a_failed_one() {
    let mut harness = Harness::start(0, Vec::new());
    harness.take_outputs();
    harness.set_target(1);
    harness.send(Input::Relist);
    assert_eq!(fail_requests(&mut harness), [1, 1]);
    let mut retried_at = Vec::new();
    for second in 1..=40 {
        harness.advance(1000);
        if second % 5 == 0 {
            harness.send(RENEWED);
        }
        match fail_requests(&mut harness) {
            [0, 0] => {}
            [1, 1] => retried_at.push(second),
            requests => panic!("{requests:?} after {second} s"),
        }
    }
    assert_eq!(retried_at, [1, 3, 7, 15, 31]);

    harness.send(Input::Lease(LeaseResult::Failed(Failure::Unreachable)));
    harness.send(RENEWED);
    harness.set_target(2);
    assert_eq!(fail_requests(&mut harness), [1, 1]);
}
