//! The options of a driver: everything that a fleet file does not say.

use evenkeel_core::{Span, input::Shutdown};
use std::{net::SocketAddr, path::PathBuf};
use tracing::Level;

/// The type of [`Options::log`].
pub(super) type Log = fn(Level, &str);

/// The options of a [`Driver`](super::Driver). Start from the default, and set fields.
///
/// Most fields have the name and the default of a flag of `evenkeel run`. Messages use the flag's
/// spelling, such as `--token-file` for `token_file`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// The connection for `cluster: kube`. Its namespace overrides the file's.
    #[cfg(feature = "kube")]
    pub kube: evenkeel_kube::KubeOptions,
    /// How long to retry an unreachable API server at startup. Defaults to 10 seconds, or 5 minutes
    /// in a pod without a terminal.
    pub connect_timeout: Option<Span>,
    /// Whether `cluster: kube` refuses to start unless the driver may list, watch and delete its
    /// pods, and list, get and delete any claims.
    pub check_permissions: bool,
    /// The state directory for `cluster: process`. Defaults to `~/.local/state/evenkeel/FLEET`.
    pub state: Option<PathBuf>,
    /// The address of the control API. Self-reporting workers and pools of pods require it. An
    /// address other than loopback requires `token_file`.
    pub listen: Option<SocketAddr>,
    /// The URL at which executors reach the control API. Defaults to the `listen` address.
    pub advertise: Option<String>,
    /// Whether a client of the control API registers executors and confirms drains. Otherwise the
    /// driver does, until a client's first report. With `listen`, it waits 10 seconds for that report.
    pub external_engine: bool,
    /// The file with the bearer token that clients of the control API must send.
    pub token_file: Option<PathBuf>,
    /// The file with the users that may hire executors from a pool. Requires `token_file`.
    pub users_file: Option<PathBuf>,
    /// The audience that the service account tokens of users must have. Defaults to `evenkeel`.
    pub token_audience: String,
    /// The PEM file with the control API's certificate chain. Requires `tls_key_file`.
    pub tls_cert_file: Option<PathBuf>,
    /// The PEM file with the private key for `tls_cert_file`.
    pub tls_key_file: Option<PathBuf>,
    /// The PEM file with the CA that executors trust for the control API.
    pub tls_ca_file: Option<PathBuf>,
    /// An address that serves only `/metrics`, without a token.
    ///
    /// A driver that listens on any TCP address installs a global `metrics` recorder. If the program
    /// has already installed one, that recorder receives the metrics, and `/metrics` is empty.
    pub metrics_listen: Option<SocketAddr>,
    /// Whether local commands, such as `evenkeel status`, can reach the fleet by its name through a
    /// Unix socket. On by default on Unix.
    pub control_socket: bool,
    /// The file to write a flight record to. An existing record is renamed.
    pub record: Option<PathBuf>,
    /// The random seed for the fake cluster and for retry jitter.
    pub seed: Option<u64>,
    /// Whether to save targets for the next driver, and to continue with the previous driver's. On
    /// by default.
    pub keep_targets: bool,
    /// Whether to start from the file's targets, even if the previous driver saved others.
    pub reset_targets: bool,
    /// The time limit of the run, which overrides the file's `for` key.
    pub run_for: Option<Span>,
    /// Whether the run ends as soon as the fleet reaches its target or is halted.
    pub until_converged: bool,
    /// How long the shutdown at the end of a run may take. The default, [`Span::AUTO`], is 10
    /// minutes after the last task has finished.
    pub shutdown_timeout: Span,
    /// The shutdown that dropping the driver starts, as with
    /// [`FleetBuilder::on_drop`](evenkeel_runtime::FleetBuilder::on_drop). By default, it deletes the
    /// executors, unless the file lets them outlive the driver.
    pub on_drop: Option<Shutdown>,
    /// Receives warnings and progress messages at startup. By default, they go to `tracing`.
    pub log: fn(Level, &str),
}

impl Default for Options {
    fn default() -> Self {
        Self {
            #[cfg(feature = "kube")]
            kube: evenkeel_kube::KubeOptions::default(),
            connect_timeout: None,
            check_permissions: false,
            state: None,
            listen: None,
            advertise: None,
            external_engine: false,
            token_file: None,
            users_file: None,
            token_audience: "evenkeel".to_owned(),
            tls_cert_file: None,
            tls_key_file: None,
            tls_ca_file: None,
            metrics_listen: None,
            control_socket: cfg!(unix),
            record: None,
            seed: None,
            keep_targets: true,
            reset_targets: false,
            run_for: None,
            until_converged: false,
            shutdown_timeout: Span::AUTO,
            on_drop: None,
            log: |level, message| match level <= Level::WARN {
                true => tracing::warn!(target: "evenkeel::driver::options", "{message}"),
                false => tracing::info!(target: "evenkeel::driver::options", "{message}"),
            },
        }
    }
}

impl Options {
    /// Fails if an option would be ignored because another is missing. A certificate without its
    /// key, for example, must not result in plain HTTP.
    pub(super) fn validate(&self) -> Result<(), String> {
        let listen = ("--listen", self.listen.is_some());
        let token = ("--token-file", self.token_file.is_some());
        let certificate = ("--tls-cert-file", self.tls_cert_file.is_some());
        let key = ("--tls-key-file", self.tls_key_file.is_some());
        let requirements = [
            (("--advertise", self.advertise.is_some()), listen),
            (("--external-engine", self.external_engine), listen),
            (token, listen),
            (("--users-file", self.users_file.is_some()), token),
            (certificate, listen),
            (certificate, key),
            (key, certificate),
            (("--tls-ca-file", self.tls_ca_file.is_some()), listen),
        ];
        for ((option, is_set), (required, has_required)) in requirements {
            if is_set && !has_required {
                return Err(format!("{option} requires {required}"));
            }
        }
        Ok(())
    }

    pub(super) fn overrides_namespace(&self) -> bool {
        #[cfg(feature = "kube")]
        if self.kube.namespace.is_some() {
            return true;
        }
        false
    }

    pub(super) fn info(&self, message: &str) {
        (self.log)(Level::INFO, message);
    }

    pub(super) fn warn(&self, message: &str) {
        (self.log)(Level::WARN, message);
    }
}
