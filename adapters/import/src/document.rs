//! A YAML document builder that annotates each value with the input that it came from.

use evenkeel::template::{FieldPath, path::Step};
use evenkeel_api::waits::one_line;
use serde_json::{Map, Value};
use std::{collections::BTreeMap, fmt::Write};

/// The keys that are written first in a map, in this order, because readers look for them first.
const KEY_ORDER: &str =
    "fleet cluster namespace config groups target maximum metadata name image size path every";

/// A tree of values, with optional trailing comments.
#[derive(Debug, Default)]
pub struct Document {
    value: Value,
    comments: BTreeMap<FieldPath, String>,
}

/// Parses a dotted path from the document's root, such as `config.engine`.
pub fn path(keys: &str) -> FieldPath {
    FieldPath(keys.split('.').map(Step::from).collect())
}

impl Document {
    /// Sets the value at a path. A non-empty `origin` becomes its trailing comment.
    pub fn set(&mut self, at: &FieldPath, value: impl Into<Value>, origin: &str) {
        let mut node = &mut self.value;
        for step in &at.0 {
            node = match step {
                Step::Key(key) => ensure_map(node).entry(key.clone()).or_insert(Value::Null),
                Step::Index(index) => {
                    let list = ensure_list(node);
                    if *index >= list.len() {
                        list.resize(index + 1, Value::Null);
                    }
                    &mut list[*index]
                }
            };
        }
        *node = value.into();
        if !origin.is_empty() {
            self.comments.insert(at.clone(), origin.to_owned());
        }
    }

    /// Like `set`, but does nothing if the value is `None`.
    pub fn set_if_some(&mut self, at: &FieldPath, value: Option<impl Into<Value>>, origin: &str) {
        if let Some(value) = value {
            self.set(at, value, origin);
        }
    }

    /// Renders the document as YAML.
    pub fn to_yaml(&self) -> String {
        let mut out = String::new();
        if let Value::Object(root) = &self.value {
            self.write_entries(&mut out, "", root, &FieldPath::default());
        }
        out
    }

    /// Returns the trailing comment for the value at a path.
    fn comment(&self, at: &FieldPath) -> String {
        let origin = self.comments.get(at);
        let text = |origin| one_line(origin).replace(char::is_control, " ");
        origin.map_or(String::new(), |origin| format!("  # {}", text(origin)))
    }

    fn write_entries(
        &self,
        out: &mut String,
        indent: &str,
        entries: &Map<String, Value>,
        at: &FieldPath,
    ) {
        let order = || KEY_ORDER.split(' ');
        let first = order().filter_map(|key| entries.get_key_value(key));
        let rest = entries
            .iter()
            .filter(|(key, _)| order().all(|ordered| ordered != *key));
        for (key, value) in first.chain(rest) {
            let at = at.then(key.as_str());
            let (key, comment) = (scalar(key), self.comment(&at));
            let _ = match value {
                Value::Object(entries) if !entries.is_empty() => {
                    let _ = writeln!(out, "{indent}{key}:{comment}");
                    self.write_entries(out, &format!("{indent}  "), entries, &at);
                    continue;
                }
                Value::Array(items) if !items.is_empty() => {
                    let _ = writeln!(out, "{indent}{key}:{comment}");
                    for (index, item) in items.iter().enumerate() {
                        self.write_item(out, indent, item, &at.then(index));
                    }
                    continue;
                }
                plain => writeln!(out, "{indent}{key}: {}{comment}", flow(plain)),
            };
        }
    }

    fn write_item(&self, out: &mut String, indent: &str, item: &Value, at: &FieldPath) {
        let _ = match item {
            Value::Object(entries) if !entries.is_empty() => {
                let mut nested = String::new();
                self.write_entries(&mut nested, &format!("{indent}  "), entries, at);
                // Replace the indentation of the first line with the list marker.
                let nested = nested.strip_prefix(indent).map_or("", |rest| &rest[2..]);
                write!(out, "{indent}- {nested}")
            }
            plain => writeln!(out, "{indent}- {}{}", flow(plain), self.comment(at)),
        };
    }
}

/// Returns the value as a map, replacing it with an empty map if it is not one.
pub fn ensure_map(value: &mut Value) -> &mut Map<String, Value> {
    if !value.is_object() {
        *value = Value::Object(Map::new());
    }
    value.as_object_mut().expect("value is an object")
}

fn ensure_list(value: &mut Value) -> &mut Vec<Value> {
    if !value.is_array() {
        *value = Value::Array(Vec::new());
    }
    value.as_array_mut().expect("value is an array")
}

/// Renders a value in YAML flow style, on one line.
fn flow(value: &Value) -> String {
    match value {
        Value::String(text) => scalar(text),
        Value::Array(items) => {
            let items: Vec<_> = items.iter().map(flow).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(entries) => {
            let entry =
                |(key, value): (&String, &Value)| format!("{}: {}", scalar(key), flow(value));
            let entries: Vec<_> = entries.iter().map(entry).collect();
            format!("{{{}}}", entries.join(", "))
        }
        plain => plain.to_string(),
    }
}

/// Renders a string, with quotes if YAML could parse it as something else.
fn scalar(text: &str) -> String {
    const KEYWORDS: [&str; 9] = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"];
    let letters = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '/');
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.' | '/');
    // A quantity with a unit needs no quotes, unless YAML would parse it as a number, like 0x1f.
    let number = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let digits = !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit());
    let amount = digits && number.len() < text.len() && !text.starts_with("0x");
    let is_keyword = KEYWORDS.contains(&text.to_lowercase().as_str());
    if text.chars().all(plain) && (letters || amount) && !is_keyword {
        text.to_owned()
    } else {
        escaped(&Value::from(text).to_string())
    }
}

/// Escapes the characters that JSON allows unescaped but YAML does not.
fn escaped(json: &str) -> String {
    let mut out = String::with_capacity(json.len());
    for c in json.chars() {
        match c {
            '\u{7f}'..='\u{9f}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}' => {
                let _ = write!(out, "\\u{:04x}", u32::from(c));
            }
            c => out.push(c),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn yaml_round_trips() {
        let mut doc = Document::default();
        let tricky = json!({"name": "a: b", "x": ["on", "1e3", "", "~", "- a", "#", "a\nb", "\u{1f600}", "10m", "0x1", "0xA", "10Gi", "1e", "n",
            "a\u{7f}b\u{80}c\u{85}d\u{9f}e\u{feff}f\u{ffff}"],
            "nested": [[1, 2], {"a": {}, "b": []}, null], "y.es/No": true, "no": 1.5, "12": "12"});
        doc.set(&path("b").then(0), tricky.clone(), "from\nthe\u{9b}re");
        doc.set(&path("a"), "10m", "x");
        let text = doc.to_yaml();
        assert!(
            text.starts_with("a: 10m  # x\nb:\n- name: \"a: b\"\n"),
            "{text}"
        );
        let read: Value =
            evenkeel::file::from_yaml(&text, "f").unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert_eq!(read, json!({"a": "10m", "b": [tricky]}), "{text}");
    }
}
