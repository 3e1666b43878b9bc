//! The builder that describes a simulated test and runs it.

use crate::{
    Failure, Fault, Outcome, Pod, Summary,
    expect::{DriverResult, Observed},
    fault::{self, Injection, Scripted},
    hosts::{Hosts, lockstep::Lockstep},
    inject::Service,
    outcome::{Exit, exit_of},
    regressions::Regressions,
    replay::Token,
    runner,
    search::search,
    state::startup,
};
use evenkeel::{Cluster, Span, Time, core::Name, fake::World};
use futures::{FutureExt as _, future::LocalBoxFuture};
use std::{fmt, sync::Arc, thread, time::Duration};

/// The `main` function of a process.
type Main<T> = Arc<dyn Fn(T) -> LocalBoxFuture<'static, Exit> + Send + Sync>;

/// A test of an engine on a simulated cluster. The [crate's documentation](crate) has an example.
///
/// A run passes if the driver returns successfully within the [time limit](Self::time_limit), and:
///
/// - no task of the driver or of a worker has panicked;
/// - the driver has [registered](Self::registration_limit) each running executor, and has
///   [confirmed](Self::drain_limit) each drain;
/// - no executor was reported as busy with a new task during its drain;
/// - each [scripted](Self::inject) fault has had an effect;
/// - no pod was created twice or beyond the target;
/// - no pod remains, unless it has an owner or the driver has requested `Shutdown::Leave`.
#[derive(Clone)]
#[must_use = "a simulation does nothing until it is checked"]
pub struct Simulation {
    pub(crate) fleet: Name,
    driver: Option<Main<Arc<dyn Cluster>>>,
    worker: Option<Main<Pod>>,
    faults: Option<Vec<Fault>>,
    excluded: Vec<Fault>,
    pub(crate) sometimes: Vec<String>,
    pub(crate) scripted: Vec<(Time, Scripted)>,
    pub(crate) fault_period: Option<Span>,
    pub(crate) time_limit: Span,
    pub(crate) drain_limit: Span,
    pub(crate) registration_limit: Span,
    max_latency: Span,
    pub(crate) requires_determinism: bool,
    pub(crate) has_all_invariants: bool,
    pub(crate) threads: usize,
    #[cfg(feature = "turmoil")]
    turmoil: Option<Arc<crate::hosts::turmoil::Configure>>,
    #[cfg(programs)]
    pub(crate) programs: Option<crate::programs::Programs>,
}

impl Default for Simulation {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for Simulation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Simulation")
            .field("fleet", &self.fleet)
            .field("faults", &self.random_faults())
            .finish_non_exhaustive()
    }
}

/// # Describe the engine
impl Simulation {
    /// Creates a simulation with all faults that apply. It needs a [`driver`](Self::driver).
    pub fn new() -> Self {
        Self {
            fleet: "sim".into(),
            driver: None,
            worker: None,
            faults: None,
            excluded: Vec::new(),
            sometimes: Vec::new(),
            scripted: Vec::new(),
            fault_period: None,
            time_limit: Span::seconds(1800),
            drain_limit: Span::seconds(120),
            registration_limit: Span::seconds(60),
            max_latency: Span(64),
            requires_determinism: true,
            has_all_invariants: false,
            threads: thread::available_parallelism().map_or(1, usize::from),
            #[cfg(feature = "turmoil")]
            turmoil: None,
            #[cfg(programs)]
            programs: None,
        }
    }

