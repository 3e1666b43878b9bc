//! Checks that the fake responds like a real API server, both to random requests and to requests
//! with recorded responses.
//!
//! `FIDELITY_SEQUENCES=10000 FIDELITY_SEED=1 cargo test --release -p evenkeel-tests --test
//! fidelity`.

use evenkeel_tests::{
    control_plane::ControlPlane,
    fidelity::{
        BuggyServer, BuggySite, FakeServer, FakeSite, KubeServer, KubeSite, Op, ServedFake,
        ServerBug, Session, Site, SiteBug, Step, adapter,
        history::{self, Disruption, HistoryCase},
        ops, portable_message, run, steps,
    },
    needs_control_plane,
};
use proptest::{
    strategy::{Strategy, ValueTree as _},
    test_runner::{Config, RngAlgorithm, TestCaseError, TestError, TestRng, TestRunner},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    thread,
    time::{Duration, Instant},
};
use tokio::runtime::Handle;

/// Number of namespaces that are tested in parallel.
const THREADS: u32 = 8;
/// Recorded responses of a real API server, one line per request sequence.
const REQUESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/fidelity/requests.jsonl");
/// Recorded states of a real control plane, one line per step sequence.
const STEPS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/fidelity/deeds.jsonl");

/// Recorded responses of a real API server after losing history, one line per case.
const HISTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/fidelity/history.jsonl");

/// Returns the number in the environment variable `name`, or `default` if it is unset.
fn env_number(name: &str, default: u32) -> u32 {
    let value = std::env::var(name);
    let parse = |text: String| {
        text.parse()
            .unwrap_or_else(|_| panic!("{name}={text} is not a valid number"))
    };
    value.map_or(default, parse)
}

/// Describes the first response in which the two servers differ.
fn difference(ops: &[Op], real: &[Value], fake: &[Value]) -> Option<String> {
    let portable = |response: &Value| {
        let mut response = response.clone();
        if let Some(Value::String(message)) = response.get_mut("message") {
            *message = portable_message(message);
        }
        response
    };
    let nth = (0..ops.len()).find(|nth| portable(&real[*nth]) != portable(&fake[*nth]))?;
    Some(format!(
        "request {nth}, {:?}\nreal response: {:#}\nfake response: {:#}",
        ops[nth], real[nth], fake[nth]
    ))
}

/// Sends `ops` to the fake, both directly and through its HTTP API, and describes the first
/// difference from the `real` responses.
async fn difference_of_fake(ops: &[Op], real: &[Value]) -> Option<String> {
    let direct = run(ops, &mut FakeServer::default()).await;
    let served = run(ops, &mut ServedFake::default()).await;
    let over_http = || Some(format!("over HTTP, {}", difference(ops, real, &served)?));
    difference(ops, real, &direct).or_else(over_http)
}

/// A recorded sequence of inputs and their results, so that the fake can be checked on a machine
/// without a control plane.
#[derive(Serialize, Deserialize)]
struct Recording<T> {
    #[serde(rename = "did")]
    inputs: Vec<T>,
    #[serde(rename = "told")]
    results: Vec<Value>,
}

fn load_recordings<T: DeserializeOwned>(path: &str) -> Vec<Recording<T>> {
    let text = std::fs::read_to_string(path).expect("the recordings");
    let lines = text.lines().map(serde_json::from_str);
    lines.collect::<Result<_, _>>().expect("JSON lines")
}

/// Applies `steps` to `site`, and returns the response and the state after each.
async fn apply_steps(steps: &[Step], site: &mut dyn Site) -> Vec<Value> {
    let mut results = Vec::new();
    for step in steps {
        let response = site.apply(step).await;
        results.push(json!([response, site.state().await]));
    }
    results
}

#[tokio::test]
async fn fake_matches_recorded_responses() {
    for (line, Recording { inputs, results }) in load_recordings(REQUESTS).into_iter().enumerate() {
        let difference = difference_of_fake(&inputs, &results).await;
        assert_eq!(difference, None, "{REQUESTS}:{}", line + 1);
    }
}

#[tokio::test]
async fn fake_matches_recorded_states() {
    for (line, Recording { inputs, results }) in load_recordings(STEPS).into_iter().enumerate() {
        let fake = apply_steps(&inputs, &mut FakeSite::default()).await;
        assert_eq!(fake, results, "{STEPS}:{}: {inputs:?}", line + 1);
    }
}

#[tokio::test]
async fn fake_matches_recorded_history() {
    for (line, Recording { inputs, results }) in load_recordings::<HistoryCase>(HISTORY)
        .into_iter()
        .enumerate()
    {
        let fake = history::run_on_fake(&inputs[0]).await;
        assert_eq!(fake, results, "{HISTORY}:{}: {inputs:?}", line + 1);
    }
}

