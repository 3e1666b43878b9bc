//! Parses a single group, written with the keys of a fleet file, for a fleet that is already
//! running.

use super::{
    ClusterKind, ConfigKeys, FileError, FleetKeys, GroupKeys, decode, fleet,
    node::{Content, Node},
    values::Bound,
};
use evenkeel_core::{Config, Group};
use evenkeel_port::template::path::Step;
use evenkeel_runtime::GroupSpec;
use std::collections::BTreeMap;

/// The settings of the running fleet that a group is validated against.
pub struct FleetContext<'a> {
    /// The fleet's config.
    pub config: &'a Config,
    /// The name of the main container in every group (SEE-1), if the fleet sets one.
    pub main_container: Option<String>,
    /// Whether executors run as processes, which need no image.
    pub processes: bool,
}

/// Parses and validates a group's keys from a JSON or YAML map.
///
/// # Errors
/// Returns a message that names the invalid key and how to fix it.
pub fn parse_group(
    text: &str,
    name: &Group,
    context: FleetContext<'_>,
) -> Result<GroupSpec, String> {
    let to_message = |error: FileError| {
        let mut field = error.field;
        if field.0.first() == Some(&Step::from("groups")) {
            field.0.drain(..2.min(field.0.len()));
        }
        match field.0.is_empty() {
            true => error.what,
            false => format!("{field}: {}", error.what),
        }
    };
    let tree = Node::read(text, "").map_err(to_message)?;
    let keys: GroupKeys = decode(&tree, "").map_err(to_message)?;
    let is_set = |key: &str| matches!(&tree.content, Content::Map(entries) if entries.iter().any(|entry| entry.0.name == key));
    let target = is_set("target").then_some(keys.target);
    // Nest the group as in a fleet file, so that errors show key names as they were written.
    let tree = tree.nest_under(name).nest_under("groups");
    let cluster = match context.processes {
        true => ClusterKind::Process,
        false => ClusterKind::Fake,
    };
    let growing = &context.config.growing;
    let fleet_keys = FleetKeys {
        fleet: "fleet".to_owned(),
        cluster,
        namespace: None,
        shutdown: None,
        run_for: None,
        config: ConfigKeys {
            engine: context.config.engine,
            max_pending: Bound(growing.max_pending),
            max_executors: Bound(growing.max_executors),
            main_container: context.main_container,
            ..ConfigKeys::default()
        },
        groups: BTreeMap::from([(name.clone(), keys)]),
        fault_profile: None,
    };
    let file = fleet::validate(fleet_keys, &tree, "", None).map_err(to_message)?;
    let spec = file.spec(name);
    let spec = spec.ok_or_else(|| "group not found".to_owned())?;
    Ok(GroupSpec { target, ..spec })
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::config::Shrink;

    fn read(text: &str, processes: bool) -> Result<GroupSpec, String> {
        let context = FleetContext {
            config: &evenkeel_core::defaults::config(),
            main_container: None,
            processes,
        };
        parse_group(text, &"gpu".into(), context)
    }

    #[test]
    fn group_accepts_fleet_file_keys() {
        let text = r#"{"image": "worker:1", "target": 2, "scale_down": "idle", "claims": {"size": "1Gi", "mount_path": "/spill"}}"#;
        let spec = read(text, false).expect("a group");
        assert_eq!((spec.target, spec.maximum), (Some(2), Some(None)));
        assert_eq!(spec.claim_path.as_deref(), Some("/spill"));
        let config = spec.config.expect("the spec names the whole config");
        assert!(matches!(config.shrink, Shrink::Idle { .. }));
        assert_eq!(config.claims.expect("claims are set").bytes, 1 << 30);
        let process = read(r#"{"command": ["worker"]}"#, true).expect("a group");
        assert_eq!(process.target, None);
    }

    #[test]
    fn older_key_names_are_equivalent() {
        let [old, new] = [
            r#"{"image": "i", "shrink": "idle", "before_loss": false, "roll": {"at_once": 2}, "claims": {"size": "1Gi", "class": "fast", "path": "/spill"}}"#,
            r#"{"image": "i", "scale_down": "idle", "replace_before_disruption": false, "roll": {"max_surge": 2}, "claims": {"size": "1Gi", "storage_class": "fast", "mount_path": "/spill"}}"#,
        ]
        .map(|text| format!("{:?}", read(text, false).expect("a group")));
        assert_eq!(old, new);
    }

    /// Invalid groups, one per line: the executor kind, the group's keys, and the expected start of
    /// the error.
    const INVALID_GROUPS: &str = r#"
pod | {"traget": 1} | traget: unknown key; did you mean target?
pod | {"target": 1} | image or template is required
process | {"image": "a"} | command is required
pod | {"image": "a", "maximum": 1, "target": 2} | maximum: 1 is less than target
pod | {"image": "a", "roll": {"every": 5}} | roll.every: 5 has no unit
pod | {"template": {"spec": {"containers": []}}} | template.spec.containers
pod | {"image": "a", "claims": {"size": "1Gi", "path": "here"}} | claims.path: 
pod | {"image": "a", "claims": {"size": "1Gi", "mount_path": "here"}} | claims.mount_path: 
pod | [] | found a list, expected a map of the group's keys
"#;

    #[test]
    fn errors_name_the_invalid_key() {
        for row in INVALID_GROUPS.trim().lines() {
            let (kind, row) = row.split_once(" | ").expect("three cells");
            let (text, expected) = row.split_once(" | ").expect("three cells");
            let processes = kind == "process";
            let error = read(text, processes).expect_err("the group should be rejected");
            assert!(error.starts_with(expected), "{text}: {error}");
        }
    }
}
