//! Explains why a pod is not running, from its status or, if that gives no reason, from its Events.

use super::{
    labels,
    pod::{ContainerStatus, Pod, Terminated},
    view::{
        STARTING_REASONS, is_gated, pulling_container, statuses_main_first, unscheduled_condition,
    },
};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The node's zone label, which the API server copies to a pod when it is bound (since Kubernetes
/// 1.35).
pub const ZONE: &str = "topology.kubernetes.io/zone";

/// Maximum length of a message, in characters.
pub const LONGEST: usize = 240;

/// The reason why a pod is not running.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingReason {
    /// Whether the pod has not been assigned to a node yet.
    pub unscheduled: bool,
    /// A message based on what the cluster reported, without a final period.
    pub says: String,
}

impl PendingReason {
    /// Returns `true` if the pod is only waiting for an image pull, which is not an error and may
    /// take long.
    #[must_use]
    pub fn is_pull(&self) -> bool {
        is_pull(&self.says)
    }

    fn scheduled(message: String) -> Self {
        Self {
            unscheduled: false,
            says: message,
        }
    }
}

/// Returns why `pod` is not running, according to its status. Pod-specific details such as its name
/// are removed, so that pods with the same problem get the same message.
#[must_use]
pub fn of_status(pod: &Pod) -> Option<PendingReason> {
    let pod_name = pod.metadata.name.as_str();
    let status = &pod.status;
    if let Some(condition) = unscheduled_condition(pod)
        && let Some(message) = &condition.message
    {
        let message = match is_gated(condition) {
            true => queued_message(pod),
            false => scheduler_message(message),
        };
        return Some(PendingReason {
            unscheduled: true,
            says: message,
        });
    }
    if let (Some(reason), Some(message), "Failed") =
        (&status.reason, &status.message, status.phase.as_str())
        && status.container_statuses.is_empty()
    {
        let message = message.strip_prefix("Pod was rejected: ");
        let message = message.or(status.message.as_deref()).unwrap_or_default();
        let message = format!("rejected by the node: {message} ({reason})");
        return Some(PendingReason::scheduled(normalize(&message, pod_name)));
    }
    let containers = statuses_main_first(pod);
    let has_started = |status: &ContainerStatus| {
        status.state.waiting.is_none() && start_failure(status).is_none()
    };
    let is_running = status.phase != "Pending"
        && containers
            .iter()
            .any(|(container_status, is_main)| *is_main && has_started(container_status));
    if is_running || status.phase == "Succeeded" {
        return None;
    }
    let mut messages: Vec<String> = Vec::new();
    let inits = status.init_container_statuses.iter();
    let inits = inits.map(|status| {
        Some(with_container_name(
            "init container",
            status,
            &init_container_message(status)?,
        ))
    });
    let all = containers.into_iter();
    let all = all.map(|(status, is_main)| match container_message(status)? {
        message if is_main && message != FAILS => Some(message),
        message => Some(with_container_name("container", status, &message)),
    });
    for message in inits.chain(all).flatten() {
        if !messages.contains(&message) {
            messages.push(message);
        }
    }
    if messages.is_empty() {
        messages.extend(pulling_container(pod).map(|container| pulling_message(pod, container)));
    }
    (!messages.is_empty())
        .then(|| PendingReason::scheduled(normalize(&messages.join("; "), pod_name)))
}

/// Returns the message for a container whose image is being pulled.
fn pulling_message(pod: &Pod, container: &str) -> String {
    let mut containers = pod.spec.containers.iter();
    let image = containers.find(|spec| spec.name == container);
    match image.and_then(|spec| spec.image.as_deref()) {
        Some(image) => format!("image `{image}` {PULLING_SUFFIX}"),
        None => format!("the image of container `{container}` {PULLING_SUFFIX}"),
    }
}

/// Returns `true` if `message` only reports that an image is being pulled.
#[must_use]
pub fn is_pull(message: &str) -> bool {
    message.ends_with(PULLING_SUFFIX)
}

