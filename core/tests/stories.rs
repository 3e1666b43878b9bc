//! Small stories told input by input, where a rule turns on one of them.

use crate::story::{NEW, Story, creates, done, held, held_with, pod, uses_claims, wish};
use evenkeel_core::{
    Config, ExecutorId, Input, Output, Revision, Span, Time,
    config::{EngineMode, Fallback},
    input::{
        BackoffMemory, ClaimView, EngineReport, Failure, LeaseNews, Memory, Outcome, Phase,
        PodView, Refusal, Shutdown, WatchEvent,
    },
    output::{Action, LeaseWish, Notice},
    plan::{Finding, Unmet},
};
use std::collections::BTreeMap;

/// FAIL-3: a server that has just started refuses all but administrators: no failure, and the same id later.
#[test]
fn who_may_not_create_now_is_held_and_not_charged() {
    let mut story = Story::begin(1, Vec::new());
    story.take();
    let message = "pods is forbidden: User x cannot create resource pods";
    story.answer_to(1, Outcome::Refused(Refusal::NotPermitted(message.into())));
    let status = story.controller.status().clone();
    assert!(status.groups["a"].unmet.contains_key(&Unmet::NotPermitted));
    assert!(
        status
            .findings
            .iter()
            .any(|finding| matches!(finding, Finding::Refused { .. }))
    );
    assert_eq!((story.lost(), creates(&story.take())), (vec![], 0));
    story.wait(9_999);
    assert_eq!(creates(&story.take()), 0);
    story.wait(1);
    assert_eq!(creates(&story.outputs), 1);
    story.answer(done(20, Some("u-1")));
    assert!(story.controller.status().findings.is_empty());
    assert_eq!(story.controller.status().groups["a"].failures, 0);
}

/// FAIL-3: it is held in the same way, but nobody can grant anything.
#[test]
fn a_server_in_trouble_lacks_no_rights() {
    for words in Refusal::IN_TROUBLE {
        let mut story = Story::begin(1, Vec::new());
        story.answer_to(1, Outcome::Refused(Refusal::NotPermitted(words.into())));
        let status = story.controller.status();
        assert!(status.groups["a"].unmet.contains_key(&Unmet::NotPermitted));
        assert!(status.findings.is_empty(), "{words}");
    }
}

/// What is found again is the same set, not an equal one: whether there is news costs what has changed.
#[test]
fn what_was_found_already_changes_nothing() {
    let mut story = Story::begin(0, Vec::new());
    story.answer_to(99, done(0, None));
    let found = story.controller.status().findings.clone();
    let raised = Output::Notice(Notice::Raised(Finding::StrayAnswer));
    assert!(story.take().contains(&raised));
    story.answer_to(99, done(0, None));
    assert!(story.controller.status().findings.ptr_eq(&found));
    assert!(!story.take().contains(&raised));
}

const OLD: ExecutorId = ExecutorId::new(1, 1);

fn claim(name: &str, bytes: u64, deleting: bool) -> ClaimView {
    ClaimView {
        name: name.into(),
        revision: Revision::new(20).expect("not 0"),
        group: "a".into(),
        class: None,
        bytes,
        age_ms: 0,
        deleting,
    }
}

/// The names of the claims that are to be made, in order; then those to be deleted.
fn claims(outputs: &[Output]) -> [Vec<&str>; 2] {
    let mut told = [Vec::new(), Vec::new()];
    for output in outputs {
        match output {
            Output::Execute {
                action: Action::CreateClaim { name, .. },
                ..
            } => told[0].push(&**name),
            Output::Execute {
                action: Action::DeleteClaim { name },
                ..
            } => told[1].push(&**name),
            _ => {}
        }
    }
    told
}

#[test]
fn a_claim_that_may_not_be_deleted_is_a_finding_until_it_may() {
    let mut story = Story::with(uses_claims, 1, Vec::new());
    story.answer(done(0, None));
    story.answer(done(0, None));
    story.outputs.clear();
    story.desire(|change| change.shutdown = Some(Shutdown::Delete));
    story.answer(Outcome::Absent);
    assert_eq!(claims(&story.outputs)[1], ["demo-claim-2-1"]);
    let refused = Finding::Refused {
        verb: "delete claim".into(),
        why: Failure::Forbidden,
    };
    let told = |outputs: &[Output], notice: Notice| outputs.contains(&Output::Notice(notice));
    story.answer(Outcome::Refused(Refusal::Forbidden("no".into())));
    assert!(told(&story.outputs, Notice::Raised(refused.clone())));
    story.wait(1000);
    story.answer(done(0, None));
    assert!(told(&story.outputs, Notice::Cleared(refused)));
}

