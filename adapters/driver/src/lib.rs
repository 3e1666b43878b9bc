//! Runs a fleet file: opens its cluster, serves the control API, applies edits, and decides when the
//! run ends. `evenkeel::driver` has an example.

pub mod api;
pub mod cluster;
pub mod command;
mod definition;
mod lifecycle;
mod metrics;
mod options;
mod record;
mod reload;
pub mod reported;
pub mod settings;
mod spool;
mod tally;
mod totals;
mod updates;
mod view;

pub use definition::Definition;
pub use options::Options;
pub use reload::Edit;

use self::{
    api::{ApiListener, socket::ControlSocket},
    cluster::Backend,
    lifecycle::{Exit, RunOptions, Stop},
    metrics::Metrics,
    options::Log,
    record::RecordFile,
    reload::Reloader,
    reported::ReportedFleet,
    updates::{FleetControl, RunningFleet, Update},
    view::{EventView, RunInfo, RunView},
};
use evenkeel_core::{config::EngineMode, fleet::StandIn};
use evenkeel_file::ClusterKind;
use evenkeel_runtime::{Event, Handle, Internals};
use std::{
    collections::VecDeque,
    fmt,
    future::pending,
    hash::{BuildHasher, RandomState},
};
use tokio::{
    sync::mpsc::{UnboundedReceiver, unbounded_channel},
    task::JoinSet,
};

/// Size in bytes of the in-memory flight record with a TCP listener. Holds about 50,000 inputs.
const RECORD_BYTES: usize = 16 << 20;
/// Size in bytes of the in-memory flight record without a TCP listener. Enough for
/// `evenkeel explain` to show recent failures.
const RECORD_BYTES_LOCAL: usize = 2 << 20;

/// An error of a [`Driver`]. Each variant contains a message for the user.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The fleet file, an option, or a file or address that they name cannot be used.
    #[error("{0}")]
    Invalid(String),
    /// The cluster could not be reached at startup.
    #[error("{0}")]
    Unreachable(String),
    /// The fleet failed, was halted, or did not reach its target in time.
    #[error("{0}")]
    Failed(String),
}

/// A fleet that runs from a fleet file, with its control API and its Kubernetes Events.
pub struct Driver {
    fleet: RunningFleet,
    run: RunOptions,
    /// The messages about an edit that [`next_event`](Self::next_event) has not returned yet.
    messages: VecDeque<String>,
    _metrics_server: Option<JoinSet<()>>,
    _metrics_cleanup: JoinSet<()>,
    /// Declared after `fleet`, so that a dropped fleet's shutdown is recorded too.
    record: Option<RecordFile>,
}

impl Driver {
    /// Opens the file's cluster and starts the fleet. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// Fails if the cluster is unreachable, or if the file cannot run with these options.
    pub async fn start(definition: Definition, options: Options) -> Result<Self, Error> {
        options.validate().map_err(Error::Invalid)?;
        let (backend, description) = cluster::open(&definition, &options).await?;
        Self::start_on(backend, description, definition, &options).map_err(Error::Invalid)
    }

