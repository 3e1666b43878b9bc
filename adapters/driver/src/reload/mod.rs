//! Hot reload: applies edits of the fleet file to the running fleet.

pub mod watch;
pub mod work_dirs;

use self::{
    watch::{FileSnapshot, Observation, Poller},
    work_dirs::WorkDirs,
};
use super::{Definition, Options, api::check_workers_can_report, settings::changed_immutable_keys};
use evenkeel_api::owner::Owner;
use evenkeel_core::{
    Group, Span,
    config::{EngineMode, Shrink},
    input::Shutdown,
    plan::GroupStatus,
};
use evenkeel_file::{ClusterKind, FleetFile, FleetKeys};
use evenkeel_runtime::{Handle, status_lines};
use std::{
    process,
    sync::mpsc::{self, Receiver},
    thread,
    time::Duration,
};
use tokio::{
    sync::mpsc::{UnboundedReceiver, unbounded_channel},
    time::Instant,
};

/// How long an edited file must stay unchanged before it is applied, because the writer may not
/// have finished.
const DEBOUNCE: Duration = Duration::from_secs(1);
/// How long an invalid file must stay unchanged before the error is reported.
const DEBOUNCE_INVALID: Duration = Duration::from_secs(5);
/// How long a file must stay unchanged if applying it would terminate executors. A partially
/// written file can be valid and just lack some groups.
const DEBOUNCE_DESTRUCTIVE: Duration = Duration::from_secs(15);
/// Maximum number of changed keys to list in a message.
const MAX_LISTED_CHANGES: usize = 12;
/// The keys that identify the fleet. A file that changes one of them describes a different fleet.
const IDENTITY_KEYS: [&str; 3] = ["fleet", "cluster", "namespace"];

/// The outcome of applying a changed fleet file.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Edit {
    /// Informational messages, such as the changes that were applied.
    pub messages: Vec<String>,
    /// Warnings, such as the changes that were rejected.
    pub warnings: Vec<String>,
    /// The new shutdown policy and time limit, or `None` if nothing was applied.
    pub(super) shutdown: Option<(Option<Shutdown>, Option<Span>)>,
}

/// Applies edits of the fleet file to the running fleet.
pub struct Reloader {
    observations: UnboundedReceiver<Observation>,
    /// Keeps the polling thread alive if there is no other source of reload requests.
    no_requests: Option<mpsc::Sender<()>>,
    /// The change number of the last edit that was handled.
    settled: u64,
    /// The change number of the last edit whose delay was announced.
    announced: u64,
    /// Whether an immediate reload can be requested with SIGHUP.
    handles_sighup: bool,
    /// The keys that the fleet was started with.
    initial_keys: FleetKeys,
    /// The values set in the options, which override the file.
    overrides: Overrides,
    /// Whether the executors are garbage-collected with the pod that this process runs in.
    owned_by_driver: bool,
    /// Whether the run was started with `--listen`.
    has_listen_address: bool,
    start_time: Instant,
    /// Why the file's latest version was not applied, or only in part.
    pub rejection: Option<String>,
    /// The current time limit of the run.
    run_for: Option<Span>,
    /// The version that was last applied. A group whose edit was rejected keeps its previous
    /// definition here.
    last: Definition,
}

#[derive(Clone, Copy)]
struct Overrides {
    cluster: bool,
    namespace: bool,
    run_for: Option<Span>,
}

impl Reloader {
    pub fn new(first: Definition, options: &Options) -> Self {
        let overrides = Overrides {
            cluster: first.source.overrides_cluster(),
            namespace: options.overrides_namespace(),
            run_for: options.run_for,
        };
        Self {
            observations: unbounded_channel().1,
            no_requests: None,
            settled: 0,
            announced: 0,
            handles_sighup: false,
            initial_keys: first.settings.keys.clone(),
            overrides,
            owned_by_driver: first.file().cluster == ClusterKind::Kube
                && first.file().owner == Some(Owner::Driver),
            has_listen_address: options.listen.is_some(),
            start_time: Instant::now(),
            rejection: None,
            run_for: overrides.run_for.or(first.file().run_for),
            last: first,
        }
    }