/// Suffix of the message for an image pull in progress, which is not an error.
const PULLING_SUFFIX: &str = "is being pulled";

/// Prefixes `message` with the container's kind and name.
fn with_container_name(kind: &str, status: &ContainerStatus, message: &str) -> String {
    let colon = if message.starts_with(FAILS) { "" } else { ":" };
    format!("{kind} `{}`{colon} {message}", status.name)
}

/// Returns the message for a pod behind a scheduling gate, with the name of its Kueue queue if it
/// has one.
fn queued_message(pod: &Pod) -> String {
    match pod.metadata.labels.get(labels::QUEUE) {
        Some(queue) => truncate(&format!("queued in `{queue}` (Kueue)")),
        None => "queued behind a scheduling gate".to_owned(),
    }
}

/// Shortens the scheduler's message to its first sentence, which drops the part about preemption.
fn scheduler_message(message: &str) -> String {
    let (first, _) = message.split_once(". ").unwrap_or((message, ""));
    let first = first.trim_end_matches('.');
    match first.starts_with("0/") {
        true => truncate(&format!("no node fits: {first}")),
        false => truncate(first),
    }
}

fn start_failure(status: &ContainerStatus) -> Option<&Terminated> {
    let terminated = status.state.terminated.as_ref();
    terminated.filter(|state| matches!(&*state.reason, "StartError" | "ContainerCannotRun"))
}

/// Returns why an init container blocks the pod. Unlike other containers, it may also have run and
/// failed.
fn init_container_message(status: &ContainerStatus) -> Option<String> {
    if let Some(terminated) = &status.state.terminated
        && terminated.exit_code != 0
        && start_failure(status).is_none()
    {
        let detail = terminated
            .message
            .as_deref()
            .filter(|text| !text.trim().is_empty());
        let detail = detail.map_or_else(String::new, |text| format!(": {text}"));
        let reason = match &*terminated.reason {
            "" | "Error" => String::new(),
            reason => format!(" ({reason})"),
        };
        return Some(format!(
            "{FAILS} with exit code {}{reason}{detail}",
            terminated.exit_code
        ));
    }
    match &status.state.running {
        // The container is being retried after a failure.
        Some(_) if status.restart_count > 0 && !status.ready => Some(FAILS.to_owned()),
        _ => container_message(status),
    }
}

/// The bare message for a failing container. The details are available only while it is terminated,
/// so [`Known`] retains them.
const FAILS: &str = "fails";

fn container_message(status: &ContainerStatus) -> Option<String> {
    if let Some(terminated) = start_failure(status) {
        return Some(start_error_message(
            terminated.message.as_deref().unwrap_or_default(),
        ));
    }
    let waiting = status.state.waiting.as_ref()?;
    let (reason, message) = (&*waiting.reason, waiting.message.as_deref());
    let message = message.unwrap_or_default().trim();
    match reason {
        "CrashLoopBackOff" => Some(FAILS.to_owned()),
        "ErrImagePull" | "ImagePullBackOff" | "RegistryUnavailable" => {
            Some(pull_error_message(message))
        }
        "InvalidImageName" => Some(match quoted(message) {
            Some(image) => {
                let (_, cause) = message
                    .rsplit_once("reference format: ")
                    .unwrap_or_default();
                let cause = if cause.is_empty() { reason } else { cause };
                format!("`{image}` is not a valid image name: {cause}")
            }
            None => format!("{message} ({reason})"),
        }),
        _ if STARTING_REASONS.contains(&reason) => {
            (!message.is_empty()).then(|| message.to_owned())
        }
        _ if message.is_empty() => Some(reason.to_owned()),
        _ => Some(format!("{message} ({reason})")),
    }
}

/// Returns the text between the first pair of double quotes.
fn quoted(text: &str) -> Option<&str> {
    text.split('"').nth(1).filter(|text| !text.is_empty())
}

