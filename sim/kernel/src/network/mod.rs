//! TCP between simulated hosts. Every operation returns at once, with `EAGAIN` if it must wait.

mod packets;
mod socket;

use self::{
    packets::{Packet, Payload},
    socket::{Socket, State},
};
use crate::{Millis, descriptors::Readiness};
use fastrand::Rng;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    net::{Ipv4Addr, SocketAddrV4},
    ops::RangeInclusive,
};
use syscalls::Errno;

const EPHEMERAL_PORTS: RangeInclusive<u16> = 32_768..=60_999;

/// Identifies a socket until it is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SocketId(u64);

/// The sockets of all hosts, and the packets between them.
pub struct Network {
    now: Millis,
    rng: Rng,
    max_latency: Millis,
    hosts: BTreeSet<Ipv4Addr>,
    sockets: BTreeMap<SocketId, Socket>,
    /// The socket that is bound to each port of a host.
    ports: BTreeMap<(Ipv4Addr, u16), SocketId>,
    /// The packets by their time of arrival, and then in the order in which they were sent.
    in_flight: BTreeMap<(Millis, u64), Packet>,
    /// The packets that wait for a cut to heal.
    held: Vec<Packet>,
    /// The pairs of a sender and a receiver between which no packet passes.
    cuts: BTreeSet<(Ipv4Addr, Ipv4Addr)>,
    /// The time since which each socket's link has been cut.
    silent: BTreeMap<SocketId, Millis>,
    /// The hosts on which a socket may have become ready.
    changed: BTreeSet<Ipv4Addr>,
    /// Numbers the sockets and the packets.
    counter: u64,
}

impl Network {
    pub(crate) fn new(rng: Rng, max_latency: Millis) -> Self {
        Self {
            now: 0,
            rng,
            max_latency,
            hosts: BTreeSet::new(),
            sockets: BTreeMap::new(),
            ports: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            held: Vec::new(),
            cuts: BTreeSet::new(),
            silent: BTreeMap::new(),
            changed: BTreeSet::new(),
            counter: 0,
        }
    }

