//! LIVE-1: who holds a lease, `MACHINE/<pid>/<process start>`, and whether that one is dead.
//!
//! A machine is `<host>:<boot id>:<process namespace>`, and in a pod `pod=<its UID>:…`. Of a process in another namespace
//! nothing can be known: containers of one host share its boot and may share its name, and each counts its processes anew.

use crate::stat::Stat;
use std::{
    fmt, fs,
    sync::atomic::{AtomicU32, Ordering},
};

/// A holder of leases. Each is one of a kind, also within a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    machine: String,
    /// Where the process ids are counted that ours is one of; None: it is of no process.
    counted_in: Option<String>,
    pid: u32,
    start: String,
}

/// Controllers of this process so far.
static INSTANCES: AtomicU32 = AtomicU32::new(0);

impl Identity {
    /// A new identity of this process. `pod_uid`: of the pod that we run in, where there is one; it is told to people.
    #[must_use]
    pub fn of_this_process(pod_uid: Option<&str>) -> Self {
        let pid = std::process::id();
        let instance = INSTANCES.fetch_add(1, Ordering::Relaxed);
        let start = process_start(pid).unwrap_or_else(|| "unknown".to_owned());
        let name = pod_uid.map_or_else(host, |uid| format!("{POD}{uid}"));
        let counted_in = format!("{}:{}", boot(), process_namespace());
        Self {
            machine: format!("{name}:{counted_in}").replace(['/', ' '], "_"),
            counted_in: Some(counted_in),
            pid,
            start: format!("{start}.{instance}"),
        }
    }

    /// An identity of no process: for simulations, where the same must come out each time. Its lives follow each other: one
    /// knows that those before it are dead.
    #[must_use]
    pub fn made_up(name: &str, life: u32) -> Self {
        Self {
            machine: name.replace('/', "_"),
            counted_in: None,
            pid: life,
            start: "0.0".to_owned(),
        }
    }

    /// Whether the holder of that name is known to be dead: its process would be seen from here, and is gone.
    #[must_use]
    pub fn knows_dead(&self, holder: &str) -> bool {
        let Some((machine, pid, start)) = parts(holder) else {
            return false;
        };
        let Ok(pid) = pid.parse() else {
            return false;
        };
        let Some(counted_in) = &self.counted_in else {
            return machine == self.machine && pid != self.pid;
        };
        let start = start.split_once('.').map_or(start, |(start, _)| start);
        // A machine may have got another name since.
        counts_in(machine) == Some(counted_in) && is_gone(pid, start)
    }

    /// The holder of that name, in words for people.
    pub(in crate::shell) fn says_who(&self, holder: &str) -> String {
        let Some((machine, pid, _)) = parts(holder) else {
            return format!("the holder {holder}");
        };
        let (name, _) = machine.split_once(':').unwrap_or((machine, ""));
        let ours = self.counted_in.as_deref();
        if ours.is_some() && counts_in(machine) == ours {
            return format!("process {pid} of this machine");
        }
        match name.strip_prefix(POD) {
            Some(uid) => format!("the driver in the pod with UID {uid}"),
            // Version 0.1 wrote a pod's UID and nothing else.
            None if name == machine => format!("the driver in the pod with UID {name}"),
            None => format!("process {pid} on {name}"),
        }
    }
}

/// What a machine that is a pod begins with.
const POD: &str = "pod=";

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.machine, self.pid, self.start)
    }
}

fn parts(holder: &str) -> Option<(&str, &str, &str)> {
    let mut parts = holder.split('/');
    let all = (parts.next()?, parts.next()?, parts.next()?);
    parts.next().is_none().then_some(all)
}

/// Boot and process namespace of a machine; None where it does not say both, as `<host>:<boot id>`.
fn counts_in(machine: &str) -> Option<&str> {
    let mut colons = machine.rmatch_indices(':');
    let (_, (before_boot, _)) = (colons.next()?, colons.next()?);
    Some(&machine[before_boot + 1..])
}

fn read(path: &str) -> Option<String> {
    let text = fs::read_to_string(path).ok()?;
    Some(text.trim().to_owned())
}

/// Where something can't be told, nothing of another start of this program may match it.
fn nothing_else() -> String {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    let now = now.map_or(0, |since| since.as_nanos());
    format!("{}-{now}", std::process::id())
}

fn host() -> String {
    read("/proc/sys/kernel/hostname").unwrap_or_else(|| "localhost".to_owned())
}

/// This start of the machine's kernel, whatever the machine is called.
pub(crate) fn boot() -> String {
    read("/proc/sys/kernel/random/boot_id").unwrap_or_else(nothing_else)
}

/// In which namespace this process has its number. The kernel gives a namespace's own number to another one only when no process
/// is left in it.
pub(crate) fn process_namespace() -> String {
    let link = fs::read_link("/proc/self/ns/pid").ok();
    let number = link.as_deref().and_then(|link| {
        let link = link.to_str()?;
        Some(link.strip_prefix("pid:[")?.strip_suffix(']')?.to_owned())
    });
    let number = number.filter(|_| sees_itself());
    number.unwrap_or_else(nothing_else)
}

