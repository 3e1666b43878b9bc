//! Translates a fleet file into the builder of a fleet, and an edit into calls on its handle. The
//! driver and the operator share this code.

use evenkeel_api::{owner::Owner, pod::OwnerReference};
use evenkeel_core::Group;
use evenkeel_file::{FleetFile, FleetKeys};
use evenkeel_port::admission::Plan;
use evenkeel_runtime::{AddError, Fleet, FleetBuilder, GroupSpec, Handle, Internals};
use std::collections::{BTreeMap, BTreeSet};

/// The settings of a fleet file, without its text.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The validated file.
    pub file: FleetFile,
    /// The typed values of the keys, some of which `file` lacks. The groups are left out, because
    /// the operator would keep a second copy of each Fleet's template.
    pub keys: FleetKeys,
    /// Whether any executor receives the control API's URL in its environment.
    pub passes_url: bool,
    /// The groups for which the file sets a target.
    groups_with_target: BTreeSet<Group>,
}

impl Settings {
    /// `has_target` returns whether the file has a `target` key for a group.
    pub fn new(file: FleetFile, mut keys: FleetKeys, has_target: impl Fn(&str) -> bool) -> Self {
        let groups = std::mem::take(&mut keys.groups);
        Self {
            passes_url: groups.is_empty() || groups.values().any(|group| group.inject_env),
            groups_with_target: groups
                .into_keys()
                .filter(|group| has_target(group))
                .collect(),
            file,
            keys,
        }
    }

    /// Returns a builder with everything that the file says about the fleet's controller.
    pub fn builder(&self) -> FleetBuilder {
        let (file, keys) = (&self.file, &self.keys.config);
        let mut builder = Fleet::builder(file.fleet.clone())
            .config(file.config.clone())
            .lease(file.lease)
            .default_shutdown(file.shutdown)
            .desired_groups(file.desired_groups())
            .templates(file.templates());
        for group in file.groups.keys().filter(|group| !self.has_target(group)) {
            builder = builder.without_configured_target(group.clone());
        }
        for (group, path) in file.claim_paths() {
            builder = builder.claim_path(group, path);
        }
        if let Some(prefix) = &keys.pod_name_prefix {
            builder = builder.pod_name_prefix(prefix);
        }
        if let Some(name) = &keys.main_container {
            builder = builder.main_container(name);
        }
        builder
    }

    /// Returns the requests that the fleet would make. `has_credentials` is whether its executors get
    /// tokens or a shared secret.
    pub fn plan(&self, has_credentials: bool) -> Plan {
        let secret = has_credentials.then(|| "placeholder".to_owned());
        let builder = self.builder().executor_secret(secret);
        // A dry run accepts an owner that does not exist.
        let reference = |api_version: Option<&str>, kind: &str, name: &str| {
            Some(OwnerReference {
                api_version: api_version.unwrap_or("v1").to_owned(),
                kind: kind.to_owned(),
                name: name.to_owned(),
                uid: "placeholder".to_owned(),
            })
        };
        let builder = match &self.file.owner {
            None => builder,
            Some(Owner::None) => builder.without_owner(),
            Some(Owner::Driver) => builder.owner(reference(None, "Pod", "driver")),
            Some(Owner::Object {
                api_version,
                kind,
                name,
            }) => builder.owner(reference(api_version.as_deref(), kind, name)),
        };
        Plan {
            owner: self.file.owner.clone(),
            resolves_owner: true,
            ..builder.plan()
        }
    }

    /// Applies the file's settings to a Kubernetes client.
    #[cfg(feature = "kube")]
    pub fn configure(&self, cluster: evenkeel_kube::KubeCluster) -> evenkeel_kube::KubeCluster {
        let keys = &self.keys.config;
        let mut cluster = cluster.with_strict_fields(keys.strict_fields);
        if let Some(path) = &keys.lease_file {
            cluster = cluster.with_lease_file(path);
        }
        if let Some(period) = keys.delete_grace_period {
            cluster =
                cluster.with_delete_grace_period(std::time::Duration::from_millis(period.0.0));
        }
        match keys.events {
            true => cluster,
            false => cluster.without_pod_events(),
        }
    }

