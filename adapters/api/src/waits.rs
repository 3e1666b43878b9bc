//! What keeps a pod from running, in the cluster's words: from its status, and where that says nothing, from its Events.

use super::{
    labels,
    pod::{ContainerStatus, Pod, Terminated},
    view::{
        STARTING_REASONS, is_gated, pulling_container, statuses_main_first, unscheduled_condition,
    },
};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The API server gives a pod this label of its node as it is bound, since Kubernetes 1.35.
pub const ZONE: &str = "topology.kubernetes.io/zone";

/// No sentence has more characters.
pub const LONGEST: usize = 240;

/// What keeps a pod from running.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Waits {
    /// No node has it yet.
    pub unscheduled: bool,
    /// A sentence without its end, in the cluster's words.
    pub says: String,
}

impl Waits {
    /// Nothing is wrong: its image is on its way, and may take its time.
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

/// What keeps that pod from running, as far as its status says it. Pods that wait for the same say the same: what is a pod's
/// own, as its name, is left out.
#[must_use]
pub fn of_status(pod: &Pod) -> Option<Waits> {
    let pod_name = pod.metadata.name.as_str();
    let status = &pod.status;
    if let Some(condition) = unscheduled_condition(pod)
        && let Some(message) = &condition.message
    {
        let message = match is_gated(condition) {
            true => queued_message(pod),
            false => scheduler_message(message),
        };
        return Some(Waits {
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
        let message = format!("the node rejects it: {message} ({reason})");
        return Some(Waits::scheduled(normalize(&message, pod_name)));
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
    (!messages.is_empty()).then(|| Waits::scheduled(normalize(&messages.join("; "), pod_name)))
}

/// Whose image is on its way.
fn pulling_message(pod: &Pod, container: &str) -> String {
    let mut containers = pod.spec.containers.iter();
    let image = containers.find(|spec| spec.name == container);
    match image.and_then(|spec| spec.image.as_deref()) {
        Some(image) => format!("image `{image}` {PULLING_SUFFIX}"),
        None => format!("the image of container `{container}` {PULLING_SUFFIX}"),
    }
}

/// Whether it says no more than that an image is on its way.
#[must_use]
pub fn is_pull(message: &str) -> bool {
    message.ends_with(PULLING_SUFFIX)
}

/// How a sentence ends that tells of nothing wrong.
const PULLING_SUFFIX: &str = "is being pulled";

/// The same with whom it is about.
fn with_container_name(kind: &str, status: &ContainerStatus, message: &str) -> String {
    let colon = if message.starts_with(FAILS) { "" } else { ":" };
    format!("{kind} `{}`{colon} {message}", status.name)
}

/// In which queue it waits for its turn: Kueue's has a name.
fn queued_message(pod: &Pod) -> String {
    match pod.metadata.labels.get(labels::QUEUE) {
        Some(queue) => truncate(&format!("queued in `{queue}` (Kueue)")),
        None => "queued behind a scheduling gate".to_owned(),
    }
}

/// What the scheduler says, without what it says of preemption.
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

/// An init container may also have run, and failed.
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
        // It is tried again.
        Some(_) if status.restart_count > 0 && !status.ready => Some(FAILS.to_owned()),
        _ => container_message(status),
    }
}

/// Why it fails is said while it is down, and kept from there: see [`Known`].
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
                format!("`{image}` is no image's name: {cause}")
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

/// What stands between the first quotation marks.
fn quoted(text: &str) -> Option<&str> {
    text.split('"').nth(1).filter(|text| !text.is_empty())
}

/// A failed pull: the image, and the innermost of what went wrong, which the kubelet and the runtime have wrapped.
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
        // Of which image, by which request, or with which code.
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
    // containerd names the image once more, in full.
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

/// A container that could not be started: what the innermost says, which runc and containerd have wrapped.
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

/// An Event of a pod, as `events.k8s.io` has it: what is needed here.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[allow(missing_docs, reason = "the fields are Kubernetes' own")]
pub struct PodEvent {
    pub reason: String,
    pub note: String,
}

/// What keeps that pod from running, by its Events of the type `Warning`, the oldest first.
#[must_use]
pub fn of_events<'a>(pod: &str, events: impl IntoIterator<Item = &'a PodEvent>) -> Option<Waits> {
    // These sum up others, or tell what the status has.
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
    Some(Waits::scheduled(normalize(&message, pod)))
}

/// Whose image is pulled, where that is what this Event tells.
#[must_use]
pub fn of_pull(event: &PodEvent) -> Option<Waits> {
    let image = quoted(&event.note).filter(|_| event.reason == "Pulling")?;
    Some(Waits::scheduled(truncate(&format!(
        "image `{image}` {PULLING_SUFFIX}"
    ))))
}

/// What the API server says as it refuses to make a pod, without that pod's name.
#[must_use]
pub fn of_refusal(message: &str) -> String {
    let stripped = message.strip_prefix("pods \"");
    let stripped = stripped.and_then(|text| text.split_once("\" is forbidden: "));
    truncate(stripped.map_or(message, |(_, cause)| cause))
}

/// One line of a stated length, without what only this pod has in it.
fn normalize(text: &str, pod: &str) -> String {
    // `(pod: "NAME_NAMESPACE(UID)", container: main)`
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
    // UIDs, and what a runtime numbers its sandboxes by.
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

/// A message as one line of plain text: it may hold anything, and a terminal shows it.
#[must_use]
pub fn one_line(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    words.join(" ")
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

/// What is known of a fleet's pods that do not run, by their names. Where a status says less than the one before it, as when a
/// container waits to be tried again, the words before it stay.
#[derive(Debug, Default)]
pub struct Known {
    reasons: BTreeMap<String, Waits>,
    /// Those that have left, the oldest first: somebody may still ask what kept them.
    removed: VecDeque<String>,
    /// The zones of nodes that pods are on.
    zones: BTreeMap<String, String>,
}

impl Known {
    /// So many that have left are remembered.
    const MAX_REMOVED: usize = 256;

    /// Takes note of how a pod is.
    pub fn see(&mut self, pod: &Pod) {
        if let (Some(node), Some(zone)) = (&pod.spec.node_name, pod.metadata.labels.get(ZONE))
            && self.zones.get(node) != Some(zone)
        {
            self.zones.insert(node.clone(), zone.clone());
        }
        let (name, current) = (&pod.metadata.name, of_status(pod));
        match (current, self.reasons.get_mut(name)) {
            (Some(current), Some(known)) if known.says.starts_with(&current.says) => {}
            // It is tried once more.
            (Some(current), Some(known)) if current.is_pull() && !known.unscheduled => {}
            (Some(current), Some(known)) => *known = current,
            (Some(current), None) => drop(self.reasons.insert(name.clone(), current)),
            // On its way out it says nothing of what kept it.
            (None, Some(_)) if pod.metadata.deletion_timestamp.is_some() => {}
            (None, Some(_)) => drop(self.reasons.remove(name)),
            (None, None) => {}
        }
    }

    /// That pod is gone.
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

    /// There are only these.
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

    /// The zone of that node.
    #[must_use]
    pub fn zone_of(&self, node: &str) -> Option<&str> {
        self.zones.get(node).map(String::as_str)
    }

    /// What keeps that pod from running.
    #[must_use]
    pub fn of(&self, pod: &str) -> Option<&Waits> {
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
        // Older kubelets say no more; what was known before stays.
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
