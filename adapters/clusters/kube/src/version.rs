//! Warns about features that a server's Kubernetes version lacks, before they cause failures.

use evenkeel_core::{
    Group,
    config::{Config, EngineMode, Shrink},
};
use evenkeel_port::template::{
    FieldPath, PodTemplate,
    known::{field_with_versions, fields_of},
    spreads_over_zones,
};
use serde_json::Value;
use std::collections::BTreeMap;

/// The first minor version that can resize the memory of a running pod.
const FIRST_MINOR_WITH_RESIZE: u32 = 33;
/// The first minor version that labels pods with their node's zone.
const FIRST_MINOR_WITH_ZONE_LABELS: u32 = 35;
/// The minor versions whose rejection messages Evenkeel is known to recognize.
const TESTED_MINORS: std::ops::RangeInclusive<u32> = 34..=38;

/// Returns a warning for each feature that this config and these templates need but the server
/// lacks. Each warning is a sentence without a final period. `version` is the value returned by
/// [`probe`](super::KubeCluster::probe).
#[must_use]
pub fn missing_features<'a>(
    version: &str,
    config: &Config,
    templates: impl IntoIterator<Item = (&'a Group, &'a PodTemplate)>,
) -> Vec<String> {
    let minor = version.trim_start_matches('v').split('.').nth(1);
    let minor = minor.map(|minor| minor.trim_end_matches(|c: char| !c.is_ascii_digit()));
    // A version without a minor number is not a release, so nothing is known about it.
    let Some(minor) = minor.and_then(|minor| minor.parse::<u32>().ok()) else {
        return Vec::new();
    };
    let mut warnings = Vec::new();
    if minor < FIRST_MINOR_WITH_RESIZE && config.every_group().any(|group| group.resize.is_some()) {
        warnings.push(format!(
            "Kubernetes {version} cannot resize running pods, so `resize` has no effect; it \
             requires 1.{FIRST_MINOR_WITH_RESIZE} or later"
        ));
    }
    let (mut needs_zones, mut unsupported) = (false, BTreeMap::new());
    for (group, template) in templates {
        // In other modes, the engine chooses which executors to remove.
        let controller_chooses = config.engine == EngineMode::None
            || matches!(config.group(group).shrink, Shrink::Idle { .. });
        needs_zones |= controller_chooses && spreads_over_zones(template);
        let (value, top) = (template.value(), FieldPath::default());
        find_unsupported_fields(minor, value, "PodTemplateSpec", &top, &mut unsupported);
    }
    if minor < FIRST_MINOR_WITH_ZONE_LABELS && needs_zones {
        warnings.push(format!(
            "Kubernetes {version} does not label pods with their zone, so scaling down may leave \
             the zones unbalanced; this requires 1.{FIRST_MINOR_WITH_ZONE_LABELS} or later"
        ));
    }
    warnings.extend(unsupported.iter().map(|(path, versions)| {
        format!(
            "Kubernetes {version} rejects every pod with the field `{path}`, which needs \
             1.{versions}"
        )
    }));
    if !TESTED_MINORS.contains(&minor) {
        let (first, last) = (TESTED_MINORS.start(), TESTED_MINORS.end());
        warnings.push(format!(
            "Kubernetes {version} may use different error messages than 1.{first} to 1.{last}; \
             if so, an exceeded quota would count as a failure"
        ));
    }
    warnings
}

