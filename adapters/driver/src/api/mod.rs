//! Serves the control API and the metrics of a driver.

pub mod access;
pub mod bind;
pub mod certificate;
pub mod polled;
#[cfg_attr(not(unix), path = "no_socket.rs")]
pub mod socket;
pub mod token;
pub mod trust;
mod users;

use self::{access::AccessFiles, token::read_token};
use super::{Log, Options, metrics::Metrics};
use axum::http::Uri;
use evenkeel_core::input::Shutdown;
use evenkeel_file::{ClusterKind, FleetFile};
use evenkeel_http::{self as http, Certificate, Server, TokenReviewer, serve_metrics};
use evenkeel_runtime::{FleetBuilder, Handle};
use futures::FutureExt;
use std::{
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
};
use tokio::{net::TcpListener, task::JoinSet};
use tracing::Level;

/// The listener for the control API. It is bound before the fleet starts, because the address may
/// be in use and executors need to know it.
pub struct ApiListener {
    listener: TcpListener,
    options: http::Options,
    log: Log,
    advertised: Option<String>,
    /// The initial certificate, if the API uses TLS.
    certificate: Option<Certificate>,
    access: AccessFiles,
    audience: Option<String>,
}

impl ApiListener {
    /// Binds the `--listen` address, or a local port if a pool needs one. Returns `None` if no
    /// listener is needed.
    pub fn bind(options: &Options, file: &FleetFile) -> Result<Option<Self>, String> {
        let Some(addr) = listen_address(options, file)? else {
            return Ok(None);
        };
        if count_pools(file) > 0 {
            raise_nofile_limit();
            if options.users_file.is_some() && file.shutdown != Some(Shutdown::Leave) {
                options.warn(
                    "stopping or restarting this driver ends all users' hired executors; set \
                      `shutdown: leave` in the fleet file to keep them",
                );
            }
        }
        let listen_error = |reason: &str| format!("--listen {addr}: {reason}");
        let token = options.token_file.as_deref();
        let token = token
            .map(|path| read_token(path, options.log))
            .transpose()?;
        if token.is_none() && !addr.ip().is_loopback() {
            let reason = "this address is reachable from other machines and requires a token; pass \
                 --token-file";
            return Err(listen_error(reason));
        }
        let listener = bind::listen(addr).map_err(|reason| listen_error(&reason))?;
        let metrics = Metrics::global();
        let metrics = Arc::new(move || metrics.render());
        let is_kube = file.cluster == ClusterKind::Kube;
        let (access, certificate) = AccessFiles::read(options, token.as_deref(), is_kube)?;
        let listener = Self {
            listener,
            log: options.log,
            options: http::Options {
                token,
                metrics: Some(metrics),
            },
            advertised: options.advertise.clone(),
            certificate,
            access,
            audience: options
                .users_file
                .as_ref()
                .map(|_| options.token_audience.clone()),
        };
        if let Some(url) = listener.url_for_executors(is_kube) {
            listener.check_tls_url(&url);
        }
        Ok(Some(listener))
    }

    /// Warns if executors would fail to connect to `url` with the API's certificate. These are not
    /// errors, because the URL may lead to a proxy.
    fn check_tls_url(&self, url: &str) {
        let (Some(certificate), Ok(uri)) = (&self.certificate, url.parse::<Uri>()) else {
            return;
        };
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        if uri.scheme_str() != Some("https") {
            (self.log)(
                Level::WARN,
                &format!(
                    "executors connect to {url}, but the control API serves HTTPS; use https:// in \
                 --advertise"
                ),
            );
        } else if !certificate.covers(host) {
            (self.log)(
                Level::WARN,
                &format!(
                    "executors connect to {url}, but the certificate is not valid for {host}; add that \
                 name to the certificate, or set --advertise"
                ),
            );
        }
    }

    /// Returns the URL of the control API as seen from this machine, or the advertised one if the
    /// certificate is not valid for the listener's address.
    pub fn url(&self) -> Option<String> {
        Some(self.url_at(self.listener.local_addr().ok()?))
    }

    fn url_at(&self, addr: SocketAddr) -> String {
        match (&self.certificate, &self.advertised) {
            (None, _) => format!("http://{addr}"),
            (Some(certificate), Some(url)) if !certificate.covers(&addr.ip().to_string()) => {
                url.clone()
            }
            (Some(_), _) => format!("https://{addr}"),
        }
    }

