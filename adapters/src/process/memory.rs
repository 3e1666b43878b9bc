//! Checks the memory use of process groups against their limits, using `/proc`.
//!
//! As with a cgroup limit, only memory that cannot be reclaimed counts: anonymous and shared pages,
//! but not mapped files. Limits are not enforced on systems without `/proc`.

use super::procfs::{group_of, processes};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

/// The memory limits of process groups.
#[derive(Debug, Default)]
pub(super) struct MemoryLimits {
    /// The limit in bytes, by process group id.
    limits: BTreeMap<u32, u64>,
    /// The members of each group as of the last scan.
    members: BTreeMap<u32, BTreeSet<u32>>,
    check_count: u32,
    /// Whether the monitoring task is running. It exits when no limits remain.
    pub is_monitored: bool,
}

/// Group membership is rescanned only once in this many checks, because a scan reads every process
/// on the machine.
const RESCAN_EVERY: u32 = 10;

impl MemoryLimits {
    /// Sets the limit of a process group.
    pub fn add(&mut self, group: u32, limit: u64) {
        self.limits.insert(group, limit);
        self.members.insert(group, BTreeSet::from([group]));
        if group_of(group).is_none() {
            // The group leader has exited and the other members are unknown, so rescan on the next
            // check.
            self.check_count = 0;
        }
    }

    pub fn remove(&mut self, group: u32) {
        self.limits.remove(&group);
        self.members.remove(&group);
    }

    pub fn is_empty(&self) -> bool {
        self.limits.is_empty()
    }

    /// Returns the groups that exceed their limit, as (group id, bytes used, limit).
    pub fn find_exceeded(&mut self) -> Vec<(u32, u64, u64)> {
        if self.check_count.is_multiple_of(RESCAN_EVERY) {
            self.rescan_members();
        }
        self.check_count = self.check_count.wrapping_add(1);
        let members = &self.members;
        let exceeded = self.limits.iter().filter_map(|(group, limit)| {
            let members = members.get(group)?;
            let sum: u64 = members.iter().filter_map(|pid| resident_bytes(*pid)).sum();
            if sum <= *limit {
                return None;
            }
            // Forked processes share pages, which the RSS sum counts several times. Recheck with
            // the proportional set size.
            let used = match members.len() {
                1 => sum,
                _ => members
                    .iter()
                    .filter_map(|pid| proportional_bytes(*pid))
                    .sum(),
            };
            (used > *limit).then_some((*group, used, *limit))
        });
        exceeded.collect()
    }

    fn rescan_members(&mut self) {
        for members in self.members.values_mut() {
            members.clear();
        }
        for pid in processes() {
            if let Some(members) = group_of(pid).and_then(|group| self.members.get_mut(&group)) {
                members.insert(pid);
            }
        }
    }
}

/// Returns a process's resident anonymous and shared memory, in bytes.
fn resident_bytes(pid: u32) -> Option<u64> {
    sum_kb_fields(&format!("/proc/{pid}/status"), ["RssAnon:", "RssShmem:"])
}

/// Like `resident_bytes`, but divides each shared page among the processes that share it (PSS).
fn proportional_bytes(pid: u32) -> Option<u64> {
    let path = format!("/proc/{pid}/smaps_rollup");
    sum_kb_fields(&path, ["Pss_Anon:", "Pss_Shmem:"]).or_else(|| resident_bytes(pid))
}

/// Returns the sum, in bytes, of two `kB` fields of a `/proc` file, or `None` if neither is
/// present.
fn sum_kb_fields(path: &str, names: [&str; 2]) -> Option<u64> {
    let text = fs::read_to_string(path).ok()?;
    let amounts = text.lines().filter_map(|line| {
        let (name, amount) = line.split_once(char::is_whitespace)?;
        let amount = amount.trim().strip_suffix(" kB")?;
        names.contains(&name).then(|| amount.parse::<u64>().ok())?
    });
    let amounts: Vec<_> = amounts.collect();
    (!amounts.is_empty()).then(|| amounts.iter().sum::<u64>() << 10)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use rustix::process::{Pid, Signal, kill_process};
    use std::{
        os::unix::process::CommandExt,
        process::{Command, Stdio},
    };

    #[test]
    fn exceeded_limit_is_detected_after_the_group_leader_exits() {
        let mut leader = Command::new("sh");
        leader.args(["-c", "sleep 60 >/dev/null & echo $!"]);
        let leader = leader.process_group(0).stdout(Stdio::piped()).spawn();
        let leader = leader.expect("started");
        let group = leader.id();
        let output = leader.wait_with_output().expect("shell exits").stdout;
        let output = String::from_utf8(output).expect("a number");
        let child: u32 = output.trim().parse().expect("a number");
        assert_eq!((group_of(group), group_of(child)), (None, Some(group)));
        assert!(
            proportional_bytes(child).expect("PSS is readable")
                <= 2 * resident_bytes(child).expect("RSS is readable")
        );
        let mut limits = MemoryLimits::default();
        limits.add(group, 1 << 50);
        assert!(limits.find_exceeded().is_empty());
        limits.add(group, 4096);
        let exceeded = limits.find_exceeded();
        assert!(
            matches!(exceeded[..], [(found, used, 4096)] if found == group && used > 4096),
            "{exceeded:?}"
        );
        limits.remove(group);
        assert!(limits.is_empty() && limits.find_exceeded().is_empty());
        let child = i32::try_from(child).ok().and_then(Pid::from_raw);
        kill_process(child.expect("a process"), Signal::KILL).expect("killed");
    }
}
