//! `evenkeel run`: starts a fleet from a fleet file.

pub mod access;
pub mod bind;
mod certificate;
pub mod lifecycle;
pub mod metrics;
pub mod owner;
mod polled;
mod probe;
pub mod running_fleet;
pub mod serve;
mod service;
pub mod socket;
pub mod stop;
pub mod tally;
mod users;

use crate::{
    args::{Format, RunArgs},
    client::leftovers,
    exit::{CliError, Exit},
    messages, print,
    reload::{
        Reloader,
        version::{Source, Version},
    },
    run::{
        lifecycle::RunOptions, owner::owner, running_fleet::RunningFleet, socket::ControlSocket,
        stop::Stop,
    },
    runtime::runtime,
    show::{RunInfo, RunView, json::Json, lines::Lines, live::Live, printer::Printer},
    stdio,
    validate::{
        self,
        dry_run::{self, CurrentState},
    },
};
use evenkeel::{
    Fleet, Handle,
    api::{owner::Owner, pod::OwnerReference},
    core::{config::EngineMode, input::Failure},
    fake::{FakeCluster, World, WorldConfig},
    file::{ClusterKind, ConfigKeys, FleetFile},
    kube::{self, ConnectError, EventIntervals, KubeCluster, Reporter},
    port::{Cluster, LeaseError, LeaseRequest, ListParams},
    process::ProcessCluster,
    shell::{self, Sink},
};
use std::{
    cell::Cell,
    collections::hash_map::RandomState,
    env,
    fs::{self, File, Metadata, OpenOptions, Permissions, TryLockError},
    hash::BuildHasher,
    io::{self, BufWriter, IsTerminal},
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
    path::{Path, PathBuf},
    pin::pin,
    sync::{Arc, mpsc},
    time::Duration,
};
use tokio::{
    sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel},
    time::timeout,
};
use tracing_subscriber::filter::LevelFilter;

/// Size in bytes of the in-memory flight record with `--listen`. Holds about 50,000 inputs.
const RECORD_BYTES: usize = 16 << 20;
/// Size in bytes of the in-memory flight record without `--listen`. Enough for `evenkeel explain`
/// to show recent failures.
const RECORD_BYTES_LOCAL: usize = 2 << 20;

/// How long to wait for the cluster at startup before printing a waiting message.
const WAIT_MESSAGE_DELAY: Duration = Duration::from_secs(2);
/// Default subject of the waiting message.
const DEFAULT_WAIT_SUBJECT: &str = "the cluster";

/// The cluster that the fleet runs on.
struct Backend {
    cluster: Arc<dyn Cluster>,
    /// A typed handle to `cluster`, if it is Kubernetes.
    kube: Option<Arc<KubeCluster>>,
    owner: Option<OwnerReference>,
    /// Human-readable description of the cluster.
    name: String,
}

impl Backend {
    fn new(cluster: impl Cluster, name: String) -> Self {
        Self {
            cluster: Arc::new(cluster),
            kube: None,
            owner: None,
            name,
        }
    }
}

/// Runs the fleet described by the fleet file. `level` filters the plain-text output.
pub fn run(args: &RunArgs, level: LevelFilter) -> Result<Exit, CliError> {
    check_stdin_is_used_once(args)?;
    let source = Source::new(&args.file, args.cluster.map(Into::into));
    let version = source.read()?;
    validate::print_warnings(&version.file);
    validate::warn_unused_flags(&args.kube, args.state.is_some(), version.file.cluster);
    let runtime = runtime().map_err(|error| {
        CliError(
            Exit::Failed,
            format!("cannot start the async runtime: {error}"),
        )
    })?;
    let result = runtime.block_on(start(args, (source, version), level));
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
    (source, version): (Source, Version),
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
        return unless_stopped(&mut stops, run_dry(args, &version)).await;
    }
    if args.with_parent {
        stop::on_parent_exit(stop.clone()).map_err(|reason| format!("--with-parent: {reason}"))?;
    }
    run_file(
        args,
        (source, version),
        level,
        (stop, stops),
        reload_requests,
    )
    .await
}

/// Awaits `future`, or fails if a stop request arrives first.
async fn unless_stopped<T>(
    stops: &mut UnboundedReceiver<Stop>,
    future: impl Future<Output = Result<T, CliError>>,
) -> Result<T, CliError> {
    tokio::select! {
        result = future => result,
        Some(_) = stops.recv() => {
            let reason = "interrupted before the cluster responded";
            Err(CliError(Exit::Interrupted, reason.to_owned()))
        }
    }
}

