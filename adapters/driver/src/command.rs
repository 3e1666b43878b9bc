//! The parts of the driver that only the `evenkeel` command needs. This is not a stable API.

#[cfg(unix)]
pub use super::api::socket::{all_socket_dirs, is_listening};
#[cfg(all(feature = "process", unix))]
pub use super::cluster::process::state_root;
pub use super::{
    api::{
        bind::listen,
        raise_nofile_limit, start_metrics_server,
        token::{first_line, read_token},
        trust::{CA_HINT, CustomCas, explain_tls_error},
    },
    cluster::{CurrentState, inspect},
    lifecycle::{Exit, Stop, reason_in_json},
    metrics::Metrics,
    spool::{Overflow, Spool, SpoolWriter},
    tally::{Summary, Tally, seconds},
    view::{RunInfo, RunView},
};
pub use evenkeel_http::peer::is_own_server;
pub use evenkeel_port::util::host::{is_own_procfs, process_space};

use super::Driver;
use std::sync::mpsc::Receiver;
use tokio::sync::mpsc::UnboundedReceiver;

/// Returns the description of a run.
pub fn info(driver: &Driver) -> &RunInfo {
    &driver.run.info
}

/// Watches the fleet file, and runs the fleet until it stops. The first message on `stops` starts a
/// shutdown, and each further one shortens it. A message on `sighups` reloads the file immediately.
/// With `is_service`, the fleet keeps running when the reader of the view's output is gone.
pub async fn run(
    mut driver: Driver,
    view: &mut dyn RunView,
    stops: &mut UnboundedReceiver<Stop>,
    sighups: Receiver<()>,
    is_service: bool,
) -> Exit {
    driver.run.is_service = is_service;
    driver.fleet.reloader().0.watch(Some(sighups));
    driver.run_with_view(view, stops).await
}