    fn start_on(
        backend: Backend,
        description: String,
        definition: Definition,
        options: &Options,
    ) -> Result<Self, String> {
        let (settings, file) = (&definition.settings, definition.file());
        let listener = ApiListener::bind(options, file)?;
        let serve_metrics = |address| api::start_metrics_server(address, options.log);
        let metrics_server = options.metrics_listen.map(serve_metrics).transpose()?;
        let is_kube = file.cluster == ClusterKind::Kube;
        let advertised = listener
            .as_ref()
            .and_then(|listener| listener.url_for_executors(is_kube));
        let registers = file.config.engine == EngineMode::Registering;
        if listener.is_some() && advertised.is_none() && registers && settings.passes_url {
            options.warn(
                "executors will not know the URL of the control API; set it with --advertise",
            );
        }
        let record = options
            .record
            .as_deref()
            .map(|path| RecordFile::open(path, options))
            .transpose()?;
        let run = RunOptions {
            info: RunInfo {
                fleet: file.fleet.to_string(),
                cluster: description,
                groups: file.groups.len(),
                desired: file
                    .groups
                    .values()
                    .map(|group| group.desired().target)
                    .sum(),
                url: listener.as_ref().and_then(ApiListener::url),
            },
            run_for: options.run_for.or(file.run_for),
            until_converged: options.until_converged,
            shutdown: file.shutdown,
            stand_in: match listener {
                _ if options.external_engine => None,
                Some(_) => Some(StandIn::UntilEngineReports),
                None => Some(StandIn::Always),
            },
            is_service: false,
            log: options.log,
        };
        let (record_bytes, hint) = match listener {
            Some(_) => (RECORD_BYTES, ""),
            None => (RECORD_BYTES_LOCAL, "; use --listen to reach it by URL"),
        };
        let socket = options
            .control_socket
            .then(|| ControlSocket::open(&file.fleet));
        let (socket, reason) = socket.unzip();
        if let Some(reason) = reason.flatten() {
            let problem = "local commands cannot find this fleet by name";
            options.info(&format!("{problem} ({reason}){hint}"));
        }
        let mut config = file.config.clone();
        // Controllers on Kubernetes get a random seed, so that they do not retry in lockstep.
        let random_seed = is_kube.then(|| RandomState::new().hash_one(std::process::id()));
        config.seed = options.seed.or(random_seed).unwrap_or(config.seed);
        let reviewer = backend.token_reviewer();
        let fleet = ReportedFleet::start(settings, backend, str::to_owned, |mut builder| {
            if let Some((listener, url)) = listener.as_ref().zip(advertised) {
                builder = listener.pass_credentials(builder.url(url));
            }
            if let Some(mode) = options.on_drop {
                builder = builder.on_drop(mode);
            }
            builder
                .config(config)
                .executor_secret(std::env::var(evenkeel_runtime::SECRET_ENV_VAR).ok())
                .keep_targets(options.keep_targets && file.cluster != ClusterKind::Fake)
                .reset_targets(options.reset_targets)
                .emit_actions(true)
                .recorder(record.as_ref().map(RecordFile::sink))
                .record_in_memory(record_bytes)
        });
        let fleet = fleet.map_err(|error| error.to_string())?;
        Internals(fleet.handle()).limit_shutdown(options.shutdown_timeout);
        let mut metrics_cleanup = JoinSet::new();
        if listener.is_some() || metrics_server.is_some() {
            let (name, status) = (file.fleet.clone(), fleet.handle().status());
            metrics_cleanup.spawn(Metrics::global().expire_groups(name, status));
        }
        let server = listener.map(|listener| listener.serve(fleet.handle().clone(), reviewer));
        let (server, access) = server.transpose()?.unzip();
        let reloader = Reloader::new(definition, options);
        Ok(Self {
            fleet: RunningFleet::new(fleet, server, access, socket, reloader),
            run,
            messages: VecDeque::new(),
            _metrics_server: metrics_server,
            _metrics_cleanup: metrics_cleanup,
            record,
        })
    }

    /// Returns the fleet's handle.
    #[must_use]
    pub fn handle(&self) -> &Handle {
        self.fleet.handle()
    }

    /// Returns the URL of the control API, if it is served over TCP.
    #[must_use]
    pub fn url(&self) -> Option<&str> {
        self.run.info.url.as_deref()
    }

    /// Applies the differences between `new` and the version that was last applied. Changes made at
    /// run time, such as a new target, are kept unless the file changes the same keys. A changed key
    /// that requires a restart is skipped with a [warning](Edit::warnings). Once the fleet is
    /// shutting down, nothing is applied.
    ///
    /// # Errors
    /// Fails without changing anything if `new` describes a different fleet, or cannot run with this
    /// driver's options.
    pub fn apply(&mut self, new: Definition) -> Result<Edit, Error> {
        let (reloader, handle) = self.fleet.reloader();
        let edit = reloader.try_apply(handle, new).map_err(Error::Invalid)?;
        self.record_edit(&edit);
        Ok(edit)
    }

