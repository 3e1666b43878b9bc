//! `evenkeel wait`: waits for the latest release of a Fleet resource, and fails if it is bad.

use crate::{
    args::{parse_duration, path_parser},
    client::resource::Resource,
    exit::{CliError, Exit},
    print,
};
use evenkeel::{core::Span, kube::KubeOptions};
use evenkeel_api::waits::one_line;
use evenkeel_operator::Progress;
use std::{
    path::PathBuf,
    thread::sleep,
    time::{Duration, Instant},
};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long a failure must last. A Fleet is briefly stalled while its Deployment is being replaced,
/// or while the operator starts.
const FAILURE_PERIOD: Duration = Duration::from_secs(5);

pub const HELP: &str = "\
Examples:
  # Wait for the release that was just applied to the Fleet or its Deployment
  evenkeel wait tasks -n shop

  # Roll a bad release back
  helm upgrade shop ./chart -n shop
  evenkeel wait tasks -n shop --timeout 5m ||
    { helm rollback shop -n shop; exit 1; }

A release is complete once its workers are available and no older worker takes
tasks. The command does not wait for the running tasks of older workers. It
needs permission to get the Fleet and the Deployment in its workloadRef.

Exit status:
  0    the release is complete
  1    the release is invalid or stalled, its Deployment does not exist, or the
       timeout has passed
  2    invalid usage, or a missing permission
  3    the Fleet does not exist, or the cluster is unreachable";

/// Arguments of `evenkeel wait`.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the Fleet
    fleet: String,
    /// Fail after this duration, e.g. 90s or 1h
    #[arg(long, value_name = "DURATION", default_value = "15m", value_parser = parse_duration)]
    timeout: Span,
    /// Namespace of the Fleet [default: that of the context]
    #[arg(short, long)]
    namespace: Option<String>,
    /// Kubeconfig context to use [default: the current context]
    #[arg(long)]
    context: Option<String>,
    /// Path to the kubeconfig file [default: same as kubectl]
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    kubeconfig: Option<PathBuf>,
}

/// Polls the Fleet, and prints each change of its state.
pub fn wait(args: &Args) -> Result<Exit, CliError> {
    let options = KubeOptions {
        kubeconfig: args.kubeconfig.clone(),
        context: args.context.clone(),
        namespace: args.namespace.clone(),
    };
    let resource = Resource::connect(&options, Some(&args.fleet))?;
    let (began, timeout) = (Instant::now(), Duration::from_millis(args.timeout.0));
    let (mut release, mut printed, mut failed_at) = (resource.release()?, String::new(), None);
    let error = loop {
        let message = one_line(&release.message);
        failed_at =
            (release.progress == Progress::Failed).then(|| failed_at.unwrap_or_else(Instant::now));
        if release.progress == Progress::Complete {
            break None;
        } else if failed_at.is_some_and(|at| at.elapsed() >= FAILURE_PERIOD) {
            break Some(format!("the release has failed: {message}"));
        } else if began.elapsed() >= timeout {
            break Some(format!("timed out waiting for the release: {message}"));
        } else if message != printed {
            print::info(&format!("waiting: {message}"));
            printed = message;
        }
        sleep(POLL_INTERVAL);
        match resource.release() {
            Ok(latest) => release = latest,
            // An outage of the API server says nothing about the release.
            Err(CliError(Exit::Unreachable, message)) if began.elapsed() < timeout => {
                (release.progress, release.message) = (Progress::Pending, message);
            }
            Err(error) => return Err(error),
        }
    };
    for warning in &release.warnings {
        print::warning(&one_line(warning));
    }
    match error {
        Some(message) => Err(CliError(Exit::Failed, message)),
        None => Ok(print::line(&one_line(&release.message))),
    }
}
