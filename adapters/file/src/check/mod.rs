//! Validation that goes beyond decoding a single key. The core checks the values of the resulting
//! config. This module adds the keys that only a file has, and warnings about likely mistakes.

mod claims;
mod config;
mod fallbacks;
mod fleet;
mod group;
mod spot;
mod template;

pub(super) use claims::fs_group_warning;
pub(super) use spot::protect_busy_warning;
pub(super) use template::template_warnings;

use super::{
    config::ConfigKeys,
    fields,
    fleet::{ClusterKind, FleetKeys},
    group::{GroupKeys, InheritEnv, ScaleDown},
};
use evenkeel_api::{owner::Owner, quantity::Quantity};
use evenkeel_core::{
    ConfigError,
    config::{Fallback, IdlePolicy},
    input::Shutdown,
};
use evenkeel_port::template::{FieldPath, names, object};
use serde_json::Value;

/// An error or warning: the path of the field and the message.
pub(super) type Diagnostic = (FieldPath, String);

/// The errors and warnings found in a file, each in the order of the keys.
#[derive(Default)]
pub(super) struct Diagnostics {
    pub errors: Vec<Diagnostic>,
    pub warnings: Vec<Diagnostic>,
}

impl Diagnostics {
    fn error(&mut self, path: FieldPath, message: impl Into<String>) {
        self.errors.push((path, message.into()));
    }

    /// Adds the errors of the core's validation, whose keys are relative to `parent`.
    fn config_errors(&mut self, parent: &FieldPath, errors: Vec<ConfigError>) {
        for (key, message) in errors.into_iter().map(ConfigError::into_key_and_message) {
            let append = |path: FieldPath, step: &str| match step.parse::<usize>() {
                Ok(index) => path.then(index),
                Err(_) => path.then(step),
            };
            self.error(key.split('.').fold(parent.clone(), append), message);
        }
    }

    fn warn(&mut self, path: FieldPath, message: impl Into<String>) {
        self.warnings.push((path, message.into()));
    }
}

fn root(key: &str) -> FieldPath {
    FieldPath::default().then(key)
}

fn config(key: &str) -> FieldPath {
    root("config").then(key)
}

/// Validates a fleet file for the given cluster kind and returns all errors and warnings.
pub(super) fn check_fleet(keys: &FleetKeys, cluster: ClusterKind) -> Diagnostics {
    let mut diagnostics = Diagnostics::default();
    if !names::is_dns_label(&keys.fleet, 40) {
        diagnostics.error(
            root("fleet"),
            format!(
                "{:?} is not a valid fleet name: use at most 40 lowercase letters, digits and -, \
             with no - at either end",
                keys.fleet
            ),
        );
    }
    if let Some(namespace) = keys
        .namespace
        .as_ref()
        .filter(|name| !names::is_dns_label(name, 63))
    {
        diagnostics.error(
            root("namespace"),
            format!(
                "{namespace:?} is not a valid namespace: use at most 63 lowercase letters, digits \
             and -, with no - at either end"
            ),
        );
    }
    let mut fleet_config = keys.config.config(&Default::default(), 0);
    if let (IdlePolicy::End(mode), Some(own)) = (&mut fleet_config.costs.on_max_idle, keys.shutdown)
    {
        *mode = own;
    }
    diagnostics.config_errors(&root("config"), fleet_config.fleet_errors());
    config::check_conflicts(&keys.config, &mut diagnostics);
    check_cluster_keys(keys, cluster, &mut diagnostics);
    for (name, group) in &keys.groups {
        let path = root("groups").then(&**name);
        if name.is_empty() || !names::is_label_value(name) {
            diagnostics.error(path, format!(
                "{name:?} is not a valid group name: use at most 63 letters, digits, -, _ and ., \
                 with a letter or digit at both ends"
            ));
            continue;
        }
        let mut group_config = group.config();
        // The checks need the fallbacks' delays, but not their templates.
        group_config.fallbacks = (group.fallbacks.iter())
            .map(|fallback| Fallback {
                template: 0,
                after: fallback.after.0,
            })
            .collect();
        diagnostics.config_errors(&path, fleet_config.group_errors(Some(name), &group_config));
        let cluster_and_namespace = (cluster, keys.namespace.as_deref());
        check_group(
            group,
            &path,
            &keys.config,
            cluster_and_namespace,
            &mut diagnostics,
        );
    }
    fleet::check_against_config(keys, &mut diagnostics);
    diagnostics
}

