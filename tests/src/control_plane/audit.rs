//! Reads the API server's audit log: each request with its user, time and result.

use jiff::Timestamp;
use serde::Deserialize;
use std::path::Path;

/// An audit event for a request on pods or leases, logged when the request completes (for a watch,
/// also when it starts).
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct AuditEvent {
    /// `ResponseComplete`, or `ResponseStarted` for a watch that is still open.
    pub stage: String,
    /// Kubernetes' verb: `create`, `delete`, `get`, `list`, `patch`, `update`, `watch`.
    pub verb: String,
    /// Path and query.
    #[serde(rename = "requestURI")]
    pub request_uri: String,
    /// The client's `User-Agent`.
    #[serde(default)]
    pub user_agent: String,
    user: User,
    #[serde(default)]
    object_ref: ObjectRef,
    #[serde(default)]
    response_status: ResponseStatus,
    /// When the server received the request.
    #[serde(rename = "requestReceivedTimestamp")]
    pub requested: Timestamp,
    /// When the request reached `stage`.
    #[serde(rename = "stageTimestamp")]
    pub responded: Timestamp,
}

/// The authenticated user. Empty if the request was unauthenticated.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct User {
    username: String,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct ObjectRef {
    resource: String,
    namespace: String,
    name: String,
    subresource: String,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct ResponseStatus {
    code: u16,
}

impl AuditEvent {
    /// `pods` or `leases`.
    #[must_use]
    pub fn resource(&self) -> &str {
        &self.object_ref.resource
    }

    /// Returns `status`, `binding`, `eviction`, or an empty string.
    #[must_use]
    pub fn subresource(&self) -> &str {
        &self.object_ref.subresource
    }

    /// The object's namespace.
    #[must_use]
    pub fn namespace(&self) -> &str {
        &self.object_ref.namespace
    }

    /// Returns the object's name, which is empty for lists.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.object_ref.name
    }

    /// Returns the HTTP status code of the response.
    #[must_use]
    pub fn code(&self) -> u16 {
        self.response_status.code
    }

    /// Returns the user that sent the request.
    #[must_use]
    pub fn user(&self) -> &str {
        &self.user.username
    }
}

/// Reads the audit logs of all API servers in `dir`, ordered by response time.
pub(super) fn read(dir: &Path) -> Vec<AuditEvent> {
    let files = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let logs = files.filter(|file| {
        let name = file.file_name();
        let name = name.to_string_lossy();
        name.starts_with("audit") && name.ends_with(".log")
    });
    let mut events: Vec<_> = logs.flat_map(|log| read_log(&log.path())).collect();
    events.sort_by_key(|event| event.responded);
    events
}

/// Reads one audit log, ignoring partially written events: the last one, and any that a killed
/// server left at the start of its successor's first line.
fn read_log(path: &Path) -> Vec<AuditEvent> {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let whole = text.rsplit_once('\n').map_or("", |(whole, _)| whole);
    whole
        .lines()
        .map(|line| {
            &line[line
                .rfind(r#"{"kind":"Event","apiVersion":"audit."#)
                .unwrap_or(0)..]
        })
        .map(|line| {
            serde_json::from_str(line).unwrap_or_else(|error| panic!("audit log: {error}: {line}"))
        })
        .collect()
}
