//! TCP between simulated hosts. Every operation returns at once, with `EAGAIN` if it must wait.

pub(crate) mod address;
mod faults;
mod options;
mod packets;
mod ports;
mod socket;
mod timers;

pub(crate) use options::{Key, Options};

use self::{
    packets::{Packet, Payload},
    socket::{Connection, Progress, Socket, State},
    timers::Probes,
};
use crate::{
    Millis,
    descriptors::{Edges, Readiness},
};
use fastrand::Rng;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, Ipv4Addr, SocketAddr},
};
use syscalls::Errno;

/// Identifies a socket until it is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SocketId(u64);

/// The sockets of all hosts, and the packets between them.
pub struct Network {
    now: Millis,
    rng: Rng,
    max_latency: Millis,
    hosts: BTreeSet<Ipv4Addr>,
    powered_off: BTreeSet<Ipv4Addr>,
    sockets: BTreeMap<SocketId, Socket>,
    /// The sockets that occupy each port of a host.
    ports: BTreeSet<(Ipv4Addr, u16, SocketId)>,
    /// The packets by their time of arrival, and then in the order in which they were sent.
    in_flight: BTreeMap<(Millis, u64), Packet>,
    timers: BTreeSet<(Millis, SocketId)>,
    /// The pairs of a sender and a receiver between which no packet passes.
    cuts: BTreeSet<(Ipv4Addr, Ipv4Addr)>,
    /// The hosts on which a socket may have become ready.
    changed: BTreeSet<Ipv4Addr>,
    /// Numbers the sockets and the packets.
    counter: u64,
}

impl Network {
    /// The result of connecting a socket to itself, which Linux allows and the simulation does not.
    pub(crate) const SELF_CONNECTION: Errno = Errno::EOPNOTSUPP;

    pub(crate) fn new(rng: Rng, max_latency: Millis) -> Self {
        Self {
            now: 0,
            rng,
            max_latency,
            hosts: BTreeSet::new(),
            powered_off: BTreeSet::new(),
            sockets: BTreeMap::new(),
            ports: BTreeSet::new(),
            in_flight: BTreeMap::new(),
            timers: BTreeSet::new(),
            cuts: BTreeSet::new(),
            changed: BTreeSet::new(),
            counter: 0,
        }
    }

    /// Adds a host, which refuses connections until one of its sockets listens.
    pub fn add_host(&mut self, host: Ipv4Addr) {
        self.hosts.insert(host);
        self.powered_off.remove(&host);
    }

    /// Returns all hosts that were added.
    pub fn hosts(&self) -> impl Iterator<Item = Ipv4Addr> + Clone {
        self.hosts.iter().copied()
    }

    /// Returns whether a socket of this host may have become ready since the last call.
    pub fn take_change(&mut self, host: Ipv4Addr) -> bool {
        self.changed.remove(&host)
    }

    pub(crate) fn has_change(&self, host: Ipv4Addr) -> bool {
        self.changed.contains(&host)
    }

    pub(crate) fn next_due(&self) -> Option<Millis> {
        let arrival = self.in_flight.first_key_value().map(|((at, _), _)| *at);
        let timer = self.timers.first().map(|(at, _)| *at);
        arrival.into_iter().chain(timer).min()
    }

    pub(crate) fn advance(&mut self, now: Millis) {
        self.now = now;
        self.deliver_due();
        self.fire_timers();
    }

    /// Creates a socket for IPv4, or for both IPv4 and IPv6.
    pub(crate) fn socket(&mut self, host: Ipv4Addr, is_v6: bool) -> SocketId {
        self.insert(Socket::new(host, is_v6))
    }

    fn insert(&mut self, socket: Socket) -> SocketId {
        self.counter += 1;
        self.sockets.insert(SocketId(self.counter), socket);
        SocketId(self.counter)
    }

    /// Returns the next connection.
    ///
    /// # Errors
    /// Fails as `accept(2)` does.
    pub fn accept(&mut self, id: SocketId) -> Result<SocketId, Errno> {
        match &mut self.get(id).state {
            State::Listening { queue, .. } => queue.pop_front().ok_or(Errno::EAGAIN),
            _ => Err(Errno::EINVAL),
        }
    }

