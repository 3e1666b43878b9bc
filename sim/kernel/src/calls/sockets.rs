//! Creates, connects and configures sockets.

use super::{Context, Result, Stop, addresses::internet, memory::Buffer, unsimulated};
use crate::{
    Network, SocketId,
    descriptors::{End, File, Netlink, Object},
    network::{
        Key, Options,
        address::{route, unspecified},
    },
};
use libc::{
    AF_INET, AF_INET6, AF_NETLINK, AF_UNIX, IPPROTO_TCP, IPPROTO_UDP, SOCK_DGRAM, SOCK_STREAM,
    SOL_SOCKET,
};
use std::net::SocketAddr;
use syscalls::Errno;

/// The bits of a socket's type that are not flags.
const TYPE_MASK: i32 = 0xf;
/// The length of the longest option.
const MAX_OPTION_BYTES: usize = 256;
/// The port of every UDP socket that has one.
const UDP_PORT: u16 = 32_768;

/// Fails the run for a call that would need UDP's datagrams.
pub(super) fn udp(call: &str) -> Stop {
    unsimulated(&format!("`socket` for UDP, and then `{call}`"))
}

fn unknown_option(call: &str, (level, name): Key) -> Stop {
    unsimulated(&format!("`{call}` for option {name} of level {level}"))
}

