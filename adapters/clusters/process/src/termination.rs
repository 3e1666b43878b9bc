//! Terminates a pod's processes: SIGTERM first, then SIGKILL after the pod's grace period.

use super::{
    node::{Node, POLL_INTERVAL},
    pods,
    program::Container,
    state_dir::StoredPod,
    table::ProcessTable,
    tree::{self, Member, ProcessTree},
};
use evenkeel_api::pod::Terminated;
use evenkeel_core::Name;
use evenkeel_port::util::lock;
use rustix::process::Signal;
use std::{collections::BTreeSet, io, sync::Arc, time::Duration};
use tokio::{
    runtime::{Handle, RuntimeFlavor},
    task::block_in_place,
    time::{Instant, sleep},
};

/// Delay before checking whether killed processes have exited.
pub(super) const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Maximum time to wait for killed processes, which can be stuck in the kernel.
const KILL_TIMEOUT: Duration = Duration::from_secs(10);
/// The exit code of a process killed by SIGKILL: 128 plus the signal number.
const KILLED_EXIT_CODE: i32 = 137;

impl Node {
    /// Terminates a deleted pod. Sends SIGTERM to its program, and kills all its processes
    /// after the grace period.
    pub fn stop(self: &Arc<Self>, name: &Name) {
        let Some(pod) = pods::get(&self.store, name) else {
            // The pod is already gone from the store, because it had exited, had never started, or
            // had no grace period.
            self.kill(name);
            return self.remove_pod_dir(name);
        };
        let grace = pod.metadata.deletion_grace_period_seconds.unwrap_or(0);
        let grace = Duration::from_secs(grace.unsigned_abs());
        let Some(tree) = self.tree(name) else {
            return;
        };
        self.state_dir.record_deadline(name, grace);
        let (node, name) = (Arc::clone(self), name.clone());
        tokio::spawn(async move {
            if node.signaled_pids(&name).is_none() {
                let scanned = Arc::clone(&tree);
                let pids = node
                    .scanner
                    .inspect(move |table| scanned.sigterm_targets(table));
                node.send_sigterm(&name, &tree, pids.await);
            }
            sleep(grace).await;
            // The name may belong to a different pod by now.
            if node.tree(&name).is_some_and(|now| Arc::ptr_eq(&now, &tree)) {
                node.kill(&name);
            }
        });
    }

    /// Deletes the pods of these supervisors, which a watchdog is terminating (LIVE-3). Their
    /// programs get no second SIGTERM, which many treat as a request to exit immediately.
    ///
    /// # Errors
    /// Fails if the process table cannot be read.
    pub fn adopt_terminations(self: &Arc<Self>, supervisors: &BTreeSet<u32>) -> io::Result<()> {
        if supervisors.is_empty() {
            return Ok(());
        }
        let (table, mut pods) = (ProcessTable::read()?, Vec::new());
        for (name, entry) in lock(&self.processes).iter_mut() {
            if supervisors.contains(&entry.tree.supervisor.pid) && entry.signaled.is_none() {
                let members = entry.tree.members(&table);
                let pids = Vec::from_iter(members.iter().map(|member| member.pid));
                entry.signaled = Some(pids.clone());
                pods.push((name.clone(), pids));
            }
        }
        for (name, pids) in pods {
            pods::delete(&self.store, &name);
            self.state_dir.record_signaled(&name, &pids);
            self.stop(&name);
        }
        Ok(())
    }

    /// Returns the pod's processes that were sent SIGTERM, or `None` if it has not been sent yet.
    fn signaled_pids(&self, name: &Name) -> Option<Vec<u32>> {
        lock(&self.processes).get(name)?.signaled.clone()
    }

    /// Sends SIGTERM to `pids`. They are recorded in memory before they can exit, and on disk
    /// afterward.
    fn send_sigterm(&self, name: &Name, tree: &Arc<ProcessTree>, pids: Vec<u32>) {
        match lock(&self.processes).get_mut(name) {
            Some(entry) if Arc::ptr_eq(&entry.tree, tree) => entry.signaled = Some(pids.clone()),
            _ => return,
        }
        match pids.len() {
            // Without `/proc`, only the process group is known.
            0 => tree.signal_group(Signal::TERM),
            1 => {}
            // Keep the supervisor from killing the other processes when the main one exits.
            _ => tree.signal_supervisor(Signal::TERM),
        }
        // Parents are signaled before their children, so that a script does not go on to its next
        // command.
        for pid in &pids {
            tree::send(*pid, Signal::TERM);
        }
        self.state_dir.record_signaled(name, &pids);
    }

    /// Kills the processes that remain after the main process or the supervisor has exited. Those
    /// that were sent SIGTERM first get the remainder of the pod's grace period.
    pub(super) async fn kill_remaining(self: &Arc<Self>, name: &Name, tree: &Arc<ProcessTree>) {
        if let Some(signaled) = self.signaled_pids(name) {
            let scanned = Arc::clone(tree);
            let members = self.scanner.inspect(move |table| scanned.members(table));
            let mut members = members.await;
            members.retain(|member| signaled.contains(&member.pid));
            while self.is_in_grace_period(name) && members.iter().any(Member::is_alive) {
                sleep(POLL_INTERVAL).await;
                self.rotate_log(name).await;
            }
        }
        self.kill_tree(name, tree).await;
    }

