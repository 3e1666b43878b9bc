//! Reads and merges kubeconfig files, and looks up their entries.

use super::{
    document,
    error::{ConnectError, unusable},
};
use evenkeel_port::util::encoding;
use kube::config::{AuthInfo, Cluster, Context, Kubeconfig};
use std::{fs, path::PathBuf};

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
        let invalid = |why: String| unusable(format!("{}: {why}", path.display()));
        let bytes = match fs::read(path) {
            Err(error) if files.len() > 1 && error.kind() == std::io::ErrorKind::NotFound => {
                continue;
            }
            read => read.map_err(|error| unreadable(error.to_string()))?,
        };
        let text = encoding::decode(&bytes)
            .map_err(|error| unreadable(format!("line {}: {}", error.line, error.message)))?;
        let file = std::path::absolute(path).unwrap_or_else(|_| path.clone());
        for next in document::parse(&text, file.parent().unwrap_or(&file)).map_err(invalid)? {
            merged = merged
                .merge(next)
                .map_err(|error| invalid(error.to_string()))?;
        }
    }
    Ok(merged)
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
    let cluster = cluster.ok_or_else(|| {
        unusable(format!(
            "the context's cluster {:?} is not defined",
            context.cluster
        ))
    })?;
    Ok((context, cluster))
}

/// Returns the user `name`.
pub fn find_user(kubeconfig: &Kubeconfig, name: &str) -> Result<AuthInfo, ConnectError> {
    let entry = kubeconfig
        .auth_infos
        .iter()
        .find(|entry| entry.name == name);
    let entry =
        entry.ok_or_else(|| unusable(format!("the context's user {name:?} is not defined")))?;
    Ok(entry.auth_info.clone().unwrap_or_default())
}
