//! Fleet events as flat JSON objects, for `evenkeel run --format json` and the control API.

use crate::{
    Diagnostic, Warning,
    status::{GroupView, ProblemView},
    variant_names::{error_name, snake_case, to_json},
};
use evenkeel_core::{
    ActionId, ExecutorId, Status, ends,
    output::{Action, Notice},
};
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

pub use crate::variant_names::variant_name;

/// Converts a notice to JSON. The key `notice` holds its kind (`started`, `lost`, …), and its
/// fields are at the same level.
#[must_use]
pub fn notice(notice: &Notice) -> Value {
    match notice {
        Notice::Raised(found) => json!({"notice": "raised", "finding": found}),
        Notice::Cleared(found) => json!({"notice": "cleared", "finding": found}),
        Notice::Lost {
            cause, evidence, ..
        } => {
            let mut lost = flatten("notice", notice);
            lost["failure"] = cause.is_failure().into();
            lost["message"] = notice.to_string().into();
            lost["cut"] = evidence.cut.map(|cut| cut.to_string()).into();
            let end = ends::of(cause, evidence);
            if let Some(end) = end.filter(|end| !end.is_plain()) {
                lost["end"] = json!({"name": end.name, "by": end.by, "says": end.explanation});
            }
            lost
        }
        Notice::Drain { why, .. } => {
            let mut drain = flatten("notice", notice);
            drain["rule"] = why.rule().into();
            drain
        }
        other => flatten("notice", other),
    }
}

/// Like [`notice`], but adds the executor's [number](crate::Handle::number_of) under the key
/// `number`.
#[must_use]
pub fn numbered_notice(notice: &Notice, number: impl FnOnce(ExecutorId) -> Option<u32>) -> Value {
    let mut value = self::notice(notice);
    if let Notice::Started { executor, .. }
    | Notice::Drain { executor, .. }
    | Notice::Refuse { executor }
    | Notice::Lost { executor, .. } = notice
    {
        value["number"] = number(*executor).into();
    }
    value
}

/// Converts an action to JSON. The key `action` holds its kind (`create`, `delete`, …), and its
/// fields are at the same level.
#[must_use]
pub fn action(id: ActionId, action: &Action) -> Value {
    let mut action = flatten("action", action);
    action["id"] = id.0.into();
    // Write the hash as a string, because many JSON parsers lose precision on 64-bit integers.
    if let Some(template) = action.get_mut("template") {
        *template = template.as_u64().map(|hash| format!("{hash:016x}")).into();
    }
    action
}

/// Converts a warning to JSON. The key `trouble` holds its message, and `diagnostic` its kind. A
/// warning about a cluster operation also has the keys `operation` and, if it fails, `error`.
#[must_use]
pub fn warning(warning: &Warning) -> Value {
    let mut value = json!({"trouble": warning.to_string()});
    let Some(diagnostic) = warning.diagnostic() else {
        return value;
    };
    value["diagnostic"] = diagnostic.name().into();
    match diagnostic {
        Diagnostic::OperationFailed {
            operation, failure, ..
        } => {
            value["operation"] = operation.name().into();
            value["error"] = error_name(failure).into();
        }
        Diagnostic::OperationRecovered { operation, .. } => {
            value["operation"] = operation.name().into();
        }
        _ => {}
    }
    value
}

/// Converts the fleet's status to JSON. Groups have the same format as in the control API.
#[must_use]
pub fn status(status: &Status) -> Value {
    let groups = status.groups.iter();
    let groups = groups.map(|(name, group)| (name, GroupView::new(group, None)));
    let groups: BTreeMap<_, _> = groups.collect();
    let problems: Vec<ProblemView> = status.problems.iter().map(Into::into).collect();
    json!({"verdict": status.assessment, "at_target": status.at_target, "findings": status.findings, "problems": problems, "groups": groups})
}

/// Flattens an enum value into one object, with the variant's name under the key `name` and its
/// fields at the same level.
fn flatten(name: &str, value: &impl Serialize) -> Value {
    let (variant, fields) = match to_json(value) {
        Value::Object(map) => map.into_iter().next().unwrap_or_default(),
        other => (other.as_str().unwrap_or_default().to_owned(), Value::Null),
    };
    let mut object = match fields {
        Value::Object(fields) => fields,
        _ => Map::new(),
    };
    object.insert(name.to_owned(), snake_case(&variant).into());
    Value::Object(object)
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::{
        output::{Cause, Evidence, Why},
        plan::{Finding, GroupStatus},
    };
    use std::sync::Arc;

    #[test]
    fn group_status_has_one_name_for_each_count() {
        let mut group = GroupStatus::default();
        (group.target, group.counting, group.serving) = (3, 2, 1);
        let mut status = Status::default();
        status.groups.insert("a".into(), group);
        let value = super::status(&status)["groups"]["a"].take();
        let counts = |names: [&str; 3]| names.map(|name| value[name].as_u64());
        assert_eq!(
            counts(["desired", "current", "ready"]),
            [Some(3), Some(2), Some(1)]
        );
        assert_eq!(counts(["target", "counting", "serving"]), [None; 3]);
        assert!(value["unmet"].is_object());
    }

    #[test]
    fn notices_and_actions_are_flattened() {
        let executor = ExecutorId::new(1, 2);
        let lost = Notice::Lost {
            executor,
            cause: Cause::OomKilled,
            evidence: Arc::new(Evidence {
                reason: Some("OOMKilled".into()),
                ..Evidence::default()
            }),
        };
        let lost = notice(&lost);
        assert_eq!(
            (&lost["notice"], &lost["executor"], &lost["cause"]),
            (&json!("lost"), &json!("1-2"), &json!("oom_killed"))
        );
        assert_eq!(
            lost["end"],
            Value::Null,
            "the row adds nothing to the cause"
        );
        let deadline = notice(&Notice::Lost {
            executor,
            cause: Cause::Completed,
            evidence: Arc::new(Evidence {
                reason: Some("DeadlineExceeded".into()),
                ..Evidence::default()
            }),
        });
        let description = "it reached the activeDeadlineSeconds of its template";
        let end = json!({"name": "deadline", "by": "template", "says": description});
        assert_eq!(deadline["end"], end);
        assert_eq!(notice(&Notice::Halted), json!({"notice": "halted"}));
        let refuse = Notice::Refuse { executor };
        assert_eq!(
            numbered_notice(&refuse, |_| Some(7)),
            json!({"notice": "refuse", "executor": "1-2", "number": 7})
        );
        let drain = Notice::Drain {
            executor,
            why: Why::Shrink2,
            deadline: evenkeel_core::Time(5),
        };
        let drain = notice(&drain);
        assert_eq!(
            (&drain["why"], &drain["rule"]),
            (&json!("Shrink2"), &json!("SHRINK-2"))
        );
        for name in ["why", "rule"] {
            let read: Why = serde_json::from_value(drain[name].clone()).expect("a rule");
            assert_eq!(read, Why::Shrink2);
        }
        let raised = Notice::Raised(Finding::Stuck(executor));
        assert_eq!(
            notice(&raised),
            json!({"notice": "raised", "finding": {"stuck": "1-2"}})
        );
        let create = Action::Create {
            executor,
            group: "a".into(),
            template: 0xabc,
            claims: Vec::new(),
        };
        let create = action(ActionId(7), &create);
        assert_eq!(
            (&create["action"], &create["id"], &create["template"]),
            (&json!("create"), &json!(7), &json!("0000000000000abc"))
        );
    }
}