/// Checks the keys that depend on the cluster kind or on the executors' owner.
fn check_cluster_keys(keys: &FleetKeys, cluster: ClusterKind, diagnostics: &mut Diagnostics) {
    if cluster != ClusterKind::Fake && !keys.config.lease {
        diagnostics.error(
            config("lease"),
            "off is only allowed with cluster: fake, because two controllers could otherwise \
             manage the same fleet; remove the key",
        );
    }
    if let Some(path) = &keys.config.lease_file {
        if !path.starts_with('/') || path.ends_with('/') {
            let message = "must be the absolute path of a file, such as /var/lib/app/lease.json";
            diagnostics.error(config("lease_file"), message);
        } else if cluster != ClusterKind::Kube {
            diagnostics.warn(config("lease_file"), "has no effect without cluster: kube");
        }
    }
    if let Some(prefix) = &keys.config.pod_name_prefix {
        if cluster == ClusterKind::Process {
            diagnostics.error(config("pod_name_prefix"), NOT_FOR_PROCESSES);
        } else if !names::is_pod_name_prefix(prefix) {
            diagnostics.error(
                config("pod_name_prefix"),
                format!(
                    "{prefix:?} is not a valid start of a pod name: use at most 243 lowercase \
                     letters, digits, - and ., beginning with a letter or digit"
                ),
            );
        }
    }
    if keys.shutdown == Some(Shutdown::Leave) && keys.config.owner == Some(Owner::Driver) {
        diagnostics.error(
            config("owner"),
            "driver conflicts with shutdown: leave, because the executors would be \
             garbage-collected with the driver's pod; use owner: none or shutdown: delete",
        );
    }
    if cluster != ClusterKind::Fake && keys.fault_profile().is_some() {
        diagnostics.warn(root("simulation"), "has no effect without cluster: fake");
    }
}

/// Warns about fields that the API server would ignore or reject. `template` is a pod template or a
/// complete Pod.
fn check_pod_fields(
    template: &Value,
    path: &FieldPath,
    namespace: Option<&str>,
    strict_fields: bool,
    diagnostics: &mut Diagnostics,
) {
    let mut template = template.clone();
    if object::kind_of(&template) == Some("Pod")
        && let Some(pod) = template.as_object_mut()
    {
        for key in ["apiVersion", "kind", "status"] {
            pod.remove(key);
        }
        let pod_namespace = pod
            .get("metadata")
            .and_then(|metadata| metadata["namespace"].as_str());
        if let Some(pod_namespace) =
            pod_namespace.filter(|pod_namespace| Some(*pod_namespace) != namespace)
        {
            diagnostics.warn(
                path.then("metadata").then("namespace"),
                format!(
                    "ignored, because executors are created in the fleet's namespace; set \
                     namespace: {pod_namespace} at the top level of this file"
                ),
            );
        }
    }
    let mut warnings = Vec::new();
    fields::check_template(&template, path, &mut warnings);
    warnings.retain(|warning| strict_fields || fields::is_wrong_type(warning));
    diagnostics.warnings.extend(warnings);
}

/// The warning for keys and fields that apply only to pods.
const NO_EFFECT: &str = "has no effect on processes, which run as the driver's user";

/// The error for keys that only pods support.
const NOT_FOR_PROCESSES: &str =
    "not supported with cluster: process; remove the key or use cluster: kube";

fn check_group(
    group: &GroupKeys,
    path: &FieldPath,
    config: &ConfigKeys,
    (cluster, namespace): (ClusterKind, Option<&str>),
    diagnostics: &mut Diagnostics,
) {
    check_scaling_keys(group, path, diagnostics);
    group::check_features(group, path, config, diagnostics);
    fallbacks::check_fallbacks(group, path, diagnostics);
    check_group_templates(group, path, namespace, config.strict_fields, diagnostics);
    if cluster == ClusterKind::Process {
        check_pod_only_keys(group, path, diagnostics);
    }
    check_cpu_limit(group, path, diagnostics);
    if cluster != ClusterKind::Process {
        check_process_only_keys(group, path, diagnostics);
    }
    check_container_keys(group, path, cluster, diagnostics);
    check_pod_source(group, path, cluster, diagnostics);
}

/// Checks the keys that determine how a group grows and shrinks.
fn check_scaling_keys(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    if let Some(maximum) = group.maximum.filter(|maximum| *maximum < group.target) {
        diagnostics.error(
            path.then("maximum"),
            format!(
                "{maximum} is less than target ({}); lower the target or raise the maximum",
                group.target
            ),
        );
    }
    if group.max_pending.0 == Some(0) {
        diagnostics.warn(
            path.then("max_pending"),
            "0 prevents all executors from being created; remove the key for no limit",
        );
    }
    for (key, is_set) in [
        ("idle_timeout", group.idle_timeout.is_some()),
        ("auto_idle_timeout", group.auto_idle_timeout),
        ("consolidate", group.consolidate),
    ] {
        if is_set && group.scale_down == Some(ScaleDown::Manual) {
            diagnostics.warn(path.then(key), "has no effect with scale_down: manual");
        }
    }
}

/// Checks the fields of the group's template and of its fallbacks' templates.
fn check_group_templates(
    group: &GroupKeys,
    path: &FieldPath,
    namespace: Option<&str>,
    strict_fields: bool,
    diagnostics: &mut Diagnostics,
) {
    let fallbacks = group.fallbacks.iter().enumerate();
    let fallbacks =
        fallbacks.map(|(index, fallback)| (&fallback.template, path.then("fallbacks").then(index)));
    for (template, path) in fallbacks.chain([(&group.template, path.clone())]) {
        if let Some(template) = template {
            check_pod_fields(
                template,
                &path.then("template"),
                namespace,
                strict_fields,
                diagnostics,
            );
        }
    }
}