/// Reads the fleet's current state from the cluster and prints what running the file would change.
async fn run_dry(args: &RunArgs, version: &Version) -> Result<Exit, CliError> {
    let (file, keys) = (&version.file, &version.keys.config);
    let (location, listing, lease) = match file.cluster {
        ClusterKind::Fake => {
            let fake = FakeCluster::new(World::new(WorldConfig::default()), &file.fleet);
            let listing = fake.list(ListParams::default()).await;
            ("a new fake cluster".to_owned(), listing, Ok(None))
        }
        ClusterKind::Process => {
            let state = state_dir(args, file)?;
            let result = ProcessCluster::inspect(&state, &file.fleet).await;
            let (listing, lease) = result
                .map(|(listing, lease)| (Ok(listing), lease))
                .unwrap_or_else(|reason| (Err(reason), None));
            (describe_machine(&state), listing, Ok(lease))
        }
        ClusterKind::Kube => {
            executor_owner(args, file)?;
            let (cluster, version) = {
                let waiting_for = Cell::new(Some(DEFAULT_WAIT_SUBJECT));
                await_cluster(
                    args,
                    file,
                    &waiting_for,
                    connect(args, file, keys, &waiting_for),
                )
                .await?
            };
            let request = ListParams {
                all: false,
                claims: file.config.uses_claims(),
            };
            let request_timeout = Duration::from_millis(file.config.growing.request_timeout.0);
            let lease = timeout(request_timeout, cluster.lease(LeaseRequest::Get));
            let (listing, lease) =
                tokio::join!(cluster.list_within(request, request_timeout), lease);
            let lease = match lease {
                Ok(Ok(lease)) => Ok(lease),
                Ok(Err(LeaseError::Absent | LeaseError::Conflict)) => Ok(None),
                Ok(Err(LeaseError::Failed(reason))) => Err(reason),
                Err(_) => Err(Failure::TimedOut),
            };
            (describe_namespace(&cluster, &version), listing, lease)
        }
    };
    let listing = listing.map_err(|reason| {
        let reason = format!(
            "cannot list the existing executors: {}",
            messages::failure(&reason)
        );
        CliError(Exit::Unreachable, reason)
    })?;
    let listing = match &keys.pod_name_prefix {
        Some(prefix) => shell::with_default_pod_names(listing, &file.fleet, prefix),
        None => listing,
    };
    let mut file = file.clone();
    if let (Ok(Some(lease)), false) = (&lease, args.reset_targets) {
        for (group, target) in shell::kept_targets(lease, |group| version.target(group)) {
            file.groups
                .entry(group)
                .and_modify(|group| group.desired_mut().target = target);
        }
    }
    let current = CurrentState {
        location,
        listing,
        lease,
    };
    Ok(dry_run::print_preview(&file, current, args.format))
}

/// Awaits a startup request to the cluster for at most the run's time limit. Prints a waiting
/// message if the request is slow.
async fn await_cluster<T>(
    args: &RunArgs,
    file: &FleetFile,
    waiting_for: &Cell<Option<&str>>,
    request: impl Future<Output = Result<T, CliError>>,
) -> Result<T, CliError> {
    let mut request = pin!(request);
    if let Ok(result) = timeout(WAIT_MESSAGE_DELAY, &mut request).await {
        return result;
    }
    if let Some(waiting_for) = waiting_for.get() {
        print::info(&format!(
            "waiting for {waiting_for} to respond; press Ctrl-C to cancel"
        ));
    }
    let Some(run_for) = args.run_for.or(file.run_for) else {
        return request.await;
    };
    let remaining = Duration::from_millis(run_for.0).saturating_sub(WAIT_MESSAGE_DELAY);
    timeout(remaining, request).await.unwrap_or_else(|_| {
        let reason = "time limit reached before the cluster responded";
        Err(CliError(Exit::Unreachable, reason.to_owned()))
    })
}

