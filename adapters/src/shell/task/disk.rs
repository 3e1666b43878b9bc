//! MORE: which disk limit of its own an executor has gone over. Its node says that in words, and the core is told a number.

use crate::api::quantity::Quantity;
use evenkeel_core::{
    Input,
    input::{EngineReport, PodView, WatchEvent},
};

/// What the pods that are shown by `input` say of it.
pub(in crate::shell) fn exceeded_limits(input: &Input) -> Vec<EngineReport> {
    let pods = match input {
        Input::Listed {
            outcome: Ok(listing),
            ..
        } => &listing.pods[..],
        Input::Watched {
            event: WatchEvent::Seen(pod) | WatchEvent::Left(pod),
            ..
        } => std::slice::from_ref(pod),
        _ => &[],
    };
    pods.iter().filter_map(exceeded_limit).collect()
}

/// As in `… exceeds the limit "6Gi". `. None: it is that of several together, or of its node.
fn exceeded_limit(pod: &PodView) -> Option<EngineReport> {
    let evicted = pod.reason.as_deref() == Some("Evicted");
    let (_, rest) = pod.message.as_deref()?.split_once("limit \"")?;
    let (amount, _) = rest.split_once('"').filter(|_| evicted)?;
    Some(EngineReport::Metric {
        executor: pod.labels.executor.as_deref()?.parse().ok()?,
        name: EngineReport::DISK_LIMIT.into(),
        value: amount.parse::<Quantity>().ok()?.bytes()?.try_into().ok()?,
    })
}
