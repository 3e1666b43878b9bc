//! The top-level keys of a fleet file, and the validated [`FleetFile`] that is built from them.

use super::{
    check,
    config::ConfigKeys,
    error::FileError,
    fields,
    group::GroupKeys,
    keys::with_names_as_written,
    node::Node,
    text::{expand_path, expand_path_in},
    values::Duration,
};
use evenkeel_api::owner::Owner;
use evenkeel_core::{
    Config, Group, Name, Span,
    config::IdlePolicy,
    input::{DesiredGroup, Shutdown},
};
use evenkeel_port::template::{FieldPath, PodTemplate, Templates};
use evenkeel_runtime::GroupSpec;
use serde::Deserialize;
use std::{collections::BTreeMap, path::Path};

#[cfg(feature = "fake")]
pub use evenkeel_fake::FaultProfile;

/// The `simulation` section. Without the `fake` feature, it is kept as an unchecked value.
#[cfg(not(feature = "fake"))]
pub type FaultProfile = serde_json::Value;

/// Where executors run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClusterKind {
    /// In an in-memory simulation, which starts no programs.
    #[default]
    Fake,
    /// In a Kubernetes cluster.
    Kube,
    /// On this machine, as processes.
    Process,
}

/// The top-level keys of a fleet file, before validation.
#[derive(Clone, Debug, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a fleet file: a map with the keys fleet and groups"
)]
pub struct FleetKeys {
    /// The fleet's name: a DNS label of at most 40 characters.
    pub fleet: String,
    /// `fake` (the default), `kube` or `process`.
    #[serde(default)]
    pub cluster: ClusterKind,
    /// The namespace of the pods, with `cluster: kube`. Defaults to the client's namespace, or else
    /// `default`.
    #[serde(default)]
    pub namespace: Option<String>,
    /// LIVE-4: what happens to the executors when the fleet ends: `delete`, `drain` or `leave`. By
    /// default, they are drained if any has been reported as busy or idle, and deleted otherwise.
    #[serde(default)]
    pub shutdown: Option<Shutdown>,
    /// How long `evenkeel run` runs the fleet. By default, it runs until it is stopped.
    #[serde(default, rename = "for")]
    pub run_for: Option<Duration>,
    /// The fleet's settings.
    #[serde(default)]
    pub config: ConfigKeys,
    /// The groups, by name.
    pub groups: BTreeMap<Group, GroupKeys>,
    /// The `simulation` key: cluster size, timing and faults for `cluster: fake`. By default, there
    /// are no faults.
    #[serde(default, rename = "simulation", alias = "weather")]
    pub(crate) fault_profile: Option<FaultProfile>,
}

impl FleetKeys {
    /// Returns the value of the `simulation` key.
    #[must_use]
    pub fn fault_profile(&self) -> Option<&FaultProfile> {
        self.fault_profile.as_ref()
    }
}

/// A parsed and validated fleet file.
#[derive(Clone, Debug)]
pub struct FleetFile {
    /// The fleet's name.
    pub fleet: Name,
    /// Where the executors run.
    pub cluster: ClusterKind,
    /// The namespace, or `None` for the client's namespace.
    pub namespace: Option<String>,
    /// The shutdown mode, which determines what happens to the executors when the fleet ends
    /// (LIVE-4). With `None`, they are drained if their tasks are reported, and deleted otherwise.
    pub shutdown: Option<Shutdown>,
    /// How long to run the fleet, or `None` to run until it is stopped.
    pub run_for: Option<Span>,
    /// The controller's configuration.
    pub config: Config,
    /// Whether the driver acquires the fleet's Lease (LIVE-1).
    pub lease: bool,
    /// The owner with which Kubernetes garbage-collects the executors (LIVE-3). `None` means the
    /// driver's pod, if it runs in one.
    pub owner: Option<Owner>,
    /// The groups, by name.
    pub groups: BTreeMap<Group, GroupFile>,
    /// The simulation settings for the fake cluster.
    pub(crate) fault_profile: Option<FaultProfile>,
    /// Warnings about settings that are valid but probably unintended.
    pub warnings: Vec<FileError>,
}

/// A group of a fleet file.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupFile {
    /// The group's desired state: its target, maximum and template hash.
    desired: DesiredGroup,
    /// The template of the group's pods.
    pub template: PodTemplate,
    /// The templates to try, in order, when pods of `template` cannot be scheduled (NEXT).
    pub fallbacks: Vec<PodTemplate>,
    /// The mount path of the claim in the main container, if the group uses claims (CLAIM).
    pub claim_path: Option<String>,
}