/// CLAIM, LIVE-4: claims are held for a while after their deletion was decided. The next listing shows them so, and the
/// end waited for one that does not.
#[test]
fn an_end_does_not_wait_for_claims_that_go_by_themselves() {
    let mut story = Story::with(uses_claims, 1, Vec::new());
    story.answer(done(0, None));
    story.answer(done(0, None));
    story.desire(|change| change.shutdown = Some(Shutdown::Delete));
    story.answer(Outcome::Absent);
    story.wait(1);
    story.answer(done(0, None));
    assert_eq!(claims(&story.outputs)[1], ["demo-claim-2-1"]);
    story
        .outputs
        .retain(|output| matches!(output, Output::List { .. }));
    let going = claim("demo-claim-2-1", 10, true);
    story.list_with(21, Vec::new(), vec![going]);
    assert!(story.outputs.contains(&Output::Lease(LeaseWish::Remove)));
}

/// CLAIM: a listing that was asked for before they were used shows none: that says nothing.
#[test]
fn a_listing_from_before_claims_were_used_is_not_waited_for() {
    let mut story = Story::begin(0, Vec::new());
    story.tell(Input::Relist);
    let lists = |story: &Story| {
        let lists = story.outputs.iter().filter_map(|output| match output {
            Output::List { claims, .. } => Some(*claims),
            _ => None,
        });
        lists.collect::<Vec<_>>()
    };
    assert_eq!(lists(&story), [false, false]);
    story.reconfigure(uses_claims);
    assert_eq!(lists(&story), [false, false, true]);
}

/// CLAIM: no pod can start with one whose volume is gone.
#[test]
fn a_claim_that_has_no_room_any_more_is_deleted_and_not_used() {
    let mut story = Story::with(uses_claims, 0, Vec::new());
    story.tell(Input::Relist);
    let lost = claim("demo-claim-1-1", 0, false);
    story.list_with(21, Vec::new(), vec![lost]);
    assert_eq!(claims(&story.outputs)[1], ["demo-claim-1-1"]);
    story.take();
    story.desire(|change| change.groups = wish(1, 1));
    assert_eq!(claims(&story.outputs)[0], ["demo-claim-2-1"], "a new one");
}

/// SEE-2: what a repeated create finds under its name may be newer than what the watch has shown of it.
#[test]
fn an_answer_that_shows_more_than_the_watch_counts() {
    let mut story = Story::begin(1, Vec::new());
    story.see(pod(NEW, 12, Phase::Pending));
    let found = PodView {
        deleting: Some(30),
        ..pod(NEW, 15, Phase::Running)
    };
    story.take();
    story.answer_to(1, Outcome::Exists(Some(Box::new(found))));
    assert_eq!(creates(&story.take()), 1, "another takes its place");
    story.see(pod(NEW, 13, Phase::Running));
    assert!(story.take().is_empty(), "an older view changes nothing");
}

/// Knobs that change while the fleet runs hold for those who are there; not those by which they were taken in.
#[test]
fn changed_knobs_hold_for_who_is_there() {
    let patience = |config: &mut Config| {
        config.growing.register_timeout = Some(Span::seconds(90));
    };
    let mut story = Story::with(patience, 1, vec![pod(OLD, 5, Phase::Running)]);
    story.wait(60_000);
    assert_eq!(story.deletes(), [], "it has 90 seconds to register");
    let before = story.controller.config().clone();
    story.reconfigure(|config| {
        config.growing.register_timeout = Some(Span::seconds(61));
        (config.engine, config.seed) = (EngineMode::None, 77);
    });
    assert_eq!(story.deletes(), []);
    story.wait(1000);
    assert_eq!(story.deletes().len(), 1);
    let now = story.controller.config();
    assert_eq!((now.engine, now.seed), (before.engine, before.seed));
}

/// A pod that waits for a node.
fn waiting(id: ExecutorId, template: u64, revision: u64) -> PodView {
    let mut view = pod(id, revision, Phase::Pending);
    (view.node, view.labels.template) = (None, Some(template));
    view
}

/// The templates of all that was made.
fn made(story: &Story) -> Vec<u64> {
    let made = story.outputs.iter().filter_map(|output| match output {
        Output::Execute {
            action: Action::Create { template, .. },
            ..
        } => Some(*template),
        _ => None,
    });
    made.collect()
}

