//! Assigns ports to sockets, and finds the socket that listens at an address.

use super::{
    Network, SocketId,
    address::{Binding, unspecified},
    socket::{Progress, Socket, State},
};
use libc::{IPPROTO_IPV6, IPV6_V6ONLY, SO_REUSEADDR, SO_REUSEPORT, SOL_SOCKET};
use std::{
    collections::VecDeque,
    net::{Ipv4Addr, SocketAddr, SocketAddrV4},
    ops::RangeInclusive,
};
use syscalls::Errno;

const EPHEMERAL_PORTS: RangeInclusive<u16> = 32_768..=60_999;
/// The default of `net.core.somaxconn`.
const MAX_BACKLOG: usize = 4096;

impl Socket {
    pub(super) fn is_v6_only(&self) -> bool {
        self.options.is_set(IPPROTO_IPV6, IPV6_V6ONLY)
    }

    pub fn is_bound(&self) -> bool {
        self.has_port && (self.requested.port() != 0 || !matches!(self.state, State::TimeWait))
    }

    fn binding(&self, address: SocketAddr) -> Binding {
        Binding {
            ip: address.ip(),
            is_v6_only: self.is_v6_only(),
        }
    }
}

impl Network {
    /// Creates a socket that listens with `SO_REUSEADDR`, for a server that the caller runs.
    ///
    /// # Errors
    /// Fails if another socket listens at the address.
    pub fn serve(&mut self, address: SocketAddrV4) -> Result<SocketId, Errno> {
        let id = self.socket(*address.ip(), false);
        self.get(id).options.enable(SOL_SOCKET, SO_REUSEADDR);
        let result = self
            .bind(id, address.into())
            .and_then(|()| self.listen(id, MAX_BACKLOG));
        result.inspect_err(|_| self.close(id)).map(|()| id)
    }

    /// Gives a socket its address. Port 0 stands for any free port.
    pub(crate) fn bind(&mut self, id: SocketId, address: SocketAddr) -> Result<(), Errno> {
        self.leave_time_wait(id);
        let (socket, ip) = (self.get(id), address.ip());
        let is_local = ip.is_unspecified() || ip.is_loopback() || ip == socket.host;
        let is_taken = socket.has_port || !socket.is_closed();
        // The two families check these conditions in a different order.
        if socket.is_v6 && (is_taken || socket.is_v6_only() && ip.is_ipv4()) {
            return Err(Errno::EINVAL);
        } else if !is_local {
            return Err(Errno::EADDRNOTAVAIL);
        } else if is_taken {
            return Err(Errno::EINVAL);
        }
        let result = self.occupy(id, address);
        let socket = self.get(id);
        if result.is_err() {
            socket.local.set_ip(unspecified(socket.is_v6).ip());
            return result;
        }
        socket.requested = address;
        if ip.is_ipv6() && !ip.is_unspecified() {
            socket.options.enable(IPPROTO_IPV6, IPV6_V6ONLY);
        }
        Ok(())
    }

    /// Frees a socket in `TIME_WAIT` for a new address. A copy occupies the old one until that state ends.
    fn leave_time_wait(&mut self, id: SocketId) {
        let socket = self.get(id);
        if matches!(socket.state, State::TimeWait) {
            let (mut copy, local) = (Socket::new(socket.host, socket.is_v6), socket.local);
            (copy.state, copy.is_orphan) = (State::TimeWait, true);
            (copy.options, copy.connection.probes) =
                (socket.options.clone(), socket.connection.probes);
            let copy = self.insert(copy);
            self.assign(copy, local);
            self.schedule(copy);
            self.finish(id, State::Closed, None);
        }
    }

    /// Lets a socket accept connections, of which one more than `backlog` can wait.
    pub(crate) fn listen(&mut self, id: SocketId, backlog: usize) -> Result<(), Errno> {
        let (socket, backlog) = (self.get(id), backlog.min(MAX_BACKLOG));
        match &mut socket.state {
            State::Listening { backlog: old, .. } => *old = backlog,
            State::Closed if socket.progress == Progress::Unconnected => {
                let port = socket.local.port() * u16::from(socket.has_port);
                let address = SocketAddr::new(socket.requested.ip(), port);
                self.occupy(id, address)?;
                let (socket, queue) = (self.get(id), VecDeque::new());
                socket.state = State::Listening { queue, backlog };
            }
            _ => return Err(Errno::EINVAL),
        }
        Ok(())
    }

    /// Makes `address` the socket's own, unless that conflicts with another socket.
    pub(super) fn occupy(&mut self, id: SocketId, mut address: SocketAddr) -> Result<(), Errno> {
        let host = self.get(id).host;
        if address.port() == 0 {
            let ports = self.rng.u16(EPHEMERAL_PORTS)..=*EPHEMERAL_PORTS.end();
            let mut ports = ports.chain(EPHEMERAL_PORTS);
            let free = ports.find(|port| self.users(host, *port).next().is_none());
            address.set_port(free.ok_or(Errno::EADDRINUSE)?);
        }
        let socket = &self.sockets[&id];
        let conflicts = |other: &Socket| {
            let both = |name| {
                [socket, other]
                    .iter()
                    .all(|it| it.options.is_set(SOL_SOCKET, name))
            };
            let is_shared = both(SO_REUSEPORT) || both(SO_REUSEADDR) && !other.is_listening();
            !is_shared && socket.binding(address).overlaps(other.binding(other.local))
        };
        if (self.users(host, address.port())).any(|(other, it)| other != id && conflicts(it)) {
            return Err(Errno::EADDRINUSE);
        }
        self.assign(id, address);
        Ok(())
    }

    pub(super) fn assign(&mut self, id: SocketId, address: SocketAddr) {
        let socket = self.get(id);
        (socket.local, socket.has_port) = (address, true);
        let host = socket.host;
        self.ports.insert((host, address.port(), id));
    }

    /// Frees a socket's port, unless its process has asked for that port and still has the socket.
    pub(super) fn release_port(&mut self, id: SocketId) {
        let socket = self.get(id);
        if socket.requested.port() == 0 || socket.is_orphan {
            socket.has_port = false;
            let key = (socket.host, socket.local.port(), id);
            self.ports.remove(&key);
        }
    }

    /// Returns the sockets that occupy a port.
    pub(super) fn users(
        &self,
        host: Ipv4Addr,
        port: u16,
    ) -> impl Iterator<Item = (SocketId, &Socket)> {
        let keys = (host, port, SocketId(0))..=(host, port, SocketId(u64::MAX));
        (self.ports.range(keys)).map(|(_, _, id)| (*id, &self.sockets[id]))
    }

    /// Prefers an exact address, and then IPv4. The client's port chooses among equal listeners.
    pub(super) fn listener(&self, host: Ipv4Addr, from: u16, to: SocketAddr) -> Option<SocketId> {
        let users = self.users(host, to.port());
        let listeners =
            users.filter(|(_, it)| it.is_listening() && it.binding(it.local).covers(to.ip()));
        let ranked = listeners.map(|(id, it)| ((it.local.ip().is_unspecified(), it.is_v6), id));
        let mut ranked = Vec::from_iter(ranked);
        let (best, _) = *ranked.iter().min()?;
        ranked.retain(|(rank, _)| *rank == best);
        Some(ranked[usize::from(from) % ranked.len()].1)
    }
}
