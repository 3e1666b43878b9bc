//! Identifies this machine and its processes, for lease holders and the process cluster.

use crate::util::proc_stat::Stat;
use std::{fs, sync::OnceLock};

fn read_trimmed(path: &str) -> Option<String> {
    let text = fs::read_to_string(path).ok()?;
    Some(text.trim().to_owned())
}

/// Returns a placeholder for an id that cannot be read, such as the boot id under systemd's
/// `ProcSubset=pid`. It is constant within this run of the program, and differs from that of any
/// other run.
fn unique_fallback_id() -> String {
    static ID: OnceLock<String> = OnceLock::new();
    let id = ID.get_or_init(|| {
        let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
        let now = now.map_or(0, |since| since.as_nanos());
        format!("{}-{now}", std::process::id())
    });
    id.clone()
}

/// Returns the name of this machine.
pub fn hostname() -> String {
    read_trimmed("/proc/sys/kernel/hostname").unwrap_or_else(|| "localhost".to_owned())
}

/// Returns the kernel's boot id, which is independent of the host name.
pub fn boot_id() -> String {
    read_trimmed("/proc/sys/kernel/random/boot_id").unwrap_or_else(unique_fallback_id)
}

/// Returns the id of this process's PID namespace. The kernel reuses the id only after all
/// processes in the namespace have exited.
pub fn pid_namespace() -> String {
    let link = fs::read_link("/proc/self/ns/pid").ok();
    let number = link.as_deref().and_then(|link| {
        let link = link.to_str()?;
        Some(link.strip_prefix("pid:[")?.strip_suffix(']')?.to_owned())
    });
    let number = number.filter(|_| is_own_procfs());
    number.unwrap_or_else(unique_fallback_id)
}

/// Returns whether `/proc` belongs to this process's PID namespace. In a new namespace, it may
/// still be the parent's mount.
pub fn is_own_procfs() -> bool {
    let self_pid = fs::read_link("/proc/self").ok();
    self_pid.is_some_and(|identity| identity.as_os_str() == std::process::id().to_string().as_str())
}

/// Returns an id for this machine that is valid until the next reboot.
pub fn host_and_boot() -> String {
    format!("{}:{}", hostname(), boot_id()).replace(['/', ' '], "_")
}

/// Returns an id that the processes of one machine share, unless they are in different containers.
/// Other machines cannot guess it.
pub fn process_space() -> String {
    format!("{}:{}", boot_id(), pid_namespace())
}

/// Returns whether the process with this PID and start time has exited.
pub fn is_gone(pid: u32, start: &str) -> bool {
    match Stat::of(pid).ok() {
        Some(stat) => !stat.is_alive || stat.start != start,
        // The process may exist but be hidden, as other users' processes are with `hidepid`.
        None => !pid_exists(pid),
    }
}

/// Returns whether any process has this PID.
#[cfg(unix)]
fn pid_exists(pid: u32) -> bool {
    use nix::{errno::Errno, sys::signal::kill, unistd::Pid};
    // Zero stands for the caller's process group.
    let pid = i32::try_from(pid).ok().filter(|pid| *pid != 0);
    pid.is_some_and(|pid| kill(Pid::from_raw(pid), None) != Err(Errno::ESRCH))
}

/// Assumes that the process exists, because this platform cannot check.
#[cfg(not(unix))]
fn pid_exists(_: u32) -> bool {
    true
}

/// Returns a process's start time in clock ticks since boot, or `None` if it is not running.
pub fn process_start(pid: u32) -> Option<String> {
    Stat::of(pid)
        .ok()
        .filter(|stat| stat.is_alive)
        .map(|stat| stat.start)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn zombie_is_dead_although_its_pid_exists() {
        let mut child = std::process::Command::new("true")
            .spawn()
            .expect("child spawns");
        let pid = child.id();
        while Stat::of(pid).ok().is_some_and(|stat| stat.is_alive) {
            std::thread::yield_now();
        }
        let start = Stat::of(pid).expect("the child has not been reaped").start;
        assert!(is_gone(pid, &start));
        assert!(pid_exists(pid) && !pid_exists(4_194_305));
        child.wait().expect("child exits");
    }
}
