//! `World` as a value: determinism by seed, cloning, and bounded memory.

use super::kit::*;
use evenkeel_api::pod::Pod;
use evenkeel_core::{Time, observed::WatchEvent};
use evenkeel_fake::{FaultProfile, Percent, Rate, World, WorldConfig};
use evenkeel_port::ListParams;
use std::sync::Arc;

fn faulty_world(seed: u64) -> World {
    world_in(FaultProfile {
        seed,
        crash_rate: Rate::per_second(1),
        node_loss: Rate::per_minute(1),
        evictions: Rate::per_minute(6),
        slow_start: Percent::new(10),
        pull_errors: Percent::new(10),
        api_errors: Percent::new(20),
        watch_drops: Rate::per_minute(2),
        expiries: Rate::per_minute(1),
        ..FaultProfile::default()
    })
}

/// Runs a minimal controller that creates missing pods and deletes finished ones. Returns the world
/// and the watch events.
fn run_controller(mut world: World, until: Time) -> (World, Vec<String>) {
    let (mut made, mut seen, mut open) = (0, Vec::new(), None);
    while world.now() < until {
        advance_ms(&mut world, 700);
        let Ok(listing) = world.list_pods(FLEET, ListParams::default()) else {
            continue;
        };
        if open.is_none() {
            open = world.open_pod_watch(FLEET, listing.revision).ok();
        }
        while let Some(event) = open.and_then(|id| world.next_watch_event(FLEET, id)) {
            if matches!(event, WatchEvent::Ended(_)) {
                open = None;
            }
            seen.push(format!("{event:?}"));
        }
        for _ in listing.pods.len()..40 {
            made += 1;
            world.submit(FLEET, &create_request(&format!("a-{made}")));
        }
        for name in listing.pods.iter().map(|pod| &pod.name) {
            let ended = |pod: &Arc<Pod>| ["Failed", "Succeeded"].contains(&&*pod.status.phase);
            if world.pod(name).is_some_and(ended) {
                world.submit(FLEET, &delete_request(name));
            }
        }
    }
    (world, seen)
}

#[test]
fn the_same_seed_gives_the_same_world() {
    let run = |seed| run_controller(faulty_world(seed), Time(300_000));
    let (one, one_seen) = run(7);
    let (two, two_seen) = run(7);
    let pods = |world: &World| world.pods().cloned().collect::<Vec<_>>();
    assert_eq!(one.audit(), two.audit());
    assert_eq!(pods(&one), pods(&two));
    assert_eq!(one_seen, two_seen);
    assert!(one.audit().iter().any(|entry| entry.code >= 500));
    assert!(one_seen.iter().any(|event| event.contains("Expired")));
    let (three, _) = run(8);
    assert_ne!(one.audit(), three.audit());
}

#[test]
fn clones_are_independent() {
    let (mut one, _) = run_controller(faulty_world(3), Time(60_000));
    let two = one.clone();
    let (revision, pods) = (two.revision(), two.pods().count());
    let (three, _) = run_controller(two.clone(), Time(120_000));
    let (four, _) = run_controller(two.clone(), Time(120_000));
    assert_eq!(three.audit(), four.audit());
    assert!(three.revision() > revision);
    assert_eq!((two.revision(), two.pods().count()), (revision, pods));
    one.set_fault_profile(FaultProfile::default());
    advance_ms(&mut one, 600_000);
    let still = one.pods().filter(|pod| pod.status.phase == "Running");
    let before = still.count();
    advance_ms(&mut one, 600_000);
    let still = one.pods().filter(|pod| pod.status.phase == "Running");
    assert_eq!(
        still.count(),
        before,
        "no pod fails once faults are disabled"
    );
}

#[test]
fn changing_weather_cancels_scheduled_faults() {
    let mut config = WorldConfig::default();
    config.fault_profile.crash_rate = Rate::per_minute(6);
    let mut world = World::new(config);
    create(&mut world, "a");
    world.set_fault_profile(FaultProfile::default());
    advance_ms(&mut world, 600_000);
    assert_eq!(phase(&world, "a"), "Running");
}

#[test]
fn memory_is_bounded() {
    let mut config = WorldConfig {
        history: 100,
        audit: 50,
        ..WorldConfig::default()
    };
    config.fault_profile.pull_errors = Percent::new(0);
    let mut world = World::new(config);
    for index in 0..300 {
        create(&mut world, &format!("a{index}"));
    }
    assert_eq!(world.audit().len(), 50);
    assert_eq!(&*world.audit()[49].name, "a299");
    let id = watch(&mut world, "", 201);
    assert_eq!(drain(&mut world, id).len(), 100);
    let id = watch(&mut world, "", 200);
    assert_eq!(summarize(&drain(&mut world, id)), [("ERROR", 410)]);
}