    /// Returns whether the file sets a target for the group.
    pub fn has_target(&self, group: &str) -> bool {
        self.groups_with_target.contains(group)
    }

    /// Returns the target that the file sets for the group, if any.
    pub fn target(&self, group: &str) -> Option<u64> {
        let target = self.file.groups.get(group)?.desired().target;
        self.has_target(group).then_some(target)
    }

    /// Returns the spec of a group. If the file sets no target, the spec leaves the current one
    /// unchanged.
    pub fn spec(&self, group: &str) -> Option<GroupSpec> {
        let spec = self.file.spec(group)?;
        Some(match self.target(group) {
            Some(target) => spec.target(target),
            None => spec,
        })
    }

    /// Sends the differences between these settings and `new` to the fleet, and returns the groups
    /// that it rejected. Errors from a stopped fleet are ignored, because its result reports that.
    pub fn send_changes(&self, fleet: &Handle, new: &Self) -> Vec<(Group, AddError)> {
        let (before, now) = (&self.file, &new.file);
        fleet.set_default_shutdown(now.shutdown);
        let main = &new.keys.config.main_container;
        if self.keys.config.main_container != *main {
            fleet.set_main_container(main.clone());
        }
        // With `on_max_idle: shutdown`, the cost settings also contain the shutdown policy.
        let costs_changed = before.config.costs != now.config.costs;
        if costs_changed || self.keys.config != new.keys.config {
            let _ = fleet.configure(now.config.clone());
        }
        let is_removed = |group: &&Group| !now.groups.contains_key(*group);
        for group in before.groups.keys().filter(is_removed) {
            Internals(fleet).remove_configured_group(group.clone());
        }
        let mut rejected = Vec::new();
        for (group, file) in &now.groups {
            let Some(after) = new.spec(group) else {
                continue;
            };
            let is_same = before.groups.get(group) == Some(file)
                && before.config.group(group) == now.config.group(group)
                && self.has_target(group) == new.has_target(group);
            let changed = match self.spec(group) {
                Some(_) if is_same => continue,
                Some(before) => fleet.amend_group(group.clone(), &before, after),
                None => fleet.set_group(group.clone(), after).map(|()| {
                    Internals(fleet).record_configured_target(group.clone(), new.target(group));
                }),
            };
            if let Err(error @ AddError::Group(_)) = changed {
                rejected.push((group.clone(), error));
            }
        }
        rejected
    }

    /// Replaces the settings of a group with those in `other`.
    pub fn restore_group(&mut self, group: &Group, other: &Self) {
        let (file, before) = (&mut self.file, &other.file);
        set_or_remove(&mut file.groups, group, before.groups.get(group));
        let group_config = before.config.groups.get(group);
        set_or_remove(&mut file.config.groups, group, group_config);
        match other.has_target(group) {
            true => self.groups_with_target.insert(group.clone()),
            false => self.groups_with_target.remove(group),
        };
    }
}

fn set_or_remove<T: Clone>(groups: &mut BTreeMap<Group, T>, group: &Group, value: Option<&T>) {
    match value {
        Some(value) => groups.insert(group.clone(), value.clone()),
        None => groups.remove(group),
    };
}

/// Returns the keys that differ but cannot change while the fleet is running.
pub fn changed_immutable_keys(initial: &FleetKeys, now: &FleetKeys) -> Vec<&'static str> {
    let (old, new) = (&initial.config, &now.config);
    [
        ("fleet", initial.fleet != now.fleet),
        ("cluster", initial.cluster != now.cluster),
        ("namespace", initial.namespace != now.namespace),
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
        (
            "config.delete_grace_period",
            old.delete_grace_period != new.delete_grace_period,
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
