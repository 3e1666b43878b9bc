//! Retransmits lost segments, probes idle connections, and ends those whose peer stays silent.

use super::{
    Network, SocketId,
    packets::Payload,
    socket::{Socket, State},
};
use crate::Millis;
use libc::{SO_KEEPALIVE, SOL_SOCKET, TCP_KEEPCNT, TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_USER_TIMEOUT};
use syscalls::Errno;

/// The shortest and the longest time between two transmissions of a segment.
const MIN_BACKOFF: Millis = 204;
pub(super) const MAX_BACKOFF: Millis = 120_000;
/// Linux's default limits for an unanswered `connect`, for unacknowledged data, and for such data of a
/// socket that was closed.
const CONNECT_TIMEOUT: Millis = 127_000;
const RETRANSMISSION_TIMEOUT: Millis = 924_600;
const ORPHAN_TIMEOUT: Millis = 102_200;
/// How long a closed socket waits for the end of its peer's stream, and then stays in `TIME_WAIT`.
const LINGER: Millis = 60_000;
/// A socket whose peer reads nothing probes it at this interval, until this many probes are lost.
const WINDOW_PROBES: (Millis, u64) = (60_000, 15);

/// The retransmissions of the oldest segment that the peer has not acknowledged.
#[derive(Clone, Copy)]
pub(super) struct Retry {
    /// When the segment was first sent.
    since: Millis,
    pub count: u32,
}

impl Retry {
    pub fn new(since: Millis) -> Self {
        Self { since, count: 0 }
    }
}

/// The probes that the peer has not answered.
#[derive(Clone, Copy, Default)]
pub(super) struct Probes {
    /// When the peer's last packet arrived.
    received_at: Millis,
    sent_at: Millis,
    count: u64,
}

impl Probes {
    pub fn new(received_at: Millis) -> Self {
        Self {
            received_at,
            ..Self::default()
        }
    }
}

/// The action of a socket whose timer fires.
enum Timeout {
    Retransmit,
    Probe,
    /// The connection fails, with or without a reset for the peer.
    GiveUp {
        resets: bool,
    },
    Expire,
}

impl Socket {
    fn timeout(&self) -> Option<(Millis, Timeout)> {
        let connection = &self.connection;
        let is_acknowledged = connection.unacknowledged.is_empty();
        let expiry = (connection.probes.received_at + LINGER, Timeout::Expire);
        match (&self.state, connection.retry) {
            (State::Closed | State::Listening { .. }, _) => None,
            (State::TimeWait, _) => Some(expiry),
            (_, Some(retry)) => Some(self.retransmission(retry)),
            _ if !is_acknowledged || !self.is_connected() => None,
            _ if self.is_orphan => Some(expiry),
            _ => self.probe(),
        }
    }

    fn user_timeout(&self) -> Option<Millis> {
        Some(self.options.tcp(TCP_USER_TIMEOUT)).filter(|it| *it > 0)
    }

    fn retransmission(&self, Retry { since, count }: Retry) -> (Millis, Timeout) {
        // The first few intervals are equal, and then each is twice the last.
        let (first, equal, limit) = match self.state {
            State::Connecting => (1000, 4, CONNECT_TIMEOUT),
            _ if self.is_orphan => (MIN_BACKOFF, 1, ORPHAN_TIMEOUT),
            _ => (MIN_BACKOFF, 1, RETRANSMISSION_TIMEOUT),
        };
        let first = first.max(2 * self.connection.latency);
        let interval = |index: u32| (first << index.saturating_sub(equal).min(16)).min(MAX_BACKOFF);
        let delay = (0..=count).map(interval).sum();
        match self.user_timeout().unwrap_or(limit) {
            limit if limit <= delay => (since + limit, Timeout::GiveUp { resets: false }),
            _ => (since + delay, Timeout::Retransmit),
        }
    }

    fn probe(&self) -> Option<(Millis, Timeout)> {
        let (tcp, probes) = (|name| self.options.tcp(name), self.connection.probes);
        let (idle, interval, max_count) = match WINDOW_PROBES {
            (interval, count) if self.space() == 0 => (interval, interval, count),
            _ if self.options.is_set(SOL_SOCKET, SO_KEEPALIVE) => (
                1000 * tcp(TCP_KEEPIDLE),
                1000 * tcp(TCP_KEEPINTVL),
                tcp(TCP_KEEPCNT),
            ),
            _ => return None,
        };
        if probes.count == 0 {
            return Some((probes.received_at + idle, Timeout::Probe));
        }
        let at = probes.sent_at + interval;
        let is_over = match self.user_timeout() {
            Some(limit) => at >= probes.received_at + limit,
            None => probes.count >= max_count,
        };
        match is_over {
            true => Some((at, Timeout::GiveUp { resets: true })),
            false => Some((at, Timeout::Probe)),
        }
    }
}

impl Network {
    /// Updates the timer of a socket whose state or options have changed.
    pub(crate) fn schedule(&mut self, id: SocketId) {
        let Some(socket) = self.sockets.get_mut(&id) else {
            return;
        };
        let due = socket.timeout().map(|(at, _)| at);
        let previous = std::mem::replace(&mut socket.timer, due);
        if previous != due {
            if let Some(at) = previous {
                self.timers.remove(&(at, id));
            }
            self.timers.extend(due.map(|at| (at, id)));
        }
    }

    pub(super) fn fire_timers(&mut self) {
        let now = self.now;
        while let Some(&(_, id)) = self.timers.first().filter(|(at, _)| *at <= now) {
            let socket = self.get(id);
            let timeout = socket.timeout().filter(|(at, _)| *at <= now);
            let connection = &mut socket.connection;
            match timeout.map(|(_, timeout)| timeout) {
                Some(Timeout::Retransmit) => {
                    connection.retry.iter_mut().for_each(|it| it.count += 1);
                    self.transmit_segment(id, 0);
                }
                Some(Timeout::Probe) => {
                    connection.probes.sent_at = now;
                    connection.probes.count += 1;
                    self.signal(id, Payload::Probe);
                }
                Some(Timeout::GiveUp { resets }) => {
                    if resets {
                        self.signal(id, Payload::Reset);
                    }
                    self.finish(id, State::Closed, Some(Errno::ETIMEDOUT));
                }
                Some(Timeout::Expire) => self.finish(id, State::Closed, None),
                None => {}
            }
            self.schedule(id);
            self.deliver_due();
        }
    }
}
