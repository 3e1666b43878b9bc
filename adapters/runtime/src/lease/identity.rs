//! Lease holder identities, formatted as `MACHINE/<pid>/<process start>`, and the check for whether
//! a holder is dead (LIVE-1).
//!
//! `MACHINE` is `<host>:<boot id>:<PID namespace>`, or `pod=<pod UID>:…` inside a pod. A process in
//! another PID namespace cannot be checked: containers on one host share its boot id and may share
//! its host name, but each has its own PIDs.

use evenkeel_port::util::host::{boot_id, hostname, is_gone, pid_namespace, process_start};
use std::{
    fmt,
    sync::atomic::{AtomicU32, Ordering},
};

/// The identity of a lease holder. Each identity is unique, even within one process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    machine: String,
    /// The scope in which `pid` is valid, as `<boot id>:<PID namespace>`. `None` for a simulated
    /// identity.
    pid_scope: Option<String>,
    pid: u32,
    start: String,
}

/// Number of identities created in this process so far.
static INSTANCES: AtomicU32 = AtomicU32::new(0);

impl Identity {
    /// Creates a new identity for the current process. `pod_uid` is the UID of the pod that the
    /// process runs in, if any, and appears in messages about the lease holder.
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

    /// Creates a deterministic identity for simulations that is not tied to a process. Identities
    /// with the same `name` represent successive incarnations, so each considers the others dead.
    #[must_use]
    pub fn synthetic(name: &str, incarnation: u32) -> Self {
        Self {
            machine: name.replace('/', "_"),
            pid_scope: None,
            pid: incarnation,
            start: "0.0".to_owned(),
        }
    }

    /// Creates an identity for the leading operator of `namespace`.
    #[doc(hidden)]
    #[must_use]
    pub fn of_operator(namespace: &str, instance: u32) -> Self {
        Self::synthetic(&format!("{OPERATOR_PREFIX}{namespace}"), instance)
    }

    /// Returns the namespace of the operator that `holder` is, if it is one.
    #[doc(hidden)]
    #[must_use]
    pub fn operator_namespace(holder: &str) -> Option<&str> {
        let namespace = split_holder(holder)?.0.strip_prefix(OPERATOR_PREFIX)?;
        Some(namespace).filter(|it| !it.contains(':'))
    }

    /// Returns whether this holder may take an expired Lease from `holder`. A driver must not adopt the
    /// workers of a Fleet whose operator is down.
    pub(crate) fn may_succeed(&self, holder: &str) -> bool {
        Self::operator_namespace(holder).is_none() || self.machine.starts_with(OPERATOR_PREFIX)
    }

    /// Returns whether `holder` is known to be dead: its process would be visible from this one,
    /// but no longer exists.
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
        // Ignore the host name, which may have changed since the holder wrote it.
        pid_scope_of(machine) == Some(pid_scope) && is_gone(pid, start)
    }

    /// Returns a human-readable description of `holder`.
    pub(crate) fn describe_holder(&self, holder: &str) -> String {
        let Some((machine, pid, _)) = split_holder(holder) else {
            return format!("the holder {holder}");
        };
        if let Some(namespace) = Self::operator_namespace(holder) {
            return format!("the operator in namespace {namespace}");
        }
        let (name, _) = machine.split_once(':').unwrap_or((machine, ""));
        let ours = self.pid_scope.as_deref();
        if ours.is_some() && pid_scope_of(machine) == ours {
            return format!("process {pid} on this machine");
        }
        match name.strip_prefix(POD_PREFIX) {
            Some(uid) => format!("the driver in the pod with UID {uid}"),
            // Version 0.1 wrote only the pod's UID.
            None if name == machine => format!("the driver in the pod with UID {name}"),
            None => format!("process {pid} on {name}"),
        }
    }
}

/// Prefix of the machine part when the holder runs in a pod.
const POD_PREFIX: &str = "pod=";
/// Prefix of the machine part when the holder is an operator.
const OPERATOR_PREFIX: &str = "evenkeel-operator.";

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

/// Returns the `<boot id>:<PID namespace>` suffix of `machine`, or `None` if it lacks one of them,
/// as in `<host>:<boot id>`.
fn pid_scope_of(machine: &str) -> Option<&str> {
    let mut colons = machine.rmatch_indices(':');
    let (_, (before_boot, _)) = (colons.next()?, colons.next()?);
    Some(&machine[before_boot + 1..])
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn running_process_is_not_dead() {
        let identity = Identity::of_this_process(None);
        let other = Identity::of_this_process(None);
        assert_ne!(identity, other);
        assert!(
            !identity.knows_dead(&other.to_string()),
            "the holder is the current process"
        );
    }

    #[test]
    fn exited_process_is_dead() {
        let identity = Identity::of_this_process(None);
        let mut child = std::process::Command::new("true")
            .spawn()
            .expect("child spawns");
        let pid = child.id();
        child.wait().expect("child exits");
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
            "the PID was reused by another process"
        );
    }

    /// Returns a holder with a nonexistent PID on the machine of `identity`, with `from` replaced
    /// by `to` in the machine part.
    fn holder_with_replaced(identity: &Identity, from: &str, to: &str) -> String {
        let machine = identity.machine.replacen(from, to, 1);
        assert_ne!(machine, identity.machine);
        format!("{machine}/4194305/77.0")
    }

    #[test]
    fn holder_in_another_pid_scope_is_not_known_dead() {
        let identity = Identity::of_this_process(None);
        let gone = format!("{}/4194305/77.0", identity.machine);
        assert!(identity.knows_dead(&gone), "no process has that PID");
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
    fn holder_description_locates_the_process() {
        let identity = Identity::of_this_process(None);
        let here = format!("process {} on this machine", std::process::id());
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
        let identity = Identity::synthetic("driver-1", 2);
        assert!(identity.knows_dead("driver-1/1/0.0"));
        assert!(
            !identity.knows_dead("driver-2/1/0.0") && !identity.knows_dead(&identity.to_string())
        );
    }
}
