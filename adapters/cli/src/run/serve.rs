//! `--listen`: the control API beside a run.

use crate::{
    args::RunArgs,
    client::token::token,
    exit::NoRun,
    run::{metrics::Metrics, users::Users},
};
use evenkeel::{
    Handle,
    file::{ClusterKind, FleetFile},
    http::{Options, PoolUser, Server},
};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::{
    io::ErrorKind,
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
};
use tokio::net::TcpListener;

/// How many open files the driver of a pool asks for. Its processes inherit that, and some programs go through all there may be.
const MOST_FILES: u64 = 65_536;

/// A place to serve at, taken before the fleet starts: it may be in use, and executors are told of it.
pub struct Place {
    listener: TcpListener,
    options: Options,
    advertised: Option<String>,
    users: Option<(Users, Vec<PoolUser>)>,
}

impl Place {
    /// The one that the command line asks for, or a pool needs.
    pub async fn of(args: &RunArgs, file: &FleetFile) -> Result<Option<Self>, NoRun> {
        let Some(at) = address(args, file)? else {
            return Ok(None);
        };
        if pools(file) > 0 {
            allow_many_connections();
        }
        let refused = |why: &str| format!("--listen {at}: {why}");
        let token = args.token_file.as_deref().map(token).transpose()?;
        if token.is_none() && !at.ip().is_loopback() {
            let why =
                "other machines can reach this, so it needs a token: name its file by --token-file";
            return Err(refused(why).into());
        }
        let listener = TcpListener::bind(at).await;
        let listener = listener.map_err(|error| match error.kind() {
            ErrorKind::AddrInUse => {
                refused("another program listens there; port 0 takes a free one")
            }
            _ => refused(&error.to_string()),
        })?;
        let metrics = Metrics::default();
        let recorder = metrics::set_global_recorder(metrics.clone());
        recorder.map_err(|error| refused(&error.to_string()))?;
        let metrics = Arc::new(move || metrics.text());
        Ok(Some(Self {
            listener,
            options: Options {
                token,
                metrics: Some(metrics),
            },
            advertised: args.advertise.clone(),
            users: args.users_file.as_deref().map(Users::read).transpose()?,
        }))
    }

    /// Where it is, as seen from this machine.
    pub fn url(&self) -> Option<String> {
        let at = self.listener.local_addr().ok()?;
        Some(format!("http://{at}"))
    }

    /// Where executors find it: `far`, where they are on other machines. None: they can't, or it is not known.
    pub fn url_for_executors(&self, far: bool) -> Option<String> {
        let at = self.listener.local_addr().ok()?.ip();
        let nowhere = at.is_unspecified() || (far && at.is_loopback());
        self.advertised
            .clone()
            .or_else(|| self.url().filter(|_| !nowhere))
    }

    /// What who asks must have.
    pub fn token(&self) -> Option<&str> {
        self.options.token.as_deref()
    }

    /// Serves that fleet. With the file of its users, where there is one.
    pub fn serve(self, handle: Handle) -> Result<(Server, Option<Users>), NoRun> {
        let server = Server::start(self.listener, handle, self.options);
        let server = server.map_err(|error| error.to_string())?;
        let (file, users) = self.users.unzip();
        server.set_users(users.unwrap_or_default());
        Ok((server, file))
    }
}

/// How many of its groups are pools whose executors call in.
fn pools(file: &FleetFile) -> usize {
    let groups = file.groups.keys().map(|group| file.config.group(group));
    let calls = file.cluster != ClusterKind::Fake;
    groups.filter(|group| group.pool && calls).count()
}

/// Each executor of a pool has a connection, and each hirer. Where the limit stays, connections wait until others have closed.
fn allow_many_connections() {
    let files = getrlimit(Resource::Nofile);
    let most = files
        .maximum
        .map_or(MOST_FILES, |most| most.min(MOST_FILES));
    let current = files.current.map(|current| current.max(most));
    let _ = setrlimit(Resource::Nofile, Rlimit { current, ..files });
}

/// Where to listen: as the command line says, or on this machine where a pool needs it.
fn address(args: &RunArgs, file: &FleetFile) -> Result<Option<SocketAddr>, NoRun> {
    let pools = pools(file);
    if args.listen.is_some() || pools == 0 {
        return Ok(args.listen);
    }
    let why = match file.cluster {
        ClusterKind::Kube => {
            "the pods of a pool call in by the control API: give --listen, --advertise and --token-file"
        }
        _ if pools < file.groups.len() => {
            "a fleet with pools and other groups needs --listen, and an engine for the others"
        }
        _ => return Ok(Some((Ipv4Addr::LOCALHOST, 0).into())),
    };
    Err(why.into())
}