async fn run_file(
    args: &RunArgs,
    (source, version): (Source, Version),
    level: LevelFilter,
    (stop, mut stops): (UnboundedSender<Stop>, UnboundedReceiver<Stop>),
    reload_requests: mpsc::Receiver<()>,
) -> Result<Exit, CliError> {
    let mut file = version.file.clone();
    let keys = version.keys.config.clone();
    apply_seed(args, &mut file);
    let backend = match file.cluster {
        ClusterKind::Fake => fake_backend(&file),
        ClusterKind::Kube => {
            let waiting_for = Cell::new(Some(DEFAULT_WAIT_SUBJECT));
            let connecting = await_cluster(
                args,
                &file,
                &waiting_for,
                kube_backend(args, &file, &keys, &waiting_for),
            );
            unless_stopped(&mut stops, connecting).await?
        }
        ClusterKind::Process => process_backend(args, &file)?,
    };
    let listener = serve::ApiListener::bind(args, &file)?;
    if let Some(address) = args.metrics_listen {
        serve::start_metrics_server(address)?;
    }
    let is_remote = file.cluster == ClusterKind::Kube;
    let executors_outlive_run = file.cluster != ClusterKind::Fake;
    let advertised = listener
        .as_ref()
        .and_then(|listener| listener.url_for_executors(is_remote));
    let registers = file.config.engine == EngineMode::Registering;
    let groups = &version.keys.groups;
    let passes_url = groups.is_empty() || groups.values().any(|group| group.inject_env);
    if listener.is_some() && advertised.is_none() && registers && passes_url {
        print::warning(
            &"executors will not know the URL of the control API; set it with --advertise",
        );
    }
    let recorder = args.record.as_deref().map(open_record).transpose()?;
    let options = RunOptions {
        info: RunInfo {
            fleet: file.fleet.to_string(),
            cluster: backend.name,
            groups: file.groups.len(),
            desired: file
                .groups
                .values()
                .map(|group| group.desired().target)
                .sum(),
            url: listener.as_ref().and_then(serve::ApiListener::url),
        },
        run_for: args.run_for.or(file.run_for),
        until_converged: args.until_converged,
        shutdown: file.shutdown,
        shutdown_timeout: args.shutdown_timeout,
        act_as_engine: registers && listener.is_none(),
        is_service: service::is_service(),
    };
    let (record_bytes, hint) = match listener {
        Some(_) => (RECORD_BYTES, ""),
        None => (RECORD_BYTES_LOCAL, "; use --listen to reach it by URL"),
    };
    let (socket, reason) = ControlSocket::open(&file.fleet);
    if let Some(reason) = reason {
        let problem = "local commands cannot find this fleet by name";
        print::info(&format!("{problem} ({reason}){hint}"));
    }
    let mut builder = Fleet::builder(file.fleet.clone())
        .default_shutdown(file.shutdown)
        .keep_targets(executors_outlive_run && args.saves_targets())
        .reset_targets(args.reset_targets)
        .desired_groups(file.desired_groups())
        .templates(file.templates());
    for group in file
        .groups
        .keys()
        .filter(|group| !version.has_target(group))
    {
        builder = builder.without_configured_target(group.clone());
    }
    for (group, path) in file.claim_paths() {
        builder = builder.claim_path(group, path);
    }
    if let Some(prefix) = keys.pod_name_prefix {
        builder = builder.pod_name_prefix(prefix);
    }
    if let Some(name) = keys.main_container {
        builder = builder.main_container(name);
    }
    if let Some(url) = advertised {
        builder = builder.url(url);
        if let Some(token) = listener.as_ref().and_then(serve::ApiListener::token) {
            builder = builder.api_token(token);
        }
        if let Some(certificates) = listener.as_ref().and_then(serve::ApiListener::ca) {
            builder = builder.api_ca(certificates);
        }
    }
    let running = builder
        .config(file.config)
        .owner(backend.owner.clone())
        .lease(file.lease)
        .emit_actions(true)
        .recorder(recorder)
        .record_in_memory(record_bytes)
        .start(backend.cluster)
        .map_err(|error| error.to_string())?;
    let server =
        listener.map(|listener| listener.serve(running.handle.clone(), backend.kube.clone()));
    let (server, access) = server.transpose()?.unzip();
    let reporter = backend.kube.filter(|_| keys.events).map(|kube| {
        Reporter::start(
            kube,
            backend.owner,
            &running.handle,
            EventIntervals::default(),
        )
    });
    let (mut view, reads_keys) = choose_view(args.format, &options.info, level, &running.handle);
    if reads_keys {
        stop::on_keys(stop.clone());
    }
    let reloader = Reloader::watch(args, source, version, reload_requests);
    let mut fleet = RunningFleet::new(running, server, access, socket, reporter, reloader);
    let exit = lifecycle::run(&options, &mut fleet, &mut *view, &mut stops).await;
    fleet.close().await;
    // Close the live view first, so that later messages stay on the terminal.
    drop(view);
    if exit == Exit::Interrupted && executors_outlive_run {
        print::info(
            &"aborted: the remaining executors keep running, and the next run will adopt them",
        );
    }
    Ok(exit)
}

