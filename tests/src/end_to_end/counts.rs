//! What the audit log says of a fleet: which creates there were, how fast, and how its lease was taken.

use crate::control_plane::AuditEvent;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// A create of a pod: when it came, when it was answered, with what.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateRequest {
    /// The pod.
    pub name: String,
    /// When it came to the server.
    pub requested: Timestamp,
    /// When it was answered.
    pub responded: Timestamp,
    /// The HTTP status code.
    pub code: u16,
    /// Who asked.
    pub user: String,
}

/// All POSTs of pods in the namespace, whatever came of them, in order of their coming.
#[must_use]
pub fn creates(audit: &[AuditEvent], namespace: &str) -> Vec<CreateRequest> {
    let mut creates: Vec<_> = audit
        .iter()
        .filter(|event| {
            event.verb == "create"
                && event.resource() == "pods"
                && event.subresource().is_empty()
                && event.namespace() == namespace
        })
        .map(|event| CreateRequest {
            name: event.name().to_owned(),
            requested: event.requested,
            responded: event.responded,
            code: event.code(),
            user: event.user().to_owned(),
        })
        .collect();
    creates.sort_by_key(|create| create.requested);
    creates
}

/// Those that made a pod.
#[must_use]
pub fn created(audit: &[AuditEvent], namespace: &str) -> Vec<CreateRequest> {
    let mut creates = creates(audit, namespace);
    creates.retain(|create| create.code == 201);
    creates
}

/// The names among them.
#[must_use]
pub fn names(creates: &[CreateRequest]) -> BTreeSet<&str> {
    creates.iter().map(|create| &*create.name).collect()
}

/// The names that were made more than once.
#[must_use]
pub fn duplicates(created: &[CreateRequest]) -> Vec<&str> {
    let mut times: BTreeMap<&str, usize> = BTreeMap::new();
    for create in created {
        *times.entry(&create.name).or_default() += 1;
    }
    times.retain(|_, times| *times > 1);
    times.into_keys().collect()
}

/// From the coming of the first to the answer of the last, in seconds.
#[must_use]
pub fn elapsed_seconds(created: &[CreateRequest]) -> Option<f64> {
    let first = created.iter().map(|create| create.requested).min()?;
    let last = created.iter().map(|create| create.responded).max()?;
    Some(last.duration_since(first).as_secs_f64())
}

/// Creates a second, from the coming of the first to the answer of the last.
#[must_use]
#[allow(clippy::cast_precision_loss, reason = "a few thousand pods")]
pub fn per_second(created: &[CreateRequest]) -> f64 {
    elapsed_seconds(created).map_or(0.0, |seconds| created.len() as f64 / seconds)
}

/// How often the lease in that namespace was read after that moment, until it was written. None: it was not written.
///
/// Whoever waits for a lease reads it again and again: this tells whether one waited, however slow the machine is.
#[must_use]
pub fn reads_until_leased(
    audit: &[AuditEvent],
    namespace: &str,
    after: Timestamp,
) -> Option<usize> {
    let mut requests: Vec<_> = audit
        .iter()
        .filter(|event| event.resource() == "leases" && event.namespace() == namespace)
        .filter(|event| event.requested > after)
        .collect();
    requests.sort_by_key(|event| event.requested);
    let read = requests.iter().position(|event| event.verb == "get")?;
    // A write before the first read is a late one of its last holder.
    requests[read..]
        .iter()
        .position(|event| event.verb != "get")
}