/// Reports the keys that a group of processes sets although they apply only to pods.
fn check_pod_only_keys(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    let pod_only_keys = [
        ("claims", group.claims.is_some()),
        ("resize", group.resize.is_some()),
        ("fallbacks", !group.fallbacks.is_empty()),
        ("node_selector", !group.node_selector.is_empty()),
        ("tolerations", !group.tolerations.is_empty()),
        ("more_memory_for_all", group.more_memory_for_all),
        ("more_disk", group.more_disk.is_some()),
        ("inject_env", !group.inject_env),
    ];
    for (key, is_set) in pod_only_keys {
        if is_set {
            diagnostics.error(path.then(key), NOT_FOR_PROCESSES);
        }
    }
    let cpu_limit = path.then("resources").then("cpu_limit");
    for (key, is_set) in [
        (path.then("restricted"), group.restricted),
        (path.then("run_as_root"), group.run_as_root),
        (cpu_limit, group.resources.cpu_limit.is_some()),
    ] {
        if is_set {
            diagnostics.warn(key, NO_EFFECT);
        }
    }
}

fn check_cpu_limit(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    if let (Some(request), Some(limit)) = (&group.resources.cpu, &group.resources.cpu_limit)
        && let (Ok(requested), Ok(allowed)) = (request.0.parse::<Quantity>(), limit.0.parse())
        && requested > allowed
    {
        let message = format!("{} is less than cpu ({})", limit.0, request.0);
        let cpu_limit = path.then("resources").then("cpu_limit");
        diagnostics.error(cpu_limit, format!("{message}; raise it or lower cpu"));
    }
}

/// Warns about the keys that a group of pods sets although they apply only to processes.
fn check_process_only_keys(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    let process_only_keys = [
        ("own_folder", group.own_folder),
        ("inherit_env", group.inherit_env != InheritEnv::default()),
    ];
    for (key, is_set) in process_only_keys {
        if is_set {
            let message = "has no effect without cluster: process";
            diagnostics.warn(path.then(key), message);
        }
    }
}

/// Checks the working directory, the grace period and the security keys.
fn check_container_keys(
    group: &GroupKeys,
    path: &FieldPath,
    cluster: ClusterKind,
    diagnostics: &mut Diagnostics,
) {
    let uses_pods = cluster != ClusterKind::Process;
    if let Some(dir) = &group.working_dir {
        if group.own_folder {
            diagnostics.error(
                path.then("working_dir"),
                "conflicts with own_folder, which gives each executor its own directory; remove \
                 one of the two keys",
            );
        } else if uses_pods && !dir.starts_with('/') {
            diagnostics.error(
                path.then("working_dir"),
                "must be an absolute path inside the image, such as /srv/app",
            );
        }
    }
    if let Some(grace) = group.grace_period.filter(|grace| grace.0.0 % 1000 != 0) {
        diagnostics.error(
            path.then("grace_period"),
            format!(
                "{grace} is not a valid grace period: it must be whole seconds; use a value such \
                 as 30s"
            ),
        );
    }
    if group.number_placeholder.as_deref() == Some("") {
        let message = "must not be empty; use a text such as EXECUTOR_NUMBER";
        diagnostics.error(path.then("number_placeholder"), message);
    }
    if group.restricted && group.run_as_root {
        diagnostics.error(
            path.then("run_as_root"),
            "run_as_root conflicts with restricted, which requires a non-root image; remove one \
             of the two keys",
        );
    }
}

/// Checks that the executors are described in exactly one way: by a template, an image or a command.
fn check_pod_source(
    group: &GroupKeys,
    path: &FieldPath,
    cluster: ClusterKind,
    diagnostics: &mut Diagnostics,
) {
    let short_keys = group.short_keys();
    match (&group.template, short_keys.first().copied()) {
        (Some(_), Some(key @ ("restricted" | "run_as_root"))) => diagnostics.error(
            path.then(key),
            format!(
                "{key} cannot be combined with template; set a securityContext in the template"
            ),
        ),
        (Some(_), Some(key @ "grace_period")) => diagnostics.error(
            path.then(key),
            format!(
                "{key} cannot be combined with template; set terminationGracePeriodSeconds in the \
             template's spec"
            ),
        ),
        (Some(_), Some(key)) => diagnostics.error(
            path.then(key),
            format!("{key} cannot be combined with template; set it in the template's container"),
        ),
        (None, _) if cluster == ClusterKind::Process && !group.command.is_empty() => {}
        (None, _) if cluster == ClusterKind::Process => diagnostics.error(
            path.clone(),
            "command is required with cluster: process; add command: [PROGRAM, ARGUMENT]",
        ),
        (None, _) if group.image.is_none() && !group.command.is_empty() => diagnostics.error(
            path.clone(),
            "a pod needs an image as well as a command; add image: NAME, or use cluster: process \
             to run the command on this machine",
        ),
        (None, _) if group.image.is_none() => diagnostics.error(
            path.clone(),
            "image or template is required; add image: NAME, or template: with a PodTemplateSpec",
        ),
        _ => {}
    }
}