/// Returns whether any recording replays with a different result.
async fn differs<T>(recordings: &[Recording<T>], replay: impl AsyncFn(&[T]) -> Vec<Value>) -> bool {
    for Recording { inputs, results } in recordings {
        if replay(inputs).await != *results {
            return true;
        }
    }
    false
}

#[tokio::test]
async fn planted_bugs_are_detected() {
    let (requests, recorded_steps) = (load_recordings(REQUESTS), load_recordings(STEPS));
    for bug in ServerBug::ALL {
        let found = differs(&requests, async |ops| {
            let server = FakeServer::default();
            run(ops, &mut BuggyServer { server, bug }).await
        });
        assert!(found.await, "planted bug {bug:?} was not detected");
    }
    for bug in SiteBug::ALL {
        let found = differs(&recorded_steps, async |steps| {
            let site = FakeSite::default();
            apply_steps(steps, &mut BuggySite { site, bug }).await
        });
        assert!(found.await, "planted bug {bug:?} was not detected");
    }
    let cases = load_recordings::<HistoryCase>(HISTORY);
    for (past, mistaken) in history::PLANTED_BUGS {
        let found = differs(&cases, async |case| {
            let mistake = |item: &Disruption| {
                if *item == past {
                    mistaken.to_vec()
                } else {
                    vec![*item]
                }
            };
            let past = case[0].past.iter().flat_map(mistake).collect();
            let then = case[0].then.clone();
            history::run_on_fake(&HistoryCase { past, then }).await
        });
        assert!(
            found.await,
            "replacing {past:?} with {mistaken:?} was not detected"
        );
    }
}

/// Runs all history cases on a real API server. Cases with the same disruptions share a single
/// round of them.
async fn record_history() -> Vec<Recording<HistoryCase>> {
    let mut plane = ControlPlane::builder().start().await;
    let mut all = Vec::new();
    for (nth, past) in history::DISRUPTIONS.into_iter().enumerate() {
        let mut open = Vec::new();
        for (number, then) in history::follow_up_ops().into_iter().enumerate() {
            let mut server = KubeServer::new(&plane, &format!("h-{nth}-{number}")).await;
            let mut session = Session::default();
            let results = session.run(&history::setup_ops(), &mut server).await;
            open.push((server, session, results, then));
        }
        for past in past {
            match past {
                Disruption::Compacted => plane.etcd().compact().await,
                Disruption::Restarted => plane.restart_api_server().await,
            }
        }
        for (mut server, mut session, mut results, then) in open {
            results.extend(session.run(&then, &mut server).await);
            let past = past.to_vec();
            let inputs = vec![HistoryCase { past, then }];
            all.push(Recording { inputs, results });
        }
    }
    all
}

#[tokio::test(flavor = "multi_thread")]
async fn history_matches_a_real_server() {
    needs_control_plane!("history_matches_a_real_server");
    let mut different = Vec::new();
    for Recording { inputs, results } in record_history().await {
        let fake = history::run_on_fake(&inputs[0]).await;
        if let Some(nth) = (0..results.len()).find(|nth| results[*nth] != fake[*nth]) {
            different.push(format!(
                "{inputs:?}\nrequest {nth}, real response: {:#}\nfake response: {:#}",
                results[nth], fake[nth]
            ));
        }
    }
    assert!(different.is_empty(), "{}", different.join("\n\n"));
}

/// Regenerates the recordings, keeping only the random sequences for which a real control plane
/// shows a new kind of result.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "regenerates the files in tests/fidelity"]
async fn keep() {
    let plane = ControlPlane::builder().start().await;
    let mut runner = TestRunner::deterministic();
    let mut new = NovelRecordings::default();
    for nth in 0..env_number("FIDELITY_SEQUENCES", 1000) {
        let inputs = ops().new_tree(&mut runner).expect("requests").current();
        let mut server = KubeServer::new(&plane, &format!("f-{nth}")).await;
        let results = run(&inputs, &mut server).await;
        let kinds = inputs
            .iter()
            .zip(&results)
            .map(|(op, results)| classify_response(op, results));
        new.add_if_novel(kinds.collect(), &Recording { inputs, results });
    }
    std::fs::write(REQUESTS, new.lines).expect("written");

    let plane = full_control_plane().await;
    let mut new = NovelRecordings::default();
    for nth in 0..env_number("FIDELITY_SITES", 100) {
        let inputs = steps().new_tree(&mut runner).expect("steps").current();
        let mut real = KubeSite::new(&plane, &format!("f-{nth}")).await;
        let results = match compare_steps(&inputs, &mut real).await {
            Ok(results) => results,
            Err(difference) => panic!("{difference}"),
        };
        let before = std::iter::once(&Value::Null).chain(&results);
        let kinds = inputs.iter().zip(before.zip(&results));
        let kinds = kinds.map(|(step, (before, results))| classify_step(step, before, results));
        new.add_if_novel(kinds.collect(), &Recording { inputs, results });
    }
    std::fs::write(STEPS, new.lines).expect("written");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "regenerates tests/fidelity/history.jsonl"]
