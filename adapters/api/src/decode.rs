//! Decodes the API's JSON into list results and watch events. An object that fails to decode does
//! not affect the others.

use super::{
    answer,
    claim::Claim,
    pod::{OwnerReference, Pod},
    status::Status,
    view::pod_view,
    waits::Known,
};
use evenkeel_core::{
    Name, Revision, Uid,
    input::{ClaimView, Failure},
    observed::{Outcome, PodView, WatchEnd, WatchEvent},
};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Value, value::RawValue};

/// The metadata of one page of a list.
#[derive(Debug, PartialEq, Eq)]
pub struct Page {
    /// The revision at which the list was read.
    pub revision: Revision,
    /// The continue token for the next page.
    pub next: Option<String>,
}

/// Decodes a page whose items have been removed.
pub fn page(without_items: &[u8]) -> Result<Page, Failure> {
    #[derive(Deserialize)]
    struct List {
        metadata: ListMeta,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct ListMeta {
        resource_version: String,
        r#continue: Option<String>,
    }
    let list = serde_json::from_slice::<List>(without_items);
    let meta = list.map_err(|_| Failure::Undecodable)?.metadata;
    let revision = meta.resource_version.parse();
    Ok(Page {
        revision: revision.map_err(|_| Failure::Undecodable)?,
        next: meta.r#continue.filter(|token| !token.is_empty()),
    })
}

/// Decodes one pod, and records in `known` why it is not running. Returns the pod's name as the
/// error if decoding fails.
pub fn pod(
    json: &[u8],
    fleet: &str,
    server_now: Timestamp,
    known: &mut Known,
) -> Result<PodView, Name> {
    listed_pod(json, fleet, server_now, known).map(|(view, _)| view)
}

/// Like [`pod`], but also returns the pod's owners.
pub fn listed_pod(
    json: &[u8],
    fleet: &str,
    server_now: Timestamp,
    known: &mut Known,
) -> Result<(PodView, Vec<OwnerReference>), Name> {
    let pod = serde_json::from_slice::<Pod>(json);
    pod.map_err(|error| error.to_string())
        .and_then(|pod| {
            known.see(&pod);
            let view = pod_view(&pod, fleet, server_now).map_err(|error| error.to_string())?;
            Ok((view, pod.metadata.owner_references))
        })
        .map_err(|error| {
            let name = name_in(json);
            tracing::warn!(pod = %name, error, "failed to decode a pod");
            name
        })
}

/// Decodes one claim. Returns its name as the error if decoding fails or the claim lacks the fields
/// that a fleet sets.
pub fn claim(json: &[u8], server_now: Timestamp) -> Result<ClaimView, Name> {
    let claim = serde_json::from_slice::<Claim>(json);
    if let Some(mut view) = claim.ok().and_then(|claim| claim.view(server_now)) {
        if is_lost(json) {
            view.bytes = 0;
        }
        return Ok(view);
    }
    let name = name_in(json);
    tracing::warn!(claim = %name, "failed to decode a claim");
    Err(name)
}

/// Returns `true` if the claim's volume, and its data, no longer exist.
fn is_lost(claim: &[u8]) -> bool {
    #[derive(Deserialize)]
    struct Claim {
        status: Status,
    }
    #[derive(Deserialize)]
    struct Status {
        phase: String,
    }
    serde_json::from_slice::<Claim>(claim).is_ok_and(|claim| claim.status.phase == "Lost")
}

/// Returns the outcome of a create that found an existing claim: `Done` if an earlier attempt
/// created it and it is not being deleted.
pub fn own_claim(body: &[u8], fleet: &str) -> Outcome {
    match serde_json::from_slice::<Claim>(body) {
        Ok(claim) => claim.taken(fleet),
        Err(_) => Outcome::Unclear(Failure::Undecodable.into()),
    }
}

/// Extracts the name from an object that failed to decode.
fn name_in(json: &[u8]) -> Name {
    let object = serde_json::from_slice::<Value>(json).unwrap_or_default();
    let name = object["metadata"]["name"].as_str();
    name.unwrap_or("(unnamed)").into()
}

/// One line of a watch.
#[derive(Deserialize)]
struct Event<T> {
    r#type: String,
    object: T,
}

/// Decodes one line of a watch.
pub fn event(line: &[u8], fleet: &str, server_now: Timestamp, known: &mut Known) -> WatchEvent {
    // Fast path: almost all events are about pods, so decode those in a single pass.
    if let Ok(event) = serde_json::from_slice::<Event<Pod>>(line)
        && let "ADDED" | "MODIFIED" | "DELETED" = &*event.r#type
        && let Ok(view) = pod_view(&event.object, fleet, server_now)
    {
        known.see(&event.object);
        if event.r#type != "DELETED" {
            return WatchEvent::Seen(view);
        }
        known.leave(&view.name);
        return WatchEvent::Left(view);
    }
    let Ok(event) = serde_json::from_slice::<Event<&RawValue>>(line) else {
        tracing::warn!("a line of the watch stream is not a valid event");
        return WatchEvent::Undecodable("(unnamed)".into());
    };
    let json = event.object.get().as_bytes();
    match event.r#type.as_str() {
        "BOOKMARK" => bookmark(json),
        "ERROR" => WatchEvent::Ended(watch_error(json)),
        _ => WatchEvent::Undecodable(
            pod(json, fleet, server_now, known).map_or_else(|name| name, |pod| pod.name),
        ),
    }
}

