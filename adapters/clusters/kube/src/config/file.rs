//! Reads kubeconfig files with kube's parser, and normalizes their values as kubectl does.

use super::error::ConnectError;
use evenkeel_port::util::encoding;
use kube::config::{Cluster, Context, Kubeconfig, KubeconfigError};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::{
    fs,
    path::{Component, Path, PathBuf},
};

/// Reads and merges `files`. If there are several, missing ones are skipped.
///
/// `Kubeconfig::read_from` is not used, because it panics on truncated UTF-16, reports no line for
/// invalid bytes, and resolves an empty path to the file's directory.
pub fn read(files: &[PathBuf]) -> Result<Kubeconfig, ConnectError> {
    let mut merged = Kubeconfig::default();
    for path in files {
        let unreadable = |why: String| ConnectError::Unreadable {
            path: path.clone(),
            why,
        };
        let invalid = |error| ConnectError::Unusable {
            what: format!("{}: {}", path.display(), describe(&error)),
        };
        let bytes = match fs::read(path) {
            Err(error) if files.len() > 1 && error.kind() == std::io::ErrorKind::NotFound => {
                continue;
            }
            read => read.map_err(|error| unreadable(error.to_string()))?,
        };
        let text = encoding::decode(&bytes)
            .map_err(|error| unreadable(format!("line {}: {}", error.line, error.message)))?;
        let mut next = Kubeconfig::from_yaml(&text).map_err(invalid)?;
        normalize(&mut next, path);
        merged = merged.merge(next).map_err(invalid)?;
    }
    Ok(merged)
}

/// Describes an error without the parser's message, which may quote secrets from the file.
fn describe(error: &KubeconfigError) -> String {
    let KubeconfigError::Parse(error) = error else {
        return error.to_string();
    };
    let cause = match error.without_snippet() {
        serde_saphyr::Error::DuplicateMappingKey { .. } => ": duplicate key".to_owned(),
        serde_saphyr::Error::SerdeMissingField { field, .. } => format!(": missing key {field}"),
        _ => String::new(),
    };
    let line = error.location().map(|at| format!(" (line {})", at.line()));
    format!("not a valid kubeconfig{}{cause}", line.unwrap_or_default())
}

/// Unsets empty values, and resolves relative paths against the directory of `file`.
fn normalize(kubeconfig: &mut Kubeconfig, file: &Path) {
    let file = std::path::absolute(file).unwrap_or_else(|_| file.to_owned());
    let dir = file.parent().unwrap_or(&file);
    kubeconfig.current_context.take_if(|name| name.is_empty());
    for entry in &mut kubeconfig.clusters {
        normalize_fields(entry.cluster.get_or_insert_default(), dir);
    }
    for entry in &mut kubeconfig.auth_infos {
        let user = entry.auth_info.get_or_insert_default();
        normalize_fields(user, dir);
        if let Some(plugin) = &mut user.exec {
            normalize_fields(plugin, dir);
        }
    }
}

/// Normalizes the string fields of a cluster, a user or a credential plugin.
fn normalize_fields<T: Serialize + DeserializeOwned>(entry: &mut T, dir: &Path) {
    let Ok(Value::Object(mut fields)) = serde_json::to_value(&*entry) else {
        return;
    };
    fields.retain(|_, value| value != "");
    for (key, value) in &mut fields {
        let Value::String(text) = value else { continue };
        match key.as_str() {
            "certificate-authority" | "client-certificate" | "client-key" | "tokenFile" => {
                *text = resolve(dir, text);
            }
            // A command without a slash is looked up in `PATH`.
            "command" if text.contains('/') => *text = resolve(dir, text),
            // kube's base64 decoder rejects line breaks.
            key if key.ends_with("-data") => text.retain(|c| !c.is_ascii_whitespace()),
            _ => {}
        }
    }
    if let Ok(normalized) = serde_json::from_value(Value::Object(fields)) {
        *entry = normalized;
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

/// Returns the context `name` and its cluster.
pub fn find_context<'a>(
    kubeconfig: &'a Kubeconfig,
    name: &str,
) -> Result<(&'a Context, &'a Cluster), ConnectError> {
    let entry = kubeconfig.contexts.iter().find(|entry| entry.name == name);
    let context = entry.and_then(|entry| entry.context.as_ref());
    let context = context.ok_or_else(|| ConnectError::NoSuchContext {
        name: name.to_owned(),
    })?;
    let mut clusters = kubeconfig.clusters.iter();
    let entry = clusters.find(|entry| entry.name == context.cluster);
    let cluster = entry.and_then(|entry| entry.cluster.as_ref());
    let cluster = cluster.ok_or_else(|| ConnectError::Unusable {
        what: format!("the context's cluster {:?} is not defined", context.cluster),
    })?;
    Ok((context, cluster))
}