impl GroupFile {
    /// Returns the group's desired state: its target, maximum and template hash.
    #[must_use]
    pub fn desired(&self) -> &DesiredGroup {
        &self.desired
    }

    /// Returns a mutable reference to the group's [desired state](Self::desired).
    pub fn desired_mut(&mut self) -> &mut DesiredGroup {
        &mut self.desired
    }
}

impl FleetFile {
    /// Returns the value of the `simulation` key, which configures the fake cluster.
    #[must_use]
    pub fn fault_profile(&self) -> Option<&FaultProfile> {
        self.fault_profile.as_ref()
    }

    /// Returns a mutable reference to the [fault profile](Self::fault_profile).
    pub fn fault_profile_mut(&mut self) -> &mut Option<FaultProfile> {
        &mut self.fault_profile
    }

    /// Returns the desired state of every group.
    #[must_use]
    pub fn desired_groups(&self) -> BTreeMap<Group, DesiredGroup> {
        let entry = |(name, group): (&Group, &GroupFile)| (name.clone(), group.desired().clone());
        self.groups.iter().map(entry).collect()
    }

    /// Returns the templates of all groups, including their fallbacks.
    #[must_use]
    pub fn templates(&self) -> Templates {
        let mut templates = Templates::new();
        for (name, group) in &self.groups {
            templates.insert(name.clone(), group.template.clone());
            for fallback in &group.fallbacks {
                templates.also(name.clone(), fallback.clone());
            }
        }
        templates
    }

    /// Returns a group's spec for [`Handle::set_group`](evenkeel_runtime::Handle::set_group) on a running
    /// fleet, or `None` if the file has no such group. The spec omits the target, because a file
    /// need not set one.
    #[must_use]
    pub fn spec(&self, group: &str) -> Option<GroupSpec> {
        let file = self.groups.get(group)?;
        let mut spec = GroupSpec::new(file.template.clone())
            .maximum(file.desired().maximum)
            .config(self.config.group(group).clone())
            .without_fallbacks();
        let fallbacks = &self.config.group(group).fallbacks;
        for (fallback, template) in fallbacks.iter().zip(&file.fallbacks) {
            spec = spec.fallback(fallback.after, template.clone());
        }
        if let Some(path) = &file.claim_path {
            spec = spec.claim_path(path);
        }
        Some(spec)
    }

    /// Returns the claim's mount path for each group that uses claims (CLAIM).
    #[must_use]
    pub fn claim_paths(&self) -> BTreeMap<Group, String> {
        let path =
            |(name, group): (&Group, &GroupFile)| Some((name.clone(), group.claim_path.clone()?));
        self.groups.iter().filter_map(path).collect()
    }
}