/// NEXT: a template that nobody has tried is not passed over, whatever became of the one before it.
#[test]
fn a_corrected_template_is_tried() {
    let fallback = |template| {
        let after = Span::seconds(40);
        move |config: &mut Config| {
            config.other_groups.fallbacks = vec![Fallback { template, after }];
        }
    };
    let mut story = Story::with(fallback(1000), 1, vec![waiting(OLD, 7, 5)]);
    story.wait(40_000);
    story.answer(done(11, None));
    story.tell(Input::Watched {
        request: story.watch,
        event: WatchEvent::Left(waiting(OLD, 7, 12)),
    });
    assert_eq!(made(&story), [1000]);
    story.answer_newest_create(done(15, Some("u-1")));
    let mut running = pod(NEW, 16, Phase::Running);
    running.labels.template = Some(1000);
    story.see(running);
    story.tell(Input::Engine(EngineReport::Registered(NEW)));
    story.wait(600_000);
    story.take();
    // Its fallback is made from it, and is another as well.
    let mut config = story.controller.config().clone();
    fallback(1001)(&mut config);
    story.controller.reconfigure(config);
    story.desire(|change| change.groups = wish(1, 8));
    assert_eq!(made(&story), [8]);
}

/// SHRINK-4: an engine may have a group for each of its jobs.
#[test]
fn of_a_group_that_is_gone_only_its_name_is_known() {
    let backs_off = |config: &mut Config| config.failing.backoff_after = 1;
    let mut story = Story::with(backs_off, 1, Vec::new());
    story.answer(done(11, Some("u-1")));
    story.see(pod(NEW, 12, Phase::Failed));
    story.desire(|change| change.remove = ["a".into()].into());
    story.tell(Input::Watched {
        request: story.watch,
        event: WatchEvent::Left(pod(NEW, 13, Phase::Failed)),
    });
    assert!(story.controller.memory().backoffs.contains_key("a"));
    story.take();
    story.wait(3_600_000);
    story.wait(1);
    let over = Notice::Backoff {
        group: "a".into(),
        until: None,
    };
    assert!(story.outputs.contains(&Output::Notice(over)));
    assert_eq!(story.controller.memory(), Memory::default());
    let snapshot = serde_json::to_value(story.controller.snapshot()).expect("it is data");
    assert_eq!(snapshot["groups"], serde_json::json!({}));
    story.see(pod(ExecutorId::new(1, 9), 20, Phase::Running));
    assert!(story.controller.status().findings.is_empty());
}

/// CLAIM: a driver began without claims, and adopted who has one.
#[test]
fn a_claim_in_use_is_given_to_nobody_else() {
    let mut uses = pod(OLD, 5, Phase::Running);
    uses.claims = vec!["demo-claim-1-1".into()];
    let mut story = Story::begin(1, vec![uses.clone()]);
    story.reconfigure(uses_claims);
    story.list_with(21, vec![uses], vec![claim("demo-claim-1-1", 10, false)]);
    story.take();
    story.set_target(2);
    assert_eq!(claims(&story.outputs)[0], ["demo-claim-2-1"], "a new one");
}

/// NEXT: it has no place among the group's templates any more, and nobody replaces it for that.
#[test]
fn who_waits_with_an_older_template_gives_way_and_ends_its_trial() {
    let fallback = |config: &mut Config| {
        let (template, after) = (1000, Span::seconds(40));
        config.other_groups.fallbacks = vec![Fallback { template, after }];
        config.other_groups.roll.on_change = false;
    };
    let mut story = Story::with(fallback, 1, vec![waiting(OLD, 7, 5)]);
    let mut last = OLD;
    // Passed over; tried again, since the fallback has no node either; that fails, for a template that is no more.
    for (nth, template) in [(1, 1000), (2, 7), (3, 1000), (4, 8)] {
        if nth == 3 {
            story.desire(|change| change.groups = wish(1, 8));
        }
        story.take();
        let (mut waited, revision) = (0, 10 * nth);
        while story.deletes().is_empty() {
            story.wait(1000);
            waited += 1;
            assert!(waited <= 120, "{last} waits for ever");
        }
        story.answer(done(revision + 1, None));
        story.tell(Input::Watched {
            request: story.watch,
            event: WatchEvent::Left(waiting(last, 7, revision + 2)),
        });
        assert_eq!(made(&story), [template], "after {last}");
        last = ExecutorId::new(2, u32::try_from(nth).expect("few"));
        story.answer_newest_create(done(revision + 5, Some("u-1")));
        story.see(waiting(last, template, revision + 5));
    }
}

/// END-3, SHRINK-2: of a registered one that drains and is missing too, only the first deadline was seen to.
#[test]
fn two_deadlines_that_pass_at_once_both_count() {
    let mut story = Story::begin(1, Vec::new());
    story.answer(Outcome::Unclear(Failure::TimedOut));
    story.tell(Input::Engine(EngineReport::Registered(NEW)));
    story.desire(|change| change.release = [NEW].into());
    story.wait(400_000);
    assert_eq!(story.deletes().len(), 1);
}

