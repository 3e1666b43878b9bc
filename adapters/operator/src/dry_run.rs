//! Checks a template with a server-side dry run before it is applied. Only the API server knows all
//! fields of a pod, and a Fleet whose new template it rejects could not replace lost workers.

use super::settings::{GROUP, Spec};
use evenkeel_api::waits::one_line;
use evenkeel_core::{ExecutorId, ID_PART_MAX};
use evenkeel_kube::KubeCluster;
use evenkeel_port::template::PodContext;
use std::time::Duration;
use tokio::time::timeout;

const TIMEOUT: Duration = Duration::from_secs(5);

/// Fails if the server finds the spec's pods malformed. Other refusals, such as those of a quota or
/// a policy, can end without an edit of the Fleet, so the controller handles them.
pub(super) async fn check(cluster: &KubeCluster, spec: &Spec) -> Result<(), String> {
    let placement = PodContext {
        fleet: spec.settings.file.fleet.clone(),
        group: GROUP.into(),
        owner: None,
        url: None,
        claim: None,
    };
    let template = &spec.settings.file.groups[GROUP].template;
    let manifest = template.manifest(&placement, ExecutorId::new(1, ID_PART_MAX));
    let Ok(Ok(result)) = timeout(TIMEOUT, cluster.dry_run(manifest)).await else {
        return Ok(());
    };
    let message = result.refused.map(|refused| refused.message);
    let reason = message
        .as_deref()
        .filter(|message| message.starts_with("Pod "));
    let reason = reason.and_then(|message| {
        let invalid = message.split_once(" is invalid: ");
        invalid.or_else(|| message.split_once(" cannot be handled as a Pod: "))
    });
    match reason {
        Some((_, reason)) => Err(format!("spec.template: {}", one_line(reason))),
        None => Ok(()),
    }
}
