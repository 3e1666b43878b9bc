//! Process information from `/proc`.

use crate::stat::Stat;
use rustix::io::Errno;
use std::{fs, io};

/// Returns the PIDs of all visible processes.
pub(super) fn processes() -> impl Iterator<Item = u32> {
    let all = fs::read_dir("/proc").into_iter().flatten().flatten();
    all.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// Returns the process group of a running process.
pub(super) fn group_of(pid: u32) -> Option<u32> {
    let stat = Stat::of(pid).ok().filter(|stat| stat.is_alive);
    stat.map(|stat| stat.group)
}

/// Returns the running members of a process group.
pub(super) fn members(group: u32) -> Vec<u32> {
    let is_member = |pid: &u32| group_of(*pid) == Some(group);
    processes().filter(is_member).collect()
}

/// Returns whether the process is still running in `group`. Assumes that it is if it cannot be
/// inspected right now, for example because no file descriptors are available.
pub(super) fn is_running_in_group(pid: u32, group: u32) -> bool {
    match Stat::of(pid) {
        Ok(stat) => stat.is_alive && stat.group == group,
        Err(error) => !is_gone_or_hidden(&error),
    }
}

/// Returns whether `error` means that the process does not exist or is hidden from this user.
pub(super) fn is_gone_or_hidden(error: &io::Error) -> bool {
    let hidden = [io::ErrorKind::NotFound, io::ErrorKind::PermissionDenied];
    hidden.contains(&error.kind()) || Errno::from_io_error(error) == Some(Errno::SRCH)
}

/// Returns the running children of `pid` in `group`. Scans all processes on kernels that do not
/// list children.
fn children(pid: u32, group: u32) -> Vec<u32> {
    let threads = fs::read_dir(format!("/proc/{pid}/task"));
    let listed = threads.into_iter().flatten().flatten().map(|thread| {
        let children = fs::read_to_string(thread.path().join("children")).ok()?;
        Some(
            children
                .split_whitespace()
                .filter_map(|pid| pid.parse().ok())
                .collect(),
        )
    });
    let listed: Option<Vec<Vec<u32>>> = listed.collect();
    let all = listed.map_or_else(|| processes().collect(), |lists| lists.concat());
    let is_child = |it: &u32| {
        Stat::of(*it).is_ok_and(|it| it.parent == pid && it.group == group && it.is_alive)
    };
    all.into_iter().filter(is_child).collect()
}

/// Returns whether the process catches or ignores SIGTERM.
fn handles_sigterm(pid: u32) -> bool {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let masks = status.lines().filter_map(|line| {
        let mask = line
            .strip_prefix("SigCgt:")
            .or(line.strip_prefix("SigIgn:"))?;
        u64::from_str_radix(mask.trim(), 16).ok()
    });
    // Signal 1 is bit 0, so SIGTERM (15) is bit 14.
    masks.fold(0, |all, mask| all | mask) & (1 << 14) != 0
}

/// Returns the processes that should receive SIGTERM: the main process and, recursively, the
/// children of any that do not handle it, such as a shell waiting for a command. Returns an empty
/// list without `/proc`.
pub(super) fn sigterm_targets(supervisor_pid: u32) -> Vec<u32> {
    let mut targets = children(supervisor_pid, supervisor_pid);
    let mut next = 0;
    while let Some(pid) = targets.get(next).copied() {
        if !handles_sigterm(pid) {
            targets.extend(children(pid, supervisor_pid));
        }
        next += 1;
    }
    targets
}

/// Returns the zombies that this process must reap as PID 1 of a container: its exited children
/// outside its own process group.
pub(super) fn orphaned_zombies() -> Vec<u32> {
    let own_pid = std::process::id();
    let own_group = group_of(own_pid);
    let is_orphaned_zombie = |pid: &u32| {
        let stat = Stat::of(*pid);
        stat.is_ok_and(|stat| {
            !stat.is_alive && stat.parent == own_pid && Some(stat.group) != own_group
        })
    };
    processes().filter(is_orphaned_zombie).collect()
}
