//! Runs test cases that share one control plane, each as a separately named test.

use super::TestEnv;
use crate::control_plane::should_skip;
use futures::future::LocalBoxFuture;
use libtest_mimic::{Arguments, Trial};
use std::{panic::AssertUnwindSafe, sync::Arc};
use tokio::{runtime::Runtime, sync::Mutex};

/// A test case.
pub type Case = for<'a> fn(&'a mut TestEnv) -> LocalBoxFuture<'a, ()>;

/// Lists the cases of a suite: `cases! { MODULE: CASE, CASE; … }`.
#[macro_export]
macro_rules! cases {
    ($($module:ident: $($case:ident),+;)+) => {
        &[$($((
            stringify!($case),
            (|stage: &mut $crate::end_to_end::TestEnv| ::std::boxed::Box::pin($module::$case(stage)) as _)
                as $crate::end_to_end::Case,
        ),)+)+]
    };
}

/// Runs the cases selected on the command line sequentially, each `rounds` times in a row, and
/// exits the process. `prepare` is called once beforehand, if any case will run.
///
/// # Panics
/// Panics in CI if there is no control plane.
pub fn run(test: &str, rounds: usize, cases: &[(&'static str, Case)], prepare: fn()) -> ! {
    run_in(TestEnv::start(), test, rounds, cases, prepare)
}

/// Like [`run`], on a [locked-down](TestEnv::start_locked_down) cluster.
///
/// # Panics
/// Panics in CI if there is no control plane.
pub fn run_locked_down(
    test: &str,
    rounds: usize,
    cases: &[(&'static str, Case)],
    prepare: fn(),
) -> ! {
    run_in(TestEnv::start_locked_down(), test, rounds, cases, prepare)
}

fn run_in(
    env: impl Future<Output = TestEnv>,
    test: &str,
    rounds: usize,
    cases: &[(&'static str, Case)],
    prepare: fn(),
) -> ! {
    let mut arguments = Arguments::from_args();
    // The cases share one server, some of them stop it, and all are timing-sensitive.
    arguments.test_threads = Some(1);
    let missing = !arguments.list && should_skip(test);
    let runtime = Arc::new(Runtime::new().expect("a runtime"));
    let stage = (!missing && !arguments.list).then(|| {
        prepare();
        Arc::new(Mutex::new(runtime.block_on(env)))
    });
    let trials = cases.iter().map(|(name, case)| {
        let (runtime, stage) = (runtime.clone(), stage.clone());
        let (name, case) = (*name, *case);
        let trial = Trial::test(name, move || {
            let stage = stage.expect("cases are ignored without a control plane");
            let mut stage = runtime.block_on(stage.lock());
            for round in 0..rounds {
                stage.round = round;
                let run = || runtime.block_on(case(&mut stage));
                let failed = std::panic::catch_unwind(AssertUnwindSafe(run));
                // A case that failed midway may have left a component stopped.
                runtime.block_on(stage.plane.restart_stopped());
                if let Err(panic) = failed {
                    if rounds > 1 {
                        eprintln!("{name}: round {} of {rounds} failed", round + 1);
                    }
                    std::panic::resume_unwind(panic);
                }
            }
            Ok(())
        });
        trial.with_ignored_flag(missing)
    });
    let conclusion = libtest_mimic::run(&arguments, trials.collect());
    // Drop explicitly, because `exit` runs no destructors.
    drop(stage);
    conclusion.exit()
}