    /// Kills all processes of a running pod, in the background.
    pub(super) fn kill(self: &Arc<Self>, name: &Name) {
        let Some(tree) = self.tree(name) else { return };
        let (node, name) = (Arc::clone(self), name.clone());
        tokio::spawn(async move {
            // A stopped supervisor still adopts orphans, but reports no exit code, which would
            // mean that the program exited by itself.
            tree.signal_supervisor(Signal::STOP);
            node.kill_tree(&name, &tree).await;
        });
    }

    /// Kills the members of `tree` until none is left, because they may fork in the meantime. The
    /// supervisor is killed last, so that it adopts their orphans.
    pub(super) async fn kill_tree(&self, name: &str, tree: &Arc<ProcessTree>) {
        let _kills_group = KillGroupOnDrop(tree);
        let deadline = Instant::now() + KILL_TIMEOUT;
        loop {
            let scanned = Arc::clone(tree);
            let kill = move |table: &ProcessTable| {
                let killed = scanned.signal_members(table, Signal::KILL);
                (killed, scanned.has_supervisor(table))
            };
            match self.scanner.inspect(kill).await {
                (0, false) => return,
                (count, _) if Instant::now() >= deadline => {
                    return tracing::warn!(
                        target: "evenkeel::process::termination",
                        pod = name,
                        count,
                        "killed processes have not exited yet"
                    );
                }
                (0, true) => tree.signal_group(Signal::KILL),
                _ => {}
            }
            sleep(EXIT_POLL_INTERVAL).await;
        }
    }

    /// Returns whether the pod has been deleted and its grace period has not expired.
    fn is_in_grace_period(&self, name: &Name) -> bool {
        self.store.transact(|server| {
            let pod = server.store.pods.get(name);
            let deadline = pod.and_then(|pod| pod.metadata.deletion_timestamp);
            deadline.is_some_and(|deadline| server.timestamp() <= deadline)
        })
    }

    /// Removes the pod's directory. An executor may have left many files there, so use
    /// `block_in_place` where possible to keep the controller running.
    pub(super) fn remove_pod_dir(&self, name: &str) {
        match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
            Ok(RuntimeFlavor::MultiThread) => block_in_place(|| self.state_dir.remove(name)),
            _ => self.state_dir.remove(name),
        }
    }

    /// Reports that the pod's process has exited. `code` is known only to the driver that started
    /// the process; other drivers read it from the exit code file.
    pub(super) fn report_exit(&self, name: &Name, container: &Container, code: Option<i32>) {
        let code = code.or_else(|| self.state_dir.exit_code(name));
        let tail = self.state_dir.logs.tail(name);
        let oom_message = lock(&self.processes)
            .get(name)
            .and_then(|entry| entry.oom_message.clone());
        let oom_message = oom_message.or_else(|| self.state_dir.oom_message(name));
        // If there is an exit code, the process exited by itself before the OOM kill.
        let terminated = match oom_message.filter(|_| code.is_none()) {
            Some(message) => Terminated {
                exit_code: KILLED_EXIT_CODE,
                reason: "OOMKilled".to_owned(),
                message: Some(tail.map_or_else(String::new, |tail| tail + "\n") + &message),
            },
            None => terminated_with(code.unwrap_or(KILLED_EXIT_CODE), tail),
        };
        // The output of a pool's process belongs to its client, which has been streaming it (POOL).
        if container.is_pooled {
            self.discarded.record(name, &self.state_dir.work_dir(name));
        } else if terminated.exit_code != 0 {
            self.state_dir.logs.keep(name);
        }
        self.report_terminated(name, &container.name, terminated);
    }

    pub(super) fn report_terminated(&self, name: &Name, container: &str, terminated: Terminated) {
        self.untrack(name);
        if pods::set_terminated(&self.store, name, container, terminated) {
            self.remove_pod_dir(name);
        }
    }
}

/// Returns the terminated state of a process that was not OOM-killed.
pub(super) fn terminated_with(exit_code: i32, message: Option<String>) -> Terminated {
    let reason = match exit_code {
        0 => "Completed",
        _ => "Error",
    };
    Terminated {
        exit_code,
        reason: reason.to_owned(),
        message,
    }
}

/// Kills the supervisor's process group when dropped, so that a cancelled task never leaves a
/// supervisor stopped. Without `/proc`, this is the only kill.
struct KillGroupOnDrop<'a>(&'a ProcessTree);

impl Drop for KillGroupOnDrop<'_> {
    fn drop(&mut self) {
        self.0.signal_group(Signal::KILL);
    }
}

/// Returns whether the pod's supervisor is running, or any process that was sent SIGTERM and is in
/// its grace period.
pub(super) fn is_still_running(pod: &StoredPod, table: &ProcessTable) -> bool {
    pod.process.is_visible()
        && (pod.process.is_alive() || !remaining_signaled(pod, table).is_empty())
}

/// Returns the processes that were sent SIGTERM and are still running.
pub(super) fn remaining_signaled(pod: &StoredPod, table: &ProcessTable) -> Vec<u32> {
    if pod.deadline.is_none() {
        return Vec::new();
    }
    let members = ProcessTree::of_stored(pod).members(table).into_iter();
    let was_signaled = |pid: &u32| pod.signaled.as_ref().is_none_or(|pids| pids.contains(pid));
    members
        .map(|member| member.pid)
        .filter(was_signaled)
        .collect()
}
