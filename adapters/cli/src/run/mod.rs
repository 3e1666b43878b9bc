//! `evenkeel run`: connects the library's driver to flags, signals and the display.

mod service;
mod stop;

use crate::{
    args::{Format, RunArgs},
    exit::{CliError, Exit},
    print,
    runtime::runtime,
    show::{RunInfo, RunView, json::Json, lines::Lines, live::Live},
    stdio, streams,
    validate::{self, dry_run},
};
use evenkeel::{
    Handle,
    driver::{Definition, Driver, Options},
    file::ClusterKind,
};
use evenkeel_driver::command::{self, Stop};
use std::{
    env,
    io::{self, IsTerminal},
    path::PathBuf,
    sync::mpsc,
    time::Duration,
};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tracing_subscriber::filter::LevelFilter;

/// Runs the fleet described by the fleet file. `level` filters the plain-text output.
pub fn run(args: &RunArgs, level: LevelFilter) -> Result<Exit, CliError> {
    check_stdin_is_used_once(args)?;
    let definition = Definition::read_for(&args.file, args.cluster.map(Into::into))?;
    validate::print_warnings(definition.file());
    validate::warn_unused_flags(&args.kube, args.state.is_some(), definition.file().cluster);
    let runtime = runtime().map_err(|error| {
        CliError(
            Exit::Failed,
            format!("cannot start the async runtime: {error}"),
        )
    })?;
    let result = runtime.block_on(start(args, definition, level));
    // Do not wait long for a credential plugin that is still running.
    runtime.shutdown_timeout(Duration::from_secs(1));
    result
}

/// Fails if more than one argument needs standard input.
fn check_stdin_is_used_once(args: &RunArgs) -> Result<(), String> {
    let is_stdin = |path: &Option<PathBuf>| path.as_deref().is_some_and(stdio::is_dash);
    let uses = [
        ("the fleet file", stdio::is_dash(&args.file)),
        ("--token-file", is_stdin(&args.token_file)),
        ("--users-file", is_stdin(&args.users_file)),
        ("--tls-cert-file", is_stdin(&args.tls_cert_file)),
        ("--tls-key-file", is_stdin(&args.tls_key_file)),
        ("--tls-ca-file", is_stdin(&args.tls_ca_file)),
        ("--with-parent", args.with_parent),
    ];
    let mut uses = uses.into_iter().filter(|(_, is_used)| *is_used);
    match (uses.next(), uses.next()) {
        (Some((first, _)), Some((second, _))) => Err(format!(
            "{first} and {second} cannot both use standard input; specify a file for {first}"
        )),
        _ => Ok(()),
    }
}

async fn start(
    args: &RunArgs,
    definition: Definition,
    level: LevelFilter,
) -> Result<Exit, CliError> {
    // Install the handlers first: PID 1 of a container does not receive signals that it has no
    // handler for.
    let (stop, mut stops) = unbounded_channel();
    let (reload_sender, reload_requests) = mpsc::channel();
    stop::on_signals(stop.clone(), reload_sender).map_err(|error| {
        CliError(
            Exit::Failed,
            format!("cannot install signal handlers: {error}"),
        )
    })?;
    if args.dry_run {
        return unless_stopped(&mut stops, run_dry(args, definition)).await;
    }
    if args.with_parent {
        stop::on_parent_exit(stop.clone()).map_err(|reason| format!("--with-parent: {reason}"))?;
    }
    streams::export_metrics();
    let executors_outlive_run = definition.file().cluster != ClusterKind::Fake;
    let starting = async { Ok(Driver::start(definition, driver_options(args)).await?) };
    let driver = unless_stopped(&mut stops, starting).await?;
    let (mut view, reads_keys) =
        choose_view(args.format, command::info(&driver), level, driver.handle());
    if reads_keys {
        stop::on_keys(stop.clone());
    }
    let exit = command::run(
        driver,
        &mut *view,
        &mut stops,
        reload_requests,
        service::is_service(),
    )
    .await;
    // Close the live view first, so that later messages stay on the terminal.
    drop(view);
    streams::drain_until(stops.recv()).await;
    Ok(match exit {
        command::Exit::Success => Exit::Success,
        command::Exit::Failed => Exit::Failed,
        command::Exit::Killed => Exit::Interrupted,
        command::Exit::Interrupted => {
            if executors_outlive_run {
                print::info(
                    &"aborted: the remaining executors keep running, and the next run will adopt them unless they have expired",
                );
            }
            Exit::Interrupted
        }
    })
}

/// Awaits `future`, or fails if a stop request arrives first.
async fn unless_stopped<T>(
    stops: &mut UnboundedReceiver<Stop>,
    future: impl Future<Output = Result<T, CliError>>,
) -> Result<T, CliError> {
    tokio::select! {
        // A start that does not wait for a cluster is not interrupted.
        biased;
        result = future => result,
        Some(_) = stops.recv() => {
            let reason = "interrupted before the cluster responded";
            Err(CliError(Exit::Interrupted, reason.to_owned()))
        }
    }
}

/// Reads the fleet's current state from the cluster and prints what running the file would change.
async fn run_dry(args: &RunArgs, definition: Definition) -> Result<Exit, CliError> {
    let (file, current) = command::inspect(definition, &driver_options(args)).await?;
    Ok(dry_run::print_preview(&file, current, args.format))
}

fn driver_options(args: &RunArgs) -> Options {
    let mut options = Options::default();
    options.kube = args.kube.flags();
    options.connect_timeout = args.connect_timeout;
    options.check_permissions =
        std::env::var_os("EVENKEEL_CHECK_PERMISSIONS").is_some_and(|value| value == "1");
    options.state.clone_from(&args.state);
    options.listen = args.listen;
    options.advertise.clone_from(&args.advertise);
    options.external_engine = args.external_engine;
    options.token_file.clone_from(&args.token_file);
    options.users_file.clone_from(&args.users_file);
    options.token_audience.clone_from(&args.token_audience);
    options.tls_cert_file.clone_from(&args.tls_cert_file);
    options.tls_key_file.clone_from(&args.tls_key_file);
    options.tls_ca_file.clone_from(&args.tls_ca_file);
    options.metrics_listen = args.metrics_listen;
    options.record.clone_from(&args.record);
    options.seed = args.seed;
    options.keep_targets = args.saves_targets();
    options.reset_targets = args.reset_targets;
    options.run_for = args.run_for;
    options.until_converged = args.until_converged;
    options.shutdown_timeout = args.shutdown_timeout.unwrap_or(options.shutdown_timeout);
    options.log = print::log;
    options
}

/// Chooses the view for the run. Also returns whether key presses must be read, which the live view
/// requires.
fn choose_view(
    format: Format,
    info: &RunInfo,
    level: LevelFilter,
    fleet: &Handle,
) -> (Box<dyn RunView>, bool) {
    let is_set = |name| env::var_os(name).is_some_and(|value| !value.is_empty());
    let dumb = env::var_os("TERM").is_none_or(|term| term == "dumb");
    let fleet = Some(fleet.clone());
    let out = || streams::stdout().writer();
    if format == Format::Json {
        return (Box::new(Json::new(out(), fleet)), false);
    }
    // Fall back to plain lines if the terminal does not support the live view.
    if io::stdout().is_terminal()
        && !dumb
        && let Ok(live) = Live::new(info.clone(), !is_set("NO_COLOR"), fleet.clone())
    {
        return (Box::new(live), true);
    }
    (Box::new(Lines::new(out(), level, fleet)), false)
}
