//! The conformance suite for a [`Backend`]. Implement [`Harness`], and call [`check`] in a test.
//!
//! The cases run real jobs, one case at a time, and stop them afterward. Each case has its own
//! fleet name, and touches no other jobs.

mod calls;
mod fixture;
mod program;
mod wrapped;

pub use program::Program;

use async_trait::async_trait;
use evenkeel::backend::{Backend, Feature, JobTemplate, Options};
use fixture::Fixture;
use futures::{FutureExt as _, future::LocalBoxFuture};
use std::{panic::AssertUnwindSafe, sync::Arc, time::Duration};

/// Gives the cases access to the system that a back end uses.
#[async_trait]
pub trait Harness: Send + Sync {
    /// Returns a new instance of the back end for this fleet, as a new driver would create it.
    fn backend(&self, fleet: &str) -> Arc<dyn Backend>;

    /// Makes the system unreachable for all instances, or reachable again. Its jobs keep running.
    async fn set_reachable(&self, reachable: bool);

    /// Returns what can be tested. Cases that need anything else are skipped.
    fn capabilities(&self) -> &[Capability];

    /// Makes new jobs stay queued, or lets them start again. Called only with
    /// [`Capability::Queue`].
    async fn hold_queue(&self, _held: bool) {
        panic!("a harness with Capability::Queue must implement hold_queue");
    }

    /// Returns the template of a job that runs `program`. The default uses `sh`. Override this to
    /// add an image or options, or if jobs have no shell.
    fn template(&self, program: Program) -> JobTemplate {
        program.shell_template()
    }

    /// Returns a well-formed id that no job has, for testing that `stop` accepts a forgotten job.
    /// There is no default, because a guess might stop another user's job.
    fn unused_id(&self) -> Option<String> {
        None
    }

    /// Returns the wrapper's options. The cases also poll at this interval. Set `list_lag` if the
    /// back end needs it.
    fn options(&self) -> Options {
        Options::default().with_poll_interval(Duration::from_millis(200))
    }

    /// Returns how long a case waits for a job to start or to end.
    fn timeout(&self) -> Duration {
        Duration::from_secs(30)
    }
}

/// Something that only some back ends can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Capability {
    /// Ended jobs stay listed, with their exit codes, for at least [`Harness::timeout`].
    ExitCodes,
    /// Ended jobs also have their [run time](evenkeel::backend::Job::run_time).
    RunTime,
    /// Jobs can be queued, and the harness implements [`Harness::hold_queue`].
    Queue,
    /// The back end has [`Feature::StopIfQueued`]. A harness need not list this.
    StopIfQueued,
}

type CaseResult<T = ()> = Result<T, String>;

/// A conformance case for back ends.
pub struct Case {
    /// The case's name, as `module::function`.
    pub name: &'static str,
    /// The capabilities that the case needs.
    pub requires: &'static [Capability],
    run: for<'a> fn(&'a Fixture<'a>) -> LocalBoxFuture<'a, CaseResult>,
}

macro_rules! cases {
    ($($module:ident::$case:ident $(if $($capability:ident)&&+)?),* $(,)?) => {
        /// All cases.
        pub const CASES: &[Case] = &[$(Case {
            name: concat!(stringify!($module), "::", stringify!($case)),
            requires: &[$($(Capability::$capability),+)?],
            run: |fixture| Box::pin($module::$case(fixture)),
        }),*];
    };
}

cases! {
    calls::job_is_listed_with_its_tag,
    calls::concurrent_starts_get_different_ids,
    calls::name_can_be_used_again,
    calls::job_outlives_its_driver,
    calls::stop_ends_only_that_job,
    calls::stop_is_idempotent,
    calls::stop_kills_a_job_that_ignores_it,
    calls::outage_is_an_error,
    calls::exit_codes_are_reported if ExitCodes,
    calls::arguments_and_environment_arrive if ExitCodes,
    calls::run_time_is_reported if RunTime,
    calls::queued_job_can_be_stopped if Queue,
    calls::stop_if_queued_stops_a_queued_job if Queue && StopIfQueued,
    calls::stop_if_queued_spares_a_running_job if StopIfQueued,
    wrapped::lost_response_starts_one_job,
    wrapped::reopened_cluster_adopts_only_remaining_jobs,
    wrapped::fleet_replaces_a_job_and_leaves_none,
}

impl Case {
    /// Returns a capability that the case needs and the harness lacks, if there is one.
    #[must_use]
    pub fn missing_capability(&self, harness: &dyn Harness) -> Option<Capability> {
        let is_missing = |capability: &Capability| match capability {
            Capability::StopIfQueued => {
                let backend = harness.backend("conformance");
                !backend.features().contains(&Feature::StopIfQueued)
            }
            _ => !harness.capabilities().contains(capability),
        };
        self.requires.iter().copied().find(is_missing)
    }

    /// Runs the case, and stops its jobs. No other case may use the system at the same time.
    ///
    /// # Errors
    /// Returns what the back end did wrong.
    pub async fn run(&self, harness: &dyn Harness) -> Result<(), String> {
        let fixture = Fixture::new(harness);
        let result = AssertUnwindSafe((self.run)(&fixture)).catch_unwind().await;
        fixture.clean_up().await;
        result.unwrap_or_else(|_| Err("the back end or the harness panicked".to_owned()))
    }
}

/// Runs all cases that apply, and prints one line for each.
///
/// # Panics
/// Panics if a case fails.
pub async fn check(harness: &dyn Harness) {
    let mut failures = Vec::new();
    for case in CASES {
        let name = case.name;
        if let Some(capability) = case.missing_capability(harness) {
            println!("{name}: skipped, needs {capability:?}");
        } else if let Err(error) = case.run(harness).await {
            println!("{name}: FAILED: {error}");
            failures.push(name);
        } else {
            println!("{name}: ok");
        }
    }
    assert!(failures.is_empty(), "these cases failed: {failures:?}");
}

/// Fails with `message` unless `condition` holds.
fn ensure(condition: bool, message: impl Into<String>) -> CaseResult {
    condition.then_some(()).ok_or_else(|| message.into())
}
