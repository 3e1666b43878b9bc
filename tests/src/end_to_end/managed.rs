//! A fleet managed by the `evenkeel` command while a fault is injected, and the checks that must
//! hold afterwards.

use super::{Child, Fleet, Line, Output, TestEnv, created, duplicates, wait_until};
use crate::control_plane::Admin;
use rustix::process::Signal;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    time::{Duration, Instant},
};

/// Maximum time for the fleet to become healthy again after a fault.
pub const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);
/// Time for requests that were still in flight at recovery to take effect.
const SETTLE_TIME: Duration = Duration::from_secs(2);
/// Anything that takes longer than this is hanging, even on a busy two-core machine.
const TIMEOUT: Duration = Duration::from_secs(120);

/// A running `evenkeel` command and its single-group fleet.
pub struct ManagedFleet {
    /// The fleet.
    pub fleet: Fleet,
    /// The command.
    pub child: Child,
    target: usize,
}

impl ManagedFleet {
    /// Starts the command with the given kubeconfig.
    #[must_use]
    pub fn start(fleet: Fleet, target: usize, config: Value, kubeconfig: &Path) -> Self {
        let file = fleet.file(target, "delete", config);
        let child = fleet.run_with_kubeconfig(&file, kubeconfig);
        Self::from_child(fleet, target, child.args(["--format", "json"]).start())
    }

    /// Wraps a command that is already running.
    #[must_use]
    pub fn from_child(fleet: Fleet, target: usize, child: Child) -> Self {
        Self {
            fleet,
            child,
            target,
        }
    }

    /// Waits until the fleet is at its target.
    pub async fn wait_for_target(&mut self) {
        let at_target = |line: &Line| line.at_target();
        self.child
            .wait_for_line("the fleet is at its target", TIMEOUT, at_target)
            .await;
    }

    /// Waits until at least `pods` pods exist while the fleet is still scaling up.
    ///
    /// # Panics
    /// Panics if the fleet has already reached its target.
    pub async fn wait_for_pods(&self, pods: usize) {
        let what = format!("there are {pods} pods\n{}", self.child.tail());
        wait_until(&what, TIMEOUT, async || self.fleet.observer.pods() >= pods).await;
        let pods = self.fleet.observer.pods();
        assert!(
            pods < self.target,
            "the scale-up has already finished: {pods} pods"
        );
    }

    /// Suspends the command in the middle of its scale-up until `fault` completes, however long
    /// that takes. Returns the number of lines that the command had written.
    pub async fn inject_during_ramp(&self, fault: impl Future<Output = ()>) -> usize {
        self.wait_for_pods(10).await;
        self.child.signal(Signal::STOP);
        fault.await;
        let lines = self.child.out().len();
        self.child.signal(Signal::CONT);
        lines
    }

    /// Waits for a line after the first `from` that reports a shortfall for `reason`, and asserts
    /// that pods are really missing.
    pub async fn wait_for_shortfall(&mut self, from: usize, reason: &str) {
        let short = |line: &Line| line.json["groups"]["workers"]["unmet"][reason].is_object();
        self.child
            .wait_for_line_from(from, reason, TIMEOUT, short)
            .await;
        let pods = self.fleet.pods().await.len();
        assert!(pods < self.target, "found {pods} pods despite {reason}");
    }

    /// Deletes `pods` of the fleet's pods without its knowledge, and returns their executor IDs.
    pub async fn delete_pods(&self, admin: &Admin, pods: usize) -> BTreeSet<String> {
        let mut all = self.fleet.pods().await;
        all.truncate(pods);
        for pod in &all {
            let path = format!("{}/{pod}", self.fleet.pods_path());
            admin.delete(&path, &json!({})).await.expect("deleted");
        }
        all.iter().map(|pod| self.fleet.executor(pod)).collect()
    }

    /// Waits until all `killed` executors are replaced and the fleet is healthy.
    pub async fn wait_for_replacements(&self, killed: &BTreeSet<String>) {
        let what = format!("{killed:?} are replaced");
        wait_until(&what, TIMEOUT, async || self.is_healthy(killed)).await;
    }

    /// Asserts recovery from a fault that killed exactly the `killed` executors: the fleet soon
    /// returns to its target and reports each loss once, no pod is created twice, and nothing is
    /// left after shutdown.
    ///
    /// # Panics
    /// Panics if any of these checks fails.
    pub async fn assert_recovers(self, stage: &TestEnv, killed: &BTreeSet<String>) {
        let healed_at = Instant::now();
        while !self.is_healthy(killed) {
            if healed_at.elapsed() > RECOVERY_TIMEOUT {
                panic!(
                    "{}: did not recover in time: {} pods, {} live; lost {:?}, expected to lose \
                     {killed:?}\nnot running: {:?}\n{}",
                    self.fleet.name,
                    self.fleet.observer.pods(),
                    self.fleet.observer.live(),
                    lost(&self.child.out()),
                    self.fleet.not_running().await,
                    self.child.tail()
                );
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let took = healed_at.elapsed().as_secs_f64();
        eprintln!("{}: recovered after {took:.1} s", self.fleet.name);
        tokio::time::sleep(SETTLE_TIME).await;
        assert!(self.is_healthy(killed), "{}", self.child.tail());
        let creates = created(&stage.plane.audit(), &self.fleet.name);
        assert_eq!(duplicates(&creates), Vec::<&str>::new());
        let output = terminate(self.child).await;
        let last_warning = output.out.iter().rfind(|line| line.is("trouble"));
        assert_eq!(
            output.code(),
            Some(0),
            "{last_warning:?}\n{}",
            output.errors()
        );
        let stopping = output.out.iter().position(|line| line.is("stopping"));
        let before = &output.out[..stopping.expect("a stopping line")];
        assert_eq!(lost(before), *killed, "{}", self.fleet.name);
        assert_eq!(self.fleet.leftovers().await, Vec::<String>::new());
    }

    fn is_healthy(&self, killed: &BTreeSet<String>) -> bool {
        let outside = &self.fleet.observer;
        let last = self.child.last(|line| line.is("status"));
        (outside.live(), outside.pods()) == (self.target, self.target)
            && last.is_some_and(|line| line.at_target())
            && lost(&self.child.out()).is_superset(killed)
    }
}

/// Stops the command with SIGTERM.
async fn terminate(mut child: Child) -> Output {
    child.signal(Signal::TERM);
    let stopping = |line: &Line| line.is("stopping");
    child
        .wait_for_line("the command reports that it is stopping", TIMEOUT, stopping)
        .await;
    child.wait_with_output(TIMEOUT).await
}

/// Returns the executors that the command reported as lost.
///
/// # Panics
/// Panics if an executor was reported as started or lost more than once.
#[must_use]
pub fn lost(out: &[Line]) -> BTreeSet<String> {
    let mut counts: BTreeMap<(&str, &str), usize> = BTreeMap::new();
    for line in out.iter().filter(|line| line.is("notice")) {
        let notice = line.json["notice"].as_str().expect("a notice has a name");
        *counts.entry((notice, line.executor())).or_default() += 1;
    }
    for ((notice, executor), times) in &counts {
        assert!(
            !["started", "lost"].contains(notice) || *times == 1,
            "{executor} {notice} {times} times"
        );
    }
    let lost = counts.keys().filter(|(notice, _)| *notice == "lost");
    lost.map(|(_, executor)| (*executor).to_owned()).collect()
}