    /// Adds a host, which refuses connections until one of its sockets listens.
    pub fn add_host(&mut self, host: Ipv4Addr) {
        self.hosts.insert(host);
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

    /// Creates a socket.
    pub fn socket(&mut self, host: Ipv4Addr) -> SocketId {
        self.counter += 1;
        let id = SocketId(self.counter);
        self.sockets.insert(id, Socket::new(host));
        id
    }

    /// Creates two sockets that are connected to each other, and have no addresses.
    pub(crate) fn pair(&mut self, host: Ipv4Addr) -> [SocketId; 2] {
        let [first, second] = [(); 2].map(|()| self.socket(host));
        self.get(first).state = State::Connected(second);
        self.get(second).state = State::Connected(first);
        [first, second]
    }

    /// Gives a socket its address. Port 0 stands for any free port.
    ///
    /// # Errors
    /// Fails as `bind(2)` does.
    pub fn bind(&mut self, id: SocketId, mut address: SocketAddrV4) -> Result<(), Errno> {
        let (host, ip) = (self.get(id).host, *address.ip());
        if self.get(id).local.is_some() {
            return Err(Errno::EINVAL);
        } else if !ip.is_unspecified() && !ip.is_loopback() && ip != host {
            return Err(Errno::EADDRNOTAVAIL);
        }
        if address.port() == 0 {
            let ports = self.rng.u16(EPHEMERAL_PORTS)..=*EPHEMERAL_PORTS.end();
            let mut ports = ports.chain(EPHEMERAL_PORTS);
            let free = ports.find(|port| !self.ports.contains_key(&(host, *port)));
            address.set_port(free.ok_or(Errno::EADDRINUSE)?);
        } else if self.ports.contains_key(&(host, address.port())) {
            return Err(Errno::EADDRINUSE);
        }
        self.ports.insert((host, address.port()), id);
        self.get(id).local = Some(address);
        Ok(())
    }

    /// Lets a socket accept connections.
    ///
    /// # Errors
    /// Fails as `listen(2)` does.
    pub fn listen(&mut self, id: SocketId) -> Result<(), Errno> {
        self.bind_if_needed(id, Ipv4Addr::UNSPECIFIED)?;
        match &mut self.get(id).state {
            state @ State::New => *state = State::Listening(VecDeque::new()),
            State::Listening(_) => {}
            _ => return Err(Errno::EINVAL),
        }
        Ok(())
    }

    /// Returns the next connection.
    ///
    /// # Errors
    /// Fails as `accept(2)` does.
    pub fn accept(&mut self, id: SocketId) -> Result<SocketId, Errno> {
        match &mut self.get(id).state {
            State::Listening(queue) => queue.pop_front().ok_or(Errno::EAGAIN),
            _ => Err(Errno::EINVAL),
        }
    }

    /// Begins a connection. A later call returns its result.
    pub(crate) fn connect(&mut self, id: SocketId, mut to: SocketAddrV4) -> Result<(), Errno> {
        let socket = self.get(id);
        match socket.state {
            State::New => {}
            State::Connecting => return Err(Errno::EALREADY),
            State::Connected(_) => return Ok(()),
            State::Listening(_) => return Err(Errno::EISCONN),
            State::Broken => return Err(socket.error.take().unwrap_or(Errno::ECONNABORTED)),
        }
        if to.ip().is_unspecified() {
            to.set_ip(Ipv4Addr::LOCALHOST);
        }
        let host = socket.host;
        let (from, peer_host) = match to.ip().is_loopback() {
            true => (Ipv4Addr::LOCALHOST, host),
            false => (host, *to.ip()),
        };
        if !self.hosts.contains(&peer_host) {
            return Err(Errno::ENETUNREACH);
        }
        let from = SocketAddrV4::new(from, self.bind_if_needed(id, from)?.port());
        // Each connection has one latency, so its packets stay in order.
        let latency = self.rng.u64(1..=self.max_latency) * u64::from(peer_host != host);
        let socket = self.get(id);
        (socket.local, socket.remote) = (Some(from), Some(to));
        (socket.peer_host, socket.latency) = (peer_host, latency);
        socket.state = State::Connecting;
        self.send(id, Payload::Open { from, to });
        self.update_silence(id);
        Err(Errno::EINPROGRESS)
    }

    fn bind_if_needed(&mut self, id: SocketId, ip: Ipv4Addr) -> Result<SocketAddrV4, Errno> {
        if self.get(id).local.is_none() {
            self.bind(id, SocketAddrV4::new(ip, 0))?;
        }
        self.get(id).local.ok_or(Errno::EINVAL)
    }

    /// Returns up to `limit` bytes without consuming them, or none at the end of the stream.
    pub(crate) fn peek(&mut self, id: SocketId, limit: usize) -> Result<&[u8], Errno> {
        let socket = self.get(id);
        if socket.received.is_empty() && !socket.is_read_closed {
            return Err(socket
                .take_error(Errno::ECONNRESET)
                .unwrap_or(Errno::EAGAIN));
        }
        let received = socket.received.make_contiguous();
        Ok(&received[..limit.min(received.len())])
    }

    /// Returns up to `limit` bytes, or none at the end of the stream.
    ///
    /// # Errors
    /// Fails as `recv(2)` does.
    pub fn read(&mut self, id: SocketId, limit: usize) -> Result<Vec<u8>, Errno> {
        let bytes = self.peek(id, limit)?.to_vec();
        let socket = self.get(id);
        socket.received.drain(..bytes.len());
        if let State::Connected(peer) = socket.state
            && let Some(writer) = self.sockets.get_mut(&peer)
        {
            let was_full = writer.space() == 0;
            writer.unread -= bytes.len();
            if was_full {
                self.notify(peer);
            }
        }
        Ok(bytes)
    }

    /// Returns how many bytes a write would accept, which is at least one.
    pub(crate) fn space(&mut self, id: SocketId) -> Result<usize, Errno> {
        let socket = self.get(id);
        match socket.take_error(Errno::EPIPE) {
            Some(error) => Err(error),
            None if socket.is_write_closed => Err(Errno::EPIPE),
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
        let (now, is_silent) = (self.now, self.silent.contains_key(&id));
        let socket = self.get(id);
        socket.unread += length;
        socket.unacknowledged_since = socket.unacknowledged_since.or(is_silent.then_some(now));
        self.send(id, Payload::Data(bytes[..length].to_vec()));
        Ok(length)
    }

    /// Ends one or both directions of a connection.
    pub(crate) fn shut_down(&mut self, id: SocketId, read: bool, write: bool) -> Result<(), Errno> {
        let socket = self.get(id);
        if !matches!(socket.state, State::Connected(_)) {
            return Err(Errno::ENOTCONN);
        }
        socket.is_read_closed |= read;
        if write && !std::mem::replace(&mut socket.is_write_closed, true) {
            self.send(id, Payload::End);
        }
        self.notify(id);
        Ok(())
    }

    /// Closes a socket. Its peer is reset if data remains unread.
    pub fn close(&mut self, id: SocketId) {
        let socket = self.get(id);
        match &mut socket.state {
            State::Listening(queue) => {
                for connection in std::mem::take(queue) {
                    self.send(connection, Payload::Reset);
                    self.remove(connection);
                }
            }
            State::Connected(_) if socket.received.is_empty() => self.send(id, Payload::End),
            _ => self.send(id, Payload::Reset),
        }
        self.remove(id);
    }

    fn remove(&mut self, id: SocketId) {
        self.silent.remove(&id);
        let socket = self.sockets.remove(&id);
        let port = socket.and_then(|it| Some((it.host, it.local?.port())));
        if let Some(port) = port.filter(|port| self.ports.get(port) == Some(&id)) {
            self.ports.remove(&port);
        }
    }

    pub(crate) fn readiness(&self, id: SocketId) -> Readiness {
        self.sockets[&id].readiness()
    }

    pub(crate) fn get(&mut self, id: SocketId) -> &mut Socket {
        self.sockets.get_mut(&id).expect("the socket is open")
    }

    /// Wakes whatever waits for a socket.
    fn notify(&mut self, id: SocketId) {
        let socket = self.get(id);
        socket.changes += 1;
        let host = socket.host;
        self.changed.insert(host);
    }
}
