//! Runs the conformance cases on the Kubernetes adapter with a real control plane: `cargo test -p
//! evenkeel-tests --test conformance_kube`. The cases named `shared::…` use the operator's shared
//! watch.

use evenkeel_conformance::conformance::CASES;
use evenkeel_tests::{
    control_plane::{ControlPlane, should_skip},
    stage::KubeStage,
};
use libtest_mimic::{Arguments, Trial};
use std::{
    panic::AssertUnwindSafe,
    sync::{Arc, PoisonError, RwLock},
};
use tokio::{runtime::Runtime, sync::Mutex};

fn main() {
    let mut arguments = Arguments::from_args();
    // Run many cases in parallel, because they mostly wait: one for a minute, others for seconds.
    arguments.test_threads.get_or_insert(12);
    let missing = !arguments.list && should_skip("conformance_kube");
    let runtime = Arc::new(Runtime::new().expect("a runtime"));
    let running = (!missing && !arguments.list).then(|| {
        let plane = runtime.block_on(ControlPlane::builder().start());
        Arc::new(Mutex::new(plane))
    });
    let minor = running
        .as_ref()
        .map(|plane| runtime.block_on(async { plane.lock().await.minor_version().await }));
    // Cases that stop the server take this lock for writing.
    let server = Arc::new(RwLock::new(()));
    // The two variants of a case are adjacent, so that they wait at the same time.
    let cases = CASES
        .iter()
        .flat_map(|case| [("kube", case), ("shared", case)]);
    let trials = cases.enumerate().map(|(number, (variant, case))| {
        let (runtime, running, server) = (runtime.clone(), running.clone(), server.clone());
        let trial = Trial::test(format!("{variant}::{}", case.name), move || {
            let plane = running.expect("cases are ignored without a control plane");
            let _shared;
            let _alone;
            if case.alone {
                _alone = server.write().unwrap_or_else(PoisonError::into_inner);
            } else {
                _shared = server.read().unwrap_or_else(PoisonError::into_inner);
            }
            let run = || {
                runtime.block_on(async {
                    let mut stage = KubeStage::new(plane.clone(), &format!("case-{number}")).await;
                    if variant == "shared" {
                        stage = stage.with_shared_watch();
                    }
                    (case.run)(Arc::new(stage)).await;
                });
            };
            let failed = std::panic::catch_unwind(AssertUnwindSafe(run));
            // A case that failed midway may have left the server down.
            runtime.block_on(async { plane.lock().await.start_api_server().await });
            failed.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
            Ok(())
        });
        let required = match minor {
            Some(minor) if minor < case.since => Some(format!("1.{} or later", case.since)),
            Some(minor) if minor > case.until => Some(format!("1.{} or earlier", case.until)),
            _ => None,
        };
        if let Some(required) = &required {
            evenkeel_tests::skip_named(
                &format!("{variant}::{}", case.name),
                &format!("requires Kubernetes {required}"),
            );
        }
        trial.with_ignored_flag(missing || required.is_some())
    });
    let conclusion = libtest_mimic::run(&arguments, trials.collect());
    // Drop explicitly, because `exit` runs no destructors.
    drop(running);
    conclusion.exit();
}