/// Returns the message for a failed pull: the image and the root cause, without the wrappers that
/// the kubelet and the runtime add.
fn pull_error_message(message: &str) -> String {
    const WRAPPER_PREFIXES: [&str; 8] = [
        "Back-off pulling image",
        "ErrImagePull",
        "failed to pull and unpack image",
        "failed to pull image",
        "failed to resolve reference",
        "failed to resolve image",
        "failed to do request",
        "rpc error",
    ];
    let mut cause = message;
    while let Some(prefix) = WRAPPER_PREFIXES
        .iter()
        .find(|prefix| cause.starts_with(**prefix))
    {
        cause = cause[prefix.len()..].trim_start_matches([':', ' ']);
        // Skip the wrapper's details: the RPC code, the HTTP request, or the image name.
        if let Some((_, rest)) = cause
            .split_once("desc = ")
            .filter(|_| *prefix == "rpc error")
        {
            cause = rest;
        } else if let Some(rest) = cause.strip_prefix("Head ").or(cause.strip_prefix("Get "))
            && rest.starts_with('"')
        {
            cause = rest;
        }
        if let Some((_, rest)) = cause
            .strip_prefix('"')
            .and_then(|text| text.split_once('"'))
        {
            cause = rest.trim_start_matches([':', ' ']);
        }
    }
    // containerd repeats the full image name.
    if let Some((name, rest)) = cause.split_once(": ")
        && name.contains('/')
        && !name.contains(' ')
    {
        cause = rest;
    }
    let image =
        quoted(message).map_or_else(|| "its image".to_owned(), |name| format!("image `{name}`"));
    match cause {
        "" => format!("{image} can't be pulled"),
        cause => format!("{image} can't be pulled: {cause}"),
    }
}

/// Returns the message for a container that could not be started: the root cause, without the
/// wrappers that runc and containerd add.
fn start_error_message(message: &str) -> String {
    let (_, cause) = message
        .rsplit_once("unable to start container process: ")
        .unwrap_or(("", message));
    let cause = cause
        .strip_prefix("error during container init: ")
        .unwrap_or(cause);
    let cause = cause.strip_suffix(": unknown").unwrap_or(cause);
    match cause.strip_prefix("exec: ") {
        Some(cause) => format!("its command can't be started: {cause}"),
        None => format!("it can't be started: {cause}"),
    }
}

/// The relevant fields of a pod's Event, as in `events.k8s.io`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[allow(missing_docs, reason = "the fields mirror the Kubernetes API")]
pub struct PodEvent {
    pub reason: String,
    pub note: String,
}

/// Returns why `pod` is not running, according to its `Warning` Events, which must be ordered
/// oldest first.
#[must_use]
pub fn of_events<'a>(
    pod: &str,
    events: impl IntoIterator<Item = &'a PodEvent>,
) -> Option<PendingReason> {
    // These Events only summarize others or repeat the pod's status.
    let is_generic = |event: &PodEvent| {
        matches!(&*event.reason, "Failed" | "BackOff" | "FailedScheduling")
            || event.note.starts_with("Unable to attach or mount volumes")
    };
    let (generic, specific): (Vec<_>, Vec<_>) =
        events.into_iter().partition(|event| is_generic(event));
    let event = specific.last().or(generic.last())?;
    let (reason, note) = (&event.reason, event.note.trim());
    let message = match note.strip_prefix("MountVolume.SetUp failed for volume ") {
        Some(rest) => {
            let (volume, cause) = rest.split_once(" : ").unwrap_or((rest, ""));
            let volume = volume.trim_matches('"');
            format!("volume `{volume}` can't be mounted: {cause}")
        }
        None => format!("{note} ({reason})"),
    };
    Some(PendingReason::scheduled(normalize(&message, pod)))
}

/// Returns a message that names the image being pulled, if `event` is a `Pulling` Event.
#[must_use]
pub fn of_pull(event: &PodEvent) -> Option<PendingReason> {
    let image = quoted(&event.note).filter(|_| event.reason == "Pulling")?;
    Some(PendingReason::scheduled(truncate(&format!(
        "image `{image}` {PULLING_SUFFIX}"
    ))))
}