async fn keep_history() {
    let history = record_history().await;
    let lines = history
        .iter()
        .map(|case| serde_json::to_string(case).expect("JSON") + "\n");
    std::fs::write(HISTORY, lines.collect::<String>()).expect("written");
}

/// Classifies a change by its step, its response code, and the states of pods and claims before and
/// after.
fn classify_step(step: &Step, before: &Value, results: &Value) -> String {
    let step = format!("{step:?}");
    let verb = step.split([' ', '(', '{']).next().unwrap_or_default();
    let states = |results: &Value| {
        let of = |kind: &str| results[1][kind].as_object().cloned().unwrap_or_default();
        let objects = of("pods").into_iter().chain(of("claims"));
        let states = objects.map(|(_, item)| format!("{} {}", item["phase"], item["deleting"]));
        let mut states: Vec<String> = states.collect();
        states.sort();
        states
    };
    let (was, is) = (states(before), states(results));
    let gone: Vec<_> = was.iter().filter(|item| !is.contains(item)).collect();
    let new: Vec<_> = is.iter().filter(|item| !was.contains(item)).collect();
    let fewer = is.len() < was.len();
    format!("{verb} {} {gone:?} {new:?} {fewer}", results[0]["code"])
}

/// Collects the sequences that show a kind of result not seen before.
#[derive(Default)]
struct NovelRecordings {
    seen: BTreeSet<String>,
    lines: String,
}

impl NovelRecordings {
    fn add_if_novel(&mut self, kinds: BTreeSet<String>, recording: &impl Serialize) {
        if !kinds.is_subset(&self.seen) {
            self.seen.extend(kinds);
            self.lines += &serde_json::to_string(recording).expect("JSON");
            self.lines.push('\n');
        }
    }
}

/// Classifies a response by its request, its error message and the state of the object.
fn classify_response(op: &Op, results: &Value) -> String {
    let op = format!("{op:?}");
    let verb = op.split([' ', '(', '{']).next().unwrap_or_default();
    let message = results["message"].as_str().unwrap_or_default();
    let message: String = message
        .chars()
        .filter(|item| !item.is_ascii_digit())
        .collect();
    let (meta, more) = (&results["metadata"], &results["more"]);
    let events = results.as_array().into_iter().flatten();
    let events: BTreeSet<_> = events
        .filter_map(|event| event.as_object()?.keys().next())
        .collect();
    let grace = &meta["deletionGracePeriodSeconds"];
    format!("{verb} {message} {grace} {more} {events:?}")
}

/// Runs `cases` generated cases in parallel, each in its own namespace, and panics with all
/// differences after shrinking them.
async fn assert_no_differences<S: Strategy + 'static>(
    cases: u32,
    strategy: fn() -> S,
    shrinks: u32,
    differ: impl AsyncFn(&str, &S::Value) -> Option<String> + Clone + Send + 'static,
) where
    S::Value: Serialize,
{
    let (handle, last) = (Handle::current(), Arc::new(AtomicU32::new(0)));
    let runs = (0..THREADS).map(|nth| {
        let (differ, handle, last) = (differ.clone(), handle.clone(), last.clone());
        thread::spawn(move || {
            let config = Config {
                cases: cases.div_ceil(THREADS),
                failure_persistence: None,
                max_shrink_iters: shrinks,
                ..Config::default()
            };
            let mut seed = [0; 32];
            seed[..4].copy_from_slice(&env_number("FIDELITY_SEED", 0).to_le_bytes());
            seed[4..8].copy_from_slice(&nth.to_le_bytes());
            let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed);
            let mut runner = TestRunner::new_with_rng(config, rng);
            let result = runner.run(&strategy(), |case| {
                let name = format!("f-{}", last.fetch_add(1, Ordering::Relaxed));
                let difference = handle.block_on(differ(&name, &case));
                difference.map_or(Ok(()), |reason| Err(TestCaseError::fail(reason)))
            });
            result.err().map(|error| match error {
                TestError::Fail(reason, case) => {
                    let case = serde_json::to_string(&case).expect("JSON");
                    format!("{reason}\nafter {case}")
                }
                TestError::Abort(reason) => reason.to_string(),
            })
        })
    });
    let runs: Vec<_> = runs.collect();
    let runs = runs.into_iter();
    let found =
        runs.filter_map(|run| tokio::task::block_in_place(|| run.join()).expect("no panic"));
    let found: Vec<String> = found.collect();
    assert!(found.is_empty(), "{}", found.join("\n\n"));
}

