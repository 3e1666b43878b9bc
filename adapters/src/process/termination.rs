//! How the node ends processes: their programs are asked to, and have their pod's grace.

use super::{
    node::{Node, POLL_INTERVAL},
    pods, procfs,
    state_dir::{Process, StoredPod},
};
use crate::{api::pod::Terminated, lock::lock, shell::process_start};
use evenkeel_core::Name;
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use std::{sync::Arc, time::Duration};
use tokio::{
    runtime::{Handle, RuntimeFlavor},
    task::{block_in_place, spawn_blocking},
    time::sleep,
};

/// The exit code of who was killed: 128 and the signal's number.
const KILLED_EXIT_CODE: i32 = 137;

impl Node {
    /// The pod is to go: its program is asked to end, and after the pod's grace all that it has started is killed.
    pub fn stop(self: &Arc<Self>, name: &Name) {
        let Ok(pod) = self
            .store
            .world(|world| world.api(super::node::NODE).get(name))
        else {
            // It had ended, never begun, or has no grace.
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
            // Another pod may have the name by then.
            if node.process(&name).as_ref() == Some(&process) {
                node.signal(&name, Signal::KILL);
            }
        });
    }

    /// Which processes of that pod were asked to end.
    fn signaled_pids(&self, name: &Name) -> Option<Vec<u32>> {
        lock(&self.processes).get(name)?.signaled.clone()
    }

    /// Asks these to end. It is known before they do, and written down after.
    fn send_sigterm(&self, name: &Name, process: &Process, pids: Vec<u32>) {
        match lock(&self.processes).get_mut(name) {
            Some(entry) if entry.process == *process => entry.signaled = Some(pids.clone()),
            _ => return,
        }
        // The overseer lets others be, where there are any. Who has started them comes before them: it is not to go on with the
        // next one.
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

    /// The overseer has ended. Whoever else is in its group goes too; but those who were asked to end have the grace of their pod.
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

    /// Whether that pod is deleted, and has time left.
    fn is_in_grace_period(&self, name: &Name) -> bool {
        self.store.world(|world| {
            let now = world.wall_second();
            let pod = world.api(super::node::NODE).get(name);
            let deadline = pod.ok().and_then(|pod| pod.metadata.deletion_timestamp);
            deadline.is_some_and(|deadline| now <= deadline)
        })
    }

    /// Where the overseer has ended, what it stood over may still be there: as long as it is, no other process has that
    /// number. One that has it is a stranger, and of ours nobody is left.
    pub(super) fn kill_leftovers(&self, name: &Name, process: &Process) {
        if !process.is_alive() && process_start(process.pid).is_none() {
            self.signal(name, Signal::KILL);
        }
    }

    pub(super) fn signal(&self, name: &Name, signal: Signal) {
        if let Some(group) = self.process(name).and_then(|entry| to_pid(entry.pid)) {
            // Where nobody is left of it, nobody needs to hear it.
            let _ = kill_process_group(group, signal);
        }
    }

    /// What an executor left in a folder of its own may be a lot: the controller goes on meanwhile, where it can.
    pub(super) fn remove_pod_dir(&self, name: &str) {
        match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
            Ok(RuntimeFlavor::MultiThread) => block_in_place(|| self.state_dir.remove(name)),
            _ => self.state_dir.remove(name),
        }
    }

    /// Its process has ended with that code, if anybody knows it: the driver that started it hears it, and others read it.
    pub(super) fn report_exit(&self, name: &Name, container: &str, code: Option<i32>) {
        let code = code.or_else(|| self.state_dir.exit_code(name));
        let tail = self.state_dir.logs.tail(name);
        let oom_message = lock(&self.processes)
            .get(name)
            .and_then(|entry| entry.oom_message.clone());
        let oom_message = oom_message.or_else(|| self.state_dir.oom_message(name));
        // One that has ended by itself meanwhile was not killed.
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

/// The end of a process that nobody killed for its memory.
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

/// Whether anything of a pod still runs: its overseer, or others that were asked to end, and have their grace.
pub(super) fn is_still_running(pod: &StoredPod) -> bool {
    pod.process.is_alive() || !remaining_signaled(pod).is_empty()
}

/// Who lives of those that were asked to end.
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
