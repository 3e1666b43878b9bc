//! Normalizes a recording by removing what differs between runs: timestamps, IDs, addresses and
//! amounts.

use super::TIMESTAMP;
use serde_json::Value;

/// Status fields that are irrelevant to a trace.
const OMITTED_FIELDS: [&str; 14] = [
    "allocatedResources",
    "containerID",
    "hostIP",
    "hostIPs",
    "image",
    "imageID",
    "lastProbeTime",
    "lastTransitionTime",
    "observedGeneration",
    "podIPs",
    "qosClass",
    "startTime",
    "user",
    "volumeMounts",
];

/// Strings that differ in each recording, with their placeholders.
#[derive(Clone, Debug, Default)]
pub struct Placeholders(Vec<(String, String)>);

impl Placeholders {
    /// Registers `placeholder` as the replacement for `word`.
    pub fn add(&mut self, word: &str, placeholder: &str) {
        if !word.is_empty() && !self.0.iter().any(|(existing, _)| existing == word) {
            self.0.push((word.to_owned(), placeholder.to_owned()));
            // Replace longer strings first, because one may contain another.
            self.0
                .sort_by_key(|(word, _)| std::cmp::Reverse(word.len()));
        }
    }

    /// Registers the UID, addresses, token volume name and container IDs of `pod`.
    pub fn add_pod(&mut self, pod: &Value) {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        self.add(&text(&pod["metadata"]["uid"]), "UID");
        self.add(&text(&pod["status"]["podIP"]), "10.0.0.1");
        self.add(&text(&pod["status"]["hostIP"]), "10.0.0.2");
        for volume in pod["spec"]["volumes"].as_array().into_iter().flatten() {
            if text(&volume["name"]).starts_with("kube-api-access-") {
                self.add(&text(&volume["name"]), "kube-api-access");
            }
        }
        for kind in ["containerStatuses", "initContainerStatuses"] {
            for status in pod["status"][kind].as_array().into_iter().flatten() {
                let last = &status["lastState"]["terminated"]["containerID"];
                for id in [&status["containerID"], last] {
                    self.add(text(id).rsplit('/').next().unwrap_or_default(), "CONTAINER");
                }
            }
        }
    }

    /// Returns `text` with all registered strings replaced by their placeholders.
    #[must_use]
    pub fn replace(&self, text: &str) -> String {
        let all = self.0.iter();
        all.fold(text.to_owned(), |text, (word, placeholder)| {
            text.replace(&**word, placeholder)
        })
    }

    /// Like `replace`, but also masks the measured amounts in a message.
    #[must_use]
    pub fn normalize_message(&self, message: &str) -> String {
        mask_amounts(&self.replace(message))
    }
}

/// Returns `value` without the parts that differ between recordings.
#[must_use]
pub fn normalize(value: &Value, placeholders: &Placeholders) -> Value {
    match value {
        Value::Object(object) => {
            let empty_object = serde_json::json!({});
            let is_relevant = |key: &str, value: &Value| {
                let empty = key == "lastState" && *value == empty_object;
                !empty && !OMITTED_FIELDS.contains(&key)
            };
            let fields = object.iter().filter(|(key, value)| is_relevant(key, value));
            let fields = fields.map(|(key, value)| match &**key {
                "startedAt" | "finishedAt" => (key.clone(), TIMESTAMP.into()),
                "message" => {
                    let message = value.as_str().unwrap_or_default();
                    (key.clone(), placeholders.normalize_message(message).into())
                }
                _ => (key.clone(), normalize(value, placeholders)),
            });
            Value::Object(fields.collect())
        }
        Value::Array(items) => items
            .iter()
            .map(|item| normalize(item, placeholders))
            .collect(),
        Value::String(text) => placeholders.replace(text).into(),
        plain => plain.clone(),
    }
}

/// Replaces measured resource amounts and durations with `N`.
fn mask_amounts(text: &str) -> String {
    let mut all = String::new();
    let mut rest = text;
    while let Some(start) = rest.find(|c: char| c.is_ascii_digit()) {
        let (before, from) = rest.split_at(start);
        let end = from.find(|c: char| !c.is_ascii_digit() && c != '.');
        let (number, after) = from.split_at(end.unwrap_or(from.len()));
        let unit = ["Ki", "ms", "s "]
            .iter()
            .any(|unit| after.starts_with(unit));
        let counted = ["used: ", "capacity: "]
            .iter()
            .any(|prefix| before.ends_with(prefix));
        let measured = unit || counted || (number.len() > 8 && !number.contains('.'));
        let in_a_word = before.ends_with(char::is_alphanumeric);
        all.push_str(before);
        all.push_str(if measured && !in_a_word { "N" } else { number });
        rest = after;
    }
    all + rest
}
