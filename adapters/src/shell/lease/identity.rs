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
    pid_scope: Option<String>,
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
        let name = pod_uid.map_or_else(hostname, |uid| format!("{POD_PREFIX}{uid}"));
        let pid_scope = format!("{}:{}", boot_id(), pid_namespace());
        Self {
            machine: format!("{name}:{pid_scope}").replace(['/', ' '], "_"),
            pid_scope: Some(pid_scope),
            pid,
            start: format!("{start}.{instance}"),
        }
    }

    /// An identity of no process: for simulations, where the same must come out each time. Its lives follow each other: one
    /// knows that those before it are dead.
    #[must_use]
    pub fn made_up(name: &str, incarnation: u32) -> Self {
        Self {
            machine: name.replace('/', "_"),
            pid_scope: None,
            pid: incarnation,
            start: "0.0".to_owned(),
        }
    }

    /// Whether the holder of that name is known to be dead: its process would be seen from here, and is gone.
    #[must_use]
    pub fn knows_dead(&self, holder: &str) -> bool {
        let Some((machine, pid, start)) = split_holder(holder) else {
            return false;
        };
        let Ok(pid) = pid.parse() else {
            return false;
        };
        let Some(pid_scope) = &self.pid_scope else {
            return machine == self.machine && pid != self.pid;
        };
        let start = start.split_once('.').map_or(start, |(start, _)| start);
        // A machine may have got another name since.
        pid_scope_of(machine) == Some(pid_scope) && is_gone(pid, start)
    }

    /// The holder of that name, in words for people.
    pub(in crate::shell) fn describe_holder(&self, holder: &str) -> String {
        let Some((machine, pid, _)) = split_holder(holder) else {
            return format!("the holder {holder}");
        };
        let (name, _) = machine.split_once(':').unwrap_or((machine, ""));
        let ours = self.pid_scope.as_deref();
        if ours.is_some() && pid_scope_of(machine) == ours {
            return format!("process {pid} of this machine");
        }
        match name.strip_prefix(POD_PREFIX) {
            Some(uid) => format!("the driver in the pod with UID {uid}"),
            // Version 0.1 wrote a pod's UID and nothing else.
            None if name == machine => format!("the driver in the pod with UID {name}"),
            None => format!("process {pid} on {name}"),
        }
    }
}

/// What a machine that is a pod begins with.
const POD_PREFIX: &str = "pod=";

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.machine, self.pid, self.start)
    }
}

fn split_holder(holder: &str) -> Option<(&str, &str, &str)> {
    let mut parts = holder.split('/');
    let all = (parts.next()?, parts.next()?, parts.next()?);
    parts.next().is_none().then_some(all)
}

/// Boot and process namespace of a machine; None where it does not say both, as `<host>:<boot id>`.
fn pid_scope_of(machine: &str) -> Option<&str> {
    let mut colons = machine.rmatch_indices(':');
    let (_, (before_boot, _)) = (colons.next()?, colons.next()?);
    Some(&machine[before_boot + 1..])
}

fn read_trimmed(path: &str) -> Option<String> {
    let text = fs::read_to_string(path).ok()?;
    Some(text.trim().to_owned())
}

/// Where something can't be told, nothing of another start of this program may match it.
fn unique_fallback_id() -> String {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    let now = now.map_or(0, |since| since.as_nanos());
    format!("{}-{now}", std::process::id())
}

fn hostname() -> String {
    read_trimmed("/proc/sys/kernel/hostname").unwrap_or_else(|| "localhost".to_owned())
}

/// This start of the machine's kernel, whatever the machine is called.
pub(crate) fn boot_id() -> String {
    read_trimmed("/proc/sys/kernel/random/boot_id").unwrap_or_else(unique_fallback_id)
}

/// In which namespace this process has its number. The kernel gives a namespace's own number to another one only when no process
/// is left in it.
pub(crate) fn pid_namespace() -> String {
    let link = fs::read_link("/proc/self/ns/pid").ok();
    let number = link.as_deref().and_then(|link| {
        let link = link.to_str()?;
        Some(link.strip_prefix("pid:[")?.strip_suffix(']')?.to_owned())
    });
    let number = number.filter(|_| is_own_procfs());
    number.unwrap_or_else(unique_fallback_id)
}

/// Whether `/proc` is of our own process namespace: in a new one it may still be that of the one before.
fn is_own_procfs() -> bool {
    let self_pid = fs::read_link("/proc/self").ok();
    self_pid.is_some_and(|identity| identity.as_os_str() == std::process::id().to_string().as_str())
}

/// This machine, until it is started anew.
#[cfg(any(feature = "kube", feature = "process"))]
pub(crate) fn host_and_boot() -> String {
    format!("{}:{}", hostname(), boot_id()).replace(['/', ' '], "_")
}

