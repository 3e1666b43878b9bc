//! NEXT, GANG: checks for fallback and `minimum` settings that are invalid or have no effect.

use super::{
    super::{fields, group::GroupKeys, values::Duration},
    Diagnostics,
};
use evenkeel_port::template::{FieldPath, names::is_label_key};

pub(super) fn check_fallbacks(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    check_node_selector(group.node_selector.keys(), path, diagnostics);
    let tolerations_path = path.then("tolerations");
    fields::check_tolerations(
        &group.tolerations,
        &tolerations_path,
        &mut diagnostics.warnings,
    );
    let gang = group.core_minimum().filter(|gang| gang.executors > 0);
    for (index, fallback) in group.fallbacks.iter().enumerate() {
        let path = path.then("fallbacks").then(index);
        if let Some(minimum) = gang.filter(|gang| fallback.after.0 >= gang.within) {
            diagnostics.warn(
                path.then("after"),
                format!(
                    "this fallback is never reached, because all executors are released after \
                     minimum_timeout ({}); use a shorter duration",
                    Duration(minimum.within)
                ),
            );
        }
        check_node_selector(fallback.node_selector.keys(), &path, diagnostics);
        let tolerations_path = path.then("tolerations");
        fields::check_tolerations(
            &fallback.tolerations,
            &tolerations_path,
            &mut diagnostics.warnings,
        );
    }
    for (key, is_on) in [
        ("replace_fallbacks", group.replace_fallbacks),
        ("fallbacks_when_queued", group.fallbacks_when_queued),
        (
            "fallbacks_urgent_after",
            group.fallbacks_urgent_after.0.is_some(),
        ),
    ] {
        if is_on && group.fallbacks.is_empty() {
            diagnostics.warn(path.then(key), "has no effect without fallbacks");
        }
    }
    check_minimum(group, path, diagnostics);
}

fn check_node_selector<'a>(
    labels: impl Iterator<Item = &'a String>,
    path: &FieldPath,
    diagnostics: &mut Diagnostics,
) {
    for label in labels.filter(|label| !is_label_key(label)) {
        diagnostics.error(
            path.then("node_selector").then(label.as_str()),
            "not a valid label key; use a label of your nodes, such as karpenter.sh/capacity-type",
        );
    }
}

fn check_minimum(group: &GroupKeys, path: &FieldPath, diagnostics: &mut Diagnostics) {
    match group.minimum {
        Some(0) => diagnostics.warn(path.then("minimum"), "0 has no effect; remove the key"),
        Some(minimum) if group.target > 0 && minimum > group.target => diagnostics.warn(
            path.then("minimum"),
            format!(
                "{minimum} exceeds target ({}), so the target is used as the minimum",
                group.target
            ),
        ),
        _ => {}
    }
    if group.minimum_timeout.is_some() && group.minimum.is_none() {
        diagnostics.warn(
            path.then("minimum_timeout"),
            "has no effect without minimum",
        );
    }
}
