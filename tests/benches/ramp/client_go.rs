//! Builds and starts the client-go baseline, `tests/control-plane/peer`.

use crate::bare_loop;
use evenkeel::api::labels;
use evenkeel_tests::end_to_end::TestEnv;
use std::{
    path::{Path, PathBuf},
    sync::OnceLock,
};
use tokio::process::Command;

/// Returns the command that creates `pods` pods, identical to Evenkeel's, with client-go.
pub fn command(env: &TestEnv, namespace: &str, pods: u32) -> Command {
    let manifests: Vec<_> = bare_loop::manifests(namespace, pods).collect();
    let file = env.dir().join(format!("{namespace}.json"));
    std::fs::write(&file, format!("[{}]", manifests.join(","))).expect("a file");
    let mut program = Command::new(binary());
    program.arg("--kubeconfig").arg(env.kubeconfig());
    program.arg("--pods").arg(file);
    program.args(["--namespace", namespace]);
    program.args(["--selector", &labels::selector(namespace, false)]);
    program
}

/// Returns the path of the program, which is built on first use.
pub fn binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| {
        let binary = Path::new(env!("CARGO_TARGET_TMPDIR")).join("client-go-peer");
        let status = std::process::Command::new("go")
            .args(["build", "-trimpath", "-o"])
            .arg(&binary)
            .arg("./peer")
            .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/control-plane"))
            .status()
            .expect("Go is installed");
        assert!(status.success(), "failed to build the client-go baseline");
        binary
    })
}
