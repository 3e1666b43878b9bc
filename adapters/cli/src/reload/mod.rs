//! Hot reload: applies edits of the fleet file to the running fleet.

pub mod version;
pub mod watch;
pub mod work_dirs;

use crate::{
    args::RunArgs,
    messages,
    reload::{
        version::{Source, Version},
        watch::{FileSnapshot, Observation, Poller},
        work_dirs::WorkDirs,
    },
    run::{owner::owner, serve::check_workers_can_report},
};
use evenkeel::{
    Handle,
    api::owner::Owner,
    core::{
        Group, Span,
        config::{EngineMode, Shrink},
        input::Shutdown,
        plan::GroupStatus,
    },
    file::{ClusterKind, FleetFile, FleetKeys},
    shell::AddError,
};
use std::{path::PathBuf, process, sync::mpsc::Receiver, thread, time::Duration};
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

/// The outcome of a reload.
#[derive(Clone, Debug, Default)]
pub struct Edit {
    /// Informational messages, such as the changes that were applied.
    pub messages: Vec<String>,
    /// Warnings, such as the changes that were rejected.
    pub warnings: Vec<String>,
    /// The new shutdown policy and time limit, or `None` if nothing was applied.
    pub shutdown: Option<(Shutdown, Option<Span>)>,
}

/// Applies edits of the fleet file to the running fleet.
pub struct Reloader {
    observations: UnboundedReceiver<Observation>,
    /// The change number of the last edit that was handled.
    settled: u64,
    /// The change number of the last edit whose delay was announced.
    announced: u64,
    path: PathBuf,
    /// The keys that the fleet was started with.
    initial_keys: FleetKeys,
    /// The values set on the command line, which override the file.
    overrides: Overrides,
    /// Whether the executors are garbage-collected with the pod that this process runs in.
    owned_by_driver: bool,
    /// Whether the run was started with `--listen`.
    has_listen_address: bool,
    start_time: Instant,
    /// The current time limit of the run.
    run_for: Option<Span>,
    /// The version that was last applied. A group whose edit was rejected keeps its previous
    /// definition here.
    last: Version,
}

#[derive(Clone, Copy)]
struct Overrides {
    cluster: bool,
    namespace: bool,
    run_for: Option<Span>,
}

impl Reloader {
    /// Starts polling the file on a thread. A message on `reload_requests` forces an immediate
    /// reload.
    pub fn watch(
        args: &RunArgs,
        source: Source,
        first: Version,
        reload_requests: Receiver<()>,
    ) -> Self {
        let (sender, observations) = unbounded_channel();
        let cluster = first.file.cluster;
        let work_dirs = (cluster == ClusterKind::Process).then(|| WorkDirs::new(&source.path));
        let poller = Poller::new(
            source.with_cluster(cluster),
            first.clone(),
            std::time::Instant::now(),
        );
        thread::spawn(move || watch::watch(poller, work_dirs, &reload_requests, &sender));
        let overrides = Overrides {
            cluster: args.cluster.is_some(),
            namespace: args.kube.namespace.is_some(),
            run_for: args.run_for,
        };
        Self {
            has_listen_address: args.listen.is_some(),
            ..Self::new(args.file.clone(), overrides, first, observations)
        }
    }