    /// Sets the driver, which starts a fleet on the given cluster, does its work and returns. It is
    /// called again after each [crash](Fault::DriverCrash). An error fails the test.
    pub fn driver<F>(
        mut self,
        driver: impl Fn(Arc<dyn Cluster>) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output: Outcome> + 'static,
    {
        self.driver = Some(main(driver));
        self
    }

    /// Like [`driver`](Self::driver), for a driver that returns a result which no fault may change. A
    /// run fails if its result differs from that of the same seed without faults.
    pub fn driver_with_result<F, T, E>(
        self,
        driver: impl Fn(Arc<dyn Cluster>) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = Result<T, E>> + 'static,
        T: fmt::Debug + PartialEq + Send + Sync + 'static,
        E: fmt::Display,
    {
        self.driver(move |cluster| {
            let running = driver(cluster);
            async move {
                let result = DriverResult::new(running.await?);
                Observed::change(|it| it.result = Some(result));
                Ok::<_, E>(())
            }
        })
    }

    /// Fails the test unless at least one seed calls [`reached`](crate::reached) with this text. That
    /// shows that the faults exercise a path of your engine, such as the repetition of a task. A
    /// program reaches the situation by printing a line that contains the text.
    pub fn sometimes(mut self, situation: &str) -> Self {
        self.sometimes.push(situation.to_owned());
        self
    }

    /// Sets the worker, which runs as the main container of each pod. Its [outcome](Outcome) is the
    /// container's exit code. It is dropped, with all tasks that it has spawned, when its container
    /// is killed. If its node is lost, it only stops running. The default worker only waits for SIGTERM.
    pub fn worker<F>(mut self, worker: impl Fn(Pod) -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output: Outcome> + 'static,
    {
        self.worker = Some(main(worker));
        self
    }

    /// Sets the fleet's name, for a driver that does not take it from [`Cluster::fleet`]. Defaults to
    /// `sim`.
    pub fn fleet(mut self, name: &str) -> Self {
        self.fleet = name.into();
        self
    }

    /// Runs the driver and the workers as hosts of [turmoil], so that they can use the sockets of
    /// [`crate::turmoil::net`].
    /// `configure` may change turmoil's settings, such as its latencies.
    ///
    /// The driver's host name is `driver`, and each worker has its pod's IP address. The seed and the
    /// tick ([`max_latency`](Self::max_latency)) are already set. turmoil cannot freeze a host, so
    /// [`Fault::DriverPause`] is left out.
    #[cfg(feature = "turmoil")]
    pub fn turmoil(
        mut self,
        configure: impl Fn(&mut turmoil::Builder) + Send + Sync + 'static,
    ) -> Self {
        self.turmoil = Some(Arc::new(configure));
        self
    }
}

/// # Choose the faults
impl Simulation {
    /// Sets the kinds from which each seed draws its random faults. Defaults to all that apply, or to
    /// none if a fault is [scripted](Self::inject).
    pub fn faults(mut self, kinds: impl IntoIterator<Item = Fault>) -> Self {
        self.faults = Some(kinds.into_iter().collect());
        self
    }

    /// Removes one kind from the random faults, such as a [`Fault::DriverCrash`] that the engine is
    /// not meant to survive. The order of this call and [`faults`](Self::faults) does not matter.
    pub fn without(mut self, kind: Fault) -> Self {
        self.excluded.push(kind);
        self
    }

    /// Injects a fault at this time of each run. The seed chooses its victim and its duration. A run
    /// fails if the fault has no effect. Among random faults, it first waits for a victim.
    pub fn inject(self, at: Duration, fault: Fault) -> Self {
        self.script(at, Scripted::Kind(fault))
    }

    /// Changes the cluster at this time of each run. `description` appears in the report. To end a
    /// lasting fault, add a second change. A run fails if the cluster stays the same.
    pub fn inject_with(
        self,
        at: Duration,
        description: &str,
        change: impl Fn(&mut World) + Send + Sync + 'static,
    ) -> Self {
        let custom = Scripted::Custom(description.to_owned(), Arc::new(change));
        self.script(at, custom)
    }

    /// Sets the time within which random faults start. Defaults to the time that the engine needs
    /// without faults, which an extra run measures, plus the time by which a seed's pods start later.
    pub fn fault_period(mut self, period: Duration) -> Self {
        self.fault_period = Some(period.into());
        self
    }

    fn script(mut self, at: Duration, fault: Scripted) -> Self {
        self.scripted.push((Time(0).after(at.into()), fault));
        self
    }
}

/// # Change the limits
/// All limits are in virtual time.
impl Simulation {
    /// Sets how soon the driver must return after the last fault has ended. Defaults to 30 minutes.
    pub fn time_limit(mut self, limit: Duration) -> Self {
        self.time_limit = limit.into();
        self
    }

    /// Sets how soon the driver must call `Handle::drained` after `Notice::Drain`, if the worker keeps
    /// running. Defaults to 2 minutes. For an executor that is reported as busy, the time begins when
    /// it is reported as idle, which must happen within [`time_limit`](Self::time_limit).
    /// `Duration::MAX` turns the check off.
    pub fn drain_limit(mut self, limit: Duration) -> Self {
        self.drain_limit = limit.into();
        self
    }

    /// Sets how soon the driver must call `Handle::registered` after `Notice::Started`, if the worker
    /// keeps running. Defaults to 1 minute. `Duration::MAX` turns the check off.
    pub fn registration_limit(mut self, limit: Duration) -> Self {
        self.registration_limit = limit.into();
        self
    }

    /// Sets the longest delay of a message between two processes, of a watch event and of SIGTERM.
    /// Defaults to 64 ms, and is at least 1 ms. A shorter delay makes the test slower.
    pub fn max_latency(mut self, latency: Duration) -> Self {
        self.max_latency = Span::from(latency).max(Span(1));
        self
    }
}

/// # Run the test
impl Simulation {
    /// Runs each seed, and returns what they have covered.
    ///
    /// The first 8 seeds and every 10th run twice, to check that they repeat. If the environment
    /// variable `EVENKEEL_REPLAY` is set, only the run that it names is executed, and its events are
    /// printed.
    ///
    /// On Linux, each run has a process of its own, so what it writes to a `static` or to a captured
    /// variable does not reach the test. The test's code before this call runs a second time, in the
    /// process from which those are forked.
    ///
    /// A failing seed is saved in the package's directory `evenkeel-regressions`, and from then on
    /// runs before `seeds`.
    ///
    /// # Panics
    /// Panics with the [report](Failure) of the first seed that fails or does not repeat, and in the
    /// same cases as [`try_check`](Self::try_check).
    #[track_caller]
    pub fn check(&self, seeds: impl IntoIterator<Item = u64, IntoIter: Send>) -> Summary {
        if let Some(result) = runner::begin_check(self) {
            return result.unwrap_or_else(|failure| panic!("{failure}"));
        }
        let regressions = Regressions::load();
        let saved = regressions.as_ref().map_or(&[][..], |it| &it.seeds);
        let failure = match self.search(saved, seeds.into_iter()) {
            Ok(summary) => return summary,
            Err(failure) => failure,
        };
        let run = regressions.as_ref().zip(failure.failed_run());
        let note = run.map(|(file, run)| file.save(run)).unwrap_or_default();
        panic!("{failure}{note}")
    }

    /// Like [`check`](Self::check), but returns the failure, and neither runs nor saves earlier ones.
    ///
    /// # Errors
    /// Returns the first seed that fails or does not repeat.
    ///
    /// # Panics
    /// Panics if there is no driver or no seed, if `EVENKEEL_REPLAY` is malformed, or if a
    /// fault is chosen that does not apply, such as [`Fault::DriverPause`] with turmoil.
    #[track_caller]
    pub fn try_check(
        &self,
        seeds: impl IntoIterator<Item = u64, IntoIter: Send>,
    ) -> Result<Summary, Failure> {
        if let Some(result) = runner::begin_check(self) {
            return result;
        }
        self.search(&[], seeds.into_iter())
    }

    /// Accepts seeds that do not repeat. A failure is still reported, but may not shrink or replay.
    ///
    /// The runs then execute on threads of the test's own process, with the real `std::time` and real
    /// random numbers.
    pub fn allow_nondeterminism(mut self) -> Self {
        self.requires_determinism = false;
        self
    }

    /// Sets how many seeds run in parallel. Defaults to the number of CPUs, and is at least 1.
    pub fn threads(mut self, threads: usize) -> Self {
        self.threads = threads.max(1);
        self
    }

    /// Also checks the invariants that test only Evenkeel itself. Not a stable API.
    #[doc(hidden)]
    pub fn with_all_invariants(mut self) -> Self {
        self.has_all_invariants = true;
        self
    }
}

impl Simulation {
    #[track_caller]
    fn search(
        &self,
        saved: &[Token],
        seeds: impl Iterator<Item = u64> + Send,
    ) -> Result<Summary, Failure> {
        self.assert_has_driver();
        let is_supported = |(_, fault): &(Time, Scripted)| match fault {
            Scripted::Kind(kind) => self.supports(*kind),
            Scripted::Custom(..) => true,
        };
        // Among other kinds, as in `Fault::ALL`, an unsupported one is left out.
        let chosen = self.faults.as_deref().unwrap_or_default();
        let has_no_effect = !chosen.is_empty() && !chosen.iter().any(|it| self.supports(*it));
        assert!(
            self.scripted.iter().all(is_supported) && !has_no_effect,
            "turmoil does not support `Fault::DriverPause`, `Fault::DiskFull` needs programs, and \
             `Fault::ServiceOutage` needs `Simulation::service_program`"
        );
        let result = search(self, saved, seeds);
        runner::end_check(&result);
        result
    }

    #[track_caller]
    fn assert_has_driver(&self) {
        #[cfg(programs)]
        if let Some(programs) = &self.programs {
            let has_functions = self.driver.is_some() || self.worker.is_some();
            return assert!(
                programs.driver.is_some() && !has_functions && !self.has_turmoil(),
                "with programs, call `Simulation::driver_program`, and not `driver`, `worker` or \
                 `turmoil`"
            );
        }
        assert!(self.driver.is_some(), "call `Simulation::driver` first");
    }

    pub(crate) fn draw(&self, seed: u64, period: Span) -> Vec<(Time, Injection)> {
        // The default period was measured with seed 0, whose cluster may be faster than this one.
        let period = match self.fault_period {
            Some(_) => period,
            None => Span(period.0 + startup(seed).0.saturating_sub(startup(0).0)),
        };
        fault::draw(seed, &self.random_faults(), period, &self.scripted)
    }

    /// Returns the token of the run with all faults of a seed.
    pub(crate) fn token(&self, seed: u64, period: Span) -> Token {
        Token {
            seed,
            period,
            faults: (0..self.draw(seed, period).len()).collect(),
        }
    }

    pub(crate) fn random_faults(&self) -> Vec<Fault> {
        let default = match self.scripted.is_empty() {
            true => [Fault::ALL, Fault::OF_PROGRAMS].concat(),
            false => Vec::new(),
        };
        let kinds = self.faults.as_deref().unwrap_or(&default).iter().copied();
        let is_drawn = |kind: &Fault| self.supports(*kind) && !self.excluded.contains(kind);
        kinds.filter(is_drawn).collect()
    }

    fn supports(&self, fault: Fault) -> bool {
        match fault {
            Fault::DriverPause => !self.has_turmoil(),
            Fault::DiskFull => self.has_programs(),
            Fault::ServiceOutage => !self.services().is_empty(),
            _ => true,
        }
    }

    pub(crate) fn services(&self) -> Vec<Service> {
        #[cfg(programs)]
        if let Some(programs) = &self.programs {
            return programs.supporting_services();
        }
        Vec::new()
    }

    /// Returns the longest time between two transmissions of a segment, if the network loses packets.
    pub(crate) fn max_backoff(&self) -> Option<Span> {
        #[cfg(programs)]
        if self.programs.is_some() {
            return Some(Span(evenkeel_kernel::Network::MAX_BACKOFF));
        }
        None
    }

    pub(crate) fn has_network(&self) -> bool {
        self.has_programs() || self.has_turmoil()
    }

    pub(crate) fn has_programs(&self) -> bool {
        #[cfg(programs)]
        if self.programs.is_some() {
            return true;
        }
        false
    }

    fn has_turmoil(&self) -> bool {
        #[cfg(feature = "turmoil")]
        return self.turmoil.is_some();
        #[cfg(not(feature = "turmoil"))]
        false
    }

    pub(crate) fn hosts(&self, seed: u64) -> Box<dyn Hosts> {
        #[cfg(programs)]
        if let Some(programs) = &self.programs {
            use crate::programs::Machines;
            return Box::new(Machines::new(self, programs, seed, self.max_latency));
        }
        #[cfg(feature = "turmoil")]
        if let Some(configure) = &self.turmoil {
            use crate::hosts::turmoil::Turmoil;
            return Box::new(Turmoil::new(seed, self.max_latency, &**configure));
        }
        Box::new(Lockstep::new(seed, self.max_latency))
    }

    pub(crate) fn driver_main(&self, cluster: Arc<dyn Cluster>) -> LocalBoxFuture<'static, Exit> {
        #[cfg(programs)]
        if self.programs.is_some() {
            return Box::pin(crate::programs::run_driver());
        }
        self.driver.as_ref().expect("`try_check` requires a driver")(cluster)
    }

    pub(crate) fn service_main(&self, index: usize) -> LocalBoxFuture<'static, Exit> {
        #[cfg(programs)]
        if self.programs.is_some() {
            return Box::pin(crate::programs::run_service(index));
        }
        unreachable!("only programs have the service {index}")
    }

    pub(crate) fn worker_main(&self, pod: Pod) -> LocalBoxFuture<'static, Exit> {
        match &self.worker {
            Some(worker) => worker(pod),
            #[cfg(programs)]
            None if self.programs.is_some() => Box::pin(crate::programs::run_worker(pod)),
            None => Box::pin(async move { pod.terminated().map(exit_of).await }),
        }
    }
}

/// Wraps a function so that it is called only inside its process's runtime.
fn main<T: 'static, F>(function: impl Fn(T) -> F + Send + Sync + 'static) -> Main<T>
where
    F: Future<Output: Outcome> + 'static,
{
    let function = Arc::new(function);
    Arc::new(move |argument| {
        let function = function.clone();
        Box::pin(async move { exit_of(function(argument).await) })
    })
}