    /// Begins a connection. A later call returns its result.
    pub(crate) fn connect(&mut self, id: SocketId, to: SocketAddr) -> Result<(), Errno> {
        let socket = self.get(id);
        match (socket.progress, &socket.state) {
            (Progress::Unconnected, State::Closed) => self.open_connection(id, to),
            (Progress::Unconnected | Progress::Reported, _) => Err(Errno::EISCONN),
            (Progress::Abandoned, _) => Err(Errno::EINVAL),
            (Progress::Pending, State::Connecting) => Err(Errno::EALREADY),
            (Progress::Pending, State::Connected) => {
                socket.progress = Progress::Reported;
                Ok(())
            }
            (Progress::Pending, _) => {
                let error = socket.error.take().unwrap_or(Errno::ECONNABORTED);
                self.disconnect(id);
                self.notify(id, Edges::ALL);
                Err(error)
            }
        }
    }

    fn open_connection(&mut self, id: SocketId, mut to: SocketAddr) -> Result<(), Errno> {
        let socket = &self.sockets[&id];
        let (host, bound) = (socket.host, socket.requested.ip());
        let (source, destination) = address::route(host, to.ip())?;
        to.set_ip(destination);
        let peer_host = match destination {
            IpAddr::V4(ip) if !ip.is_loopback() => ip,
            _ => host,
        };
        let source = if bound.is_unspecified() {
            source
        } else {
            bound
        };
        if !self.hosts.contains(&peer_host) || to.is_ipv4() && socket.is_v6_only() {
            return Err(Errno::ENETUNREACH);
        } else if source.is_ipv4() != to.is_ipv4() {
            return Err(Errno::EAFNOSUPPORT);
        } else if source.is_loopback() && peer_host != host {
            return Err(Errno::EINVAL);
        }
        if !socket.has_port {
            self.occupy(id, SocketAddr::new(source, 0))?;
        }
        let from = SocketAddr::new(source, self.get(id).local.port());
        let is_same =
            |it: &Socket| !it.is_closed() && it.local == from && it.connection.remote == Some(to);
        if self.users(host, from.port()).any(|(_, it)| is_same(it)) {
            return Err(Errno::EADDRNOTAVAIL);
        } else if from == to {
            return Err(Self::SELF_CONNECTION);
        }
        // Each connection has one latency, so its packets stay in order.
        let latency = self.rng.u64(1..=self.max_latency) * u64::from(peer_host != host);
        let socket = self.get(id);
        (socket.state, socket.progress) = (State::Connecting, Progress::Pending);
        (socket.local, socket.error) = (from, None);
        let connection = &mut socket.connection;
        (connection.remote, connection.peer_host) = (Some(to), Some(peer_host));
        connection.latency = latency;
        self.send(id, Payload::Open { from, to });
        self.deliver_due();
        Err(Errno::EINPROGRESS)
    }

    /// Returns a socket to its state before `listen` or `connect`, and resets its peers.
    fn disconnect(&mut self, id: SocketId) {
        self.signal(id, Payload::Reset);
        let socket = self.get(id);
        let state = std::mem::replace(&mut socket.state, State::Closed);
        (socket.progress, socket.connection) = (Progress::Unconnected, Connection::default());
        socket.local.set_ip(socket.requested.ip());
        self.release_port(id);
        self.schedule(id);
        if let State::Listening { queue, .. } = state {
            for connection in queue {
                self.signal(connection, Payload::Reset);
                self.remove(connection);
            }
        }
    }

    /// Returns up to `limit` bytes without consuming them, or none at the end of the stream.
    pub(crate) fn peek(&mut self, id: SocketId, limit: usize) -> Result<&[u8], Errno> {
        let socket = self.get(id);
        let (is_listening, is_closed) = (socket.is_listening(), socket.is_closed());
        let connection = &mut socket.connection;
        if is_listening {
            return Err(Errno::ENOTCONN);
        } else if connection.received.is_empty() && !connection.has_received_end {
            // An error is reported once. After it, the stream appears to have ended.
            match socket.error.take() {
                Some(error) => return Err(error),
                None if connection.is_read_closed => {}
                None if is_closed => return Err(Errno::ENOTCONN),
                None => return Err(Errno::EAGAIN),
            }
        }
        let received = connection.received.make_contiguous();
        Ok(&received[..limit.min(received.len())])
    }

