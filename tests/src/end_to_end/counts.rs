//! Derives facts about a fleet from the audit log: its pod creates, their rate, and how its lease
//! was acquired.

use crate::control_plane::AuditEvent;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// A pod create request, with its timing and result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreateRequest {
    /// The pod's name.
    pub name: String,
    /// When the server received the request.
    pub requested: Timestamp,
    /// When the server responded.
    pub responded: Timestamp,
    /// The HTTP status code.
    pub code: u16,
    /// The user that sent the request.
    pub user: String,
}

/// Returns all pod POST requests in the namespace, successful or not, in order of arrival.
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

/// Returns the create requests that succeeded.
#[must_use]
pub fn created(audit: &[AuditEvent], namespace: &str) -> Vec<CreateRequest> {
    let mut creates = creates(audit, namespace);
    creates.retain(|create| create.code == 201);
    creates
}

/// Returns the distinct pod names in `creates`.
#[must_use]
pub fn names(creates: &[CreateRequest]) -> BTreeSet<&str> {
    creates.iter().map(|create| &*create.name).collect()
}

/// Returns the names of pods that were created more than once.
#[must_use]
pub fn duplicates(created: &[CreateRequest]) -> Vec<&str> {
    let mut times: BTreeMap<&str, usize> = BTreeMap::new();
    for create in created {
        *times.entry(&create.name).or_default() += 1;
    }
    times.retain(|_, times| *times > 1);
    times.into_keys().collect()
}

/// Returns the seconds from the first request's arrival to the last response.
#[must_use]
pub fn elapsed_seconds(created: &[CreateRequest]) -> Option<f64> {
    let first = created.iter().map(|create| create.requested).min()?;
    let last = created.iter().map(|create| create.responded).max()?;
    Some(last.duration_since(first).as_secs_f64())
}

/// Returns the creates per second, measured from the first request's arrival to the last response.
#[must_use]
#[allow(clippy::cast_precision_loss, reason = "a few thousand pods")]
pub fn per_second(created: &[CreateRequest]) -> f64 {
    elapsed_seconds(created).map_or(0.0, |seconds| created.len() as f64 / seconds)
}

/// Returns how many times the lease in `namespace` was read between `after` and the next write, or
/// `None` if it was not written.
///
/// A driver that waits for a lease polls it, so this shows whether it had to wait, regardless of
/// the machine's speed.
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
    // A write before the first read is a late write by the previous holder.
    requests[read..]
        .iter()
        .position(|event| event.verb != "get")
}
