//! Reads and writes the addresses of sockets.

use super::{Context, Result, memory::Buffer};
use crate::{descriptors::Object, process::PID};
use libc::{AF_INET, AF_INET6, AF_NETLINK, AF_UNIX};
use std::net::{IpAddr, SocketAddr};
use syscalls::Errno;

/// The lengths of a `sockaddr_in`, and of a `sockaddr_in6` without its optional scope.
const V4_BYTES: u64 = 16;
const V6_BYTES: u64 = 24;

fn family(family: i32) -> [u8; 2] {
    (family as u16).to_ne_bytes()
}

/// Encodes a `sockaddr_nl`.
pub(super) fn netlink(port: u32) -> Vec<u8> {
    [
        &family(AF_NETLINK)[..],
        &[0; 2],
        &port.to_ne_bytes(),
        &[0; 4],
    ]
    .concat()
}

/// Encodes an address for a socket of this family.
pub(super) fn internet(address: SocketAddr, is_v6: bool) -> Vec<u8> {
    let port = address.port().to_be_bytes();
    let v6 = match address.ip() {
        IpAddr::V4(ip) if !is_v6 => {
            return [&family(AF_INET)[..], &port, &ip.octets(), &[0; 8]].concat();
        }
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    };
    [&family(AF_INET6)[..], &port, &[0; 4], &v6.octets(), &[0; 4]].concat()
}

impl Context<'_> {
    pub(super) fn load_family(&self, (address, _): Buffer) -> Result<i32> {
        Ok(u16::from_ne_bytes(self.load(address)?).into())
    }

    /// Reads an address for a socket of this family.
    pub(super) fn load_address(&self, buffer: Buffer, is_v6: bool) -> Result<SocketAddr> {
        let (address, length) = (buffer.0, buffer.1 & u64::from(u32::MAX));
        let (expected, needed) = if is_v6 {
            (AF_INET6, V6_BYTES)
        } else {
            (AF_INET, V4_BYTES)
        };
        if length < needed {
            return Err(Errno::EINVAL.into());
        } else if self.load_family(buffer)? != expected {
            return Err(Errno::EAFNOSUPPORT.into());
        }
        let ip = match is_v6 {
            true => IpAddr::from(self.load::<16>(address + 8)?).to_canonical(),
            false => IpAddr::from(self.load::<4>(address + 4)?),
        };
        Ok(SocketAddr::new(
            ip,
            u16::from_be_bytes(self.load(address + 2)?),
        ))
    }

    pub(super) fn getsockname(&mut self, descriptor: i32, output: u64, length: u64) -> Result {
        let address = match self.socket_file(descriptor)?.borrow().object {
            Object::Tcp(id) => {
                let socket = self.machine.network.get(id);
                internet(socket.local, socket.is_v6)
            }
            Object::Udp { is_v6, local } => internet(local, is_v6),
            Object::Netlink(_) => netlink(PID),
            _ => family(AF_UNIX).to_vec(),
        };
        self.store_sized(output, length, &address)
    }

    pub(super) fn getpeername(&mut self, descriptor: i32, output: u64, length: u64) -> Result {
        let address = match self.socket_file(descriptor)?.borrow().object {
            Object::Tcp(id) => {
                let socket = self.machine.network.get(id);
                let remote = socket.connection.remote.filter(|_| socket.is_connected());
                internet(remote.ok_or(Errno::ENOTCONN)?, socket.is_v6)
            }
            Object::Udp { .. } => return Err(super::sockets::udp("getpeername")),
            Object::Netlink(_) => netlink(0),
            Object::End(_) => family(AF_UNIX).to_vec(),
            _ => return Err(Errno::ENOTCONN.into()),
        };
        self.store_sized(output, length, &address)
    }
}
