//! What `/proc` says of processes.

use crate::stat::Stat;
use rustix::io::Errno;
use std::{fs, io};

/// All processes of this machine.
pub(super) fn processes() -> impl Iterator<Item = u32> {
    let all = fs::read_dir("/proc").into_iter().flatten().flatten();
    all.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// The group of a process that lives.
pub(super) fn group_of(pid: u32) -> Option<u32> {
    let stat = Stat::of(pid).ok().filter(|stat| stat.is_alive);
    stat.map(|stat| stat.group)
}

/// Who lives of that group.
pub(super) fn members(group: u32) -> Vec<u32> {
    let is_member = |pid: &u32| group_of(*pid) == Some(group);
    processes().filter(is_member).collect()
}

/// Whether that process still lives in that group. One that can't be looked at now, as without open files, is taken to.
pub(super) fn is_running_in_group(pid: u32, group: u32) -> bool {
    match Stat::of(pid) {
        Ok(stat) => stat.is_alive && stat.group == group,
        Err(error) => !is_gone_or_hidden(&error),
    }
}

/// Whether that says that there is no such process, or not to be seen from here.
pub(super) fn is_gone_or_hidden(error: &io::Error) -> bool {
    let hidden = [io::ErrorKind::NotFound, io::ErrorKind::PermissionDenied];
    hidden.contains(&error.kind()) || Errno::from_io_error(error) == Some(Errno::SRCH)
}

/// Those that a process has started, and that live in its group. Some kernels don't list them.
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

/// Whether a process does something about SIGTERM, be it to ignore it.
fn handles_sigterm(pid: u32) -> bool {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let masks = status.lines().filter_map(|line| {
        let mask = line
            .strip_prefix("SigCgt:")
            .or(line.strip_prefix("SigIgn:"))?;
        u64::from_str_radix(mask.trim(), 16).ok()
    });
    // The first signal has the lowest bit.
    masks.fold(0, |all, mask| all | mask) & (1 << 14) != 0
}

/// Whom a program's SIGTERM is for: its main process; and where that one does nothing about it, as a shell that waits for what it has
/// started, also those that it has started. None are known where there is no `/proc`.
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

/// The zombies that this process is to bury as the first one of a container: it has not started them, and they are in no group of
/// its own.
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
