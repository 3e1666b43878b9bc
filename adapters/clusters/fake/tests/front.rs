//! The port's requests, executed synchronously on a `World`.

use super::kit::*;
use evenkeel_core::{input::Failure, observed::Outcome};
use evenkeel_fake::{Fault, Kind, Verb};
use evenkeel_port::ListParams;
use std::collections::BTreeMap;

#[test]
fn already_exists_is_followed_by_one_get() {
    let mut world = world();
    let request = create_request("a");
    let Outcome::Done { revision, uid } = world.submit(FLEET, &request) else {
        panic!("the pod was not created")
    };
    let Outcome::Exists(Some(view)) = world.submit(FLEET, &request) else {
        panic!("the pod does not exist")
    };
    assert_eq!((Some(view.revision), Some(view.uid)), (revision, uid));
    world.fail_next(Kind::Pods, Verb::Get, Fault::unavailable());
    let outcome = world.submit(FLEET, &request);
    assert_eq!(outcome, Outcome::Unclear(Failure::Server(503).into()));
    let calls = BTreeMap::from([("create", 3), ("get", 2)]);
    assert_eq!(world.calls(FLEET), calls);
}

#[test]
fn scripted_faults_map_to_unclear_outcomes() {
    let mut world = world();
    let faults = [
        (
            Fault::LostReply,
            Outcome::Unclear(Failure::Unreachable.into()),
            true,
        ),
        (
            Fault::LostRequest,
            Outcome::Unclear(Failure::Unreachable.into()),
            false,
        ),
        (
            Fault::internal_error(),
            Outcome::Unclear(Failure::Server(500).into()),
            false,
        ),
    ];
    for (index, (fault, outcome, is_applied)) in faults.into_iter().enumerate() {
        let name = format!("a{index}");
        world.fail_next(Kind::Pods, Verb::Create, fault);
        assert_eq!(world.submit(FLEET, &create_request(&name)), outcome);
        assert_eq!(world.pod(&name).is_some(), is_applied);
    }
    let log: Vec<(u16, bool)> = world
        .audit()
        .iter()
        .map(|e| (e.code, e.delivered))
        .collect();
    assert_eq!(log, [(201, false), (500, true)]);
    assert_eq!(world.calls(FLEET)["create"], 3);
    world.fail_next(Kind::Pods, Verb::List, Fault::throttled());
    assert_eq!(
        world.list_pods(FLEET, ListParams::default()),
        Err(Failure::Throttled)
    );
    assert!(world.list_pods(FLEET, ListParams::default()).is_ok());
}
