//! Checks a fleet file against the permissions, quotas and policies of its cluster. Nothing is
//! created.

use crate::{args::ValidateArgs, print, runtime::runtime};
use evenkeel::{
    kube::{ConnectError, KubeCluster, KubeOptions},
    port::{Cluster as _, Request},
};
use evenkeel_driver::settings::Settings;
use std::{
    sync::mpsc::{RecvTimeoutError, channel},
    time::Duration,
};

/// The time allowed for the cluster's first response.
pub(super) const TIMEOUT: Duration = Duration::from_secs(3);
/// The time allowed for the check. An admission webhook may take up to 30 seconds.
const CHECK_TIMEOUT: Duration = Duration::from_secs(40);

/// The result of a check.
#[derive(Default)]
pub struct Checked {
    /// Whether the fleet could not reach its targets.
    pub is_blocked: bool,
    /// The Role that the fleet needs, as a YAML document.
    pub role: String,
}

/// Prints the obstacles, or why the cluster could not be checked.
pub fn check(args: &ValidateArgs, settings: Settings) -> Option<Checked> {
    let runtime = runtime().inspect_err(|error| print_skipped(error)).ok()?;
    // The file does not say whether executors get tokens, so the plan always has their Secret.
    let (options, mut plan) = (args.kube.options(&settings.file), settings.plan(true));
    for planned in &mut plan.requests {
        if !args.with_tokens && matches!(planned.request, Request::CreateSecret { .. }) {
            planned.groups.clear();
        }
    }
    // Connect on another thread, because a kubeconfig credential plugin can block its thread
    // indefinitely. Sending fails only after the timeout.
    let (sender, receiver) = channel();
    runtime.spawn(async move { drop(sender.send(connect(&options, &settings).await)) });
    let cluster = match receiver.recv_timeout(TIMEOUT) {
        Ok(Ok(cluster)) => Ok(cluster),
        Ok(Err(ConnectError::NotConfigured { .. })) => Err("no cluster is configured".to_owned()),
        Ok(Err(error)) => Err(error.to_string()),
        Err(RecvTimeoutError::Timeout) => {
            Err(format!("no response within {} s", TIMEOUT.as_secs()))
        }
        Err(RecvTimeoutError::Disconnected) => Err("the check ended unexpectedly".to_owned()),
    };
    let cluster = cluster.inspect_err(|reason| print_skipped(reason)).ok();
    let admission = cluster.as_ref().and_then(KubeCluster::admission);
    let report = admission.map(|it| runtime.block_on(it.check(&plan, CHECK_TIMEOUT)));
    runtime.shutdown_background();
    let report = report?;
    for obstacle in &report.obstacles {
        match obstacle.is_blocking {
            true => print::error(&obstacle.message),
            false => print::warning(&obstacle.message),
        }
    }
    Some(Checked {
        is_blocked: report.is_blocked(),
        role: report.role,
    })
}

async fn connect(options: &KubeOptions, settings: &Settings) -> Result<KubeCluster, ConnectError> {
    let cluster = KubeCluster::connect(options, &settings.file.fleet).await?;
    cluster.probe().await?;
    Ok(settings.configure(cluster))
}

pub(super) fn print_skipped(reason: &dyn std::fmt::Display) {
    print::info(&format!(
        "the file was not checked against the cluster: {reason}"
    ));
}
