//! The keys of a fleet file, and the checked whole that is made of them.

use super::{
    check, config::ConfigKeys, error::FileError, fields, group::GroupKeys,
    keys::with_names_as_written, node::Node, text::found, values::Duration,
};
use crate::{
    api::owner::Owner,
    shell::GroupSpec,
    template::{FieldPath, PodTemplate, Templates},
};
use evenkeel_core::{
    Config, Group, Name, Span,
    config::AtRest,
    input::{GroupWish, Shutdown},
};
use serde::Deserialize;
use std::{collections::BTreeMap, path::Path};

#[cfg(feature = "fake")]
pub use crate::fake::Weather;

/// What goes wrong on the fake: without the feature `fake`, not looked into.
#[cfg(not(feature = "fake"))]
pub type Weather = serde_json::Value;

/// Where pods live.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClusterKind {
    /// In memory: nothing runs.
    #[default]
    Fake,
    /// In a Kubernetes cluster.
    Kube,
    /// On this machine, as processes.
    Process,
}

/// The keys of a fleet file.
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
    /// The namespace of the pods, with `cluster: kube`. The client's own, else `default`.
    #[serde(default)]
    pub namespace: Option<String>,
    /// LIVE-4: `delete` (the default), `drain` or `leave`: what becomes of the executors at the end.
    #[serde(default = "default_shutdown")]
    pub shutdown: Shutdown,
    /// How long `evenkeel run` runs the fleet. Until it is stopped.
    #[serde(default, rename = "for")]
    pub run_for: Option<Duration>,
    /// The fleet's knobs.
    #[serde(default)]
    pub config: ConfigKeys,
    /// The groups.
    pub groups: BTreeMap<Group, GroupKeys>,
    /// What goes wrong, with `cluster: fake`. Nothing.
    #[serde(default, rename = "simulation", alias = "weather")]
    pub weather: Option<Weather>,
}

fn default_shutdown() -> Shutdown {
    Shutdown::Delete
}

/// A fleet file, read and checked.
#[derive(Clone, Debug)]
pub struct FleetFile {
    /// The fleet's name.
    pub fleet: Name,
    /// Where its pods live.
    pub cluster: ClusterKind,
    /// The namespace; None: the client's own.
    pub namespace: Option<String>,
    /// What becomes of the executors at the end (LIVE-4).
    pub shutdown: Shutdown,
    /// How long to run it.
    pub run_for: Option<Span>,
    /// The knobs of the decisions.
    pub config: Config,
    /// Whether the fleet's Lease is taken (LIVE-1).
    pub lease: bool,
    /// What the executors are collected with (LIVE-3); None: the pod that we run in, where there is one.
    pub owner: Option<Owner>,
    /// The groups.
    pub groups: BTreeMap<Group, GroupFile>,
    /// What goes wrong, on the fake.
    pub weather: Option<Weather>,
    /// What is allowed and probably not meant.
    pub warnings: Vec<FileError>,
}

/// A group of a fleet file.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupFile {
    /// What is wanted of it.
    pub wish: GroupWish,
    /// What its pods are made from.
    pub template: PodTemplate,
    /// What they are made from where that finds no place, in order (NEXT).
    pub fallbacks: Vec<PodTemplate>,
    /// Where the main container finds its claim, where the group uses claims (CLAIM).
    pub claim_path: Option<String>,
}

impl FleetFile {
    /// What is wanted of all groups.
    #[must_use]
    pub fn wishes(&self) -> BTreeMap<Group, GroupWish> {
        let entry = |(name, group): (&Group, &GroupFile)| (name.clone(), group.wish.clone());
        self.groups.iter().map(entry).collect()
    }

    /// The templates of all groups.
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

    /// All that is said of a group but its target, which a file need not give: for
    /// [`Handle::set_group`](crate::Handle::set_group), where the fleet runs already. None: there is no such group.
    #[must_use]
    pub fn spec(&self, group: &str) -> Option<GroupSpec> {
        let file = self.groups.get(group)?;
        let mut spec = GroupSpec::new(file.template.clone())
            .maximum(file.wish.maximum)
            .config(self.config.group(group).clone());
        let fallbacks = &self.config.group(group).fallbacks;
        for (fallback, template) in fallbacks.iter().zip(&file.fallbacks) {
            spec = spec.fallback(fallback.after, template.clone());
        }
        if let Some(path) = &file.claim_path {
            spec = spec.claim_path(path);
        }
        Some(spec)
    }

    /// Where the main containers of the groups that use claims find theirs (CLAIM).
    #[must_use]
    pub fn claim_paths(&self) -> BTreeMap<Group, String> {
        let path =
            |(name, group): (&Group, &GroupFile)| Some((name.clone(), group.claim_path.clone()?));
        self.groups.iter().filter_map(path).collect()
    }
}

/// Checks what was read, and puts it together.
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
        let desired = group_keys.wish(template.hash());
        let at = FieldPath::default().then("groups").then(&**group);
        let warnings = check::template_warnings(&template, group_keys, &at, cluster);
        diagnostics.warnings.extend(warnings);
        let finish = |template| with_main_container(group, template, &keys.config);
        let fallbacks = group_keys.fallback_templates(&template, &at, finish);
        let fallbacks = fallbacks.map_err(to_file_error)?;
        if let Some(group_config) = config.groups.get_mut(group) {
            group_config.fallbacks =
                group_keys.fallbacks_of(fallbacks.iter().map(PodTemplate::hash));
        }
        let claim_path = group_keys.claims.as_ref().map(|claims| claims.path.clone());
        if let Some(path) = &claim_path {
            let mut templates = [&template].into_iter().chain(&fallbacks);
            templates
                .try_for_each(|template| template.check_claim_path(path))
                .map_err(|error| {
                    to_file_error((at.then("claims").then("mount_path"), error.to_string()))
                })?;
        }
        groups.insert(
            group.clone(),
            GroupFile {
                wish: desired,
                template,
                fallbacks,
                claim_path,
            },
        );
    }
    if let AtRest::End(mode) = &mut config.costs.on_max_idle {
        *mode = keys.shutdown;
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
        weather: keys.weather,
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
    let missing = || (at.clone(), "neither image nor template is given".to_owned());
    let template = template.ok_or_else(missing)?.map_err(|error| {
        let field = match error.key() {
            _ if keys.template.is_some() => error.field.clone().below(&at.then("template")),
            // The short form is checked as the template that it stands for.
            Some(key) => at.then(key),
            None => at.clone(),
        };
        (field, error.problem.to_string())
    })?;
    with_main_container(group, template, config)
}

/// That template with the main container that the fleet says, where it says one.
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

/// The whole path of a folder that is named in that file.
fn resolve_dir(file: &str, dir: &str) -> String {
    let expand = |path: &str| found(path.into()).unwrap_or_else(|_| path.into());
    let parent = expand(file).parent().map(Path::to_owned);
    let path = parent.unwrap_or_default().join(expand(dir));
    let path = std::path::absolute(&path).unwrap_or(path);
    path.display().to_string()
}

/// What jitter is drawn from, where nobody says: fleets differ, and a fleet's runs are alike.
fn seed(fleet: &str) -> u64 {
    fleet.bytes().fold(0, |seed: u64, byte| {
        seed.wrapping_mul(0x100_0000_01b3) ^ u64::from(byte)
    })
}
