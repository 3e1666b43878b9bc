//! The state of one socket.

use super::SocketId;
use crate::{Millis, descriptors::Readiness};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP, IPPROTO_TCP, SOL_SOCKET};
use std::{
    collections::{BTreeMap, VecDeque},
    net::{Ipv4Addr, SocketAddrV4},
};
use syscalls::Errno;

/// How many bytes a socket can send before its peer must read.
const WINDOW: usize = 256 << 10;
/// Linux's default limits for an unanswered `connect`, and for unacknowledged data.
const CONNECT_TIMEOUT: Millis = 127_000;
const RETRANSMISSION_TIMEOUT: Millis = 924_600;

pub(crate) struct Socket {
    pub(super) host: Ipv4Addr,
    pub(super) peer_host: Ipv4Addr,
    pub(super) state: State,
    pub(super) latency: Millis,
    pub local: Option<SocketAddrV4>,
    pub remote: Option<SocketAddrV4>,
    pub received: VecDeque<u8>,
    /// The number of bytes that it has sent, and that its peer has not read.
    pub(super) unread: usize,
    /// When it first sent data during the current cut of its link.
    pub(super) unacknowledged_since: Option<Millis>,
    pub(super) is_read_closed: bool,
    pub(super) is_write_closed: bool,
    /// The error that the next operation returns.
    pub error: Option<Errno>,
    /// The value of each option that was set, by its level and its name.
    pub options: BTreeMap<(i32, i32), Vec<u8>>,
    pub(super) changes: u64,
}

pub(super) enum State {
    New,
    Listening(VecDeque<SocketId>),
    Connecting,
    Connected(SocketId),
    /// The connection was refused or reset, or has timed out.
    Broken,
}

impl Socket {
    pub(super) fn new(host: Ipv4Addr) -> Self {
        Self {
            host,
            peer_host: host,
            state: State::New,
            latency: 0,
            local: None,
            remote: None,
            received: VecDeque::new(),
            unread: 0,
            unacknowledged_since: None,
            is_read_closed: false,
            is_write_closed: false,
            error: None,
            options: BTreeMap::new(),
            changes: 0,
        }
    }

    pub fn is_connected(&self) -> bool {
        matches!(self.state, State::Connected(_))
    }

    pub(super) fn space(&self) -> usize {
        (WINDOW - self.unread) * usize::from(self.is_connected())
    }

    /// Returns why no data can pass. A broken socket gives `repeated` after its first error.
    pub(super) fn take_error(&mut self, repeated: Errno) -> Option<Errno> {
        match self.state {
            State::Connecting | State::Connected(_) => None,
            State::New | State::Listening(_) => Some(Errno::ENOTCONN),
            State::Broken => Some(self.error.take().unwrap_or(repeated)),
        }
    }

    pub(super) fn readiness(&self) -> Readiness {
        let when = |condition: bool, events: i32| if condition { events } else { 0 };
        let events = match &self.state {
            State::New => EPOLLOUT | EPOLLHUP,
            State::Listening(queue) => when(!queue.is_empty(), EPOLLIN),
            State::Connecting => 0,
            State::Connected(_) => {
                when(!self.received.is_empty(), EPOLLIN)
                    | when(self.space() > 0 || self.is_write_closed, EPOLLOUT)
                    | when(self.is_read_closed, EPOLLIN | EPOLLRDHUP)
                    | when(self.is_read_closed && self.is_write_closed, EPOLLHUP)
            }
            State::Broken => {
                EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLHUP | when(self.error.is_some(), EPOLLERR)
            }
        };
        Readiness {
            events: events as u32,
            changes: self.changes,
        }
    }

    /// Returns when TCP gives up on a peer that has been silent since this time, if it ever does.
    pub(super) fn gives_up_at(&self, since: Millis) -> Option<Millis> {
        if matches!(self.state, State::Connecting) {
            return Some(since + CONNECT_TIMEOUT);
        }
        let tcp = |name| self.number(IPPROTO_TCP, name);
        if let Some(sent) = self.unacknowledged_since {
            return Some(sent + tcp(libc::TCP_USER_TIMEOUT).unwrap_or(RETRANSMISSION_TIMEOUT));
        }
        self.number(SOL_SOCKET, libc::SO_KEEPALIVE)?;
        let probes = tcp(libc::TCP_KEEPCNT).unwrap_or(9) * tcp(libc::TCP_KEEPINTVL).unwrap_or(75);
        Some(since + (tcp(libc::TCP_KEEPIDLE).unwrap_or(7200) + probes) * 1000)
    }

    /// Returns an integer option, unless it is 0 or was not set.
    fn number(&self, level: i32, name: i32) -> Option<u64> {
        let value = u32::from_ne_bytes(*self.options.get(&(level, name))?.first_chunk()?);
        (value > 0).then_some(value.into())
    }
}