/// LIVE-2: what another driver wrote down while it led was taken for what this one had known before.
#[test]
fn who_leads_again_goes_on_where_the_last_one_stopped() {
    let counts = |config: &mut Config| config.costs.max_time = Some(Span::seconds(3600));
    let mut story = Story::with(counts, 2, vec![pod(OLD, 5, Phase::Running)]);
    story.see(pod(NEW, 12, Phase::Running));
    story.wait(60_000);
    story.see(pod(NEW, 13, Phase::Failed));
    let own = story.controller.memory();
    assert_eq!(
        (own.failures.len(), own.groups["a"].usage.used),
        (1, 120_000)
    );
    let takes = |story: &mut Story, incarnation, memory: &Memory| {
        story.tell(Input::Lease(LeaseNews::Lost));
        story.take();
        story.tell(held_with(incarnation, memory.clone()));
        story.controller.memory()
    };
    // Nobody else has led since, or somebody who has written nothing.
    for incarnation in [3, 5] {
        assert_eq!(takes(&mut story, incarnation, &Memory::default()), own);
    }
    // The other one has counted more, has seen more failures, and made too many attempts at a start.
    let backoff = BackoffMemory {
        since: 1000,
        probes: 3,
        probe: None,
    };
    let mut others = Memory {
        failures: vec![("a".into(), 3000), ("a".into(), 2000)],
        halted: true,
        backoffs: BTreeMap::from([("a".into(), backoff)]),
        counted: Some(10_000),
        ..own.clone()
    };
    let used = |memory: &mut Memory, used| {
        let group = memory.groups.get_mut("a").expect("it has counted");
        group.usage.used = used;
    };
    used(&mut others, 500_000);
    let known = takes(&mut story, 7, &others);
    // One still runs, and has done so since that was written down.
    used(&mut others, 510_000);
    others.counted = Some(0);
    assert_eq!(known, others);
    assert!(story.outputs.contains(&Output::Notice(Notice::Halted)));
    // Somebody has lifted the halt meanwhile.
    let lifted = takes(&mut story, 9, &Memory::default());
    assert!(!lifted.halted && lifted.failures.is_empty() && lifted.backoffs.is_empty());
}

/// FAIL-2: nothing else happened to that executor, and its group made nobody for as long.
#[test]
fn a_probe_that_has_started_well_since_ends_a_recalled_backoff() {
    let mut story = Story::with(|_| (), 1, vec![pod(OLD, 5, Phase::Running)]);
    story.tell(Input::Engine(EngineReport::Registered(OLD)));
    story.wait(20_000);
    story.tell(Input::Lease(LeaseNews::Lost));
    let probed_by = |probe| BackoffMemory {
        since: 1000,
        probes: 1,
        probe: Some(probe),
    };
    story.desire(|change| {
        let mut both = wish(1, 7);
        both.insert("b".into(), both["a"].clone());
        change.groups = both;
    });
    let backoffs = [("a", OLD), ("b", NEW)].map(|(group, id)| (group.into(), probed_by(id)));
    let memory = Memory {
        backoffs: backoffs.into(),
        ..Memory::default()
    };
    story.tell(held_with(4, memory));
    let backoffs = story.controller.memory().backoffs;
    assert_eq!(backoffs.into_keys().collect::<Vec<_>>(), ["b".into()]);
}

/// SEE-4: without a lease to renew, nothing else would wake it.
#[test]
fn a_first_listing_that_failed_is_asked_for_again() {
    let mut story = Story::before_the_lease(|_| (), 1);
    story.tell(held(1));
    story.listed(Err(Failure::Server(500)));
    let wake = story.controller.wake_at().map(|(at, _)| at);
    assert_eq!(wake, Some(Time(1000)));
}

/// LIVE-4: it ended at once, and what an earlier incarnation had made was left behind.
#[test]
fn a_shutdown_before_the_lease_waits_for_it() {
    let mut story = Story::before_the_lease(|_| (), 1);
    story.desire(|change| change.shutdown = Some(Shutdown::Delete));
    story.tell(Input::Lease(LeaseNews::Failed(Failure::TimedOut)));
    assert!(!story.outputs.contains(&Output::Finished));
    story.tell(held(2));
    story.list(10, vec![pod(OLD, 5, Phase::Running)]);
    assert_eq!(story.deletes().len(), 1);
}

/// The next incarnation, and the age of a failure, were beyond what can be counted.
#[test]
fn the_last_of_all_numbers_are_no_panic() {
    let mut story = Story::before_the_lease(|_| (), 1);
    let memory = Memory {
        failures: vec![("a".into(), 5)],
        ..Memory::default()
    };
    for _ in 0..2 {
        story.tell(held_with(u32::MAX, memory.clone()));
    }
    story.now = Time::NEVER;
    story.tell(Input::Wake);
}