    /// Starts polling the file on a thread.
    ///
    /// The command passes `sighups`, each of which forces an immediate reload. It also owns the
    /// process, so the thread then keeps the working directory up to date.
    pub fn watch(&mut self, sighups: Option<Receiver<()>>) {
        let (sender, observations) = unbounded_channel();
        (self.observations, self.settled, self.announced) = (observations, 0, 0);
        self.handles_sighup = sighups.is_some();
        let (source, cluster) = (self.last.source.clone(), self.last.file().cluster);
        let follows_dirs = self.handles_sighup && cluster == ClusterKind::Process;
        let work_dirs = follows_dirs.then(|| WorkDirs::new(&source.path));
        let requests = sighups.unwrap_or_else(|| {
            let (sender, requests) = mpsc::channel();
            self.no_requests = Some(sender);
            requests
        });
        let poller = Poller::new(
            source.with_cluster(cluster),
            self.last.clone(),
            std::time::Instant::now(),
        );
        thread::spawn(move || watch::watch(poller, work_dirs, &requests, &sender));
    }

    /// Waits for the next observation, or returns `None` if the watcher has stopped.
    /// Cancellation-safe.
    pub async fn next(&mut self) -> Option<Observation> {
        self.observations.recv().await
    }

    /// Handles one poll of the file. An edit is applied once the file has been unchanged for long
    /// enough.
    pub fn on_poll(&mut self, fleet: &Handle, snapshot: FileSnapshot) -> Edit {
        if !snapshot.forced && snapshot.change == self.settled {
            return Edit::default();
        }
        let (debounce, reason) = match &snapshot.version {
            _ if snapshot.forced => (Duration::ZERO, None),
            Ok(new)
                if self
                    .check_compatible(
                        &new.settings.file,
                        &self.changed_immutable_keys(&new.settings.keys),
                    )
                    .is_ok() =>
            {
                match self.describe_disruption(fleet, new) {
                    None => (DEBOUNCE, None),
                    reason => (DEBOUNCE_DESTRUCTIVE, reason),
                }
            }
            _ => (DEBOUNCE_INVALID, None),
        };
        if snapshot.unchanged_for >= debounce {
            self.settled = snapshot.change;
            return self.apply(fleet, snapshot.version.map(|new| Definition::clone(&new)));
        }
        let is_new = snapshot.unchanged_for >= DEBOUNCE && self.announced != snapshot.change;
        let message = reason.filter(|_| is_new && fleet.requested_shutdown().is_none());
        if message.is_some() {
            self.announced = snapshot.change;
        }
        Edit {
            messages: message.into_iter().collect(),
            ..Edit::default()
        }
    }

    /// Returns a message that announces a delay if the new version would terminate executors or
    /// removes keys. Otherwise returns `None`.
    fn describe_disruption(&self, fleet: &Handle, new: &Definition) -> Option<String> {
        let (before, now) = (&self.last.settings.file.groups, &new.settings.file.groups);
        let status = fleet.status().borrow().clone();
        let describe_group = |(group, status): (&Group, &GroupStatus)| {
            let (current, old) = (status.counting, before.get(group)?);
            let (group_config, engine) = (
                new.settings.file.config.group(group),
                self.initial_keys.config.engine,
            );
            let terminated = match now.get(group) {
                None => current,
                Some(edited)
                    if group_config.roll.on_change
                        && (&edited.template, &edited.fallbacks)
                            != (&old.template, &old.fallbacks) =>
                {
                    current
                }
                Some(edited)
                    if new.settings.has_target(group)
                        && edited.desired().target != old.desired().target =>
                {
                    let excess = current.saturating_sub(edited.desired().target);
                    // Ready executors are only removed when the engine releases them.
                    match engine == EngineMode::Registering && group_config.shrink == Shrink::Asked
                    {
                        true => excess.min(current.saturating_sub(status.serving)),
                        false => excess,
                    }
                }
                Some(_) => 0,
            };
            (terminated > 0).then(|| format!("{terminated} in {group}"))
        };
        let affected: Vec<_> = status.groups.iter().filter_map(describe_group).collect();
        let changes = self.last.changes_to(new);
        let has_executors = status.groups.values().any(|group| group.counting > 0);
        let effect = match affected.len() {
            // Executors may depend on a removed key, such as a longer timeout.
            0 if has_executors && changes.iter().any(|change| change.is_removed) => {
                "This removes existing keys".to_owned()
            }
            0 if self.may_delete_claims(new) => "This may delete free claims".to_owned(),
            0 => return None,
            _ => format!(
                "This terminates or replaces executors ({})",
                affected.join(", ")
            ),
        };
        let shortcut = match self.handles_sighup {
            true => format!(", or immediately with `kill -HUP {}`", process::id()),
            false => String::new(),
        };
        Some(format!(
            "{} has changed: {}. {effect}, so it takes effect once the file has been unchanged \
             for {} s{shortcut}",
            new.source.name,
            status_lines::some(
                changes.iter().map(ToString::to_string),
                MAX_LISTED_CHANGES,
                ", "
            ),
            DEBOUNCE_DESTRUCTIVE.as_secs(),
        ))
    }

