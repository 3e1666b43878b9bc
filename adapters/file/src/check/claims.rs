//! CLAIM: checks for the keys of a group's claims.

use super::{super::group::ClaimKeys, Diagnostic, Diagnostics};
use evenkeel_port::template::{CLAIM_PATH, FieldPath, PodTemplate, TemplateProblem, names};
use serde_json::Value;

/// The highest group id that the API server accepts.
const MAX_GROUP_ID: u32 = i32::MAX.unsigned_abs();

/// The access modes with which a pod can write to a claim.
const ACCESS_MODES: [&str; 3] = ["ReadWriteOnce", "ReadWriteOncePod", "ReadWriteMany"];

/// Checks the keys at `path` for values that conflict or that the API server would reject.
pub(super) fn check_claims(claims: &ClaimKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    if claims.keep_unusable && !claims.reuse {
        diagnostics.warn(
            path.then("keep_unusable"),
            "has no effect with reuse: false, which deletes every free claim",
        );
    }
    if claims.fs_group.is_some_and(|id| id > MAX_GROUP_ID) {
        diagnostics.error(
            path.then("fs_group"),
            format!("must be at most {MAX_GROUP_ID}"),
        );
    }
    if let Some(mode) = &claims.access_mode
        && !ACCESS_MODES.contains(&mode.as_str())
    {
        let message = format!("{mode:?} is not one of {}", ACCESS_MODES.join(", "));
        diagnostics.error(path.then("access_mode"), message);
    }
    if claims.volume.is_some() && claims.mount_path != CLAIM_PATH {
        let message = "has no effect with volume, which the template mounts itself";
        diagnostics.warn(path.then("mount_path"), message);
    }
    for key in claims.annotations.keys() {
        if !names::is_label_key(key) {
            let message = TemplateProblem::NotALabelKey(key.clone()).to_string();
            diagnostics.error(path.then("annotations").then(key.as_str()), message);
        }
    }
    for (key, value) in &claims.labels {
        let message = if !names::is_label_key(key) {
            TemplateProblem::NotALabelKey(key.clone()).to_string()
        } else if key.starts_with("evenkeel.dev/") {
            "this label is reserved for Evenkeel; remove it".to_owned()
        } else if !names::is_label_value(value) {
            TemplateProblem::NotALabelValue(value.clone()).to_string()
        } else {
            continue;
        };
        diagnostics.error(path.then("labels").then(key.as_str()), message);
    }
}

/// Returns a warning for the group at `path` if one of its `templates` runs as a user that cannot
/// write to a new volume.
pub(crate) fn fs_group_warning<'a>(
    mut templates: impl Iterator<Item = &'a PodTemplate>,
    path: &FieldPath,
) -> Option<Diagnostic> {
    let message = "the executors do not run as root, but a new volume usually belongs to root; \
                   set claims.fs_group, such as 1000, to make it writable";
    let needs_fs_group = templates.any(needs_fs_group);
    needs_fs_group.then(|| (path.then("claims"), message.to_owned()))
}

fn needs_fs_group(template: &PodTemplate) -> bool {
    let spec = &template.value()["spec"];
    let mut containers = spec["containers"].as_array().into_iter().flatten();
    let main = containers.find(|container| container["name"] == template.main_container());
    // The container's security context overrides the pod's.
    let setting = |key: &str| {
        let contexts = [main.unwrap_or(&Value::Null), spec];
        let values = contexts.map(|object| &object["securityContext"][key]);
        values.into_iter().find(|value| !value.is_null())
    };
    let is_non_root = match setting("runAsUser") {
        Some(user) => *user != 0,
        None => setting("runAsNonRoot").is_some_and(|value| *value == true),
    };
    is_non_root && spec["securityContext"]["fsGroup"].is_null()
}

#[cfg(test)]
mod tests {
    use crate::{FileError, FleetFile, parse};

    fn group(keys: &str) -> Result<FleetFile, FileError> {
        parse(&format!("fleet: f\ngroups: {{a: {{{keys}}}}}\n"), "f")
    }

    fn valid(keys: &str) -> FleetFile {
        group(keys).expect("the file should be valid")
    }

    #[test]
    fn non_root_pods_without_fs_group_produce_a_warning() {
        let template = |pod: &str, container: &str| {
            format!(
                "template: {{spec: {{securityContext: {{{pod}}}, containers: [{{name: a, image: i, \
                 securityContext: {{{container}}}}}]}}}}"
            )
        };
        for (keys, warns) in [
            ("image: i".to_owned(), false),
            ("image: i, restricted: true".to_owned(), true),
            (template("runAsUser: 185", ""), true),
            (template("", "runAsNonRoot: true"), true),
            (template("runAsUser: 185", "runAsUser: 0"), false),
            (template("runAsUser: 185, fsGroup: 185", ""), false),
        ] {
            let file = valid(&format!("{keys}, claims: {{size: 1Gi}}"));
            assert_eq!(file.warnings.len(), usize::from(warns), "{keys}");
            let file = valid(&format!("{keys}, claims: {{size: 1Gi, fs_group: 7}}"));
            assert!(file.warnings.is_empty(), "{keys}");
        }
    }

    #[test]
    fn fs_group_applies_to_every_variant_of_the_template() {
        let file = valid(
            "image: i, claims: {size: 1Gi, fs_group: 7}, fallbacks: [{resources: {cpu: 2}}, \
             {template: {spec: {containers: [{name: b, image: j}]}}}]",
        );
        let group = &file.groups["a"];
        let restricted = group.template.where_restricted().expect("a variant");
        for template in [&group.template, &restricted]
            .into_iter()
            .chain(&group.fallbacks)
        {
            assert_eq!(template.value()["spec"]["securityContext"]["fsGroup"], 7);
        }
    }

    #[test]
    fn other_claim_keys_leave_the_template_hash_unchanged() {
        let hash = |keys: &str| valid(keys).groups["a"].template.hash();
        let keys = "image: i, claims: {size: 1Gi, labels: {a: b}, keep_unusable: true, \
                    annotations: {c: d}, access_mode: ReadWriteOncePod}";
        assert_eq!(hash(keys), hash("image: i"));
    }

    #[test]
    fn invalid_values_are_rejected() {
        for (keys, expected) in [
            ("labels: {'a b': c}", "not a valid label or annotation key"),
            ("labels: {a: 'b c'}", "not a valid label value"),
            ("labels: {evenkeel.dev/fleet: other}", "reserved"),
            (
                "annotations: {'a b': c}",
                "not a valid label or annotation key",
            ),
            ("access_mode: ReadOnlyMany", "is not one of ReadWriteOnce, "),
            ("volume: scratch", "no persistentVolumeClaim volume named"),
            ("fs_group: 2147483648", "must be at most 2147483647"),
        ] {
            let result = group(&format!("image: i, claims: {{size: 1Gi, {keys}}}"));
            let error = result.expect_err("the file should be invalid").to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