#[tokio::test(flavor = "multi_thread")]
async fn random_requests_match_a_real_server() {
    needs_control_plane!("random_requests_match_a_real_server");
    let plane = Arc::new(ControlPlane::builder().start().await);
    let minor = plane.minor_version().await;
    let differ = async move |name: &str, ops: &Vec<Op>| {
        // Kubernetes 1.38 no longer checks that a node supports resizes, so the states differ from there.
        let fake = run(ops, &mut FakeServer::default()).await;
        let is_lifted = |it: &Value| minor > 37 && it.to_string().contains("support for resize");
        let ops = &ops[..fake.iter().position(is_lifted).unwrap_or(ops.len())];
        let mut real = KubeServer::new(&plane, name).await;
        let real = run(ops, &mut real).await;
        difference_of_fake(ops, &real).await
    };
    assert_no_differences(env_number("FIDELITY_SEQUENCES", 200), ops, 200, differ).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn adapter_requests_match_a_real_server() {
    needs_control_plane!("adapter_requests_match_a_real_server");
    let plane = ControlPlane::builder().start().await;
    let real = adapter::send_requests(plane.client()).await;
    let fake = adapter::send_requests(ServedFake::default().client()).await;
    let different = real.iter().zip(&fake).filter(|(real, fake)| real != fake);
    let different = different.map(|(real, fake)| format!("real: {real}\nfake: {fake}"));
    let different = Vec::from_iter(different);
    assert!(different.is_empty(), "{}", different.join("\n\n"));
}

#[tokio::test(flavor = "multi_thread")]
async fn timer_expires_as_with_real_controllers() {
    needs_control_plane!("timer_expires_as_with_real_controllers");
    let plane = ControlPlane::builder().controller_manager(true);
    let plane = plane.start().await;
    let real = adapter::expire_timer(plane.client(), tokio::time::sleep).await;
    let server = ServedFake::default();
    let fake = adapter::expire_timer(server.client(), async |time| server.advance(time)).await;
    assert_eq!(fake, real);
}

/// Maximum time for the real controllers to reach the state that the fake reached.
const TIMEOUT: Duration = Duration::from_secs(30);

async fn full_control_plane() -> ControlPlane {
    let parts = ControlPlane::builder()
        .scheduler(true)
        .controller_manager(true);
    parts.kwok_nodes(10).start().await
}

/// Applies `steps` to both the real site and the fake, and waits after each until their states
/// match. Returns the responses and states, or a description of the first mismatch.
async fn compare_steps(steps: &[Step], real: &mut KubeSite) -> Result<Vec<Value>, String> {
    let (mut fake, mut all) = (FakeSite::default(), Vec::new());
    for (nth, step) in steps.iter().enumerate() {
        let results = real.apply(step).await;
        let expected = apply_steps(std::slice::from_ref(step), &mut fake)
            .await
            .remove(0);
        let start = Instant::now();
        let mut actual = json!([results, real.state().await]);
        while actual != expected && start.elapsed() < TIMEOUT {
            tokio::time::sleep(Duration::from_millis(100)).await;
            actual = json!([results, real.state().await]);
        }
        if actual != expected {
            return Err(format!(
                "step {nth}, {step:?}\nreal state: {actual:#}\nfake state: {expected:#}"
            ));
        }
        all.push(actual);
    }
    Ok(all)
}

#[tokio::test(flavor = "multi_thread")]
async fn random_steps_match_real_controllers() {
    needs_control_plane!("random_steps_match_real_controllers");
    let plane = Arc::new(full_control_plane().await);
    let differ = async move |name: &str, steps: &Vec<Step>| {
        let mut real = KubeSite::new(&plane, name).await;
        compare_steps(steps, &mut real).await.err()?;
        // The order in which controllers act can depend on load, so retry once. A bug in the fake
        // shows up again.
        let mut real = KubeSite::new(&plane, &format!("{name}-again")).await;
        compare_steps(steps, &mut real).await.err()
    };
    assert_no_differences(env_number("FIDELITY_SITES", 40), steps, 10, differ).await;
}
