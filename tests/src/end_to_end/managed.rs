//! A fleet that the command keeps while something befalls it, and what is true of it when that is over.

use super::{Child, Fleet, Line, Output, TestEnv, created, duplicates, wait_until};
use crate::control_plane::Admin;
use rustix::process::Signal;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    time::{Duration, Instant},
};

/// How soon after a fault all is to be well again.
pub const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);
/// What was under way when all is well has come by then.
const SETTLE_TIME: Duration = Duration::from_secs(2);
/// Whatever takes longer than this on a machine of two busy cores hangs.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The command and its fleet, of one group.
pub struct ManagedFleet {
    /// The fleet.
    pub fleet: Fleet,
    /// The command.
    pub child: Child,
    target: usize,
}

impl ManagedFleet {
    /// Starts the command by that kubeconfig.
    #[must_use]
    pub fn start(fleet: Fleet, target: usize, config: Value, kubeconfig: &Path) -> Self {
        let file = fleet.file(target, "delete", config);
        let child = fleet.run_with_kubeconfig(&file, kubeconfig);
        Self::from_child(fleet, target, child.args(["--format", "json"]).start())
    }

    /// A command that runs already.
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

    /// Waits until so many pods are there, of more that are to come.
    ///
    /// # Panics
    /// It has them all.
    pub async fn wait_for_pods(&self, pods: usize) {
        let what = format!("there are {pods} pods\n{}", self.child.tail());
        wait_until(&what, TIMEOUT, async || self.fleet.observer.pods() >= pods).await;
        let pods = self.fleet.observer.pods();
        assert!(pods < self.target, "too late for a ramp: {pods} pods");
    }

    /// Holds the command in the middle of its ramp until that is done, however long it takes. Says how many lines it had written.
    pub async fn inject_during_ramp(&self, fault: impl Future<Output = ()>) -> usize {
        self.wait_for_pods(10).await;
        self.child.signal(Signal::STOP);
        fault.await;
        let lines = self.child.out().len();
        self.child.signal(Signal::CONT);
        lines
    }

    /// Waits until a later line than those says that its group is short of executors for that reason, and sees that pods are missing.
    pub async fn wait_for_shortfall(&mut self, from: usize, reason: &str) {
        let short = |line: &Line| line.json["groups"]["workers"]["unmet"][reason].is_object();
        self.child
            .wait_for_line_from(from, reason, TIMEOUT, short)
            .await;
        let pods = self.fleet.pods().await.len();
        assert!(pods < self.target, "{pods} pods, in spite of {reason}");
    }

    /// Deletes so many of its pods behind its back; whose they were.
    pub async fn delete_pods(&self, admin: &Admin, pods: usize) -> BTreeSet<String> {
        let mut all = self.fleet.pods().await;
        all.truncate(pods);
        for pod in &all {
            let path = format!("{}/{pod}", self.fleet.pods_path());
            admin.delete(&path, &json!({})).await.expect("deleted");
        }
        all.iter().map(|pod| self.fleet.executor(pod)).collect()
    }

    /// Waits until all of these are made good, and no fault is left.
    pub async fn wait_for_replacements(&self, killed: &BTreeSet<String>) {
        let what = format!("{killed:?} are replaced");
        wait_until(&what, TIMEOUT, async || self.is_healthy(killed)).await;
    }

    /// What is over has killed these executors, and no other. Soon the fleet is at its target again, and has told each
    /// loss once; nothing was made twice; and when it is ended, nothing is left.
    ///
    /// # Panics
    /// It is not so.
    pub async fn assert_recovers(self, stage: &TestEnv, killed: &BTreeSet<String>) {
        let healed_at = Instant::now();
        while !self.is_healthy(killed) {
            if healed_at.elapsed() > RECOVERY_TIMEOUT {
                panic!(
                    "{}: not well in time: {} pods, {} live; lost {:?}, to lose {killed:?}\nnot running: {:?}\n{}",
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
        eprintln!("{}: well again after {took:.1} s", self.fleet.name);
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
        let before = &output.out[..stopping.expect("it was stopped")];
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

/// Ends the command by SIGTERM.
async fn terminate(mut child: Child) -> Output {
    child.signal(Signal::TERM);
    let stopping = |line: &Line| line.is("stopping");
    child
        .wait_for_line("it says that it stops", TIMEOUT, stopping)
        .await;
    child.wait_with_output(TIMEOUT).await
}

/// The executors that a command has told lost.
///
/// # Panics
/// One was told started, or lost, more than once.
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
