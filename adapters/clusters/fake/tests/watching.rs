//! Watches and lists.

use super::kit::*;
use evenkeel_core::{Span, input::Failure};
use evenkeel_fake::{Event, ListOptions, World, WorldConfig};
use evenkeel_port::ListParams;

#[test]
fn a_quiet_watch_has_a_bookmark_a_minute_and_one_before_its_end() {
    let mut world = world();
    let from = world.revision();
    let opened = world.now();
    let id = watch(&mut world, "", from);
    let (mut bookmarks, mut end) = (Vec::new(), None);
    while end.is_none() {
        let next = world.next_due().expect("something is due");
        assert!(next > world.now());
        world.advance(next);
        for event in drain(&mut world, id) {
            match event {
                Event::Bookmark(revision) => {
                    assert_eq!(revision, from);
                    bookmarks.push(world.now());
                }
                Event::Closed => end = Some(world.now()),
                other => panic!("{other:?}"),
            }
        }
    }
    let end = end.expect("ended");
    assert!((300_000..=600_000).contains(&end.since(opened).0));
    assert_eq!(bookmarks.pop(), Some(end.before(Span(1000))));
    let mut last = opened;
    for bookmark in bookmarks {
        assert!(
            (59_100..=60_600).contains(&bookmark.since(last).0),
            "{bookmark:?}"
        );
        last = bookmark;
    }
    assert!(end.since(last).0 <= 61_600, "no bookmark was skipped");
    assert_eq!(world.open_watches(), 0);
}

#[test]
fn compaction_alone_causes_no_410() {
    let mut world = bare();
    for index in 0..5 {
        create(&mut world, &format!("a{index}"));
    }
    let first = page(&mut world, None).expect("a page");
    create(&mut world, "b");
    world.compact();
    let id = watch(&mut world, "", first.revision);
    assert_eq!(
        summarize(&drain(&mut world, id)),
        [("ADDED", first.revision + 1)]
    );
    let second = page(&mut world, first.next).expect("the token is good");
    assert_eq!(second.revision, first.revision);
}

#[test]
fn continue_after_compaction_and_restart_is_410_with_a_token_for_another_revision() {
    let mut world = bare();
    for index in 0..5 {
        create(&mut world, &format!("a{index}"));
    }
    let first = page(&mut world, None).expect("a page");
    assert_eq!(first.items.len(), 2);
    create(&mut world, "b");
    world.compact();
    world.restart_api_server();
    let refused = page(&mut world, first.next.clone()).expect_err("410");
    assert_eq!(
        (refused.answer.code, &*refused.answer.reason),
        (410, "Expired")
    );
    let fresh = page(&mut world, refused.fresh).expect("the fresh token is good");
    assert!(fresh.revision > first.revision);
    assert_eq!(fresh.items[0].metadata.name, "a2");
}

#[test]
fn list_at_future_revision_fails_as_too_large() {
    let mut world = bare();
    let options = ListOptions {
        resource_version: Some(999),
        ..ListOptions::default()
    };
    let refused = world.api("test").list(&options).expect_err("504").answer;
    assert_eq!((refused.code, &*refused.reason), (504, "Timeout"));
    assert_eq!(refused.causes, ["ResourceVersionTooLarge"]);
    assert_eq!(refused.retry_after_ms, Some(1000));
    assert!(refused.message.contains("Too large resource version: 999"));
}

#[test]
fn slow_watcher_is_closed_and_must_relist() {
    let mut world = World::new(WorldConfig {
        scheduler: false,
        history: 3,
        ..WorldConfig::default()
    });
    let n = world.revision();
    let id = watch(&mut world, "", n);
    for name in ["a", "b", "c", "d"] {
        create(&mut world, name);
    }
    assert_eq!(summarize(&drain(&mut world, id)), [("CLOSED", 0)]);
    let id = watch(&mut world, "", n);
    assert_eq!(summarize(&drain(&mut world, id)), [("ERROR", 410)]);
    let id = watch(&mut world, "", n + 1);
    assert_eq!(drain(&mut world, id).len(), 3);
}

#[test]
fn stalled_watch_is_silent_and_new_watch_works() {
    let mut world = bare();
    let from = world.revision();
    let stalled = watch(&mut world, "", from);
    world.stall_watches();
    let healthy = watch(&mut world, "", from);
    create(&mut world, "a");
    advance_ms(&mut world, 200_000);
    assert_eq!(summarize(&drain(&mut world, stalled)), []);
    let events = summarize(&drain(&mut world, healthy));
    assert_eq!(events.first(), Some(&("ADDED", from + 1)));
    advance_ms(&mut world, 600_000);
    world.restart_api_server();
    assert_eq!(summarize(&drain(&mut world, stalled)), []);
}

#[test]
fn an_event_may_be_lost_for_good() {
    let mut world = bare();
    let from = world.revision();
    let id = watch(&mut world, "", from);
    create(&mut world, "a");
    world.lose_next_event("a");
    world.set_labels("a", &[("x", Some("1"))]).expect("patched");
    world.set_labels("a", &[("x", Some("2"))]).expect("patched");
    let events = summarize(&drain(&mut world, id));
    assert_eq!(events, [("ADDED", from + 1), ("MODIFIED", from + 3)]);
}

fn page(
    world: &mut World,
    token: Option<String>,
) -> Result<evenkeel_fake::PodList, evenkeel_fake::ListRefused> {
    world.api("test").list(&ListOptions {
        limit: Some(2),
        continue_token: token,
        ..ListOptions::default()
    })
}

#[test]
fn all_pages_of_a_list_show_one_revision() {
    let mut world = bare();
    for index in 0..5 {
        create(&mut world, &format!("a{index}"));
    }
    let first = page(&mut world, None).expect("a page");
    world.delete_as_other_client("a2").expect("deleted");
    create(&mut world, "a22");
    world
        .set_labels("a3", &[("x", Some("y"))])
        .expect("patched");
    let mut names: Vec<String> = Vec::new();
    let (mut token, mut items) = (first.next, first.items);
    loop {
        names.extend(items.iter().map(|pod| pod.metadata.name.clone()));
        if names.iter().any(|name| name == "a3") {
            let a3 = items.iter().find(|pod| pod.metadata.name == "a3");
            assert!(a3.is_none_or(|pod| !pod.metadata.labels.contains_key("x")));
        }
        let Some(next) = token else { break };
        let list = page(&mut world, Some(next)).expect("a page");
        assert_eq!(list.revision, first.revision);
        (token, items) = (list.next, list.items);
    }
    assert_eq!(names, ["a0", "a1", "a2", "a3", "a4"]);
}

#[test]
fn paged_list_expires_when_history_is_lost() {
    let mut world = bare();
    for index in 0..600 {
        create(&mut world, &format!("a{index}"));
    }
    let mut pages = evenkeel_fake::Pages::new(FLEET, ListParams::default());
    assert_eq!(pages.next(&mut world), Ok(false));
    assert_eq!(pages.clone().finish(), Err(Failure::Undecodable));
    create(&mut world, "b");
    world.forget_history();
    assert_eq!(pages.next(&mut world), Err(Failure::Expired));
}