    /// Returns up to `limit` bytes, or none at the end of the stream.
    ///
    /// # Errors
    /// Fails as `recv(2)` does.
    pub fn read(&mut self, id: SocketId, limit: usize) -> Result<Vec<u8>, Errno> {
        let bytes = self.peek(id, limit)?.to_vec();
        let connection = &mut self.get(id).connection;
        connection.received.drain(..bytes.len());
        if let Some(peer) = connection.peer.filter(|_| !bytes.is_empty())
            && let Some(writer) = self.endpoint(peer, id)
        {
            let was_full = writer.space() == 0;
            writer.connection.unread -= bytes.len();
            if was_full {
                self.notify(peer, Edges::OUTPUT);
                self.schedule(peer);
            }
        }
        Ok(bytes)
    }

    /// Returns how many bytes a write would accept, which is at least one.
    pub(crate) fn space(&mut self, id: SocketId) -> Result<usize, Errno> {
        let socket = self.get(id);
        let is_open = matches!(socket.state, State::Connecting | State::Connected);
        match socket.error.take() {
            Some(error) => Err(error),
            None if !is_open || socket.connection.is_write_closed => Err(Errno::EPIPE),
            None if socket.space() == 0 => Err(Errno::EAGAIN),
            None => Ok(socket.space()),
        }
    }

    /// Sends a part of `bytes`, and returns its length.
    ///
    /// # Errors
    /// Fails as `send(2)` does.
    pub fn write(&mut self, id: SocketId, bytes: &[u8]) -> Result<usize, Errno> {
        let length = self.space(id)?.min(bytes.len());
        if length > 0 {
            self.get(id).connection.unread += length;
            self.send(id, Payload::Data(bytes[..length].into()));
            self.deliver_due();
        }
        Ok(length)
    }

    /// Ends one or both directions of a connection, or stops listening or connecting.
    pub(crate) fn shut_down(&mut self, id: SocketId, read: bool, write: bool) -> Result<(), Errno> {
        let socket = self.get(id);
        let is_closed = socket.is_closed();
        if socket.progress == Progress::Pending {
            socket.progress = if is_closed {
                Progress::Abandoned
            } else {
                Progress::Reported
            };
        }
        match socket.state {
            State::Listening { .. } if !read => return Ok(()),
            State::Listening { .. } => self.disconnect(id),
            State::Connecting => {
                socket.error = Some(Errno::ECONNRESET);
                self.disconnect(id);
            }
            _ => {
                socket.connection.is_read_closed |= read;
                if write {
                    self.end_stream(id);
                }
            }
        }
        self.notify(id, Edges::ALL);
        self.deliver_due();
        if is_closed {
            Err(Errno::ENOTCONN)
        } else {
            Ok(())
        }
    }

    fn end_stream(&mut self, id: SocketId) {
        let socket = self.get(id);
        let (is_connected, connection) = (socket.is_connected(), &mut socket.connection);
        connection.is_write_closed = true;
        if is_connected && !std::mem::replace(&mut connection.has_sent_end, true) {
            connection.has_ended_first = !connection.has_received_end;
            self.send(id, Payload::End);
        }
    }

    /// Closes a socket. Its peer is reset if data remains unread, or if the linger time is 0.
    pub fn close(&mut self, id: SocketId) {
        let now = self.now;
        // A host that has lost its power has forgotten its sockets.
        let Some(socket) = self.sockets.get_mut(&id) else {
            return;
        };
        socket.is_orphan = true;
        let is_orderly = socket.connection.received.is_empty() && !socket.options.resets_on_close();
        match socket.state {
            State::TimeWait => {}
            State::Connected if is_orderly => {
                socket.connection.is_read_closed = true;
                socket.connection.probes = Probes::new(now);
                self.end_stream(id);
                self.schedule(id);
            }
            _ => {
                self.disconnect(id);
                self.remove(id);
            }
        }
        self.deliver_due();
    }

    fn remove(&mut self, id: SocketId) {
        if let Some(socket) = self.sockets.remove(&id) {
            self.ports.remove(&(socket.host, socket.local.port(), id));
            if let Some(at) = socket.timer {
                self.timers.remove(&(at, id));
            }
        }
    }

    pub(crate) fn readiness(&self, id: SocketId) -> Readiness {
        self.sockets[&id].readiness()
    }

    pub(crate) fn get(&mut self, id: SocketId) -> &mut Socket {
        self.sockets.get_mut(&id).expect("the socket is open")
    }

    /// Wakes whatever waits for a socket.
    fn notify(&mut self, id: SocketId, edges: Edges) {
        let socket = self.get(id);
        socket.edges += edges;
        if !socket.is_orphan {
            let host = socket.host;
            self.changed.insert(host);
        }
    }
}
