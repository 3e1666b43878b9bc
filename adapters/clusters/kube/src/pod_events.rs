//! Finds out why a pod is not running from its Events. They are read for one pod at a time, as
//! `kubectl describe` does.

use super::{KubeCluster, transport::encode};
use evenkeel_api::waits::{PendingReason, PodEvent, of_events, of_pull};
use evenkeel_core::{Uid, input::Failure};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::Value;

/// Maximum number of Events read per pod. A stuck pod has only a few, because repeats are
/// aggregated.
const MAX_EVENTS: usize = 100;

/// Returns when the Event was last observed, using the latest of its timestamp fields.
fn last_seen(event: &Value) -> Option<Timestamp> {
    let times = [
        &event["series"]["lastObservedTime"],
        // The kubelet still uses this older field.
        &event["deprecatedLastTimestamp"],
        &event["eventTime"],
    ];
    let times = times
        .into_iter()
        .filter_map(|time| time.as_str()?.parse().ok());
    times.max()
}

impl KubeCluster {
    /// Returns why the pod is not running, according to its Events.
    pub(super) async fn read_pod_events(
        &self,
        pod: &str,
        uid: &Uid,
    ) -> Result<Option<PendingReason>, Failure> {
        if !self.reads_pod_events {
            return Ok(None);
        }
        let field_selector = format!("regarding.kind=Pod,regarding.name={pod},regarding.uid={uid}");
        let path = format!(
            "/apis/events.k8s.io/v1/namespaces/{}/events?fieldSelector={}&limit={MAX_EVENTS}",
            encode(&self.namespace),
            encode(&field_selector)
        );
        let read = self.transport.read("list", &path).await;
        let (body, _) = read.map_err(|error| error.failure())?;
        parse_reason(pod, &body)
    }
}

fn parse_reason(pod: &str, body: &[u8]) -> Result<Option<PendingReason>, Failure> {
    let mut list: Value = serde_json::from_slice(body).map_err(|_| Failure::Undecodable)?;
    let items = list["items"].as_array_mut().ok_or(Failure::Undecodable)?;
    items.sort_by_key(last_seen);
    let parse_event = |event: &Value| PodEvent::deserialize(event).unwrap_or_default();
    let pulling = items.last().and_then(|event| of_pull(&parse_event(event)));
    let warnings = items.iter().filter(|event| event["type"] != "Normal");
    let warnings: Vec<PodEvent> = warnings.map(parse_event).collect();
    Ok(pulling.or_else(|| of_events(pod, &warnings)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn newest_event_gives_the_reason() {
        let event = |secret: &str, at: &str| {
            let note = format!(
                "MountVolume.SetUp failed for volume \"v\" : secret \"{secret}\" not found"
            );
            json!({"reason": "FailedMount", "note": note, "eventTime": null, "deprecatedLastTimestamp": at})
        };
        let items = [
            event("new", "2026-01-01T00:00:09Z"),
            event("old", "2026-01-01T00:00:00Z"),
        ];
        let list = json!({"kind": "EventList", "items": items}).to_string();
        let reason = |list: &str| {
            parse_reason("p", list.as_bytes())
                .expect("a list")
                .map(|reason| reason.says)
        };
        assert_eq!(
            reason(&list).expect("a reason"),
            "volume `v` can't be mounted: secret \"new\" not found"
        );
        let normal = |reason: &str, at: &str| json!({"type": "Normal", "reason": reason, "note": "Pulling image \"shop:2\"", "deprecatedLastTimestamp": at});
        let pulling = normal("Pulling", "2026-01-01T00:00:11Z");
        let pulled = normal("Pulled", "2026-01-01T00:01:00Z");
        let failed = event("old", "2026-01-01T00:00:00Z");
        let list = |items: Value| json!({"items": items}).to_string();
        let reason_for = |items: Value| reason(&list(items)).expect("a reason");
        assert_eq!(
            reason_for(json!([pulling, failed])),
            "image `shop:2` is being pulled"
        );
        assert!(reason_for(json!([pulling, failed, pulled])).starts_with("volume"));
    }
}