impl Context<'_> {
    pub(super) fn socket(&mut self, domain: i32, flags: i32, protocol: i32) -> Result {
        let is_v6 = domain == AF_INET6;
        let object = match (domain, flags & TYPE_MASK, protocol) {
            (AF_INET | AF_INET6, SOCK_STREAM, 0 | IPPROTO_TCP) => {
                Object::Tcp(self.machine.network.socket(self.process.host, is_v6))
            }
            // Linux answers so if it was built without Multipath TCP, which Go tries first.
            (AF_INET | AF_INET6, SOCK_STREAM, _) => return Err(Errno::EPROTONOSUPPORT.into()),
            (AF_INET | AF_INET6, SOCK_DGRAM, 0 | IPPROTO_UDP) => Object::Udp {
                is_v6,
                local: unspecified(is_v6),
            },
            (AF_NETLINK, _, libc::NETLINK_ROUTE) => Object::Netlink(Netlink::default()),
            // glibc looks for its cache of names in this way.
            (AF_UNIX, ..) => Object::UnixSocket,
            (_, kind, _) => {
                let call =
                    format!("`socket` for family {domain}, type {kind} and protocol {protocol}");
                return Err(unsimulated(&call));
            }
        };
        self.open_object(object, flags)
    }

    pub(super) fn socketpair(&mut self, domain: i32, flags: i32, output: u64) -> Result {
        match (domain, flags & TYPE_MASK) {
            (AF_UNIX, SOCK_STREAM) => self.open_pair(End::pair(true), flags, output),
            (AF_UNIX, _) => Err(unsimulated("`socketpair` for datagrams")),
            _ => Err(Errno::EOPNOTSUPP.into()),
        }
    }

    /// Leaves the call to Linux, which refuses it, unless the descriptor is a socket.
    pub(super) fn socket_file(&self, descriptor: i32) -> Result<File> {
        let file = self.simulated(descriptor);
        (file.filter(|it| it.borrow().object.is_socket())).ok_or(Stop::Continue)
    }

    fn tcp_socket(&self, descriptor: i32, call: &str) -> Result<SocketId> {
        match self.socket_file(descriptor)?.borrow().object {
            Object::Tcp(id) => Ok(id),
            Object::Udp { .. } => Err(udp(call)),
            Object::Netlink(_) => Err(unsimulated(&format!("`{call}` for a netlink socket"))),
            _ => Err(unsimulated(&format!("`{call}` for a named Unix socket"))),
        }
    }

    pub(super) fn bind(&mut self, descriptor: i32, address: Buffer) -> Result {
        match &mut self.socket_file(descriptor)?.borrow_mut().object {
            // The addresses of a simulated host never change, so a subscription gets no message.
            Object::Netlink(_) => return Ok(0),
            Object::Udp { is_v6, local } if self.load_address(address, *is_v6)? == *local => {
                local.set_port(UDP_PORT);
                return Ok(0);
            }
            _ => {}
        }
        let id = self.tcp_socket(descriptor, "bind")?;
        let is_v6 = self.machine.network.get(id).is_v6;
        let address = self.load_address(address, is_v6)?;
        self.machine.network.bind(id, address)?;
        Ok(0)
    }

    pub(super) fn listen(&mut self, descriptor: i32, backlog: u32) -> Result {
        let id = self.tcp_socket(descriptor, "listen")?;
        self.machine.network.listen(id, backlog as usize)?;
        Ok(0)
    }

    pub(super) fn accept(&mut self, fd: i32, output: u64, length: u64, flags: i32) -> Result {
        let (listener, file) = (self.tcp_socket(fd, "accept")?, self.file(fd)?);
        let accepted = self.machine.network.accept(listener);
        let id =
            accepted.map_err(|it| self.wait_for(it.into(), (fd, &file), (0, libc::SO_RCVTIMEO)))?;
        let socket = self.machine.network.get(id);
        let remote = socket
            .connection
            .remote
            .map(|it| internet(it, socket.is_v6));
        let descriptor = self.open_object(Object::Tcp(id), flags)?;
        self.store_sized(output, length, &remote.unwrap_or_default())?;
        Ok(descriptor)
    }

    pub(super) fn connect(&mut self, descriptor: i32, address: Buffer) -> Result {
        let (file, family) = (self.socket_file(descriptor)?, self.load_family(address)?);
        match &mut file.borrow_mut().object {
            Object::UnixSocket => return Err(Errno::ENOENT.into()),
            Object::End(_) => return Err(Errno::EISCONN.into()),
            // Programs learn their own address in this way, and so does `getaddrinfo`.
            Object::Udp { is_v6, local } => {
                *local = unspecified(*is_v6);
                if family != libc::AF_UNSPEC {
                    let to = self.load_address(address, *is_v6 && family != AF_INET)?;
                    *local = SocketAddr::new(route(self.process.host, to.ip())?.0, UDP_PORT);
                }
                return Ok(0);
            }
            _ if family == libc::AF_UNSPEC => return Err(unsimulated("`connect` with AF_UNSPEC")),
            _ => {}
        }
        let id = self.tcp_socket(descriptor, "connect")?;
        let is_v6 = self.machine.network.get(id).is_v6;
        let address = self.load_address(address, is_v6)?;
        let error = match self.machine.network.connect(id, address) {
            Ok(()) => return Ok(0),
            Err(Network::SELF_CONNECTION) => {
                return Err(unsimulated("`connect` for a socket to itself"));
            }
            Err(Errno::EALREADY) if self.thread().held.is_some() => Errno::EINPROGRESS,
            Err(error @ (Errno::EINPROGRESS | Errno::EALREADY)) => error,
            Err(error) => return Err(error.into()),
        };
        match self.wait_for(
            Errno::EAGAIN.into(),
            (descriptor, &file),
            (0, libc::SO_SNDTIMEO),
        ) {
            Stop::Error(Errno::EAGAIN) => Err(error.into()),
            stop => Err(stop),
        }
    }

    pub(super) fn shutdown(&mut self, descriptor: i32, how: i32) -> Result {
        let file = self.socket_file(descriptor)?;
        let (read, write) = (how != libc::SHUT_WR, how != libc::SHUT_RD);
        if !(libc::SHUT_RD..=libc::SHUT_RDWR).contains(&how) {
            return Err(Errno::EINVAL.into());
        } else if let Object::End(end) = &file.borrow().object {
            end.shut_down(read, write);
            self.process.wake_io();
        } else {
            let id = self.tcp_socket(descriptor, "shutdown")?;
            self.machine.network.shut_down(id, read, write)?;
        }
        Ok(0)
    }

    pub(super) fn with_options<T>(
        &mut self,
        file: &File,
        visit: impl FnOnce(&mut Options) -> T,
    ) -> T {
        let mut file = file.borrow_mut();
        match file.object {
            Object::Tcp(id) => visit(&mut self.machine.network.get(id).options),
            _ => visit(&mut file.options),
        }
    }

    /// Returns a socket's family, type and protocol.
    fn kind_of(&mut self, file: &File) -> [i32; 3] {
        let family = |is_v6| if is_v6 { AF_INET6 } else { AF_INET };
        match file.borrow().object {
            Object::Tcp(id) => [
                family(self.machine.network.get(id).is_v6),
                SOCK_STREAM,
                IPPROTO_TCP,
            ],
            Object::Udp { is_v6, .. } => [family(is_v6), SOCK_DGRAM, IPPROTO_UDP],
            Object::Netlink(_) => [AF_NETLINK, libc::SOCK_RAW, libc::NETLINK_ROUTE],
            _ => [AF_UNIX, SOCK_STREAM, 0],
        }
    }

    pub(super) fn setsockopt(
        &mut self,
        descriptor: i32,
        key: Key,
        (value, length): Buffer,
    ) -> Result {
        let file = self.socket_file(descriptor)?;
        let tcp = self.tcp_socket(descriptor, "setsockopt").ok();
        let is_bound = tcp.is_some_and(|id| self.machine.network.get(id).is_bound());
        match (self.kind_of(&file), key) {
            ([AF_UNIX, ..], (level, _)) if level != SOL_SOCKET => {
                return Err(Errno::EOPNOTSUPP.into());
            }
            ([AF_INET, ..], (libc::IPPROTO_IPV6, _)) => return Err(Errno::ENOPROTOOPT.into()),
            (_, (libc::IPPROTO_IPV6, libc::IPV6_V6ONLY)) if is_bound => {
                return Err(Errno::EINVAL.into());
            }
            _ => {}
        }
        let value = self.gather(&[(value, length & u64::from(u32::MAX))], MAX_OPTION_BYTES)?;
        let result = self.with_options(&file, |options| options.set(key, &value));
        result.ok_or_else(|| unknown_option("setsockopt", key))??;
        tcp.into_iter()
            .for_each(|id| self.machine.network.schedule(id));
        Ok(0)
    }

    pub(super) fn getsockopt(
        &mut self,
        descriptor: i32,
        key: Key,
        output: u64,
        length: u64,
    ) -> Result {
        let file = self.socket_file(descriptor)?;
        let tcp = self.tcp_socket(descriptor, "getsockopt").ok();
        let [family, kind, protocol] = self.kind_of(&file);
        let socket = tcp.map(|id| self.machine.network.get(id));
        let number = match (family, key) {
            (_, (SOL_SOCKET, libc::SO_ERROR)) => {
                let error = match &file.borrow().object {
                    Object::End(end) => end.take_error(),
                    _ => socket.and_then(|it| it.error.take()),
                };
                Some(error.map_or(0, Errno::into_raw))
            }
            (_, (SOL_SOCKET, libc::SO_DOMAIN)) => Some(family),
            (_, (SOL_SOCKET, libc::SO_TYPE)) => Some(kind),
            (_, (SOL_SOCKET, libc::SO_PROTOCOL)) => Some(protocol),
            (_, (SOL_SOCKET, libc::SO_ACCEPTCONN)) => {
                Some(socket.is_some_and(|it| it.is_listening()).into())
            }
            (_, (SOL_SOCKET, _)) => None,
            (AF_UNIX, _) | (AF_INET, (libc::IPPROTO_IPV6, _)) => {
                return Err(Errno::EOPNOTSUPP.into());
            }
            _ => None,
        };
        let value = number.map(|it| it.to_ne_bytes().to_vec());
        let value = value.or_else(|| self.with_options(&file, |options| options.get(key)));
        let mut value = value.ok_or_else(|| unknown_option("getsockopt", key))?;
        value.truncate(u32::from_ne_bytes(self.load(length)?) as usize);
        self.store_sized(output, length, &value)
    }
}
