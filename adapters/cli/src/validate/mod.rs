//! `evenkeel validate`: checks a fleet file, or the Fleets in a manifest, without running them.

pub mod cluster_check;
pub mod dry_run;

use crate::{
    args::{KubeArgs, ValidateArgs},
    exit::{CliError, Exit},
    messages::{executors, pluralize},
    print, stdio,
};
use evenkeel::{
    api::waits::one_line,
    file::{self, ClusterKind, FleetFile},
    operator,
    process::ProcessCluster,
};
use serde_json::Value;

/// Validates the file and prints a one-line summary.
pub fn validate(args: &ValidateArgs) -> Result<Exit, CliError> {
    let (name, text) = (stdio::input_name(&args.file), stdio::read_text(&args.file)?);
    let documents = evenkeel_import::documents(&text, &name).unwrap_or_default();
    let fleets: Vec<_> = documents
        .iter()
        .filter(|it| operator::is_fleet(it))
        .collect();
    if !fleets.is_empty() {
        return validate_fleets(&name, &fleets);
    }
    let (file, keys) = file::parse_with_keys(&text, &name, args.cluster.map(Into::into))?;
    print_warnings(&file);
    warn_unused_flags(&args.kube, false, file.cluster);
    let summary = format!("{name}: {}", summarize(&file));
    if file.cluster == ClusterKind::Kube && !args.offline {
        cluster_check::check_pods(args, file, keys.config.strict_fields);
    }
    Ok(print::line(&summary))
}

fn validate_fleets(file: &str, fleets: &[&Value]) -> Result<Exit, CliError> {
    let mut text = String::new();
    for fleet in fleets {
        let name = one_line(fleet["metadata"]["name"].as_str().unwrap_or_default());
        operator::validate(fleet).map_err(|error| format!("{file}: Fleet {name}: {error}"))?;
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
