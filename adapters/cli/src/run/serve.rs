//! `--listen` and `--metrics-listen`: serve the control API and the metrics of a run over TCP.

use crate::{
    args::RunArgs,
    client::token::read_token,
    exit::CliError,
    print,
    run::{access::AccessFiles, bind, metrics::Metrics},
};
use evenkeel::{
    Handle,
    core::input::Shutdown,
    file::{ClusterKind, FleetFile},
    http::{Certificate, Options, Server, serve_metrics},
    kube::KubeCluster,
};
use http::Uri;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::{
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
};
use tokio::{net::TcpListener, sync::watch};

/// The open-file limit that the driver of a pool requests. It is capped because child processes
/// inherit it, and some programs iterate over every possible descriptor.
const MAX_OPEN_FILES: u64 = 65_536;

/// The listener for the control API. It is bound before the fleet starts, because the address may
/// be in use and executors need to know it.
pub struct ApiListener {
    listener: TcpListener,
    options: Options,
    advertised: Option<String>,
    /// The initial certificate, if the API uses TLS.
    certificate: Option<Certificate>,
    access: AccessFiles,
    audience: Option<String>,
}

impl ApiListener {
    /// Binds the `--listen` address, or a local port if a pool needs one. Returns `None` if no
    /// listener is needed.
    pub fn bind(args: &RunArgs, file: &FleetFile) -> Result<Option<Self>, CliError> {
        let Some(addr) = listen_address(args, file)? else {
            return Ok(None);
        };
        if count_pools(file) > 0 {
            raise_nofile_limit();
            if args.users_file.is_some() && file.shutdown != Shutdown::Leave {
                print::warning(
                    &"stopping or restarting this driver ends all users' hired executors; set \
                      `shutdown: leave` in the fleet file to keep them",
                );
            }
        }
        let listen_error = |reason: &str| format!("--listen {addr}: {reason}");
        let token = args.token_file.as_deref().map(read_token).transpose()?;
        if token.is_none() && !addr.ip().is_loopback() {
            let reason = "this address is reachable from other machines and requires a token; pass \
                 --token-file";
            return Err(listen_error(reason).into());
        }
        let listener = bind::listen(addr).map_err(|reason| listen_error(&reason))?;
        let metrics = Metrics::global();
        let metrics = Arc::new(move || metrics.render());
        let is_kube = file.cluster == ClusterKind::Kube;
        let (access, certificate) = AccessFiles::read(args, token.as_deref(), is_kube)?;
        let listener = Self {
            listener,
            options: Options {
                token,
                metrics: Some(metrics),
            },
            advertised: args.advertise.clone(),
            certificate,
            access,
            audience: args
                .users_file
                .as_ref()
                .map(|_| args.token_audience.clone()),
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
            print::warning(&format!(
                "executors connect to {url}, but the control API serves HTTPS; use https:// in \
                 --advertise"
            ));
        } else if !certificate.covers(host) {
            print::warning(&format!(
                "executors connect to {url}, but the certificate is not valid for {host}; add that \
                 name to the certificate, or set --advertise"
            ));
        }
    }

    /// Returns the URL of the control API as seen from this machine, or the advertised one if the
    /// certificate is not valid for the listener's address.
    pub fn url(&self) -> Option<String> {
        let addr = self.listener.local_addr().ok()?;
        Some(match (&self.certificate, &self.advertised) {
            (None, _) => format!("http://{addr}"),
            (Some(certificate), Some(url)) if !certificate.covers(&addr.ip().to_string()) => {
                url.clone()
            }
            (Some(_), _) => format!("https://{addr}"),
        })
    }

    /// Returns the URL at which executors reach the control API, or `None` if it is unknown or
    /// unreachable for them. `is_remote` means that they run on other machines.
    pub fn url_for_executors(&self, is_remote: bool) -> Option<String> {
        let addr = self.listener.local_addr().ok()?.ip();
        let is_unreachable = addr.is_unspecified() || (is_remote && addr.is_loopback());
        self.advertised
            .clone()
            .or_else(|| self.url().filter(|_| !is_unreachable))
    }

    /// Returns the bearer token that clients must send, if any.
    pub fn token(&self) -> Option<&str> {
        self.options.token.as_deref()
    }

    /// Returns the CA certificates that executors trust, if they are configured.
    pub fn ca(&self) -> Option<watch::Receiver<String>> {
        self.access.ca()
    }

    /// Starts serving the fleet. `cluster` verifies service account tokens. Returns the server and
    /// the files that configure access to it.
    pub fn serve(
        mut self,
        handle: Handle,
        cluster: Option<Arc<KubeCluster>>,
    ) -> Result<(Server, AccessFiles), CliError> {
        let listener = self.listener;
        let server = match self.certificate {
            Some(certificate) => Server::start_tls(listener, handle, self.options, certificate),
            None => Server::start(listener, handle, self.options),
        };
        let mut server = server.map_err(|error| error.to_string())?;
        if let Some((cluster, audience)) = cluster.zip(self.audience) {
            server.accept_service_accounts(cluster, &audience);
        }
        if let Some(Err(reason)) = self.access.apply_users(&server) {
            print::warning(&reason);
        }
        Ok((server, self.access))
    }
}

/// Serves the metrics on `address` until the process exits. Must be called before the fleet starts,
/// so that its metrics are recorded from the beginning.
pub fn start_metrics_server(address: SocketAddr) -> Result<(), CliError> {
    let listener = bind::listen(address);
    let listener = listener.map_err(|reason| format!("--metrics-listen {address}: {reason}"))?;
    let address = listener.local_addr().unwrap_or(address);
    print::info(&format!("metrics at http://{address}/metrics"));
    let metrics = Metrics::global();
    tokio::spawn(serve_metrics(listener, move || metrics.render()));
    Ok(())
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
    let files = getrlimit(Resource::Nofile);
    let limit = files
        .maximum
        .map_or(MAX_OPEN_FILES, |limit| limit.min(MAX_OPEN_FILES));
    let current = files.current.map(|current| current.max(limit));
    let _ = setrlimit(Resource::Nofile, Rlimit { current, ..files });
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
fn listen_address(args: &RunArgs, file: &FleetFile) -> Result<Option<SocketAddr>, CliError> {
    check_workers_can_report(file, args.listen.is_some())?;
    let pools = count_pools(file);
    if args.listen.is_some() || pools == 0 {
        return Ok(args.listen);
    }
    let reason = match file.cluster {
        ClusterKind::Kube => {
            "pool pods connect to the control API; pass --listen, --advertise and --token-file"
        }
        _ if pools < file.groups.len() => {
            "a fleet with both pools and other groups requires --listen, and an engine for the \
             other groups"
        }
        _ => return Ok(Some((Ipv4Addr::LOCALHOST, 0).into())),
    };
    Err(reason.into())
}