    /// Returns whether `new` changes a group's claims so that existing ones become unusable.
    fn may_delete_claims(&self, new: &Definition) -> bool {
        new.settings.file.groups.keys().any(|group| {
            let (before, after) = (
                self.last.settings.file.config.group(group),
                new.settings.file.config.group(group),
            );
            let (Some(old), Some(claims)) = (&before.claims, &after.claims) else {
                return false;
            };
            let is_stricter = claims.bytes > old.bytes || claims.class != old.class;
            !after.keep_unusable_claims && (is_stricter || before.keep_unusable_claims)
        })
    }

    /// Like [`try_apply`](Self::try_apply), but turns an error into a warning.
    fn apply(&mut self, fleet: &Handle, new: Result<Definition, String>) -> Edit {
        let result = new.and_then(|new| self.try_apply(fleet, new));
        result.unwrap_or_else(|reason| {
            let warning = self
                .rejection
                .insert(format!("{reason}; the fleet is unchanged"));
            Edit {
                warnings: vec![warning.clone()],
                ..Edit::default()
            }
        })
    }

    /// Applies the differences from the last applied version. Changes made at run time are kept
    /// unless the file changes the same keys.
    ///
    /// # Errors
    /// Fails without changing anything if the file is incompatible with the running fleet.
    pub fn try_apply(&mut self, fleet: &Handle, mut new: Definition) -> Result<Edit, String> {
        let path = new.source.name.clone();
        let immutable = self.changed_immutable_keys(&new.settings.keys);
        self.check_compatible(&new.settings.file, &immutable)
            .map_err(|reason| format!("{path}: {reason}"))?;
        if fleet.requested_shutdown().is_some() {
            return Ok(Edit::default());
        }
        let run_for = self.overrides.run_for.or(new.settings.file.run_for);
        let is_expired = run_for != self.run_for && self.is_expired(run_for);
        if !is_expired {
            self.run_for = run_for;
        }
        let rejected = self.last.settings.send_changes(fleet, &new.settings);
        for (group, _) in &rejected {
            new.restore_group(group, &self.last);
        }
        let mut changes = self.last.changes_to(&new);
        changes.retain(|change| match change.path.as_str() {
            "for" => self.overrides.run_for.is_none() && !is_expired,
            // Omit keys that had no effect. An identity key can only differ here if an option
            // overrides it.
            change => !IDENTITY_KEYS.contains(&change) && !immutable.contains(&change),
        });
        let message = match changes.len() {
            0 => format!("reloaded {path}: nothing has changed"),
            _ => {
                let changes = status_lines::some(
                    changes.iter().map(ToString::to_string),
                    MAX_LISTED_CHANGES,
                    ", ",
                );
                format!("reloaded {path}: applied {changes}")
            }
        };
        let mut problems = Vec::new();
        if !immutable.is_empty() {
            let reason = "cannot change while the fleet is running; restart it to apply the change";
            problems.push(format!("{path}: {} {reason}", immutable.join(", ")));
        }
        if is_expired {
            let reason =
                "the fleet has already run for longer than this; keeping the previous time limit";
            problems.push(format!("{path}: for: {reason}"));
        }
        let rejected = rejected.iter();
        problems.extend(rejected.map(|(_, error)| format!("{path}: {error}")));
        self.rejection = (!problems.is_empty()).then(|| problems.join("; "));
        let known = &self.last.settings.file.warnings;
        let new_warnings = new
            .settings
            .file
            .warnings
            .iter()
            .filter(|warning| !known.contains(warning));
        problems.extend(new_warnings.map(ToString::to_string));
        let shutdown = Some((new.settings.file.shutdown, self.run_for));
        self.last = new;
        Ok(Edit {
            messages: vec![message],
            warnings: problems,
            shutdown,
        })
    }

    fn is_expired(&self, run_for: Option<Span>) -> bool {
        run_for.is_some_and(|limit| self.start_time.elapsed() >= Duration::from_millis(limit.0))
    }

    /// Checks that the new file can be applied to the running fleet. `immutable` lists the changed
    /// keys that require a restart.
    ///
    /// # Errors
    /// Fails if the file describes a different fleet, if its shutdown policy conflicts with the
    /// executors' owner, or if its workers could not report.
    fn check_compatible(&self, new: &FleetFile, immutable: &[&str]) -> Result<(), String> {
        let identity_changes: Vec<&str> = IDENTITY_KEYS
            .into_iter()
            .filter(|key| immutable.contains(key))
            .collect();
        if !identity_changes.is_empty() {
            let reason = "cannot change while the fleet is running: the file now describes a different \
                 fleet";
            return Err(format!("{} {reason}", identity_changes.join(", ")));
        }
        if self.owned_by_driver && new.shutdown == Some(Shutdown::Leave) {
            let reason = "the executors of this run are garbage-collected with this pod";
            return Err(format!(
                "`shutdown: leave` requires a restart with `owner: none` under `config`: {reason}"
            ));
        }
        check_workers_can_report(new, self.has_listen_address)
    }

