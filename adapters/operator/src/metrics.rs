//! The metrics that show what blocks the drain of a node.

use super::resource::Key;
use evenkeel_core::{Span, operator::Conditions};
use metrics::{describe_gauge, gauge};
use std::time::Duration;

const WEBHOOK: &str = "evenkeel_webhook_healthy";

pub(super) fn record_fleet((namespace, name): &Key, conditions: &Conditions) {
    let seconds = |span: Span| Duration::from_millis(span.0).as_secs_f64();
    for (metric, description, value) in [
        (
            "evenkeel_longest_drain_seconds",
            "Duration of the longest drain of a worker",
            seconds(conditions.longest_drain),
        ),
        (
            "evenkeel_longest_eviction_seconds",
            "Longest time for which a draining worker has delayed the drain of its node",
            seconds(conditions.longest_eviction),
        ),
        (
            "evenkeel_silent_workers",
            "Workers that should report, and have not for 30 seconds",
            u32::try_from(conditions.silent).unwrap_or(u32::MAX).into(),
        ),
    ] {
        describe_gauge!(metric, description);
        gauge!(metric, "namespace" => namespace.clone(), "fleet" => name.clone()).set(value);
    }
}

pub(super) fn record_webhook(is_healthy: bool) {
    describe_gauge!(
        WEBHOOK,
        "Whether the API server reaches the eviction webhook"
    );
    gauge!(WEBHOOK).set(u8::from(is_healthy));
}