/// Returns the API server's message for a refused create, without the pod's or claim's name.
#[must_use]
pub fn of_refusal(message: &str) -> String {
    let stripped = message.strip_prefix("pods \"");
    let stripped = stripped.or_else(|| message.strip_prefix("persistentvolumeclaims \""));
    let stripped = stripped.and_then(|text| text.split_once("\" is forbidden: "));
    truncate(stripped.map_or(message, |(_, cause)| cause))
}

/// Returns `text` as one line of limited length, without details that are specific to `pod`.
fn normalize(text: &str, pod: &str) -> String {
    // Remove `(pod: "NAME_NAMESPACE(UID)", container: main)`.
    let text = match text.split_once(" (pod: \"") {
        Some((before, after)) => {
            let (_, rest) = after.split_once("container: ").unwrap_or_default();
            let (_, rest) = rest.split_once(')').unwrap_or_default();
            format!("{before}{rest}")
        }
        None => text.to_owned(),
    };
    let text = match pod {
        "" => text,
        pod => text.replace(pod, "…"),
    };
    // Replace UIDs and the runtime's sandbox ids with an ellipsis.
    let is_id_char = |c: char| c == '-' || c.is_ascii_hexdigit();
    let mut normalized = String::new();
    let mut rest = &*text;
    while let Some(at) = rest.find(is_id_char) {
        let (before, from) = rest.split_at(at);
        let end = from.find(|c| !is_id_char(c)).unwrap_or(from.len());
        normalized += before;
        let is_unique_id = end >= 32 && !normalized.ends_with("sha256:");
        normalized += if is_unique_id { "…" } else { &from[..end] };
        rest = &from[end..];
    }
    truncate(&(normalized + rest))
}

/// Collapses whitespace and control characters to single spaces, so that an untrusted message is
/// safe to print on a terminal.
#[must_use]
pub fn one_line(text: &str) -> String {
    evenkeel_core::display::one_line(text)
}

fn truncate(text: &str) -> String {
    let line = one_line(text);
    match line.char_indices().nth(LONGEST) {
        None => line,
        Some(_) => {
            let end = line.char_indices().nth(LONGEST - 1).map_or(0, |(at, _)| at);
            format!("{}…", &line[..end])
        }
    }
}

/// A cache of the reasons why a fleet's pods are not running, by pod name. If a new status is less
/// informative than the previous one, as when a container waits for a retry, the previous message
/// is kept.
#[derive(Debug, Default)]
pub struct Known {
    reasons: BTreeMap<String, PendingReason>,
    /// Pods that are gone, oldest first. Their reasons are kept for a while, because callers may
    /// still ask for them.
    removed: VecDeque<String>,
    /// The zone of each node that has hosted a pod.
    zones: BTreeMap<String, String>,
    /// Whether a pod or claim without an owner was seen since this flag was last taken.
    saw_ownerless: bool,
}

impl Known {
    /// Maximum number of removed pods whose reasons are kept.
    const MAX_REMOVED: usize = 256;

    /// Updates the cache from a pod's current state.
    pub fn see(&mut self, pod: &Pod) {
        self.see_owners(&pod.metadata);
        if let (Some(node), Some(zone)) = (&pod.spec.node_name, pod.metadata.labels.get(ZONE))
            && self.zones.get(node) != Some(zone)
        {
            self.zones.insert(node.clone(), zone.clone());
        }
        let (name, current) = (&pod.metadata.name, of_status(pod));
        match (current, self.reasons.get_mut(name)) {
            (Some(current), Some(known)) if known.says.starts_with(&current.says) => {}
            // The pull is being retried, so keep the earlier error.
            (Some(current), Some(known)) if current.is_pull() && !known.unscheduled => {}
            (Some(current), Some(known)) => *known = current,
            (Some(current), None) => drop(self.reasons.insert(name.clone(), current)),
            // A terminating pod no longer reports why it was blocked, so keep the earlier reason.
            (None, Some(_)) if pod.metadata.deletion_timestamp.is_some() => {}
            (None, Some(_)) => drop(self.reasons.remove(name)),
            (None, None) => {}
        }
    }

