//! A fleet file that the library's driver runs, without the command.

use crate::TIMEOUT;
use evenkeel_tests::{
    compliant,
    end_to_end::{Command, TestEnv, USER, cargo_build, wait_until},
};
use rustix::process::Signal;
use serde_json::json;

/// The example `run_file` applies the keys that configure the connection and the pods' names.
pub async fn run_file_example(env: &mut TestEnv) {
    let build = cargo_build().arg("--workspace").example("run_file");
    let example = build.current_release().run().expect("the example builds");
    let kubeconfig = env.plane.kubeconfig_for(USER);
    let fleet = env.fleet("library").await;
    let lease_file = fleet.path("lease.json");
    let file = json!({
        "fleet": fleet.name, "cluster": "kube", "namespace": fleet.name,
        "config": {"owner": "none", "lease_file": lease_file, "pod_name_prefix": "worker-"},
        "groups": {"small": {"target": 2, "template": compliant::template("executor", "worker:1")}},
    });
    let file = fleet.write("fleet.yaml", &file.to_string());
    let command = Command::with_program(example.path()).arg(file);
    let child = command.env("KUBECONFIG", kubeconfig).start();
    wait_until("the pods run", TIMEOUT, async || {
        fleet.pods().await == ["worker-1", "worker-2"] && fleet.not_running().await.is_empty()
    })
    .await;
    assert!(lease_file.exists());

    child.signal(Signal::INT);
    let output = child.wait_with_output(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    assert!(fleet.pods().await.is_empty());
}