    /// Returns the URL at which executors reach the control API, or `None` if it is unknown or
    /// unreachable for them. `is_remote` means that they run on other machines.
    pub fn url_for_executors(&self, is_remote: bool) -> Option<String> {
        let mut addr = self.listener.local_addr().ok()?;
        // A listener on all addresses accepts IPv4 even if its own address is IPv6.
        if addr.ip().is_unspecified() {
            addr.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        let is_reachable = !(is_remote && addr.ip().is_loopback());
        let own = || is_reachable.then(|| self.url_at(addr));
        self.advertised.clone().or_else(own)
    }

    /// Makes the fleet pass a token and the CA certificates to its executors, if they are configured.
    pub fn pass_credentials(&self, mut builder: FleetBuilder) -> FleetBuilder {
        if let Some(token) = &self.options.token {
            builder = builder.api_token(token);
        }
        if let Some(certificates) = self.access.ca() {
            builder = builder.api_ca(certificates);
        }
        builder
    }

    /// Starts serving the fleet. `reviewer` verifies service account tokens. Returns the server and
    /// the files that configure access to it.
    pub fn serve(
        mut self,
        handle: Handle,
        reviewer: Option<Arc<dyn TokenReviewer>>,
    ) -> Result<(Server, AccessFiles), String> {
        let listener = self.listener;
        let server = match self.certificate {
            Some(certificate) => Server::start_tls(listener, handle, self.options, certificate),
            None => Server::start(listener, handle, self.options),
        };
        let mut server = server.map_err(|error| error.to_string())?;
        if let Some((reviewer, audience)) = reviewer.zip(self.audience) {
            server.accept_service_accounts(reviewer, &audience);
        }
        if let Some(Err(reason)) = self.access.apply_users(&server) {
            (self.log)(Level::WARN, &reason);
        }
        Ok((server, self.access))
    }
}

/// Serves the metrics on `address` until the returned set is dropped. Must be called before the
/// fleet starts, so that its metrics are recorded from the beginning.
pub fn start_metrics_server(address: SocketAddr, log: Log) -> Result<JoinSet<()>, String> {
    let listener = bind::listen(address);
    let listener = listener.map_err(|reason| format!("--metrics-listen {address}: {reason}"))?;
    let address = listener.local_addr().unwrap_or(address);
    log(Level::INFO, &format!("metrics at http://{address}/metrics"));
    let metrics = Metrics::global();
    let mut server = JoinSet::new();
    server.spawn(serve_metrics(listener, move || metrics.render()).map(drop));
    Ok(server)
}

/// Returns the number of pool groups whose executors connect to the control API.
fn count_pools(file: &FleetFile) -> usize {
    let groups = file.groups.keys().map(|group| file.config.group(group));
    let executors_connect = file.cluster != ClusterKind::Fake;
    groups
        .filter(|group| group.pool && executors_connect)
        .count()
}

/// Raises the open-file limit, because each pool executor and each client needs a connection. If
/// that fails, new connections wait until others close.
pub fn raise_nofile_limit() {
    #[cfg(unix)]
    {
        use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
        /// The limit is capped because child processes inherit it, and some programs iterate over
        /// every possible descriptor.
        const MAX_OPEN_FILES: u64 = 65_536;
        let files = getrlimit(Resource::Nofile);
        let limit = files
            .maximum
            .map_or(MAX_OPEN_FILES, |limit| limit.min(MAX_OPEN_FILES));
        let current = files.current.map(|current| current.max(limit));
        let _ = setrlimit(Resource::Nofile, Rlimit { current, ..files });
    }
}

/// Fails if `file` has self-reporting workers and the run has no `--listen` address. The address must
/// be fixed, because workers keep it across restarts of the driver.
pub fn check_workers_can_report(file: &FleetFile, has_listen_address: bool) -> Result<(), String> {
    let mut groups = file.groups.keys();
    let has_workers = groups.any(|group| file.config.self_reporting(group).is_some());
    if has_workers && !has_listen_address && file.cluster != ClusterKind::Fake {
        let reason = "self_reporting workers connect to the control API; pass --listen and, for \
                      pods, --advertise and --token-file";
        return Err(reason.to_owned());
    }
    Ok(())
}

/// Returns the address to listen on: `--listen`, or a free loopback port if a pool needs one.
fn listen_address(options: &Options, file: &FleetFile) -> Result<Option<SocketAddr>, String> {
    check_workers_can_report(file, options.listen.is_some())?;
    if options.listen.is_some() || count_pools(file) == 0 {
        return Ok(options.listen);
    }
    if file.cluster == ClusterKind::Kube {
        let reason =
            "pool pods connect to the control API; pass --listen, --advertise and --token-file";
        return Err(reason.into());
    }
    Ok(Some((Ipv4Addr::LOCALHOST, 0).into()))
}
