//! Terminates a pod's processes: SIGTERM first, then SIGKILL after the pod's grace period.

use super::{
    node::{Node, POLL_INTERVAL},
    pods, procfs,
    state_dir::{Process, StoredPod},
};
use crate::{api::pod::Terminated, host::process_start, lock::lock};
use evenkeel_core::Name;
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use std::{sync::Arc, time::Duration};
use tokio::{
    runtime::{Handle, RuntimeFlavor},
    task::{block_in_place, spawn_blocking},
    time::sleep,
};

/// The exit code of a process killed by SIGKILL: 128 plus the signal number.
const KILLED_EXIT_CODE: i32 = 137;

impl Node {
    /// Terminates a deleted pod. Sends SIGTERM to its program, and kills its whole process group
    /// after the grace period.
    pub fn stop(self: &Arc<Self>, name: &Name) {
        let Some(pod) = pods::get(&self.store, name) else {
            // The pod is already gone from the store, because it had exited, had never started, or
            // had no grace period.
            self.signal(name, Signal::KILL);
            return self.remove_pod_dir(name);
        };
        let grace = pod.metadata.deletion_grace_period_seconds.unwrap_or(0);
        let grace = Duration::from_secs(grace.unsigned_abs());
        let Some(process) = self.process(name) else {
            return;
        };
        self.state_dir.record_deadline(name, grace);
        let (node, name) = (Arc::clone(self), name.clone());
        tokio::spawn(async move {
            if node.signaled_pids(&name).is_none() {
                let supervisor = process.pid;
                let pids = spawn_blocking(move || procfs::sigterm_targets(supervisor)).await;
                node.send_sigterm(&name, &process, pids.unwrap_or_default());
            }
            sleep(grace).await;
            // The name may belong to a different pod by now.
            if node.process(&name).as_ref() == Some(&process) {
                node.signal(&name, Signal::KILL);
            }
        });
    }

    /// Returns the pod's processes that were sent SIGTERM, or `None` if it has not been sent yet.
    fn signaled_pids(&self, name: &Name) -> Option<Vec<u32>> {
        lock(&self.processes).get(name)?.signaled.clone()
    }

    /// Sends SIGTERM to `pids`. They are recorded in memory before they can exit, and on disk
    /// afterward.
    fn send_sigterm(&self, name: &Name, process: &Process, pids: Vec<u32>) {
        match lock(&self.processes).get_mut(name) {
            Some(entry) if entry.process == *process => entry.signaled = Some(pids.clone()),
            _ => return,
        }
        // If there are several processes, signal the supervisor too, so that it does not kill the
        // others when the main one exits. Parents are signaled before their children, so that a
        // script does not go on to its next command.
        let supervisor = (pids.len() > 1).then_some(process.pid);
        for pid in supervisor
            .iter()
            .chain(&pids)
            .filter_map(|pid| to_pid(*pid))
        {
            let _ = kill_process(pid, Signal::TERM);
        }
        if pids.is_empty() {
            self.signal(name, Signal::TERM);
        }
        self.state_dir.record_signaled(name, &pids);
    }

    /// Handles the supervisor's exit: kills the rest of its process group and reports the exit.
    /// Processes that were sent SIGTERM first get the remainder of the pod's grace period.
    pub(super) async fn on_supervisor_exit(
        self: &Arc<Self>,
        name: &Name,
        process: &Process,
        container: &str,
        code: Option<i32>,
    ) {
        let mut signaled = self.signaled_pids(name).unwrap_or_default();
        while self.is_in_grace_period(name) {
            signaled.retain(|pid| procfs::is_running_in_group(*pid, process.pid));
            if signaled.is_empty() {
                break;
            }
            sleep(POLL_INTERVAL).await;
            self.rotate_log(name).await;
        }
        self.kill_leftovers(name, process);
        self.report_exit(name, container, code);
    }

    /// Returns whether the pod has been deleted and its grace period has not expired.
    fn is_in_grace_period(&self, name: &Name) -> bool {
        self.store.transact(|server| {
            let pod = server.store.pods.get(name);
            let deadline = pod.and_then(|pod| pod.metadata.deletion_timestamp);
            deadline.is_some_and(|deadline| server.timestamp() <= deadline)
        })
    }

    /// Kills any processes left in the group after the supervisor has exited. The kernel does not
    /// reuse the supervisor's PID while the group has members. So if another process has that PID,
    /// the group is empty and must not be signaled.
    pub(super) fn kill_leftovers(&self, name: &Name, process: &Process) {
        if !process.is_alive() && process_start(process.pid).is_none() {
            self.signal(name, Signal::KILL);
        }
    }

    pub(super) fn signal(&self, name: &Name, signal: Signal) {
        if let Some(group) = self.process(name).and_then(|entry| to_pid(entry.pid)) {
            // This fails if the group is already empty, which is harmless.
            let _ = kill_process_group(group, signal);
        }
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
    pub(super) fn report_exit(&self, name: &Name, container: &str, code: Option<i32>) {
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
        self.report_terminated(name, container, terminated);
    }

    pub(super) fn report_terminated(&self, name: &Name, container: &str, terminated: Terminated) {
        if let Some(entry) = lock(&self.processes).remove(name) {
            lock(&self.limits).remove(entry.process.pid);
        }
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

pub(super) fn to_pid(pid: u32) -> Option<Pid> {
    i32::try_from(pid).ok().and_then(Pid::from_raw)
}

/// Returns whether the pod's supervisor is running, or any process that was sent SIGTERM and is in
/// its grace period.
pub(super) fn is_still_running(pod: &StoredPod) -> bool {
    pod.process.is_alive() || !remaining_signaled(pod).is_empty()
}

/// Returns the processes that were sent SIGTERM and are still running.
pub(super) fn remaining_signaled(pod: &StoredPod) -> Vec<u32> {
    let supervisor = pod.process.pid;
    let is_pid_reused = !pod.process.is_alive() && process_start(supervisor).is_some();
    if pod.deadline.is_none() || is_pid_reused {
        return Vec::new();
    }
    let mut signaled = pod
        .signaled
        .clone()
        .unwrap_or_else(|| procfs::members(supervisor));
    signaled.retain(|pid| procfs::is_running_in_group(*pid, supervisor));
    signaled
}
