//! Checks that the HTML report of a test case matches what was recorded.

use evenkeel::timeline::{Kind, Page, State, VerdictKind};
use evenkeel_sim::{
    generate::{self, Mix, Size},
    pages,
    search::play_recorded,
    test_case::{ExpectedViolation, TestCase},
};
use std::{collections::BTreeSet, path::Path, process::Command};

fn read_corpus_case(name: &str) -> TestCase {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../tests/corpus")
        .join(name);
    TestCase::read(&path).expect("test case should be valid").0
}

fn page(case: &TestCase, expected: Option<&ExpectedViolation>) -> Page {
    let (result, recorder) = play_recorded(case);
    pages::page("a story", case, expected, &result, &recorder)
}

#[test]
fn report_shows_executors_faults_and_heal_time() {
    let case = read_corpus_case("resize-seen-before-its-unclear-answer.yaml");
    let page = page(&case, None);
    assert_eq!(page.verdict.standing, VerdictKind::Well);
    let groups: Vec<&str> = page.groups.iter().map(|group| &*group.name).collect();
    assert_eq!(groups, ["a", "b"]);
    let (targets, counting): (Vec<u64>, Vec<u64>) = page
        .groups
        .iter()
        .filter_map(|group| group.points.last())
        .map(|point| (point.target, point.counting))
        .unzip();
    assert_eq!((targets, counting), (vec![7, 1], vec![7, 1]));
    let alive = page.lanes.iter().filter(|lane| {
        lane.changes
            .last()
            .is_some_and(|last| !last.state.is_gone())
    });
    assert_eq!(alive.count(), 8, "{:?}", page.lanes);
    let requested = |lane: &evenkeel::timeline::Lane| lane.changes[0].state.0 & 15 == 0;
    assert!(page.lanes.iter().all(requested), "{:?}", page.lanes);
    let faults = page.marks.iter().filter(|mark| mark.kind == Kind::Fault);
    assert_eq!(faults.count(), case.happenings.len());
    assert!(page.marks.iter().any(|mark| mark.kind == Kind::Resize));
    let unclear = page
        .marks
        .iter()
        .any(|mark| mark.kind == Kind::Answer && mark.says.contains("outcome unknown"));
    assert!(
        unclear,
        "report should show the unclear response that this case is about"
    );
    assert_eq!(page.calm.map(|calm| calm.0), Some(case.lasts.0));
    assert_eq!(page.processes.len(), 1);
    assert_eq!(page.processes[0].led.len(), 1);
}

#[test]
fn recording_replays_identically_from_first_step() {
    for seed in 0..8 {
        let case = generate::test_case(seed, Some(Size::Small), &Mix::Swarm);
        let (_, recorder) = play_recorded(&case);
        let builder = pages::builder("a story", &case, &recorder);
        assert_eq!(builder.differs(), None, "seed {seed}");
        let page = builder.finish();
        let began: BTreeSet<u32> = recorder
            .processes
            .iter()
            .map(|(process, ..)| *process)
            .collect();
        let shown: BTreeSet<u32> = page
            .processes
            .iter()
            .map(|process| process.number)
            .collect();
        assert_eq!(shown, began, "seed {seed}");
        let ordered = page.lanes.iter().all(|lane| {
            lane.changes
                .windows(2)
                .all(|pair| pair[0].at <= pair[1].at && pair[0].state != pair[1].state)
        });
        assert!(ordered, "seed {seed}");
        let steps = page.first_step..page.first_step + page.steps.len() as u64;
        let marks = page.marks.iter().filter_map(|mark| mark.step);
        let changes = page.lanes.iter().flat_map(|lane| &lane.changes);
        let referenced_steps = marks.chain(changes.map(|change| change.step));
        assert!(
            referenced_steps
                .into_iter()
                .all(|step| steps.contains(&step)),
            "seed {seed}"
        );
        assert!(page.left_out.is_empty(), "seed {seed}");
        assert!(
            page.lanes
                .iter()
                .all(|lane| lane.changes[0].state != State::GONE)
        );
    }
}

#[test]
fn leader_periods_are_disjoint_and_within_process_lifetimes() {
    for seed in 0..10 {
        let case = generate::test_case(seed, Some(Size::Small), &Mix::Swarm);
        if !case.lease {
            continue;
        }
        let (_, recorder) = play_recorded(&case);
        let page = pages::builder("a story", &case, &recorder).finish();
        let mut leader_periods: Vec<_> = Vec::new();
        for process in &page.processes {
            let ends = process.died.unwrap_or(page.ends);
            for (from, to) in &process.led {
                assert!(
                    process.began <= *from && from <= to && *to <= ends,
                    "seed {seed}: {process:?}"
                );
                leader_periods.push((*from, *to));
            }
        }
        leader_periods.sort_unstable();
        let disjoint = leader_periods.windows(2).all(|pair| pair[0].1 <= pair[1].0);
        assert!(disjoint, "seed {seed}: {leader_periods:?}");
    }
}

#[test]
fn report_flags_mismatch_with_recorded_violation() {
    let case = read_corpus_case("registration-without-an-engine.yaml");
    let expected = ExpectedViolation {
        invariant: "S4".to_owned(),
        at: evenkeel::core::Time(1000),
        what: "made up".to_owned(),
    };
    let page = page(&case, Some(&expected));
    assert_eq!(page.verdict.standing, VerdictKind::Differs);
    assert!(page.verdict.says.contains("S4"), "{:?}", page.verdict);
}

#[test]
fn report_command_errors_name_the_file_and_the_fix() {
    let report = |args: &[&str]| {
        let output = Command::new(env!("CARGO_BIN_EXE_evenkeel-sim"))
            .arg("report")
            .args(args)
            .output()
            .expect("evenkeel-sim should start");
        let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("output should be UTF-8");
        (
            output.status.code(),
            text(output.stdout),
            text(output.stderr),
        )
    };
    let dir = tempfile::tempdir().expect("temporary directory should be created");
    let file = |name: &str| dir.path().join(name).display().to_string();
    let (status, _, err) = report(&["no/story.yaml"]);
    assert_eq!(status, Some(2));
    assert!(
        err.contains("no/story.yaml: cannot read the file")
            && err.contains("specify a test case file"),
        "{err}"
    );
    std::fs::write(file("nonsense"), "hello").expect("file should be writable");
    let (status, _, err) = report(&[&file("nonsense")]);
    assert_eq!(status, Some(2));
    assert!(
        err.contains("nonsense") && err.contains("a test case file or a flight record"),
        "{err}"
    );
    let case = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../tests/corpus/registration-without-an-engine.yaml")
        .display()
        .to_string();
    let (status, _, err) = report(&[&case, "-o", &file("nonsense")]);
    assert_eq!(status, Some(2));
    assert!(
        err.contains("is not an Evenkeel page; choose another path") && err.contains("-o"),
        "{err}"
    );
    for _ in 0..2 {
        let (status, out, err) = report(&[&case, "-o", &file("page.html")]);
        assert_eq!((status, err.as_str()), (Some(0), ""));
        assert!(
            out.ends_with("page.html: no invariant was violated\n"),
            "{out}"
        );
    }
}