/// Applies `--seed`. Without it, a controller on Kubernetes picks a random seed, so that different
/// controllers do not retry in lockstep.
fn apply_seed(args: &RunArgs, file: &mut FleetFile) {
    if let Some(seed) = args.seed {
        file.config.seed = seed;
        file.fault_profile_mut().get_or_insert_default().seed = seed;
    } else if file.cluster == ClusterKind::Kube {
        file.config.seed = RandomState::new().hash_one(std::process::id());
    }
}

fn fake_backend(file: &FleetFile) -> Backend {
    let config = WorldConfig::default()
        .with_fault_profile(file.fault_profile().cloned().unwrap_or_default());
    let cluster = FakeCluster::new(World::new(config), &file.fleet);
    Backend::new(cluster, "the fake cluster".to_owned())
}

/// Returns the state directory of a process cluster.
fn state_dir(args: &RunArgs, file: &FleetFile) -> Result<PathBuf, CliError> {
    let default_dir = || Some(leftovers::state_root()?.join(&*file.fleet));
    // Resolve the path now: the working directory may change later, and the old one may be deleted.
    let resolve = |path: &PathBuf| {
        let dir = path.parent().map(|dir| Path::new(".").join(dir));
        let dir = dir.and_then(|dir| dir.canonicalize().ok());
        dir.and_then(|dir| Some(dir.join(path.file_name()?)))
    };
    let given = args.state.as_ref();
    let state = given.map(|path| resolve(path).unwrap_or_else(|| path.clone()));
    let state = state.or_else(default_dir);
    let no_home = "no home directory for the process state; specify a directory with --state";
    Ok(state.ok_or(no_home)?)
}

fn describe_machine(state: &Path) -> String {
    format!("this machine (state in {})", state.display())
}

fn process_backend(args: &RunArgs, file: &FleetFile) -> Result<Backend, CliError> {
    let state = state_dir(args, file)?;
    let cluster = ProcessCluster::open(&state, &file.fleet).map_err(|error| {
        let hint = match error.kind() {
            // With another directory, the running executors would be started a second time.
            std::io::ErrorKind::ResourceBusy => "",
            _ => "; use --state to choose another directory",
        };
        format!("{}: {error}{hint}", state.display())
    })?;
    Ok(Backend::new(cluster, describe_machine(&state)))
}

/// Returns the owner with which the executors are garbage-collected. An error names the fleet file.
fn executor_owner(args: &RunArgs, file: &FleetFile) -> Result<Owner, String> {
    owner(file).map_err(|reason| format!("{}: {reason}", stdio::input_name(&args.file)))
}

/// Connects to Kubernetes and returns the cluster and its version. Keeps `waiting_for` set to the
/// subject of the waiting message, or to `None` once a more specific message has been printed.
async fn connect(
    args: &RunArgs,
    file: &FleetFile,
    keys: &ConfigKeys,
    waiting_for: &Cell<Option<&str>>,
) -> Result<(KubeCluster, String), CliError> {
    let unreachable =
        |error: &dyn std::fmt::Display| CliError(Exit::Unreachable, error.to_string());
    // The credential plugin is the only slow part of this step; everything else is local.
    waiting_for.set(Some("the kubeconfig's credential plugin"));
    let connected = KubeCluster::connect(&args.kube.options(file), &file.fleet).await;
    waiting_for.set(Some(DEFAULT_WAIT_SUBJECT));
    // No request has been sent yet, so errors are about local files and count as usage errors. The
    // exceptions are a failed credential plugin and a missing cluster.
    let mut cluster = connected.map_err(|error| match error {
        ConnectError::Credentials
        | ConnectError::Unreachable { .. }
        | ConnectError::NotConfigured { .. } => unreachable(&error),
        error => error.to_string().into(),
    })?;
    if let Some(path) = &keys.lease_file {
        cluster = cluster.with_lease_file(path);
    }
    cluster = cluster.with_strict_fields(keys.strict_fields);
    if !keys.events {
        cluster = cluster.without_pod_events();
    }
    let report = |message: String| {
        waiting_for.set(None);
        print::info(&message);
    };
    let time_limit = args.connect_timeout.unwrap_or_else(probe::default_timeout);
    let version = probe::retry(time_limit, || cluster.probe(), report).await;
    let version = version.map_err(|error| unreachable(&error))?;
    let templates = file.groups.iter().flat_map(|(name, group)| {
        let all = std::iter::once(&group.template).chain(&group.fallbacks);
        all.map(move |template| (name, template))
    });
    // Without strict validation, the server accepts fields that it does not support.
    let templates = templates.filter(|_| keys.strict_fields);
    for warning in kube::missing_features(&version, &file.config, templates) {
        print::warning(&warning);
    }
    Ok((cluster, version))
}

