//! The state of one TCP socket.

use super::{
    Options, SocketId,
    address::unspecified,
    packets::Payload,
    timers::{Probes, Retry},
};
use crate::{
    Millis,
    descriptors::{Edges, Readiness},
};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP};
use std::{
    collections::VecDeque,
    net::{Ipv4Addr, SocketAddr},
};
use syscalls::Errno;

/// How many bytes a socket can send before its peer must read.
const WINDOW: usize = 256 << 10;

pub(crate) struct Socket {
    pub(super) host: Ipv4Addr,
    pub is_v6: bool,
    pub(super) state: State,
    pub(super) progress: Progress,
    /// The address that `bind` was given. The socket keeps its nonzero parts when a connection ends.
    pub(super) requested: SocketAddr,
    pub local: SocketAddr,
    /// Whether it occupies the port of `local`.
    pub(super) has_port: bool,
    /// Whether its process has closed it, so that it only finishes its connection.
    pub(super) is_orphan: bool,
    /// The error that the next operation returns.
    pub error: Option<Errno>,
    pub options: Options,
    pub connection: Connection,
    pub(super) edges: Edges,
    /// The time of its entry among the network's timers.
    pub(super) timer: Option<Millis>,
}

pub(super) enum State {
    /// The socket is new, or its connection has ended.
    Closed,
    Listening {
        queue: VecDeque<SocketId>,
        backlog: usize,
    },
    Connecting,
    Connected,
    /// The connection has ended, but the socket still occupies its port.
    TimeWait,
}

/// The result of `connect` that the process has seen, which may lag behind the [`State`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Progress {
    Unconnected,
    Pending,
    Reported,
    /// The process has shut down a connection that failed before `connect` could report that.
    Abandoned,
}

/// The state that a socket forgets when it disconnects.
#[derive(Default)]
pub(crate) struct Connection {
    pub remote: Option<SocketAddr>,
    pub received: VecDeque<u8>,
    pub(super) peer: Option<SocketId>,
    pub(super) peer_host: Option<Ipv4Addr>,
    pub(super) latency: Millis,
    /// The number of bytes that it has sent, and that its peer has not read.
    pub(super) unread: usize,
    /// The number of segments that it has received in order.
    pub(super) delivered: u64,
    /// The number of its segments that the peer has acknowledged, and the others.
    pub(super) acknowledged: u64,
    pub(super) unacknowledged: VecDeque<Payload>,
    pub(super) retry: Option<Retry>,
    pub(super) probes: Probes,
    pub(super) is_read_closed: bool,
    pub(super) is_write_closed: bool,
    pub(super) has_received_end: bool,
    pub(super) has_sent_end: bool,
    /// Whether it has sent the end of its stream before it received the peer's.
    pub(super) has_ended_first: bool,
}

impl Socket {
    pub(super) fn new(host: Ipv4Addr, is_v6: bool) -> Self {
        Self {
            host,
            is_v6,
            state: State::Closed,
            progress: Progress::Unconnected,
            requested: unspecified(is_v6),
            local: unspecified(is_v6),
            has_port: false,
            is_orphan: false,
            error: None,
            options: Options::default(),
            connection: Connection::default(),
            edges: Edges::default(),
            timer: None,
        }
    }

    pub fn is_connected(&self) -> bool {
        matches!(self.state, State::Connected)
    }

    pub fn is_listening(&self) -> bool {
        matches!(self.state, State::Listening { .. })
    }

    pub(super) fn is_closed(&self) -> bool {
        matches!(self.state, State::Closed | State::TimeWait)
    }

    /// Returns the hosts of this socket and of its peer.
    pub(super) fn link(&self) -> (Ipv4Addr, Ipv4Addr) {
        (self.host, self.connection.peer_host.unwrap_or(self.host))
    }

    pub(super) fn space(&self) -> usize {
        (WINDOW - self.connection.unread) * usize::from(self.is_connected())
    }

    pub(super) fn readiness(&self) -> Readiness {
        let when = |condition: bool, events: i32| if condition { events } else { 0 };
        let Connection {
            is_read_closed,
            is_write_closed,
            ..
        } = self.connection;
        let events = match &self.state {
            State::Listening { queue, .. } => when(!queue.is_empty(), EPOLLIN),
            state => {
                let can_write = self.space() > 0 || is_write_closed || self.is_closed();
                when(!self.connection.received.is_empty(), EPOLLIN)
                    | when(can_write && !matches!(state, State::Connecting), EPOLLOUT)
                    | when(is_read_closed, EPOLLIN | EPOLLRDHUP)
                    | when(
                        is_read_closed && is_write_closed || self.is_closed(),
                        EPOLLHUP,
                    )
                    | when(self.error.is_some(), EPOLLERR)
            }
        };
        Readiness::new(events, self.edges)
    }
}