fn bookmark(json: &[u8]) -> WatchEvent {
    let response = serde_json::from_slice::<ResponseBody>(json).ok();
    response
        .and_then(|response| response.metadata?.resource_version.parse().ok())
        .map_or_else(
            || WatchEvent::Undecodable("(bookmark)".into()),
            WatchEvent::Bookmark,
        )
}

fn watch_error(json: &[u8]) -> WatchEnd {
    match serde_json::from_slice::<Status>(json) {
        Ok(status) => gone(&status.refused(200, None)),
        Err(_) => WatchEnd::Failed(Failure::Undecodable.into()),
    }
}

/// Classifies a watch error, whether it arrived as an HTTP status or as an `ERROR` event.
pub fn gone(refused: &answer::Refused) -> WatchEnd {
    match answer::failure(refused) {
        Failure::Expired => WatchEnd::Expired,
        failure => WatchEnd::Failed(failure.into()),
    }
}

/// The identifying fields of a response body. An object has them in `metadata`; a `Status` has
/// those of the affected object in `details`.
#[derive(Deserialize)]
struct ResponseBody {
    kind: String,
    metadata: Option<ObjectIdentity>,
    details: Option<ObjectIdentity>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ObjectIdentity {
    uid: String,
    resource_version: String,
}

/// Returns the outcome of a write from the body of its success response.
pub fn done(body: &[u8]) -> Outcome {
    let identity = match serde_json::from_slice::<ResponseBody>(body) {
        Ok(response) if response.kind == "Status" => Some(response.details.unwrap_or_default()),
        Ok(response) => response.metadata,
        Err(_) => None,
    };
    match identity {
        Some(identity) => Outcome::Done {
            revision: identity.resource_version.parse().ok(),
            uid: (!identity.uid.is_empty()).then(|| Uid::from(identity.uid.as_str())),
        },
        // The API server never sends such a body, so it came from a proxy.
        None => Outcome::Unclear(Failure::Undecodable.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::UNIX_EPOCH;
    const POD: &str =
        r#"{"kind":"Pod","metadata":{"name":"p","uid":"u","resourceVersion":"7","labels":null}}"#;

    fn revision(n: u64) -> Revision {
        Revision::new(n).expect("the revision should be non-zero")
    }

    #[test]
    fn lost_claim_has_zero_size() {
        let bytes = |phase: &str| {
            let labels = r#"{"evenkeel.dev/fleet":"f","evenkeel.dev/group":"g"}"#;
            let json = format!(
                r#"{{"metadata":{{"name":"c","resourceVersion":"7","labels":{labels}}},
                    "spec":{{"resources":{{"requests":{{"storage":"1Ki"}}}}}},"status":{{"phase":"{phase}"}}}}"#
            );
            claim(json.as_bytes(), NOW).expect("a claim").bytes
        };
        assert_eq!(
            [bytes("Bound"), bytes("Pending"), bytes("Lost")],
            [1024, 1024, 0]
        );
    }

    #[test]
    fn event_types_are_decoded() {
        let line = |kind: &str, object: &str| {
            event(
                format!(r#"{{"type":"{kind}","object":{object}}}"#).as_bytes(),
                "f",
                NOW,
                &mut Known::default(),
            )
        };
        assert!(matches!(line("ADDED", POD), WatchEvent::Seen(view) if &*view.name == "p"));
        assert!(matches!(line("MODIFIED", POD), WatchEvent::Seen(_)));
        assert!(
            matches!(line("DELETED", POD), WatchEvent::Left(view) if view.revision == revision(7))
        );
        let empty =
            r#"{"kind":"Pod","metadata":{"resourceVersion":"12","creationTimestamp":null}}"#;
        assert_eq!(line("BOOKMARK", empty), WatchEvent::Bookmark(revision(12)));
        let gone = r#"{"kind":"Status","code":410,"reason":"Expired","message":"too old resource version: 350 (354)"}"#;
        assert_eq!(line("ERROR", gone), WatchEvent::Ended(WatchEnd::Expired));
        let server_error = r#"{"kind":"Status","code":500,"reason":"InternalError"}"#;
        assert_eq!(
            line("ERROR", server_error),
            WatchEvent::Ended(WatchEnd::Failed(Failure::Server(500).into()))
        );
    }

    #[test]
    fn undecodable_objects_are_reported_by_name() {
        let named = r#"{"type":"ADDED","object":{"metadata":{"name":"odd","uid":"u","resourceVersion":"x"}}}"#;
        assert_eq!(
            event(named.as_bytes(), "f", NOW, &mut Known::default()),
            WatchEvent::Undecodable("odd".into())
        );
        let shape = r#"{"type":"ADDED","object":{"metadata":{"name":"odd"},"status":7}}"#;
        assert_eq!(
            event(shape.as_bytes(), "f", NOW, &mut Known::default()),
            WatchEvent::Undecodable("odd".into())
        );
        assert_eq!(
            event(b"{\"type\":", "f", NOW, &mut Known::default()),
            WatchEvent::Undecodable("(unnamed)".into())
        );
    }

    #[test]
    fn page_has_revision_and_continue_token() {
        let page =
            |metadata: &str| page(format!(r#"{{"metadata":{metadata},"items":[]}}"#).as_bytes());
        let page_with = |next: Option<&str>| Page {
            revision: revision(9),
            next: next.map(str::to_owned),
        };
        let more = r#"{"resourceVersion":"9","continue":"next"}"#;
        assert_eq!(page(more), Ok(page_with(Some("next"))));
        assert_eq!(
            page(r#"{"resourceVersion":"9","continue":""}"#),
            Ok(page_with(None))
        );
        assert_eq!(page(r#"{"resourceVersion":"9"}"#), Ok(page_with(None)));
        assert_eq!(page(r#"{"resourceVersion":""}"#), Err(Failure::Undecodable));
    }

    #[test]
    fn a_success_gives_revision_and_uid() {
        assert_eq!(
            done(POD.as_bytes()),
            Outcome::Done {
                revision: Some(revision(7)),
                uid: Some("u".into())
            }
        );
        let status = br#"{"kind":"Status","status":"Success","details":{"name":"p","uid":"u"}}"#;
        assert_eq!(
            done(status),
            Outcome::Done {
                revision: None,
                uid: Some("u".into())
            }
        );
        assert_eq!(
            done(b"<html>sign in</html>"),
            Outcome::Unclear(Failure::Undecodable.into())
        );
    }
}