    /// Records whether a pod or claim has an owner.
    pub fn see_owners(&mut self, object: &super::pod::Metadata) {
        self.saw_ownerless |= super::stored::is_ownerless(object);
    }

    /// Returns whether a pod or claim without an owner was seen since the last call.
    pub fn take_ownerless(&mut self) -> bool {
        std::mem::take(&mut self.saw_ownerless)
    }

    /// Records that `pod` is gone.
    pub fn leave(&mut self, pod: &str) {
        if self.reasons.contains_key(pod) {
            self.removed.push_back(pod.to_owned());
        }
        if self.removed.len() > Self::MAX_REMOVED
            && let Some(oldest) = self.removed.pop_front()
        {
            self.reasons.remove(&oldest);
        }
    }

    /// Records that all pods other than `existing` are gone.
    pub fn keep<'a>(&mut self, existing: impl IntoIterator<Item = &'a str>) {
        let existing: BTreeSet<_> = existing.into_iter().collect();
        let gone = self
            .reasons
            .keys()
            .filter(|name| !existing.contains(name.as_str()));
        let gone: Vec<_> = gone
            .filter(|name| !self.removed.contains(name))
            .cloned()
            .collect();
        for pod in gone {
            self.leave(&pod);
        }
    }

    /// Returns the zone of `node`, if known.
    #[must_use]
    pub fn zone_of(&self, node: &str) -> Option<&str> {
        self.zones.get(node).map(String::as_str)
    }

    /// Returns why `pod` is not running, if known.
    #[must_use]
    pub fn of(&self, pod: &str) -> Option<&PendingReason> {
        self.reasons.get(pod)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pull_error_names_image_and_root_cause() {
        let whole = r#"rpc error: code = NotFound desc = failed to pull and unpack image "docker.io/library/shop:2": failed to resolve reference "docker.io/library/shop:2": docker.io/library/shop:2: not found"#;
        let backoff_message = format!("Back-off pulling image \"shop:2\": ErrImagePull: {whole}");
        assert_eq!(
            pull_error_message(&backoff_message),
            "image `shop:2` can't be pulled: not found"
        );
        assert_eq!(
            pull_error_message(whole),
            "image `docker.io/library/shop:2` can't be pulled: not found"
        );
        // Older kubelets give no details here; the cache then keeps the earlier message.
        let bare = pull_error_message("Back-off pulling image \"shop:2\"");
        assert_eq!(bare, "image `shop:2` can't be pulled");
        assert_eq!(pull_error_message(""), "its image can't be pulled");
    }

    #[test]
    fn refusal_message_omits_pod_name() {
        let quota = r#"pods "shop-exec-1-1" is forbidden: exceeded quota: few, requested: pods=1, used: pods=2, limited: pods=2"#;
        let expected = "exceeded quota: few, requested: pods=1, used: pods=2, limited: pods=2";
        assert_eq!(of_refusal(quota), expected);
        let webhook = r#"admission webhook "team.example.com" denied the request: no label team"#;
        assert_eq!(of_refusal(webhook), webhook);
    }

    #[test]
    fn pods_with_same_problem_get_same_message() {
        let message_for = |pod: &str, sandbox: &str| {
            let note = format!(
                "Failed to create pod sandbox: failed to setup network for sandbox \"{sandbox}\": no address for {pod}"
            );
            let reason = "FailedCreatePodSandBox".to_owned();
            let reason = of_events(pod, &[PodEvent { reason, note }]);
            reason.expect("a reason").says
        };
        let message = message_for("shop-exec-1-1", &"0123456789abcdef".repeat(4));
        assert_eq!(
            message,
            message_for("shop-exec-1-2", &"fedcba9876543210".repeat(4))
        );
        assert!(
            message.starts_with("Failed to create pod sandbox: "),
            "{message}"
        );
    }

    #[test]
    fn messages_are_truncated_to_the_limit() {
        assert_eq!(truncate(&"ä ".repeat(500)).chars().count(), LONGEST);
        assert_eq!(truncate("two\n lines "), "two lines");
    }
}
