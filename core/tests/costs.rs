//! COST: what is counted, and what is remembered of it.

use crate::story::{NEW, Story, held_with, pod};
use evenkeel_core::{
    Input, Span,
    input::{EngineReport, LeaseNews, Memory, Phase, WatchEvent},
    plan::Unmet,
};
use std::collections::BTreeMap;

const HOUR: Span = Span::seconds(3600);

/// One executor runs and is idle, in a fleet with this `max_idle`.
fn idle(max_idle: Option<Span>) -> Story {
    let mut story = Story::with(|config| config.costs.max_idle = max_idle, 1, Vec::new());
    story.see(pod(NEW, 11, Phase::Running));
    story.tell(Input::Engine(EngineReport::Registered(NEW)));
    let (executor, keep) = (NEW, 0);
    story.tell(Input::Engine(EngineReport::Idle { executor, keep }));
    story
}

fn sleeps(story: &Story) -> bool {
    let status = story.controller.status();
    status.groups["a"].unmet.contains_key(&Unmet::Suspended)
}

/// COST, LIVE-2: another driver has led since, and left it awake, or asleep with those targets.
#[test]
fn a_fleet_sleeps_as_another_driver_has_left_it() {
    let mut story = idle(Some(Span::seconds(60)));
    story.wait(60_000);
    assert!(sleeps(&story));
    let left = |target| Some(BTreeMap::from([("a".into(), target)]));
    let all = [
        (left(1), true),
        (None, false),
        (left(1), true),
        (left(2), false),
    ];
    for (nth, (asleep, sleeps_on)) in (2..).zip(all) {
        story.tell(Input::Lease(LeaseNews::Lost));
        let memory = Memory {
            asleep,
            ..Memory::default()
        };
        story.tell(held_with(2 * nth, memory));
        assert_eq!(sleeps(&story), sleeps_on, "as incarnation {}", 2 * nth);
    }
}

/// COST: another price is that of the time to come.
#[test]
fn what_was_spent_stays_so_when_the_price_changes() {
    let mut story = idle(None);
    let set_price = |story: &mut Story, price| {
        story.reconfigure(|config| config.other_groups.price = price);
    };
    let cost = |story: &Story| {
        let snapshot = story.controller.snapshot();
        snapshot.spent(story.controller.config(), story.now)["a"].cost
    };
    set_price(&mut story, Some(2_000_000));
    for _ in 0..3 {
        story.wait(HOUR.0 / 3);
        set_price(&mut story, Some(2_000_000));
    }
    set_price(&mut story, Some(500_000));
    assert_eq!(cost(&story), Some(2_000_000));
    story.wait(HOUR.0);
    assert_eq!(cost(&story), Some(2_500_000));
    assert_eq!(story.controller.memory().groups["a"].usage.cost, 2_500_000);
    set_price(&mut story, None);
    story.wait(HOUR.0);
    assert_eq!(cost(&story), Some(2_500_000));
}

/// COST, LIVE-2: of groups that are gone only the sum is written down.
#[test]
fn groups_that_are_gone_are_remembered_as_one_sum() {
    let mut story = idle(None);
    story.reconfigure(|config| config.costs.max_time = Some(HOUR));
    story.wait(60_000);
    let memory = story.controller.memory();
    assert_eq!(
        (memory.past.used, memory.groups["a"].usage.used),
        (0, 60_000)
    );
    story.desire(|change| change.whole = Some(BTreeMap::new()));
    story.tell(Input::Engine(EngineReport::Drained(NEW)));
    story.tell(Input::Watched {
        request: story.watch,
        event: WatchEvent::Left(pod(NEW, 20, Phase::Running)),
    });
    let memory = story.controller.memory();
    assert_eq!((memory.past.used, memory.groups.len()), (60_000, 0));
    assert_eq!(memory.counted, Some(0));
}