    fn new(
        path: PathBuf,
        overrides: Overrides,
        first: Version,
        observations: UnboundedReceiver<Observation>,
    ) -> Self {
        Self {
            observations,
            settled: 0,
            announced: 0,
            path,
            initial_keys: first.keys.clone(),
            overrides,
            owned_by_driver: owner(&first.file) == Ok(Owner::Driver),
            has_listen_address: false,
            start_time: Instant::now(),
            run_for: overrides.run_for.or(first.file.run_for),
            last: first,
        }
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
                    .check_compatible(&new.file, &self.changed_immutable_keys(&new.keys))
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
            return self.apply(fleet, snapshot.version.map(|new| Version::clone(&new)));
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
    fn describe_disruption(&self, fleet: &Handle, new: &Version) -> Option<String> {
        let (before, now) = (&self.last.file.groups, &new.file.groups);
        let status = fleet.status().borrow().clone();
        let describe_group = |(group, status): (&Group, &GroupStatus)| {
            let (current, old) = (status.counting, before.get(group)?);
            let (group_config, engine) = (
                new.file.config.group(group),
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
                    if new.has_target(group) && edited.desired().target != old.desired().target =>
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
        Some(format!(
            "{} has changed: {}. {effect}, so it takes effect once the file has been unchanged \
             for {} s, or immediately with `kill -HUP {}`",
            self.path.display(),
            messages::some(
                changes.iter().map(ToString::to_string),
                MAX_LISTED_CHANGES,
                ", "
            ),
            DEBOUNCE_DESTRUCTIVE.as_secs(),
            process::id()
        ))
    }

    /// Returns whether `new` changes a group's claims so that existing ones become unusable.
    fn may_delete_claims(&self, new: &Version) -> bool {
        new.file.groups.keys().any(|group| {
            let (before, after) = (
                self.last.file.config.group(group),
                new.file.config.group(group),
            );
            let (Some(old), Some(claims)) = (&before.claims, &after.claims) else {
                return false;
            };
            let is_stricter = claims.bytes > old.bytes || claims.class != old.class;
            !after.keep_unusable_claims && (is_stricter || before.keep_unusable_claims)
        })
    }

    /// Applies the differences from the last applied version. Changes made at run time are kept
    /// unless the file changes the same keys.
    fn apply(&mut self, fleet: &Handle, new: Result<Version, String>) -> Edit {
        let path = self.path.display();
        let unchanged = |reason: &str| Edit {
            warnings: vec![format!("{reason}; the fleet is unchanged")],
            ..Edit::default()
        };
        let mut new = match new {
            Ok(new) => new,
            Err(reason) => return unchanged(&reason),
        };
        let immutable = self.changed_immutable_keys(&new.keys);
        if let Err(reason) = self.check_compatible(&new.file, &immutable) {
            return unchanged(&format!("{path}: {reason}"));
        }
        if fleet.requested_shutdown().is_some() {
            return Edit::default();
        }
        let run_for = self.overrides.run_for.or(new.file.run_for);
        let is_expired = run_for != self.run_for && self.is_expired(run_for);
        if !is_expired {
            self.run_for = run_for;
        }
        let rejected = self.send_changes(fleet, &new);
        for (group, _) in &rejected {
            new.restore_group(group, &self.last);
        }
        let mut changes = self.last.changes_to(&new);
        changes.retain(|change| match change.path.as_str() {
            "for" => self.overrides.run_for.is_none() && !is_expired,
            // Omit keys that had no effect. An identity key can only differ here if the command
            // line overrides it.
            change => !IDENTITY_KEYS.contains(&change) && !immutable.contains(&change),
        });
        let message = match changes.len() {
            0 => format!("reloaded {path}: nothing has changed"),
            _ => {
                let changes = messages::some(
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
        let known = &self.last.file.warnings;
        let new_warnings = new
            .file
            .warnings
            .iter()
            .filter(|warning| !known.contains(warning));
        problems.extend(new_warnings.map(ToString::to_string));
        let rejected = rejected.iter();
        problems.extend(rejected.map(|(_, error)| format!("{path}: {error}")));
        let shutdown = Some((new.file.shutdown, self.run_for));
        self.last = new;
        Edit {
            messages: vec![message],
            warnings: problems,
            shutdown,
        }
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
        if self.owned_by_driver && new.shutdown == Shutdown::Leave {
            let reason = "the executors of this run are garbage-collected with this pod";
            return Err(format!(
                "`shutdown: leave` requires a restart with `owner: none` under `config`: {reason}"
            ));
        }
        check_workers_can_report(new, self.has_listen_address)?;
        owner(new).map(drop)
    }

    /// Sends the changes to the fleet and returns the groups that it rejected. Errors from a
    /// stopped fleet are ignored, because the run loop reports that.
    fn send_changes(&self, fleet: &Handle, new: &Version) -> Vec<(Group, AddError)> {
        let (before, now) = (&self.last.file, &new.file);
        fleet.set_default_shutdown(now.shutdown);
        let main = &new.keys.config.main_container;
        if self.last.keys.config.main_container != *main {
            fleet.set_main_container(main.clone());
        }
        // With `on_max_idle: shutdown`, the cost settings also contain the shutdown policy.
        let costs_changed = before.config.costs != now.config.costs;
        if costs_changed || self.last.keys.config != new.keys.config {
            let _ = fleet.configure(now.config.clone());
        }
        let is_removed = |group: &&Group| !now.groups.contains_key(*group);
        for group in before.groups.keys().filter(is_removed) {
            let _ = fleet.remove_group(group.clone());
        }
        let mut rejected = Vec::new();
        for (group, file) in &now.groups {
            let Some(after) = new.spec(group) else {
                continue;
            };
            let is_same = before.groups.get(group) == Some(file)
                && before.config.group(group) == now.config.group(group)
                && self.last.has_target(group) == new.has_target(group);
            let changed = match self.last.spec(group) {
                Some(_) if is_same => continue,
                Some(before) => fleet.amend_group(group.clone(), &before, after),
                None => fleet.set_group(group.clone(), after).map(|()| {
                    fleet.record_configured_target(group.clone(), new.target(group));
                }),
            };
            if let Err(error @ AddError::Group(_)) = changed {
                rejected.push((group.clone(), error));
            }
        }
        rejected
    }

    /// Returns the keys that differ from the initial file but cannot change while the fleet is
    /// running.
    fn changed_immutable_keys(&self, now: &FleetKeys) -> Vec<&'static str> {
        let (initial, overrides) = (&self.initial_keys, self.overrides);
        let (old, new) = (&initial.config, &now.config);
        [
            ("fleet", initial.fleet != now.fleet),
            (
                "cluster",
                !overrides.cluster && initial.cluster != now.cluster,
            ),
            (
                "namespace",
                !overrides.namespace && initial.namespace != now.namespace,
            ),
            ("simulation", initial.fault_profile() != now.fault_profile()),
            ("config.engine", old.engine != new.engine),
            ("config.protect_busy", old.protect_busy != new.protect_busy),
            (
                "config.check_all_containers",
                old.check_all_containers != new.check_all_containers,
            ),
            ("config.lease", old.lease != new.lease),
            (
                "config.lease_duration",
                old.lease_duration != new.lease_duration,
            ),
            ("config.lease_file", old.lease_file != new.lease_file),
            (
                "config.strict_fields",
                old.strict_fields != new.strict_fields,
            ),
            ("config.events", old.events != new.events),
            (
                "config.pod_name_prefix",
                old.pod_name_prefix != new.pod_name_prefix,
            ),
            ("config.owner", old.owner != new.owner),
        ]
        .into_iter()
        .filter_map(|(key, differs)| differs.then_some(key))
        .collect()
    }
}

#[cfg(test)]
mod writer_tests;

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel::{
        Event, Fleet, PodTemplate, Running,
        core::output::Notice,
        fake::{FakeCluster, World, WorldConfig},
        port::{Cluster, ListParams},
    };
    use std::sync::Arc;

    const FILE: &str = "fleet: f\nconfig: {engine: none}\ngroups: {a: {target: 3, image: i}}\n";

    /// Starts a fleet from `FILE`.
    fn start() -> (Running, Reloader) {
        let (fleet, reloader, _) = start_from(FILE);
        (fleet, reloader)
    }

    /// Starts a fleet from the given file content, and also returns its cluster.
    pub fn start_from(text: &str) -> (Running, Reloader, FakeCluster) {
        let first = Version::from_text(text);
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), &first.file.fleet);
        let fleet = Fleet::builder(first.file.fleet.clone())
            .config(first.file.config.clone())
            .default_shutdown(first.file.shutdown)
            .desired_groups(first.file.desired_groups())
            .templates(first.file.templates())
            .start(Arc::new(cluster.clone()));
        let overrides = Overrides {
            cluster: false,
            namespace: false,
            run_for: None,
        };
        let reloader = Reloader::new("fleet.yaml".into(), overrides, first, unbounded_channel().1);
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
            let edit = reloader.apply(fleet, Ok(Version::from_text(text)));
            assert!(edit.messages[0].ends_with(expected), "{edit:?}");
            let status = fleet.wait_until_at_target().await.expect("fleet converges");
            assert_eq!(["a", "b"].map(|group| status.groups[group].target), targets);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn runtime_image_survives_unrelated_edit() {
        let (fleet, mut reloader, cluster) = start_from(FILE);
        let fleet = &fleet.handle;
        let set = Version::from_text(&FILE.replace("image: i", "image: j")).spec("a");
        fleet
            .set_group("a", set.expect("group exists"))
            .expect("runs");
        fleet.wait_until_at_target().await.expect("fleet converges");
        let hash = |text: &str| Version::from_text(text).file.groups["a"].template.hash();
        let text = FILE.replace("image: i", "image: i, env: {A: b}");
        reloader.apply(fleet, Ok(Version::from_text(&text)));
        tokio::time::sleep(Duration::from_secs(900)).await;
        let listing = cluster
            .list(ListParams::default())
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
        let set = Version::from_text(&text.replace("image: i", mounts)).spec("a");
        fleet
            .set_group("a", set.expect("group exists"))
            .expect("runs");
        let more = text.replace("target: 3", "target: 5");
        let edit = reloader.apply(
            fleet,
            Ok(Version::from_text(&more.replace("/data", "/tmp"))),
        );
        assert!(
            edit.warnings[0].contains("mounts \"v\" at /tmp"),
            "{edit:?}"
        );
        assert!(
            edit.messages[0].ends_with("nothing has changed"),
            "{edit:?}"
        );
        let edit = reloader.apply(fleet, Ok(Version::from_text(&more)));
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
        let edit = reloader.apply(fleet, Ok(Version::from_text(&text)));
        assert!(edit.messages[0].ends_with("applied shutdown"), "{edit:?}");
        assert!(
            edit.warnings[0].contains("has already run for longer"),
            "{edit:?}"
        );
        assert_eq!(edit.shutdown, Some((Shutdown::Leave, None)));
        assert_eq!(fleet.default_shutdown(), Some(Shutdown::Leave));
        let edit = reloader.apply(fleet, Ok(Version::from_text(&text.replace("1m", "2m"))));
        assert_eq!(
            edit.shutdown,
            Some((Shutdown::Leave, Some(Span::seconds(120))))
        );
    }

    #[tokio::test(start_paused = true)]
    async fn edited_shutdown_policy_applies_to_idle_shutdown() {
        let text = "fleet: f\nconfig: {max_idle: 30m, on_max_idle: shutdown}\ngroups: {a: {target: 1, image: i}}\n";
        let (mut fleet, mut reloader, _) = start_from(text);
        let handle = fleet.handle.clone();
        let drain = Version::from_text(&format!("{text}shutdown: drain\n"));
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
        let edit = reloader.apply(&fleet.handle, Ok(Version::from_text(&text)));
        assert!(
            edit.messages.is_empty() && edit.warnings[0].contains("--listen"),
            "{edit:?}"
        );
        reloader.has_listen_address = true;
        let edit = reloader.apply(&fleet.handle, Ok(Version::from_text(&text)));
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
            let edit = reloader.apply(&fleet.handle, Ok(Version::from_text(&text)));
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