/// Whether the process that had that number, and was started then, is there no more.
pub(crate) fn is_gone(pid: u32, start: &str) -> bool {
    match Stat::of(pid).ok() {
        Some(stat) => !stat.is_alive || stat.start != start,
        // It may be there and hidden from us, as other users' processes are with `hidepid`.
        None => !pid_exists(pid),
    }
}

/// Whether some process has that number.
#[cfg(unix)]
fn pid_exists(pid: u32) -> bool {
    let pid = i32::try_from(pid).ok();
    let pid = pid.and_then(rustix::process::Pid::from_raw);
    pid.is_some_and(|pid| rustix::process::test_kill_process(pid) != Err(rustix::io::Errno::SRCH))
}

/// Not known here.
#[cfg(not(unix))]
fn pid_exists(_: u32) -> bool {
    true
}

/// When a process started, in the kernel's ticks since boot; None where there is no such process.
pub(crate) fn process_start(pid: u32) -> Option<String> {
    Stat::of(pid)
        .ok()
        .filter(|stat| stat.is_alive)
        .map(|stat| stat.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_process_is_not_dead() {
        let identity = Identity::of_this_process(None);
        let other = Identity::of_this_process(None);
        assert_ne!(identity, other);
        assert!(
            !identity.knows_dead(&other.to_string()),
            "it is of this very process"
        );
    }

    #[test]
    fn exited_process_is_dead() {
        let identity = Identity::of_this_process(None);
        let mut child = std::process::Command::new("true").spawn().expect("runs");
        let pid = child.id();
        child.wait().expect("ends");
        let dead = Identity {
            pid,
            ..identity.clone()
        };
        assert!(identity.knows_dead(&dead.to_string()));
        let reused = Identity {
            start: "1.0".to_owned(),
            ..identity.clone()
        };
        assert!(
            identity.knows_dead(&reused.to_string()),
            "the pid is another process's by now"
        );
    }

    /// As `me` is called in another place.
    fn holder_with_replaced(identity: &Identity, from: &str, to: &str) -> String {
        let machine = identity.machine.replacen(from, to, 1);
        assert_ne!(machine, identity.machine);
        format!("{machine}/4194305/77.0")
    }

    #[test]
    fn holder_in_another_pid_scope_is_not_known_dead() {
        let identity = Identity::of_this_process(None);
        let gone = format!("{}/4194305/77.0", identity.machine);
        assert!(identity.knows_dead(&gone), "no process has that number");
        let another_container = holder_with_replaced(&identity, &pid_namespace(), "4026530000");
        let another_boot = holder_with_replaced(&identity, &boot_id(), "another");
        let from_version_0_1 =
            holder_with_replaced(&identity, &format!(":{}", pid_namespace()), "");
        for holder in [another_container, another_boot, from_version_0_1] {
            assert!(!identity.knows_dead(&holder), "{holder}");
        }
        for holder in ["other:boot/1/2.0", "uid/1/2.0", "", "nonsense", "a/b/c/d"] {
            assert!(!identity.knows_dead(holder), "{holder}");
        }
    }

    #[test]
    fn renamed_host_is_the_same_machine() {
        let identity = Identity::of_this_process(None);
        assert!(identity.knows_dead(&holder_with_replaced(&identity, &hostname(), "renamed")));
        assert!(identity.knows_dead(&holder_with_replaced(&identity, &hostname(), "pod=0b1c-77")));
    }

    #[test]
    fn zombie_is_dead_although_its_pid_exists() {
        let mut child = std::process::Command::new("true").spawn().expect("runs");
        let pid = child.id();
        while Stat::of(pid).ok().is_some_and(|stat| stat.is_alive) {
            std::thread::yield_now();
        }
        let start = Stat::of(pid).expect("nobody has waited for it").start;
        assert!(is_gone(pid, &start));
        assert!(pid_exists(pid) && !pid_exists(4_194_305));
        child.wait().expect("ends");
    }

    #[test]
    fn holder_description_locates_the_process() {
        let identity = Identity::of_this_process(None);
        let here = format!("process {} of this machine", std::process::id());
        assert_eq!(identity.describe_holder(&identity.to_string()), here);
        assert_eq!(
            identity.describe_holder("other:boot/7/2.0"),
            "process 7 on other"
        );
        assert_eq!(
            identity.describe_holder("other:boot:4026/7/2.0"),
            "process 7 on other"
        );
        let pod = "the driver in the pod with UID 0b1c-77";
        assert_eq!(identity.describe_holder("pod=0b1c-77:boot:4026/1/2.0"), pod);
        assert_eq!(identity.describe_holder("0b1c-77/1/2.0"), pod);
        assert_eq!(identity.describe_holder("somebody"), "the holder somebody");
    }

    #[test]
    fn simulated_identity_knows_earlier_incarnations_are_dead() {
        let identity = Identity::made_up("driver-1", 2);
        assert!(identity.knows_dead("driver-1/1/0.0"));
        assert!(
            !identity.knows_dead("driver-2/1/0.0") && !identity.knows_dead(&identity.to_string())
        );
    }
}
