//! Checks a fleet file against the permissions, quotas and policies of its cluster. Nothing is
//! created.

use crate::{args::ValidateArgs, print, runtime::runtime};
use evenkeel::kube::{ConnectError, KubeCluster, KubeOptions};
use evenkeel_driver::settings::Settings;
use evenkeel_port::{
    Request,
    admission::{Admission as _, Plan, Report},
};
use std::{
    sync::mpsc::{RecvTimeoutError, channel},
    time::Duration,
};

/// The time allowed for the cluster's first response.
pub(super) const TIMEOUT: Duration = Duration::from_secs(3);
/// The time allowed for the check. An admission webhook may take up to 30 seconds.
const CHECK_TIMEOUT: Duration = Duration::from_secs(40);

/// Returns the report, or prints why the cluster could not be checked.
pub fn check(args: &ValidateArgs, settings: Settings) -> Option<Report> {
    let runtime = runtime().inspect_err(|error| print_skipped(error)).ok()?;
    let (options, plan) = (
        args.kube.options(&settings.file),
        plan(&settings, args.with_tokens),
    );
    // Connect on another thread, because a kubeconfig credential plugin can block its thread
    // indefinitely. Sending fails only after the timeout.
    let (sender, receiver) = channel();
    runtime.spawn(async move { drop(sender.send(connect(&options, &settings).await)) });
    let result = match receiver.recv_timeout(TIMEOUT) {
        Ok(Ok(cluster)) => Ok(runtime.block_on(cluster.check(&plan, CHECK_TIMEOUT))),
        Ok(Err(ConnectError::NotConfigured { .. })) => Err("no cluster is configured".to_owned()),
        Ok(Err(error)) => Err(error.to_string()),
        Err(RecvTimeoutError::Timeout) => {
            Err(format!("no response within {} s", TIMEOUT.as_secs()))
        }
        Err(RecvTimeoutError::Disconnected) => Err("the check ended unexpectedly".to_owned()),
    };
    runtime.shutdown_background();
    result.inspect_err(|reason| print_skipped(reason)).ok()
}

/// The file does not say whether executors get tokens, so the plan always has their Secret. Without
/// `has_tokens`, no executor depends on it.
fn plan(settings: &Settings, has_tokens: bool) -> Plan {
    let mut plan = settings.plan(true);
    for planned in &mut plan.requests {
        if !has_tokens && matches!(planned.request, Request::CreateSecret { .. }) {
            planned.groups.clear();
        }
    }
    plan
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
