//! Checks that test cases can produce each row of the termination table, and that the controller
//! reports it as the table specifies.

use evenkeel::core::{
    Output, Span, Time,
    config::EngineMode,
    ends::{self, TABLE, When},
    output::{Cause, Evidence, Notice},
};
use evenkeel_sim::{
    engine::EngineBehavior,
    search::play_recorded,
    test_case::{
        Cluster, Event, ExecutorReport, GroupSpec, Happening, PodFault, SpecChange, Termination,
        TestCase,
    },
};
use std::{collections::BTreeMap, sync::Arc};

/// A startup time short enough that the pod is running when the fault is injected.
const FAST_START: Span = Span(100);
/// A startup time long enough that the pod is still starting when the fault is injected.
const SLOW_START: Span = Span::seconds(120);
const FAULT_TIME: Time = Time(60_000);

/// Injects the events, one per second, into a fleet with one executor. Returns the cause and
/// evidence of the first `Lost` notice.
fn first_loss(
    startup_time: Span,
    with_sidecar: bool,
    events: Vec<Event>,
) -> (Cause, Arc<Evidence>) {
    let mut config = evenkeel::defaults::config();
    config.engine = EngineMode::Registering;
    config.seeing.check_all_containers = with_sidecar;
    let wanted = GroupSpec {
        target: 1,
        sidecar: with_sidecar,
        spot: false,
    };
    let times = (0..).map(|nth| Time(FAULT_TIME.0 + 1000 * nth));
    let timed_events = times.zip(events);
    let case = TestCase {
        seed: 1,
        config,
        lease: false,
        owner: false,
        protections: Default::default(),
        cluster: Cluster {
            start: startup_time,
            ..Cluster::default()
        },
        groups: BTreeMap::from([("a".into(), wanted)]),
        engine: EngineBehavior {
            registers_after: Span(10),
            drains_after: Span::seconds(20),
            releases_excess: false,
            ..EngineBehavior::PROMPT
        },
        lasts: Span::seconds(180),
        happenings: timed_events
            .map(|(at, what)| Happening { at, what })
            .collect(),
        ends: None,
        ends_at: None,
        absurd: false,
    };
    let (result, recorder) = play_recorded(&case);
    assert_eq!(result.violation, None, "{:?}", case.happenings);
    let outputs = recorder.steps.iter().flat_map(|step| &step.step.outputs);
    let mut lost = outputs.filter_map(|output| match output {
        Output::Notice(Notice::Lost {
            cause, evidence, ..
        }) => Some((cause.clone(), evidence.clone())),
        _ => None,
    });
    let lost = lost.next();
    lost.unwrap_or_else(|| (Cause::Missing, Arc::default()))
}

#[test]
fn each_termination_table_row_is_produced_and_reported() {
    let pod = 0;
    let mut mismatches = Vec::new();
    for end in TABLE {
        let ways: Vec<Termination> = Termination::all()
            .into_iter()
            .filter(|way| way.belongs_to(end))
            .collect();
        match end.when {
            When::Decided => {
                let group = "a".into();
                let (cause, _) = first_loss(
                    FAST_START,
                    false,
                    vec![Event::Wish(SpecChange::Target { group, target: 0 })],
                );
                assert_eq!(cause, Cause::Released);
            }
            When::Reported => {
                let warned = Event::Report {
                    pod,
                    report: ExecutorReport::Disrupted(None),
                };
                let fault = PodFault::StrangerDeletes;
                let (cause, _) = first_loss(
                    FAST_START,
                    false,
                    vec![warned, Event::Pod { pod, fate: fault }],
                );
                assert_eq!(cause, Cause::Preempted);
            }
            When::Going | When::Finished | When::Either => {
                assert!(
                    !ways.is_empty(),
                    "no generated test case can produce {}",
                    end.name
                );
            }
        }
        for way in ways {
            let shows = way.example();
            let startup_time = if shows.ran == Some(false) {
                SLOW_START
            } else {
                FAST_START
            };
            let fault = PodFault::Ends(way);
            let (cause, evidence) = first_loss(
                startup_time,
                shows.other_failed,
                vec![Event::Pod { pod, fate: fault }],
            );
            let found = ends::of(&cause, &evidence).map(|end| end.name);
            if found != Some(end.name) {
                mismatches.push(format!("{way}: {cause:?} {evidence:?}"));
            }
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}