fn describe_namespace(cluster: &KubeCluster, version: &str) -> String {
    format!("Kubernetes {version}, namespace {}", cluster.namespace())
}

async fn kube_backend(
    args: &RunArgs,
    file: &FleetFile,
    keys: &ConfigKeys,
    waiting_for: &Cell<Option<&str>>,
) -> Result<Backend, CliError> {
    let owner = executor_owner(args, file)?;
    let (cluster, version) = connect(args, file, keys, waiting_for).await?;
    if let (Some(path), Err(error)) = (&keys.lease_file, cluster.check_lease_file()) {
        return Err(format!("config.lease_file: {path}: {error}").into());
    }
    let request_timeout = Duration::from_millis(file.config.growing.request_timeout.0);
    let owner = timeout(request_timeout, cluster.resolve_owner(&owner)).await;
    let timed_out = |_| {
        let reason = "timed out reading the executors' owner";
        CliError(Exit::Unreachable, reason.to_owned())
    };
    let owner = owner
        .map_err(timed_out)?
        .map_err(|error| error.to_string())?;
    let name = describe_namespace(&cluster, &version);
    let cluster = Arc::new(cluster);
    Ok(Backend {
        cluster: cluster.clone(),
        kube: Some(cluster),
        owner,
        name,
    })
}

/// Opens the flight record file with mode 0600, because it contains names and messages from the
/// cluster. An existing record may show the crash that led to this run, so it is renamed. Any other
/// existing file is left untouched.
fn open_record(path: &Path) -> Result<Sink, CliError> {
    // Resolve symlinks, so that the target is renamed and the link stays in place.
    let path = &path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let path_error = |reason: String| CliError::from(format!("{}: {reason}", path.display()));
    let metadata = path.metadata().ok();
    let is_regular = metadata.as_ref().is_none_or(Metadata::is_file);
    let has_content = metadata.is_some_and(|metadata| metadata.is_file() && metadata.len() > 0);
    if has_content && !shell::is_record(path) {
        let reason = "the file exists and is not a flight record; choose another file for --record";
        return Err(path_error(reason.to_owned()));
    }
    if is_regular && File::open(path).is_ok_and(|file| is_locked(&file)) {
        let reason = "another run is recording to this file; choose another file for --record";
        return Err(path_error(reason.to_owned()));
    }
    if has_content {
        let backup = backup_path(path);
        let name = backup.display();
        fs::rename(path, &backup).map_err(|error| {
            path_error(format!(
                "cannot rename the previous flight record to {name}: {error}"
            ))
        })?;
        print::info(&format!("renamed the previous flight record to {name}"));
    }
    let open = || -> io::Result<Sink> {
        let mut options = OpenOptions::new();
        let file = options
            .write(true)
            .create(true)
            .truncate(true)
            .mode(0o600)
            .open(path)?;
        if is_regular {
            // `mode` only applies to new files, so set the permissions of an existing one too.
            file.set_permissions(Permissions::from_mode(0o600))?;
            // The lock shows other runs that the file is in use. Some file systems do not support
            // locks.
            let _ = file.try_lock();
        }
        Ok(Box::new(BufWriter::new(file)))
    };
    open().map_err(|error| path_error(format!("cannot write the flight record: {error}")))
}

fn is_locked(file: &File) -> bool {
    matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock))
}

/// Returns the backup path of a record: `flight.before.jsonl` for `flight.jsonl`.
fn backup_path(path: &Path) -> PathBuf {
    let mut name = path.file_stem().unwrap_or_default().to_owned();
    name.push(".before");
    if let Some(extension) = path.extension() {
        name.push(".");
        name.push(extension);
    }
    path.with_file_name(name)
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
    let out = || Printer::new(io::stdout());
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