    fn record_edit(&mut self, edit: &Edit) {
        if let Some((shutdown, run_for)) = edit.shutdown {
            (self.run.shutdown, self.run.run_for) = (shutdown, run_for);
        }
    }

    /// Starts to poll the fleet file, and to [apply](Self::apply) its edits. An edit is applied once
    /// the file has been unchanged for 1 second, or for 15 seconds if it would terminate executors.
    pub fn watch_file(&mut self) {
        self.fleet.reloader().0.watch(None);
    }

    /// Waits for the fleet's next event, or returns `None` once the fleet has stopped. The driver's
    /// own messages, such as the outcome of a reload, arrive as diagnostics. Cancellation-safe.
    ///
    /// Call this continuously: it also passes events to the control API and to the Events reporter,
    /// and applies changed files. The caller is responsible for registering executors, confirming
    /// drains and shutting down.
    pub async fn next_event(&mut self) -> Option<Event> {
        loop {
            if let Some(message) = self.messages.pop_front() {
                return Some(Event::Trouble(message.into()));
            }
            match self.fleet.next().await {
                Update::Event(event) => return Some(event),
                Update::Status(_) => {}
                Update::Edited(edit) => {
                    self.record_edit(&edit);
                    self.messages
                        .extend(edit.messages.into_iter().chain(edit.warnings));
                }
                Update::Note(message) => self.messages.push_back(message),
                Update::Finished(_) => return None,
            }
        }
    }

    /// Waits until the fleet has stopped, and then closes the control API. This does not start a
    /// [shutdown](Handle::shutdown).
    ///
    /// # Errors
    /// Fails if the fleet has failed.
    pub async fn close(mut self) -> Result<(), Error> {
        let result = loop {
            if let Update::Finished(result) = self.fleet.next().await {
                break result;
            }
        };
        self.fleet.close().await;
        if let Some(record) = self.record {
            record.close(pending::<()>()).await;
        }
        result.map_err(Error::Failed)
    }

    /// Runs the fleet until it has shut down, and passes each event to `on_event`.
    ///
    /// The shutdown follows the file's `shutdown` policy. It begins when `stop` resolves, when the
    /// time limit expires, or as [`Options::until_converged`] says. A client of the control API can
    /// also request it. The driver registers executors and confirms drains itself, unless it has an
    /// [external engine](Options::external_engine).
    ///
    /// # Errors
    /// Fails in the cases in which `evenkeel run` exits with status 1: the fleet has failed, was
    /// halted, did not reach its target within the time limit, or did not shut down in time.
    pub async fn run_until(
        self,
        stop: impl Future,
        on_event: impl FnMut(&Event) + Send,
    ) -> Result<(), Error> {
        let (sender, mut stops) = unbounded_channel();
        let forward_stop = async {
            stop.await;
            let _ = sender.send(Stop::Requested);
            pending().await
        };
        let mut view = EventView {
            on_event,
            failure: None,
        };
        let exit = tokio::select! {
            biased;
            exit = forward_stop => exit,
            exit = self.run_with_view(&mut view, &mut stops) => exit,
        };
        let missed_target = || "the fleet was halted or did not reach its target".to_owned();
        match exit {
            Exit::Success => Ok(()),
            _ => Err(Error::Failed(view.failure.unwrap_or_else(missed_target))),
        }
    }

    async fn run_with_view(
        mut self,
        view: &mut dyn RunView,
        stops: &mut UnboundedReceiver<Stop>,
    ) -> Exit {
        let exit = lifecycle::run(&self.run, &mut self.fleet, view, stops).await;
        // The run has already waited for the shutdown for as long as it may.
        Internals(self.handle()).abandon();
        self.fleet.close().await;
        if let Some(record) = self.record {
            record.close(stops.recv()).await;
        }
        exit
    }
}

impl fmt::Debug for Driver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Driver")
            .field("handle", self.handle())
            .finish_non_exhaustive()
    }
}