    /// Returns the keys that differ from the initial file but cannot change while the fleet is
    /// running.
    fn changed_immutable_keys(&self, now: &FleetKeys) -> Vec<&'static str> {
        let mut keys = changed_immutable_keys(&self.initial_keys, now);
        keys.retain(|key| match *key {
            "cluster" => !self.overrides.cluster,
            "namespace" => !self.overrides.namespace,
            _ => true,
        });
        keys
    }
}

#[cfg(all(test, unix))]
mod writer_tests;

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::output::Notice;
    use evenkeel_fake::{FakeCluster, World, WorldConfig};
    use evenkeel_port::{Cluster, ListParams, template::PodTemplate};
    use evenkeel_runtime::{Event, Running};
    use std::sync::Arc;

    const FILE: &str = "fleet: f\nconfig: {engine: none}\ngroups: {a: {target: 3, image: i}}\n";

    /// Starts a fleet from `FILE`.
    fn start() -> (Running, Reloader) {
        let (fleet, reloader, _) = start_from(FILE);
        (fleet, reloader)
    }

    /// Starts a fleet from the given file content, and also returns its cluster.
    pub fn start_from(text: &str) -> (Running, Reloader, FakeCluster) {
        let first = Definition::from_text(text);
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), &first.file().fleet);
        let fleet = first.settings.builder().start(Arc::new(cluster.clone()));
        let reloader = Reloader::new(first, &Options::default());
        (fleet.expect("starts"), reloader, cluster)
    }

    #[tokio::test(start_paused = true)]
    async fn removed_target_keeps_current_value() {
        let (fleet, mut reloader) = start();
        let fleet = &fleet.handle;
        let image = PodTemplate::from_value(
            serde_json::json!({"spec": {"containers": [{"name": "a", "image": "i"}]}}),
        );
        fleet.scale("a", 5).expect("runs");
        fleet.add_group("b", 2, image.expect("good")).expect("runs");
        let none = FILE.replace("target: 3, image: i}", "image: i}, b: {image: i}");
        let zero = none.replace("a: {", "a: {target: 0, ");
        for (text, expected, targets) in [
            (&none, "groups.a.target (removed), groups.b (new)", [5, 2]),
            (&zero, "groups.a.target: 0", [0, 2]),
        ] {
            let edit = reloader.apply(fleet, Ok(Definition::from_text(text)));
            assert!(edit.messages[0].ends_with(expected), "{edit:?}");
            let status = fleet.wait_until_at_target().await.expect("fleet converges");
            assert_eq!(["a", "b"].map(|group| status.groups[group].target), targets);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn runtime_image_survives_unrelated_edit() {
        let (fleet, mut reloader, cluster) = start_from(FILE);
        let fleet = &fleet.handle;
        let set = Definition::from_text(&FILE.replace("image: i", "image: j"))
            .settings
            .spec("a");
        fleet
            .set_group("a", set.expect("group exists"))
            .expect("runs");
        fleet.wait_until_at_target().await.expect("fleet converges");
        let hash = |text: &str| {
            Definition::from_text(text).file().groups["a"]
                .template
                .hash()
        };
        let text = FILE.replace("image: i", "image: i, env: {A: b}");
        reloader.apply(fleet, Ok(Definition::from_text(&text)));
        tokio::time::sleep(Duration::from_secs(900)).await;
        let listing = cluster
            .list(ListParams::default(), Duration::MAX)
            .await
            .expect("list succeeds");
        let expected = hash(&text.replace("image: i", "image: j"));
        let templates = listing.pods.iter().map(|pod| pod.labels.template);
        assert_eq!(templates.collect::<Vec<_>>(), [Some(expected); 3]);
    }

    #[tokio::test(start_paused = true)]
    async fn rejected_group_changes_apply_with_next_edit() {
        let text = FILE.replace(
            "image: i",
            "image: i, claims: {size: 1Gi, mount_path: /data}",
        );
        let (fleet, mut reloader, _) = start_from(&text);
        let fleet = &fleet.handle;
        let mounts = "template: {spec: {containers: [{name: c, image: i, volumeMounts: [{name: v, mountPath: /tmp}]}]}}";
        let set = Definition::from_text(&text.replace("image: i", mounts))
            .settings
            .spec("a");
        fleet
            .set_group("a", set.expect("group exists"))
            .expect("runs");
        let more = text.replace("target: 3", "target: 5");
        let edit = reloader.apply(
            fleet,
            Ok(Definition::from_text(&more.replace("/data", "/tmp"))),
        );
        assert!(
            edit.warnings[0].contains("mounts \"v\" at /tmp"),
            "{edit:?}"
        );
        assert!(
            edit.messages[0].ends_with("nothing has changed"),
            "{edit:?}"
        );
        let edit = reloader.apply(fleet, Ok(Definition::from_text(&more)));
        assert!(edit.messages[0].ends_with("groups.a.target: 5"), "{edit:?}");
        let status = fleet.wait_until_at_target().await.expect("fleet converges");
        assert_eq!(status.groups["a"].target, 5);
    }

    #[tokio::test(start_paused = true)]
    async fn edited_shutdown_applies_but_expired_limit_does_not() {
        let (fleet, mut reloader) = start();
        let fleet = &fleet.handle;
        tokio::time::sleep(Duration::from_secs(60)).await;
        let text = format!("{FILE}shutdown: leave\nfor: 1m\n");
        let edit = reloader.apply(fleet, Ok(Definition::from_text(&text)));
        assert!(edit.messages[0].ends_with("applied shutdown"), "{edit:?}");
        assert!(
            edit.warnings[0].contains("has already run for longer"),
            "{edit:?}"
        );
        assert_eq!(edit.shutdown, Some((Some(Shutdown::Leave), None)));
        assert_eq!(fleet.default_shutdown(), Shutdown::Leave);
        let edit = reloader.apply(fleet, Ok(Definition::from_text(&text.replace("1m", "2m"))));
        assert_eq!(
            edit.shutdown,
            Some((Some(Shutdown::Leave), Some(Span::seconds(120))))
        );
    }

    #[tokio::test(start_paused = true)]
    async fn edited_shutdown_policy_applies_to_idle_shutdown() {
        let text = "fleet: f\nconfig: {max_idle: 30m, on_max_idle: shutdown}\ngroups: {a: {target: 1, image: i}}\n";
        let (mut fleet, mut reloader, _) = start_from(&format!("{text}shutdown: delete\n"));
        let handle = fleet.handle.clone();
        let drain = Definition::from_text(text);
        reloader.apply(&handle, Ok(drain));
        let mut drained = 0;
        while let Some(event) = fleet.events.recv().await {
            match event {
                Event::Notice(Notice::Started { executor, .. }) => {
                    handle.registered(executor).expect("runs");
                    handle.idle(executor, 0).expect("runs");
                }
                Event::Notice(Notice::Drain { executor, .. }) => {
                    handle.drained(executor).expect("runs");
                    drained += 1;
                }
                _ => {}
            }
        }
        assert_eq!(drained, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn self_reporting_group_needs_a_listen_address() {
        let text = "fleet: f\ncluster: kube\ngroups: {a: {target: 0, image: i}}\n";
        let (fleet, mut reloader, _) = start_from(text);
        let text = text.replace("i}}", "i}, b: {image: i, self_reporting: true}}");
        let edit = reloader.apply(&fleet.handle, Ok(Definition::from_text(&text)));
        assert!(
            edit.messages.is_empty() && edit.warnings[0].contains("--listen"),
            "{edit:?}"
        );
        reloader.has_listen_address = true;
        let edit = reloader.apply(&fleet.handle, Ok(Definition::from_text(&text)));
        assert!(edit.messages[0].ends_with("groups.b (new)"), "{edit:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn incompatible_file_changes_nothing() {
        let (fleet, mut reloader) = start();
        reloader.owned_by_driver = true;
        let text = FILE.replace("target: 3", "target: 1");
        let leave = text.replace("none}", "none, owner: none}") + "shutdown: leave\n";
        for (text, expected) in [
            (text.replace("fleet: f", "fleet: g"), "fleet cannot change"),
            (
                text.clone() + "namespace: other\n",
                "namespace cannot change",
            ),
            (leave, "`shutdown: leave` requires a restart"),
        ] {
            let edit = reloader.apply(&fleet.handle, Ok(Definition::from_text(&text)));
            assert!(edit.warnings[0].contains(expected), "{edit:?}");
            assert!(
                edit.messages.is_empty() && edit.shutdown.is_none(),
                "{edit:?}"
            );
        }
        let status = fleet.handle.wait_until_at_target().await;
        assert_eq!(status.expect("fleet converges").groups["a"].target, 3);
    }
}