/// Validates the decoded keys and builds the [`FleetFile`]. `cluster` overrides the file's
/// `cluster` key.
pub(super) fn validate(
    mut keys: FleetKeys,
    tree: &Node,
    name: &str,
    cluster: Option<ClusterKind>,
) -> Result<FleetFile, FileError> {
    let cluster = cluster.unwrap_or(keys.cluster);
    for group in keys.groups.values_mut() {
        let fallbacks = group.fallbacks.iter_mut();
        let fallbacks = fallbacks.filter_map(|fallback| fallback.template.as_mut());
        let templates = group.template.iter_mut().chain(fallbacks);
        templates.for_each(fields::coerce_scalars);
        let dir = group.working_dir.as_mut();
        if let Some(dir) = dir.filter(|_| cluster == ClusterKind::Process) {
            *dir = resolve_dir(name, dir);
        }
    }
    let to_file_error = |(path, message): (FieldPath, String)| {
        let (at, path) = tree.locate(&path);
        let message = with_names_as_written(&message, |key| tree.has_key(key));
        FileError::new(name, Some(at), path, &message)
    };
    let mut diagnostics = check::check_fleet(&keys, cluster);
    if !diagnostics.errors.is_empty() {
        return Err(to_file_error(diagnostics.errors.swap_remove(0)));
    }
    let mut config = keys.config.config(&keys.groups, seed(&keys.fleet));
    let mut groups = BTreeMap::new();
    for (group, group_keys) in &keys.groups {
        let template =
            build_template(group, group_keys, &keys.config, cluster).map_err(to_file_error)?;
        let desired = group_keys.desired(template.hash());
        let at = FieldPath::default().then("groups").then(&**group);
        let warnings = check::template_warnings(&template, group_keys, &at, cluster);
        diagnostics.warnings.extend(warnings);
        let finish = |template| {
            with_main_container(group, group_keys.with_options(template, &at)?, &keys.config)
        };
        let fallbacks = group_keys.fallback_templates(&template, &at, finish);
        let fallbacks = fallbacks.map_err(to_file_error)?;
        let templates = || [&template].into_iter().chain(&fallbacks);
        if keys.config.protect_busy {
            let warning = check::protect_busy_warning(templates(), &at);
            diagnostics.warnings.extend(warning);
        }
        if let Some(group_config) = config.groups.get_mut(group) {
            group_config.fallbacks =
                group_keys.fallbacks_of(fallbacks.iter().map(PodTemplate::hash));
        }
        let claim_path = group_keys
            .claims
            .as_ref()
            .map(|claims| claims.mount_path.clone());
        if let Some(path) = &claim_path {
            let warning = check::fs_group_warning(templates(), &at);
            diagnostics.warnings.extend(warning);
            templates()
                .try_for_each(|template| template.check_claim_path(path))
                .map_err(|error| {
                    to_file_error((at.then("claims").then("mount_path"), error.to_string()))
                })?;
        }
        groups.insert(
            group.clone(),
            GroupFile {
                desired,
                template,
                fallbacks,
                claim_path,
            },
        );
    }
    if let IdlePolicy::End(mode) = &mut config.costs.on_max_idle {
        // An executor may get a task just as the fleet ends.
        *mode = keys.shutdown.unwrap_or(Shutdown::Drain);
    }
    Ok(FleetFile {
        config,
        fleet: keys.fleet.into(),
        cluster,
        namespace: keys.namespace,
        shutdown: keys.shutdown,
        run_for: keys.run_for.map(|span| span.0),
        lease: keys.config.lease,
        owner: keys.config.owner,
        groups,
        fault_profile: keys.fault_profile,
        warnings: diagnostics
            .warnings
            .into_iter()
            .map(to_file_error)
            .collect(),
    })
}

fn build_template(
    group: &Group,
    keys: &GroupKeys,
    config: &ConfigKeys,
    cluster: ClusterKind,
) -> Result<PodTemplate, check::Diagnostic> {
    let at = FieldPath::default().then("groups").then(&**group);
    let template = match cluster {
        ClusterKind::Process => keys.process_template(),
        ClusterKind::Fake | ClusterKind::Kube => keys.pod_template(),
    };
    let missing = || (at.clone(), "image or template is required".to_owned());
    let template = template.ok_or_else(missing)?.map_err(|error| {
        let field = match error.key() {
            _ if keys.template.is_some() => error.field.clone().below(&at.then("template")),
            // The short form is validated as the template it expands to, so map the error back to
            // its key.
            Some(key) => at.then(key),
            None => at.clone(),
        };
        (field, error.problem.to_string())
    })?;
    with_main_container(group, keys.with_options(template, &at)?, config)
}

/// Applies `config.main_container` to the template, if that key is set.
fn with_main_container(
    group: &Group,
    template: PodTemplate,
    config: &ConfigKeys,
) -> Result<PodTemplate, check::Diagnostic> {
    match &config.main_container {
        None => Ok(template),
        Some(main) => template.with_main_container(main).map_err(|error| {
            let at = FieldPath::default().then("config").then("main_container");
            (at, format!("in group {group}: {}", error.problem))
        }),
    }
}

/// Returns the absolute path of `dir`, resolving a relative path against the directory of `file`.
fn resolve_dir(file: &str, dir: &str) -> String {
    let file = expand_path(Path::new(file)).unwrap_or_else(|_| file.into());
    let parent = file.parent().unwrap_or(Path::new(""));
    let path = expand_path_in(parent, Path::new(dir)).unwrap_or_else(|_| parent.join(dir));
    let path = std::path::absolute(&path).unwrap_or(path);
    path.display().to_string()
}

/// Derives the default jitter seed from the fleet's name, so that fleets differ but runs of one
/// fleet are reproducible.
fn seed(fleet: &str) -> u64 {
    fleet.bytes().fold(0, |seed: u64, byte| {
        seed.wrapping_mul(0x100_0000_01b3) ^ u64::from(byte)
    })
}
