//! The memory limits of processes: what each group of them uses by `/proc`, and the end of those that use too much.
//!
//! What counts is what can't be dropped, as where a kernel keeps such a limit: their own pages and shared ones, not files that
//! are mapped. Where there is no `/proc`, no limit is kept.

use super::procfs::{group_of, processes};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

/// What a process group may use, in bytes.
#[derive(Debug, Default)]
pub(super) struct MemoryLimits {
    /// By the group's number.
    limits: BTreeMap<u32, u64>,
    /// The processes of these groups, as they were found last.
    members: BTreeMap<u32, BTreeSet<u32>>,
    check_count: u32,
    /// Somebody looks, as long as there are any.
    pub is_monitored: bool,
}

/// Who belongs to which group is looked for at every tenth look: that takes reading about all processes of the machine.
const RESCAN_EVERY: u32 = 10;

impl MemoryLimits {
    /// That group has this limit from now on.
    pub fn add(&mut self, group: u32, limit: u64) {
        self.limits.insert(group, limit);
        self.members.insert(group, BTreeSet::from([group]));
        if group_of(group).is_none() {
            // Its first process has ended, and the others are not known yet.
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

    /// The groups that use more than they may, with what they use and their limit.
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
            // Processes that were forked from one another share pages, which each of them has in its count.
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

/// What a process has in memory that is no file, in bytes.
fn resident_bytes(pid: u32) -> Option<u64> {
    sum_kb_fields(&format!("/proc/{pid}/status"), ["RssAnon:", "RssShmem:"])
}

/// The same, where what several processes share is divided by their number.
fn proportional_bytes(pid: u32) -> Option<u64> {
    let path = format!("/proc/{pid}/smaps_rollup");
    sum_kb_fields(&path, ["Pss_Anon:", "Pss_Shmem:"]).or_else(|| resident_bytes(pid))
}

/// The sum of two lines of kilobytes; None where neither is there.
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
        let output = leader.wait_with_output().expect("it has ended").stdout;
        let output = String::from_utf8(output).expect("a number");
        let child: u32 = output.trim().parse().expect("a number");
        assert_eq!((group_of(group), group_of(child)), (None, Some(group)));
        assert!(
            proportional_bytes(child).expect("it has some")
                <= 2 * resident_bytes(child).expect("the same")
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
