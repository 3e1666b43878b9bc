//! Every way of shutting down a fleet removes all of its objects and reports progress.

use crate::TIMEOUT;
use evenkeel_tests::{
    compliant,
    end_to_end::{Child, Fleet, Line, Output, TestEnv},
};
use rustix::process::Signal;
use serde_json::json;
use std::time::Duration;

const TARGET: usize = 60;

async fn assert_nothing_left(fleet: &Fleet) {
    assert_eq!(fleet.leftovers().await, Vec::<String>::new());
}

/// Returns the total number of executors in a status line, across all classes.
fn total_executors(line: &Line) -> u64 {
    let classes = line.json["groups"]["workers"]["by_class"].as_object();
    classes.map_or(0, |classes| {
        classes.values().filter_map(serde_json::Value::as_u64).sum()
    })
}

async fn run_to_target(fleet: &Fleet, file: &std::path::Path) -> Child {
    let mut child = fleet.run(file).args(["--format", "json"]).start();
    child
        .wait_for_line("the fleet is at its target", TIMEOUT, |line| {
            line.at_target()
        })
        .await;
    child
}

/// Asserts that the command reported that it is stopping, followed by executor counts that fall to
/// zero.
fn assert_progress_reported(output: &Output) {
    let stopping = output.out.iter().position(|line| line.is("stopping"));
    let after = &output.out[stopping.expect("a stopping line")..];
    let counts: Vec<u64> = after
        .iter()
        .filter(|line| line.is("status"))
        .map(total_executors)
        .collect();
    let target = TARGET as u64;
    assert!(
        counts.iter().any(|count| (1..target).contains(count)),
        "{counts:?}"
    );
    assert_eq!(counts.last(), Some(&0), "{counts:?}");
}

/// One run leaves the fleet running, and the next scales it to 0.
pub async fn nothing_left_at_target_0(env: &mut TestEnv) {
    let fleet = env.fleet("to-zero").await;
    let file = fleet.file(TARGET, "leave", json!({}));
    let converged = ["--until-converged", "--format", "json"];
    let output = fleet.run(&file).args(converged).run(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    assert_eq!(fleet.pods().await.len(), TARGET);
    let lease = fleet
        .lease()
        .await
        .expect("the lease is kept for its incarnation number");
    assert_eq!(
        lease["spec"]["holderIdentity"].as_str().unwrap_or_default(),
        ""
    );

    let file = fleet.file(0, "delete", json!({}));
    let output = fleet.run(&file).args(converged).run(TIMEOUT).await;
    assert_eq!(
        output.code(),
        Some(0),
        "{}{}",
        output.text(),
        output.errors()
    );
    let summary = output.summary();
    assert_eq!(summary["lost"], json!({"shrunk": TARGET}), "{summary}");
    assert_eq!(
        (&summary["created"], &summary["deleted"]),
        (&json!(0), &json!(TARGET))
    );
    assert_nothing_left(&fleet).await;
}

/// SIGTERM, as `kill` and Kubernetes send it.
pub async fn nothing_left_after_sigterm(env: &mut TestEnv) {
    let fleet = env.fleet("sigterm").await;
    let child = run_to_target(&fleet, &fleet.file(TARGET, "delete", json!({}))).await;
    child.signal(Signal::TERM);
    let output = child.wait_with_output(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    assert_eq!(output.summary()["lost"], json!({"killed": TARGET}));
    assert_progress_reported(&output);
    assert_nothing_left(&fleet).await;
}

/// Drains once with an engine, which the command simulates, once without, and once with text
/// output.
pub async fn nothing_left_after_a_drain(env: &mut TestEnv) {
    for engine in ["registering", "none"] {
        // Use a separate fleet each time: the next run reuses pod names, and KWOK deletes by name,
        // whichever pod has it by then.
        let fleet = env.fleet(&format!("drain-{engine}")).await;
        let file = fleet.file(TARGET, "drain", json!({"engine": engine}));
        let child = run_to_target(&fleet, &file).await;
        child.signal(Signal::INT);
        let output = child.wait_with_output(TIMEOUT).await;
        assert_eq!(output.code(), Some(0), "{}", output.errors());
        assert_eq!(
            output.summary()["lost"],
            json!({"released": TARGET}),
            "{engine}"
        );
        let drains = output
            .out
            .iter()
            .filter(|line| line.notice("drain"))
            .count();
        assert_eq!(
            drains,
            if engine == "none" { 0 } else { TARGET },
            "{engine}"
        );
        assert_progress_reported(&output);
        assert_nothing_left(&fleet).await;
    }
    let fleet = env.fleet("drain").await;
    let file = fleet.file(TARGET, "drain", json!({}));
    let output = fleet.run(&file).arg("--until-converged").run(TIMEOUT).await;
    let text = output.text();
    assert_eq!(output.code(), Some(0), "{text}{}", output.errors());
    assert!(text.contains("at target"), "{text}");
    assert!(text.contains("60 released"), "{text}");
    assert_nothing_left(&fleet).await;
}

/// A finalizer blocks the pods, so the shutdown from the first Ctrl-C never completes. The second
/// Ctrl-C exits and leaves everything in place.
pub async fn a_second_ctrl_c(env: &mut TestEnv) {
    let fleet = env.fleet("ctrl-c").await;
    let mut template = compliant::template("main", "worker:1");
    template["metadata"]["finalizers"] = json!(["test.example/hold"]);
    let group = json!({"target": 5, "template": template});
    let file = fleet.file_with_group(group, "delete", json!({}));
    let mut child = run_to_target(&fleet, &file).await;
    child.signal(Signal::INT);
    child
        .wait_for_line("the command reports that it is stopping", TIMEOUT, |line| {
            line.is("stopping")
        })
        .await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    child.signal(Signal::INT);
    let output = child.wait_with_output(TIMEOUT).await;
    assert_eq!(output.code(), Some(130), "{}", output.errors());
    let pods = fleet.pods().await;
    assert_eq!(pods.len(), 5);
    assert!(fleet.lease().await.is_some());

    for pod in pods {
        let path = format!("{}/{pod}", fleet.pods_path());
        let patch = json!({"metadata": {"finalizers": null}});
        env.admin.merge(&path, &patch).await.expect("patched");
    }
    // The next run takes over the dead driver's lease, and only has to shut down.
    let file = fleet.file(0, "delete", json!({}));
    let output = fleet.run(&file).arg("--until-converged").run(TIMEOUT).await;
    assert_eq!(
        output.code(),
        Some(0),
        "{}{}",
        output.text(),
        output.errors()
    );
    assert_nothing_left(&fleet).await;
}
