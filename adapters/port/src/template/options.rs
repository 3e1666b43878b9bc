//! Options that control how pods and claims are built from a template.
//!
//! A template stores them as annotations, so that they follow it through every change and fallback.
//! They are removed from the pod.

use super::PodTemplate;
use serde_json::Value;

/// The text that stands for the executor's number.
const NUMBER_PLACEHOLDER: &str = "evenkeel.dev/number-placeholder";
/// Set to `false` if containers get no `EVENKEEL_*` variables.
const INJECT_ENV: &str = "evenkeel.dev/inject-env";
/// The fields that new claims get, as a partial claim in JSON. It does not affect the pod, so the
/// template's hash excludes it.
pub(super) const CLAIM_FIELDS: &str = "evenkeel.dev/claim-fields";

/// The maximum length of `spec.hostname`.
const MAX_HOSTNAME_LEN: usize = 63;

impl PodTemplate {
    /// Returns this template with `placeholder` standing for the executor's
    /// number (`Handle::number_of`) in all its string values. The template is validated as it is
    /// written, so choose a text that is valid in a label, such as `EXECUTOR_NUMBER`.
    ///
    /// If a hostname with the placeholder is too long after the replacement, its beginning is cut
    /// off.
    #[must_use]
    pub fn with_number_placeholder(&self, placeholder: &str) -> Self {
        self.annotated(NUMBER_PLACEHOLDER, placeholder)
    }

    /// Returns this template without the `EVENKEEL_*` variables that its containers get by default.
    #[must_use]
    pub fn without_injected_env(&self) -> Self {
        self.annotated(INJECT_ENV, "false")
    }

    /// Returns whether pods get Evenkeel's environment variables.
    #[doc(hidden)]
    #[must_use]
    pub fn injects_env(&self) -> bool {
        self.annotation(INJECT_ENV) != Some("false")
    }

    pub(super) fn annotation(&self, key: &str) -> Option<&str> {
        self.value()["metadata"]["annotations"][key].as_str()
    }

    /// Returns the template's JSON for the executor with this number, without the options.
    pub(super) fn instantiate(&self, number: u32) -> Value {
        let mut pod = self.value().clone();
        for key in [NUMBER_PLACEHOLDER, INJECT_ENV, CLAIM_FIELDS] {
            remove_annotation(&mut pod, key);
        }
        let placeholder = self.annotation(NUMBER_PLACEHOLDER);
        if let Some(placeholder) = placeholder.filter(|text| !text.is_empty()) {
            replace_in_strings(&mut pod, placeholder, &number.to_string());
            if let Some(Value::String(hostname)) = pod.pointer_mut("/spec/hostname")
                && self.value()["spec"]["hostname"] != *hostname
            {
                *hostname = shorten_hostname(hostname);
            }
        }
        pod
    }
}

pub(super) fn remove_annotation(pod: &mut Value, key: &str) {
    if let Some(Value::Object(annotations)) = pod.pointer_mut("/metadata/annotations") {
        annotations.remove(key);
    }
}

fn replace_in_strings(value: &mut Value, from: &str, to: &str) {
    let recurse = |value| replace_in_strings(value, from, to);
    match value {
        Value::String(text) if text.contains(from) => *text = text.replace(from, to),
        Value::Array(items) => items.iter_mut().for_each(recurse),
        Value::Object(map) => map.values_mut().for_each(recurse),
        _ => {}
    }
}

/// Keeps the end of `hostname`, which usually has the number. A hostname must not start with `-`.
fn shorten_hostname(hostname: &str) -> String {
    let end = hostname.get(hostname.len().saturating_sub(MAX_HOSTNAME_LEN)..);
    end.unwrap_or(hostname).trim_start_matches('-').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::template::{Extras, PodContext};
    use evenkeel_core::ExecutorId;
    use serde_json::json;

    fn template(hostname: &str) -> PodTemplate {
        let container = json!({"name": "a", "image": "i", "args": ["--id=NUM", "NUM/NUM"],
            "env": [{"name": "ID", "value": "NUM"}]});
        let template = json!({
            "metadata": {"labels": {"id": "NUM"}, "annotations": {"NUM": "executor NUM"}},
            "spec": {"hostname": hostname, "containers": [container]},
        });
        PodTemplate::from_value(template).expect("the template should be valid")
    }

    fn pod(template: &PodTemplate, number: u32) -> Value {
        let context = PodContext {
            fleet: "demo".into(),
            group: "NUM".into(),
            owner: None,
            url: Some("http://engine".to_owned()),
            claim: None,
        };
        let extras = Extras {
            number: Some(number),
            variables: vec![("EVENKEEL_EXECUTOR_TOKEN", "secret".to_owned())],
            ..Extras::default()
        };
        let text = template.render_manifest(&context, 0, ExecutorId::new(2, 1), &extras);
        serde_json::from_str(&text).expect("JSON")
    }

    #[test]
    fn placeholder_is_replaced_in_all_values_of_the_template() {
        let pod = pod(&template("w-NUM").with_number_placeholder("NUM"), 41);
        assert_eq!(pod["metadata"]["labels"]["id"], "41");
        assert_eq!(pod["metadata"]["labels"]["evenkeel.dev/group"], "NUM");
        assert_eq!(
            pod["metadata"]["annotations"],
            json!({"NUM": "executor 41", "kubectl.kubernetes.io/default-container": "a"})
        );
        assert_eq!(pod["spec"]["hostname"], "w-41");
        let container = &pod["spec"]["containers"][0];
        assert_eq!(container["args"], json!(["--id=41", "41/41"]));
        let env = container["env"].as_array().expect("a list");
        assert!(env.contains(&json!({"name": "ID", "value": "41"})));
        assert!(env.contains(&json!({"name": "EVENKEEL_EXECUTOR_NUMBER", "value": "41"})));
    }

    #[test]
    fn template_without_a_placeholder_is_unchanged() {
        let hostname = "h".repeat(70);
        for template in [
            template(&hostname),
            template(&hostname).with_number_placeholder(""),
        ] {
            let pod = pod(&template, 41);
            assert_eq!(pod["metadata"]["labels"]["id"], "NUM");
            assert_eq!(pod["spec"]["hostname"], hostname);
        }
    }

    #[test]
    fn long_hostname_keeps_its_end() {
        let end = "x".repeat(59);
        let template = template(&format!("long-a-{end}-NUM")).with_number_placeholder("NUM");
        let hostname = |number| pod(&template, number)["spec"]["hostname"].clone();
        assert_eq!(hostname(1), format!("a-{end}-1"));
        assert_eq!(hostname(10), format!("{end}-10"));
        assert_eq!(hostname(100), format!("{end}-100"));
    }

    #[test]
    fn injected_variables_can_be_turned_off() {
        let pod = pod(&template("h").without_injected_env(), 1);
        let container = &pod["spec"]["containers"][0];
        assert_eq!(container["env"], json!([{"name": "ID", "value": "NUM"}]));
        assert_eq!(pod["metadata"]["annotations"].get(INJECT_ENV), None);
    }
}
