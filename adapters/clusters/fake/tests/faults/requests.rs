//! Injected API responses.

use super::super::kit::*;
use evenkeel_core::{
    input::Failure,
    observed::{Denial, Outcome, Refusal},
};
use evenkeel_fake::{Fault, Kind, Quota, Verb};
use evenkeel_port::{ListParams, Request};

#[test]
fn each_fault_maps_to_the_outcome_of_its_status_code() {
    let invalid = |message: &str| Outcome::Refused(Refusal::Invalid(message.into()));
    let throttled = |ms| {
        let retry_after_ms = Some(ms);
        Outcome::Refused(Refusal::Throttled { retry_after_ms })
    };
    for (fault, outcome) in [
        (
            Fault::quota_race("few"),
            Outcome::Refused(Refusal::QuotaRace),
        ),
        (Fault::bad_request("no"), invalid("no")),
        (Fault::invalid("never"), invalid("never")),
        (
            Fault::timeout(),
            Outcome::Unclear(Failure::Server(504).into()),
        ),
        (
            Fault::internal_error(),
            Outcome::Unclear(Failure::Server(500).into()),
        ),
        (Fault::server_timeout(), throttled(1_000)),
        (Fault::throttled(), throttled(1_000)),
        (Fault::throttled_for(7), throttled(7_000)),
        (Fault::unavailable_for(6), throttled(6_000)),
    ] {
        let mut world = world();
        world.fail_next(Kind::Pods, Verb::Create, fault.clone());
        let response = world.submit(FLEET, &create_request("a"));
        assert_eq!(response, outcome, "{fault:?}");
        assert!(world.pod("a").is_none());
    }
}

#[test]
fn error_response_may_follow_an_applied_write() {
    let mut world = world();
    let fault = Fault::internal_error().after_effect();
    world.fail_next(Kind::Pods, Verb::Create, fault);
    let response = world.submit(FLEET, &create_request("a"));
    assert_eq!(response, Outcome::Unclear(Failure::Server(500).into()));
    assert!(world.pod("a").is_some());
    assert_eq!(Fault::LostReply.after_effect(), Fault::LostReply);
}

#[test]
fn persistent_fault_lasts_until_cleared() {
    let mut world = world();
    let list = (Kind::Pods, Verb::List);
    world.set_fault(list.0, list.1, Some(Fault::throttled_for(3)));
    world.fail_next(list.0, list.1, Fault::unavailable());
    let failures = [(); 3].map(|()| world.list_pods(FLEET, ListParams::default()).err());
    let expected = [Failure::Server(503), Failure::Throttled, Failure::Throttled];
    assert_eq!(
        failures,
        expected.map(Some),
        "a one-shot fault precedes a persistent one"
    );
    create(&mut world, "a");
    world.set_fault(list.0, list.1, None);
    assert!(world.list_pods(FLEET, ListParams::default()).is_ok());
}

#[test]
fn fault_can_target_one_group() {
    let mut world = world();
    let create = |name: &str, group: &str| Request::Create {
        name: name.into(),
        manifest: format!(
            r#"{{"metadata": {{"name": "{name}", "labels": {{"evenkeel.dev/group": "{group}"}}}}, "spec": {{"containers": [{{"name": "main", "image": "i"}}]}}}}"#
        ),
    };
    world.set_group_fault("gpu", Some(Fault::webhook_fails("devices.example.org")));
    for name in ["a", "b"] {
        let response = world.submit(FLEET, &create(name, "gpu"));
        let Outcome::Refused(refusal) = response else {
            panic!("{response:?}");
        };
        assert!(
            matches!(refusal, Refusal::NotPermitted(Denial::WebhookFailing, _)),
            "{refusal:?}"
        );
    }
    let is_created = |outcome| matches!(outcome, Outcome::Done { .. });
    assert!(is_created(world.submit(FLEET, &create("c", "plain"))));
    world.set_group_fault("gpu", None);
    assert!(is_created(world.submit(FLEET, &create("a", "gpu"))));
}

#[test]
fn permissions_and_quotas_change_at_runtime() {
    let mut world = world();
    let delete = delete_request("a");
    create(&mut world, "a");
    world.deny(Kind::Pods, Verb::Delete);
    let denied = world.submit(FLEET, &delete);
    assert!(matches!(denied, Outcome::Refused(Refusal::Forbidden(_))));
    world.permit(Kind::Pods, Verb::Delete);
    assert!(matches!(world.submit(FLEET, &delete), Outcome::Done { .. }));
    for (pods, fits) in [(Some(1), true), (Some(1), false), (Some(2), true)] {
        world.set_quota(Some(Quota {
            name: "few".into(),
            pods,
            ..Quota::default()
        }));
        let name = format!("b{}", world.pods().count());
        let created = world.submit(FLEET, &create_request(&name));
        assert_eq!(matches!(created, Outcome::Done { .. }), fits, "{created:?}");
    }
    world.set_quota(None);
    for index in 0..10 {
        create(&mut world, &format!("c{index}"));
    }
}
