//! `evenkeel validate`: checks a fleet file, or the Fleets in a manifest, without running them.

pub mod cluster_check;
pub mod dry_run;
mod takeover;

use crate::{
    args::{KubeArgs, ValidateArgs},
    exit::{CliError, Exit},
    messages::{executors, pluralize},
    print, stdio,
};
use evenkeel::{
    file::{self, ClusterKind, FleetFile},
    process::ProcessCluster,
};
use evenkeel_api::waits::one_line;
use evenkeel_driver::settings::Settings;
use evenkeel_operator as operator;
use serde_json::Value;

/// The only version of the Fleet resource that the API server accepts.
const FLEET_API_VERSION: &str = "evenkeel.dev/v1alpha1";

/// Validates the file and prints a one-line summary. On Kubernetes, the fleet's Role follows.
pub fn validate(args: &ValidateArgs) -> Result<Exit, CliError> {
    let (name, text) = (stdio::input_name(&args.file), stdio::read_text(&args.file)?);
    let documents = evenkeel_import::documents(&text, &name).unwrap_or_default();
    if documents.iter().any(resembles_fleet) {
        return validate_fleets(args, &name, &documents);
    }
    let (file, keys) = file::parse_with_keys(&text, &name, args.cluster.map(Into::into))?;
    print_warnings(&file);
    warn_unused_flags(&args.kube, false, file.cluster);
    let summary = format!("{name}: {}", summarize(&file));
    let has_cluster = file.cluster == ClusterKind::Kube && !args.offline;
    let settings = has_cluster.then(|| Settings::new(file, keys, |_| true));
    let report = settings.and_then(|settings| cluster_check::check(args, settings));
    let report = report.unwrap_or_default();
    if !report.is_blocked {
        return Ok(print::text(&format!("{summary}\n{}", report.role)));
    }
    print::info(&format!("{name}: the fleet cannot start on this cluster"));
    Ok(match print::text(&report.role) {
        Exit::Success => Exit::Failed,
        failure => failure,
    })
}

/// Returns whether the `apiVersion` of a document names Evenkeel's API group.
fn has_fleet_group(document: &Value) -> bool {
    let api_version = document["apiVersion"].as_str().unwrap_or_default();
    api_version.starts_with("evenkeel.dev/")
}

/// Returns whether a document is a Fleet, allowing for a mistake in its `apiVersion` or `kind`.
fn resembles_fleet(document: &Value) -> bool {
    document["kind"] == "Fleet" || has_fleet_group(document)
}

/// Checks the `apiVersion` and the `kind` of a Fleet, and then its spec.
fn validate_fleet(fleet: &Value) -> Result<(), String> {
    if fleet["apiVersion"] != FLEET_API_VERSION {
        return Err(format!("apiVersion: expected {FLEET_API_VERSION}"));
    }
    if fleet["kind"] != "Fleet" {
        return Err("kind: expected Fleet".to_owned());
    }
    operator::validate(fleet)
}

fn validate_fleets(args: &ValidateArgs, file: &str, documents: &[Value]) -> Result<Exit, CliError> {
    let has_fleet = documents.iter().any(operator::is_fleet);
    let mut text = String::new();
    for fleet in documents.iter().filter(|it| resembles_fleet(it)) {
        let name = one_line(fleet["metadata"]["name"].as_str().unwrap_or_default());
        // Other projects also have a kind named Fleet, and a manifest may contain both.
        if has_fleet && !has_fleet_group(fleet) {
            print::warning(&format!(
                "{file}: skipped Fleet {name}, because its apiVersion is not {FLEET_API_VERSION}"
            ));
            continue;
        }
        validate_fleet(fleet).map_err(|error| format!("{file}: Fleet {name}: {error}"))?;
        let takeover = takeover::warnings(args, fleet, documents);
        for warning in operator::warnings(fleet).into_iter().chain(takeover) {
            print::warning(&format!("{file}: Fleet {name}: {}", one_line(&warning)));
        }
        text += &format!("{file}: valid: Fleet {name}\n");
    }
    Ok(print::text(&text))
}

/// Prints the file's warnings, and warns about process groups that cannot start on this machine.
pub fn print_warnings(file: &FleetFile) {
    for warning in &file.warnings {
        print::warning(warning);
    }
    if file.cluster == ClusterKind::Process {
        for (name, group) in &file.groups {
            if let Some(reason) = ProcessCluster::start_problem(&group.template) {
                print::warning(&format!(
                    "group {name} cannot start on this machine: {reason}"
                ));
            }
            let is_pool = file.config.group(name).pool;
            for variable in ProcessCluster::unresolved_variables(&group.template, is_pool) {
                print::warning(&format!(
                    "group {name}: the value of {variable} refers to a variable that is not set or \
                     not inherited, and keeps that reference as text; write $$ for a plain $"
                ));
            }
        }
    }
}

/// Warns about flags that do not apply to the fleet's kind of cluster.
pub fn warn_unused_flags(kube: &KubeArgs, has_state_flag: bool, cluster: ClusterKind) {
    use ClusterKind::{Kube, Process};
    for (flag, is_given, applies_to) in [
        ("--kubeconfig", kube.kubeconfig.is_some(), Kube),
        ("--context", kube.context.is_some(), Kube),
        ("--namespace", kube.namespace.is_some(), Kube),
        ("--state", has_state_flag, Process),
    ] {
        if is_given && applies_to != cluster {
            let (applies_to, cluster) = (cluster_name(applies_to), cluster_name(cluster));
            print::warning(&format!(
                "{flag} has no effect with `cluster: {cluster}`; it only applies to --cluster \
                 {applies_to}"
            ));
        }
    }
}

fn cluster_name(cluster: ClusterKind) -> &'static str {
    match cluster {
        ClusterKind::Fake => "fake",
        ClusterKind::Kube => "kube",
        ClusterKind::Process => "process",
    }
}

/// Summarizes a valid file in one line.
fn summarize(file: &FleetFile) -> String {
    let desired = file
        .groups
        .values()
        .map(|group| group.desired().target)
        .sum();
    let groups = pluralize(file.groups.len() as u64, "group");
    let (fleet, cluster) = (&file.fleet, cluster_name(file.cluster));
    let desired = executors(desired);
    format!("valid: fleet {fleet} (cluster: {cluster}) with {groups} and {desired}")
}
