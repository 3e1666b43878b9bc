//! Creates, connects and configures sockets.

use super::{Context, ERESTARTSYS, Result, unsimulated};
use crate::{SocketId, descriptors::Object, process::Wait};
use libc::{AF_INET, AF_UNIX, SOCK_STREAM, SOL_SOCKET};
use std::net::{Ipv4Addr, SocketAddrV4};
use syscalls::Errno;

/// The bits of a socket's type that are not flags.
const TYPE_MASK: i32 = 0xf;
/// The length of the longest option.
const MAX_OPTION_BYTES: usize = 256;

impl Context<'_> {
    pub(super) fn socket(&mut self, domain: i32, kind: i32) -> Result {
        let object = match (domain, kind & TYPE_MASK) {
            (AF_INET, SOCK_STREAM) => {
                Object::Socket(self.machine.network.socket(self.process.host))
            }
            (AF_INET, _) => return Err(unsimulated("`socket` for UDP or raw IP")),
            // glibc looks for its cache of names in this way.
            (AF_UNIX, _) => Object::UnixSocket,
            // The simulated machines have only IPv4.
            _ => return Err(Errno::EAFNOSUPPORT.into()),
        };
        Ok(self.open_object(object, kind) as u64)
    }

    pub(super) fn socketpair(&mut self, kind: i32, output: u64) -> Result {
        match kind & TYPE_MASK {
            SOCK_STREAM => self.pair(kind, output),
            _ => Err(unsimulated("`socketpair` for datagrams")),
        }
    }

    fn socket_of(&self, descriptor: i32) -> Result<SocketId> {
        let file = self.process.descriptors.get(descriptor);
        match file.ok_or(Errno::ENOTSOCK)?.borrow().object {
            Object::Socket(id) => Ok(id),
            Object::UnixSocket => Err(unsimulated("`bind` or another for a named Unix socket")),
            _ => Err(Errno::ENOTSOCK.into()),
        }
    }

    fn load_address(&self, address: u64) -> Result<SocketAddrV4> {
        let [family @ .., high, low, a, b, c, d] = self.load::<8>(address)?;
        match i32::from(u16::from_ne_bytes(family)) {
            AF_INET => Ok(SocketAddrV4::new(
                Ipv4Addr::new(a, b, c, d),
                u16::from_be_bytes([high, low]),
            )),
            _ => Err(Errno::EAFNOSUPPORT.into()),
        }
    }

    fn store_address(&self, output: u64, length: u64, address: Option<SocketAddrV4>) -> Result {
        let address = address.unwrap_or(SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0));
        let (family, port) = ((AF_INET as u16).to_ne_bytes(), address.port().to_be_bytes());
        let bytes = [&family[..], &port, &address.ip().octets(), &[0; 8]].concat();
        self.store_sized(output, length, &bytes)
    }

    pub(super) fn bind(&mut self, descriptor: i32, address: u64) -> Result {
        let (id, address) = (self.socket_of(descriptor)?, self.load_address(address)?);
        self.machine.network.bind(id, address)?;
        Ok(0)
    }

    pub(super) fn listen(&mut self, descriptor: i32) -> Result {
        let id = self.socket_of(descriptor)?;
        self.machine.network.listen(id)?;
        Ok(0)
    }

    pub(super) fn accept(&mut self, fd: i32, output: u64, length: u64, flags: i32) -> Result {
        let (listener, file) = (self.socket_of(fd)?, self.file(fd)?);
        let accepted = self.machine.network.accept(listener);
        let id = self.wait_for(accepted, &file.borrow(), (0, libc::SO_RCVTIMEO))?;
        let descriptor = self.open_object(Object::Socket(id), flags);
        let remote = self.machine.network.get(id).remote;
        self.store_address(output, length, remote)?;
        Ok(descriptor as u64)
    }

    pub(super) fn connect(&mut self, descriptor: i32, address: u64) -> Result {
        let file = self.file(descriptor)?;
        if matches!(file.borrow().object, Object::UnixSocket) {
            return Err(Errno::ENOENT.into());
        }
        let (id, address) = (self.socket_of(descriptor)?, self.load_address(address)?);
        match self.machine.network.connect(id, address) {
            Err(Errno::EINPROGRESS | Errno::EALREADY) if !file.borrow().is_nonblocking => {
                self.wait(Wait::Io, None, ERESTARTSYS)
            }
            result => Ok(result.map(|()| 0)?),
        }
    }

    pub(super) fn shutdown(&mut self, descriptor: i32, how: i32) -> Result {
        let id = self.socket_of(descriptor)?;
        let (read, write) = (how != libc::SHUT_WR, how != libc::SHUT_RD);
        self.machine.network.shut_down(id, read, write)?;
        Ok(0)
    }

    pub(super) fn getsockname(&mut self, descriptor: i32, output: u64, length: u64) -> Result {
        let id = self.socket_of(descriptor)?;
        let local = self.machine.network.get(id).local;
        self.store_address(output, length, local)
    }

    pub(super) fn getpeername(&mut self, descriptor: i32, output: u64, length: u64) -> Result {
        let id = self.socket_of(descriptor)?;
        let socket = self.machine.network.get(id);
        let remote = socket.is_connected().then_some(socket.remote);
        self.store_address(output, length, remote.ok_or(Errno::ENOTCONN)?)
    }

    pub(super) fn setsockopt(
        &mut self,
        fd: i32,
        key: (i32, i32),
        value: u64,
        length: u64,
    ) -> Result {
        let id = self.socket_of(fd)?;
        let value = self.gather(&[(value, length & u64::from(u32::MAX))], MAX_OPTION_BYTES)?;
        self.machine.network.get(id).options.insert(key, value);
        Ok(0)
    }

    pub(super) fn getsockopt(
        &mut self,
        fd: i32,
        key: (i32, i32),
        output: u64,
        length: u64,
    ) -> Result {
        let id = self.socket_of(fd)?;
        let capacity = u32::from_ne_bytes(self.load(length)?) as usize;
        let socket = self.machine.network.get(id);
        let number = |value: i32| value.to_ne_bytes().to_vec();
        let value = match key {
            (SOL_SOCKET, libc::SO_ERROR) => number(socket.error.take().map_or(0, Errno::into_raw)),
            (SOL_SOCKET, libc::SO_TYPE) => number(SOCK_STREAM),
            key => (socket.options.get(&key).cloned())
                .unwrap_or_else(|| vec![0; capacity.min(MAX_OPTION_BYTES)]),
        };
        self.store_sized(output, length, &value)
    }
}