/// Whether `/proc` is of our own process namespace: in a new one it may still be that of the one before.
fn sees_itself() -> bool {
    let me = fs::read_link("/proc/self").ok();
    me.is_some_and(|me| me.as_os_str() == std::process::id().to_string().as_str())
}

/// This machine, until it is started anew.
#[cfg(any(feature = "kube", feature = "process"))]
pub(crate) fn host_and_boot() -> String {
    format!("{}:{}", host(), boot()).replace(['/', ' '], "_")
}

/// Whether the process that had that number, and was started then, is there no more.
pub(crate) fn is_gone(pid: u32, start: &str) -> bool {
    match Stat::of(pid).ok() {
        Some(seen) => !seen.is_alive || seen.start != start,
        // It may be there and hidden from us, as other users' processes are with `hidepid`.
        None => !is_there(pid),
    }
}

/// Whether some process has that number.
#[cfg(unix)]
fn is_there(pid: u32) -> bool {
    let pid = i32::try_from(pid).ok();
    let pid = pid.and_then(rustix::process::Pid::from_raw);
    pid.is_some_and(|pid| rustix::process::test_kill_process(pid) != Err(rustix::io::Errno::SRCH))
}

/// Not known here.
#[cfg(not(unix))]
fn is_there(_: u32) -> bool {
    true
}

/// When a process started, in the kernel's ticks since boot; None where there is no such process.
pub(crate) fn process_start(pid: u32) -> Option<String> {
    Stat::of(pid)
        .ok()
        .filter(|seen| seen.is_alive)
        .map(|seen| seen.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_living_are_not_dead() {
        let me = Identity::of_this_process(None);
        let other = Identity::of_this_process(None);
        assert_ne!(me, other);
        assert!(
            !me.knows_dead(&other.to_string()),
            "it is of this very process"
        );
    }

    #[test]
    fn a_process_that_is_gone_is_dead() {
        let me = Identity::of_this_process(None);
        let mut child = std::process::Command::new("true").spawn().expect("runs");
        let pid = child.id();
        child.wait().expect("ends");
        let dead = Identity { pid, ..me.clone() };
        assert!(me.knows_dead(&dead.to_string()));
        let reused = Identity {
            start: "1.0".to_owned(),
            ..me.clone()
        };
        assert!(
            me.knows_dead(&reused.to_string()),
            "the pid is another process's by now"
        );
    }

    /// As `me` is called in another place.
    fn elsewhere(me: &Identity, from: &str, to: &str) -> String {
        let machine = me.machine.replacen(from, to, 1);
        assert_ne!(machine, me.machine);
        format!("{machine}/4194305/77.0")
    }

    #[test]
    fn of_another_place_nothing_is_known() {
        let me = Identity::of_this_process(None);
        let gone = format!("{}/4194305/77.0", me.machine);
        assert!(me.knows_dead(&gone), "no process has that number");
        let another_container = elsewhere(&me, &process_namespace(), "4026530000");
        let another_boot = elsewhere(&me, &boot(), "another");
        let of_version_0_1 = elsewhere(&me, &format!(":{}", process_namespace()), "");
        for holder in [another_container, another_boot, of_version_0_1] {
            assert!(!me.knows_dead(&holder), "{holder}");
        }
        for holder in ["other:boot/1/2.0", "uid/1/2.0", "", "nonsense", "a/b/c/d"] {
            assert!(!me.knows_dead(holder), "{holder}");
        }
    }

    #[test]
    fn a_machine_of_another_name_is_the_same() {
        let me = Identity::of_this_process(None);
        assert!(me.knows_dead(&elsewhere(&me, &host(), "renamed")));
        assert!(me.knows_dead(&elsewhere(&me, &host(), "pod=0b1c-77")));
    }

    #[test]
    fn a_zombie_is_dead_and_who_is_hidden_is_not() {
        let mut child = std::process::Command::new("true").spawn().expect("runs");
        let pid = child.id();
        while Stat::of(pid).ok().is_some_and(|seen| seen.is_alive) {
            std::thread::yield_now();
        }
        let start = Stat::of(pid).expect("nobody has waited for it").start;
        assert!(is_gone(pid, &start));
        assert!(is_there(pid) && !is_there(4_194_305));
        child.wait().expect("ends");
    }

    #[test]
    fn a_holder_is_named_so_that_it_can_be_found() {
        let me = Identity::of_this_process(None);
        let here = format!("process {} of this machine", std::process::id());
        assert_eq!(me.says_who(&me.to_string()), here);
        assert_eq!(me.says_who("other:boot/7/2.0"), "process 7 on other");
        assert_eq!(me.says_who("other:boot:4026/7/2.0"), "process 7 on other");
        let pod = "the driver in the pod with UID 0b1c-77";
        assert_eq!(me.says_who("pod=0b1c-77:boot:4026/1/2.0"), pod);
        assert_eq!(me.says_who("0b1c-77/1/2.0"), pod);
        assert_eq!(me.says_who("somebody"), "the holder somebody");
    }

    #[test]
    fn made_up_lives_follow_each_other() {
        let me = Identity::made_up("driver-1", 2);
        assert!(me.knows_dead("driver-1/1/0.0"));
        assert!(!me.knows_dead("driver-2/1/0.0") && !me.knows_dead(&me.to_string()));
    }
}
