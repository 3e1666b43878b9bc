//! Reads a process's resource usage from Linux's /proc.

use std::fs::{read_dir, read_to_string};

/// CPU time and memory of a process.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Usage {
    /// CPU seconds of all threads, including system time.
    pub cpu: f64,
    /// Peak resident memory in bytes. Linux keeps per-CPU counters and sums them periodically, so
    /// the value may be a few MiB too low on machines with many CPUs.
    pub peak: u64,
    /// Current resident memory in bytes, with the same imprecision as `peak`.
    pub resident: u64,
    /// Number of open file descriptors, including sockets.
    pub files: usize,
}

impl Usage {
    /// Returns the usage of process `pid`, or `None` if it has exited or this is not Linux.
    #[must_use]
    pub fn of(pid: u32) -> Option<Self> {
        let status = read_to_string(format!("/proc/{pid}/status")).ok()?;
        let bytes = |name: &str| {
            let value = status.lines().find_map(|line| line.strip_prefix(name))?;
            let kib: u64 = value.trim().strip_suffix("kB")?.trim().parse().ok()?;
            Some(kib * 1024)
        };
        Some(Self {
            cpu: cpu_seconds(pid, 14)?,
            peak: bytes("VmHWM:")?,
            resident: bytes("VmRSS:")?,
            files: read_dir(format!("/proc/{pid}/fd")).ok()?.count(),
        })
    }
}

/// Returns the sum of a user time and the system time after it. `field` is its number in
/// proc_pid_stat(5).
#[allow(clippy::cast_precision_loss, reason = "hours in hundredths of seconds")]
fn cpu_seconds(pid: u32, field: usize) -> Option<f64> {
    let stat = read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The command name is in parentheses and may contain any character. The fields from the third
    // onward follow it.
    let (_, fields) = stat.rsplit_once(')')?;
    let mut times = fields.split_whitespace().skip(field - 3);
    let mut ticks = || times.next()?.parse::<u64>().ok();
    Some((ticks()? + ticks()?) as f64 / rustix::param::clock_ticks_per_second() as f64)
}

/// Returns the CPU seconds of the children that this process has waited for.
///
/// # Panics
/// Panics if this is not Linux.
#[must_use]
pub fn children_cpu() -> f64 {
    cpu_seconds(std::process::id(), 16).expect("/proc is readable")
}

/// Returns the oldest child of process `pid` that is still running.
pub(crate) fn first_child(pid: u32) -> Option<u32> {
    let children = read_to_string(format!("/proc/{pid}/task/{pid}/children")).ok()?;
    children.split_whitespace().next()?.parse().ok()
}
