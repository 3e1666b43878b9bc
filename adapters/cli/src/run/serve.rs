//! `--listen` and `--metrics-listen`: serve the control API and the metrics of a run over TCP.

use crate::{
    args::RunArgs,
    client::token::read_token,
    exit::CliError,
    print,
    run::{bind, metrics::Metrics, users::UsersFile},
};
use evenkeel::{
    Handle,
    file::{ClusterKind, FleetFile},
    http::{Options, PoolUser, Server, serve_metrics},
};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::{
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
};
use tokio::net::TcpListener;

/// The open-file limit that the driver of a pool requests. It is capped because child processes
/// inherit it, and some programs iterate over every possible descriptor.
const MAX_OPEN_FILES: u64 = 65_536;

/// The listener for the control API. It is bound before the fleet starts, because the address may
/// be in use and executors need to know it.
pub struct ApiListener {
    listener: TcpListener,
    options: Options,
    advertised: Option<String>,
    users: Option<(UsersFile, Vec<PoolUser>)>,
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
        Ok(Some(Self {
            listener,
            options: Options {
                token,
                metrics: Some(metrics),
            },
            advertised: args.advertise.clone(),
            users: args
                .users_file
                .as_deref()
                .map(UsersFile::read)
                .transpose()?,
        }))
    }

    /// Returns the URL of the control API as seen from this machine.
    pub fn url(&self) -> Option<String> {
        let addr = self.listener.local_addr().ok()?;
        Some(format!("http://{addr}"))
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

    /// Starts serving the fleet. Returns the server and the users file, if there is one.
    pub fn serve(self, handle: Handle) -> Result<(Server, Option<UsersFile>), CliError> {
        let server = Server::start(self.listener, handle, self.options);
        let server = server.map_err(|error| error.to_string())?;
        let (file, users) = self.users.unzip();
        server.set_users(users.unwrap_or_default());
        Ok((server, file))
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
fn raise_nofile_limit() {
    let files = getrlimit(Resource::Nofile);
    let limit = files
        .maximum
        .map_or(MAX_OPEN_FILES, |limit| limit.min(MAX_OPEN_FILES));
    let current = files.current.map(|current| current.max(limit));
    let _ = setrlimit(Resource::Nofile, Rlimit { current, ..files });
}

/// Returns the address to listen on: `--listen`, or a free loopback port if a pool needs one.
fn listen_address(args: &RunArgs, file: &FleetFile) -> Result<Option<SocketAddr>, CliError> {
    // The address must be fixed, because workers keep it across restarts of the driver.
    let mut groups = file.groups.keys();
    let has_workers = groups.any(|group| file.config.self_reporting(group).is_some());
    if has_workers && args.listen.is_none() && file.cluster != ClusterKind::Fake {
        let reason = "self_reporting workers connect to the control API; pass --listen and, for \
                      pods, --advertise and --token-file";
        return Err(reason.into());
    }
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
