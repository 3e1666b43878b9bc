//! The builder, the handle and fleet files share one validation.

use crate::on_fake::{healthy_cluster, serve, start, template};
use evenkeel::{Config, Event, Fleet, GroupConfig, GroupSpec, Running, Span, driver::Definition};
use std::sync::Arc;

#[tokio::test(start_paused = true)]
async fn builder_rejects_an_unusable_value_with_the_message_of_the_file() {
    let check = |edit: fn(&mut Config), field: &str, keys: &str| {
        let mut config = Config::default();
        edit(&mut config);
        let started = Fleet::builder("demo")
            .config(config.clone())
            .start(Arc::new(healthy_cluster()));
        let error = started.expect_err(field);
        let expected = config.validate().expect_err("an invalid config");
        assert!(
            matches!(&error, evenkeel::StartError::Config(error) if *error == expected),
            "{error:?}"
        );
        let error = error.to_string();
        let message = error.strip_prefix(field).expect(&error);
        let parsed = Definition::parse(&format!("fleet: demo\n{keys}"), "fleet.yaml");
        let in_file = parsed.map(drop).expect_err(keys).to_string();
        assert!(in_file.contains(message), "{in_file} lacks {message}");
    };
    check(
        |config| config.living.lease_duration = Span(15),
        "config.living.lease_duration: ",
        "groups: {a: {image: i}}\nconfig: {lease_duration: 15ms}",
    );
    check(
        |config| config.seeing.watch_silence = Span(0),
        "config.seeing.watch_silence: ",
        "groups: {a: {image: i}}\nconfig: {watch_idle_timeout: 0s}",
    );
    check(
        |config| config.growing.max_in_flight = 0,
        "config.growing.max_in_flight: ",
        "groups: {a: {image: i}}\nconfig: {max_concurrent_creates: 0}",
    );
    check(
        |config| config.groups.entry("a".into()).or_default().roll.every = Some(Span(0)),
        "group a: roll.every: ",
        "groups: {a: {image: i, roll: {every: 0s}}}",
    );
    assert_eq!(Config::default().validate(), Ok(()));
}

async fn assert_one_warning(fleet: &mut Running, start: &str) {
    let events = serve(fleet, 30).await;
    let warnings = Vec::from_iter(events.iter().filter_map(Event::warning));
    assert!(
        matches!(warnings[..], [only] if only.to_string().starts_with(start)),
        "{warnings:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn fleet_runs_with_a_tolerable_error_and_warns_once() {
    let mut config = Config::default();
    config.failing.backoff_max = Span::seconds(1);
    let mut fleet = start(&healthy_cluster(), config.clone(), &[("a", 1)]);
    assert_one_warning(&mut fleet, "config.failing.backoff_first: 30s exceeds").await;
    assert!(fleet.handle.status().borrow().at_target);

    config.failing.quota_retry = Span(0);
    fleet
        .handle
        .configure(config)
        .expect("the fleet is running");
    assert_one_warning(&mut fleet, "config.failing.quota_retry: 0 would").await;

    let mut group = GroupConfig::default();
    group.roll.at_once = 0;
    let spec = GroupSpec::new(template()).config(group);
    fleet
        .handle
        .set_group("a", spec)
        .expect("the fleet is running");
    assert_one_warning(&mut fleet, "group a: roll.at_once: 0 is not allowed").await;
}
