//! Converts the text of a kubeconfig into kube's types, which are stricter than those of kubectl.

use kube::config::Kubeconfig;
use serde::Deserialize;
use serde_json::{Value, json};
use serde_path_to_error::Track;
use serde_saphyr::{DuplicateKeyPolicy, options::NonFiniteFloatPolicy};
use std::path::{Component, Path};

/// Parses the documents in `text`, and resolves their relative paths against `dir`.
///
/// Errors never include the parser's message, which may quote secrets from the file.
pub fn parse(text: &str, dir: &Path) -> Result<Vec<Kubeconfig>, String> {
    // Scalars such as `no` and `007` keep their text until the type of their field is known.
    let options = serde_saphyr::options! {
        duplicate_keys: DuplicateKeyPolicy::LastWins,
        strict_booleans: true,
        leading_zero_numbers_as_strings: true,
        underscored_numbers_as_strings: true,
        non_finite_float_policy: NonFiniteFloatPolicy::AsString,
    };
    let documents = serde_saphyr::from_multiple_with_options(text, options).map_err(|error| {
        let line = error.location().map(|at| format!(" (line {})", at.line()));
        format!("not a valid kubeconfig{}", line.unwrap_or_default())
    })?;
    let convert = |mut document: Value| {
        normalize("", &mut document, dir);
        let mut track = Track::new();
        // Unlike serde_json, the YAML deserializer converts a scalar to the type of its field.
        let kubeconfig = serde_saphyr::with_deserializer_from_str(&document.to_string(), |yaml| {
            Kubeconfig::deserialize(serde_path_to_error::Deserializer::new(yaml, &mut track))
        });
        kubeconfig.map_err(|_| format!("not a valid kubeconfig: invalid value at {}", track.path()))
    };
    documents.into_iter().map(convert).collect()
}

/// Normalizes the value of the field `key`, or an item of that list. To kubectl, a null, an empty
/// string and a missing field are the same.
fn normalize(key: &str, value: &mut Value, dir: &Path) {
    match value {
        // A plugin receives the content of an extension unchanged.
        _ if key == "extension" => {}
        Value::Null => *value = zero_value(key),
        Value::Array(items) => items.iter_mut().for_each(|item| normalize(key, item, dir)),
        Value::Object(fields) => {
            fields.retain(|_, value| !value.is_null() && value != "");
            for (key, value) in &mut *fields {
                normalize(key, value, dir);
            }
            if let Value::Object(required) = zero_value(key) {
                for (key, value) in required {
                    fields.entry(key).or_insert(value);
                }
            }
        }
        Value::String(text) => match key {
            "certificate-authority" | "client-certificate" | "client-key" | "tokenFile" => {
                *text = resolve(dir, text);
            }
            // A command without a slash is looked up in `PATH`.
            "command" if text.contains('/') => *text = resolve(dir, text),
            // The base64 decoder rejects line breaks.
            _ if key.ends_with("-data") => text.retain(|c| !c.is_ascii_whitespace()),
            _ => {}
        },
        Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Returns the empty value for the field `key` or its items, with the fields that kube requires.
fn zero_value(key: &str) -> Value {
    match key {
        "clusters" | "users" | "contexts" | "auth-provider" => json!({"name": ""}),
        "context" => json!({"cluster": ""}),
        "env" => json!({"name": "", "value": ""}),
        "extensions" => json!({"name": "", "extension": null}),
        _ => json!(""),
    }
}

/// Joins a relative `path` to `dir`, resolving `..` lexically without following symlinks.
fn resolve(dir: &Path, path: &str) -> String {
    if Path::new(path).is_absolute() {
        return path.to_owned();
    }
    let mut joined = dir.to_owned();
    for part in Path::new(path).components() {
        match part {
            Component::ParentDir => drop(joined.pop()),
            Component::CurDir => {}
            part => joined.push(part),
        }
    }
    joined.display().to_string()
}