/// Collects the fields in `value` that this minor version rejects but other versions accept, each
/// with the versions that accept it.
fn find_unsupported_fields(
    minor: u32,
    value: &Value,
    type_name: &str,
    path: &FieldPath,
    found: &mut BTreeMap<FieldPath, &'static str>,
) {
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        find_unsupported_fields(minor, item, type_name, &path.then(index), found);
    }
    let known = fields_of(type_name).unwrap_or_default();
    for (key, value) in value.as_object().into_iter().flatten() {
        let Some((field, versions)) = field_with_versions(known, key) else {
            continue;
        };
        let path = path.then(key.as_str());
        let is_supported = match versions.strip_suffix('+') {
            Some(first) => first.parse::<u32>().is_ok_and(|first| first <= minor),
            None => versions.is_empty() || versions.parse() == Ok(minor),
        };
        if !is_supported {
            found.insert(path, versions);
        } else if let Some((_, type_name)) = field.split_once(':') {
            find_unsupported_fields(minor, value, type_name, &path, found);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::config::Resize;
    use serde_json::json;

    fn template(spec: &Value) -> PodTemplate {
        let mut pod = json!({"spec": {"containers": [{"name": "main", "image": "i"}]}});
        for (key, value) in spec.as_object().into_iter().flatten() {
            pod["spec"][key] = value.clone();
        }
        PodTemplate::from_value(pod).expect("template is valid")
    }

    #[test]
    fn unsupported_versions_produce_warnings() {
        let (plain, name) = (evenkeel_core::defaults::config(), Group::from("a"));
        let mut resizes = plain.clone();
        let mut group = plain.group(&name).clone();
        group.resize = Some(Resize {
            threshold: 90,
            percent: 10,
            max: None,
        });
        resizes.groups.insert(name.clone(), group);
        let ordinary = template(&json!({}));
        for (version, config, expected) in [
            ("v1.34.4", &resizes, 0),
            ("v1.37.2+k3s1", &resizes, 0),
            ("v1.33.9-gke.1", &resizes, 1),
            ("v1.32.1", &resizes, 2),
            ("v1.32.1", &plain, 1),
            ("v1.38+", &plain, 0),
            ("v1.39+", &plain, 1),
            ("of nobody", &resizes, 0),
        ] {
            let warnings = missing_features(version, config, [(&name, &ordinary)]);
            assert_eq!(warnings.len(), expected, "{version}: {warnings:?}");
        }
    }

    #[test]
    fn zone_warning_applies_only_if_the_controller_picks_executors_to_remove() {
        let name = Group::from("a");
        let spread = template(&json!({"topologySpreadConstraints": [
            {"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "ScheduleAnyway"}]}));
        let idle = evenkeel_core::defaults::config();
        let mut manual = idle.clone();
        manual.other_groups.shrink = Shrink::Asked;
        let mut none = manual.clone();
        none.engine = EngineMode::None;
        for (version, config, expected) in [
            ("v1.34.4", &manual, 0),
            ("v1.34.4", &none, 1),
            ("v1.34.4", &idle, 1),
            ("v1.35.0", &none, 0),
        ] {
            let warnings = missing_features(version, config, [(&name, &spread)]);
            assert_eq!(warnings.len(), expected, "{version}: {warnings:?}");
        }
    }

    #[test]
    fn unsupported_fields_are_reported_once() {
        let (config, name) = (evenkeel_core::defaults::config(), Group::from("a"));
        let spec = json!({
            "schedulingGroup": {"podGroupName": "a"}, "workloadRef": {"name": "a", "podGroup": "b"},
            "volumes": [{"name": "a", "emptyDir": {}}, {"name": "b", "secret": {"secretName": "s", "defaultUser": 7}}],
        });
        let (one, other) = (template(&spec), template(&spec));
        let group = "`spec.schedulingGroup`, which needs 1.36+";
        let user = "`spec.volumes[1].secret.defaultUser`, which needs 1.37+";
        let gone = "`spec.workloadRef`, which needs 1.35";
        for (version, expected) in [
            ("v1.34.4", vec![group, user, gone]),
            ("v1.35.4", vec![group, user]),
            ("v1.36.3", vec![user, gone]),
            ("v1.37.2", vec![gone]),
        ] {
            let warnings = missing_features(version, &config, [(&name, &one), (&name, &other)]);
            let refuses =
                |field| format!("Kubernetes {version} rejects every pod with the field {field}");
            let expected_warnings: Vec<_> = expected.into_iter().map(refuses).collect();
            assert_eq!(warnings, expected_warnings);
        }
    }
}
