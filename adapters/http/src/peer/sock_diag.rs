//! Asks Linux for the owner of one TCP socket, as described in sock_diag(7). Unlike reading the
//! socket tables, this costs the same however many sockets the machine has.

use rustix::net::{
    AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, netlink, recv, send, socket_with,
};
use std::net::{IpAddr, SocketAddr};

const SOCK_DIAG_BY_FAMILY: u16 = 20;
const NLM_F_REQUEST: u16 = 1;
const IPPROTO_TCP: u8 = 6;
const TCP_ESTABLISHED: u8 = 1;
/// The size of an `nlmsghdr` and an `inet_diag_req_v2`.
const REQUEST_BYTES: u32 = 72;
/// The offsets of `nlmsg_type`, `idiag_state` and `idiag_uid` in a response.
const TYPE_AT: usize = 4;
const STATE_AT: usize = 17;
const UID_AT: usize = 80;

/// Returns the owner of the established socket with these addresses. Returns `None` if there is no
/// such socket, and also if the kernel does not support the request.
pub(super) fn owner(local: SocketAddr, remote: SocketAddr) -> Option<u32> {
    let (family, protocol) = (AddressFamily::NETLINK, Some(netlink::SOCK_DIAG));
    let kernel = socket_with(family, SocketType::DGRAM, SocketFlags::CLOEXEC, protocol).ok()?;
    send(&kernel, &request(local, remote), SendFlags::empty()).ok()?;
    // The kernel has responded by the time that `send` returns.
    let mut response = [0; UID_AT + 4];
    let (length, _) = recv(&kernel, &mut response, RecvFlags::DONTWAIT).ok()?;
    let is_found = length == response.len()
        && response[TYPE_AT..].starts_with(&SOCK_DIAG_BY_FAMILY.to_ne_bytes())
        && response[STATE_AT] == TCP_ESTABLISHED;
    let uid = response.last_chunk().filter(|_| is_found)?;
    Some(u32::from_ne_bytes(*uid))
}

fn request(local: SocketAddr, remote: SocketAddr) -> Vec<u8> {
    let family = match local.ip().to_canonical() {
        IpAddr::V4(_) => AddressFamily::INET,
        IpAddr::V6(_) => AddressFamily::INET6,
    };
    let octets = |address: SocketAddr| match address.ip().to_canonical() {
        IpAddr::V4(ip) => (u128::from(ip.to_bits()) << 96).to_be_bytes(),
        IpAddr::V6(ip) => ip.octets(),
    };
    [
        &REQUEST_BYTES.to_ne_bytes()[..],
        &SOCK_DIAG_BY_FAMILY.to_ne_bytes(),
        &NLM_F_REQUEST.to_ne_bytes(),
        &[0; 8], // the sequence number and the sender
        &[family.as_raw() as u8, IPPROTO_TCP, 0, 0],
        &[0xff; 4], // any state
        &local.port().to_be_bytes(),
        &remote.port().to_be_bytes(),
        &octets(local),
        &octets(remote),
        &[0; 4],    // any interface
        &[0xff; 8], // no cookie
    ]
    .concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::{Shutdown, TcpListener, TcpStream};

    #[test]
    fn only_an_open_connection_has_an_owner() {
        for (listen, connect) in [
            ("127.0.0.1", "127.0.0.1"),
            ("::", "127.0.0.1"),
            ("::", "::1"),
        ] {
            // The machine may lack IPv6.
            let connected = TcpListener::bind((listen, 0)).and_then(|listener| {
                let client = TcpStream::connect((connect, listener.local_addr()?.port()))?;
                Ok((listener.accept()?, client, listener))
            });
            let ((server, peer), client, _listener) = match connected {
                Err(_) if listen == "::" => continue,
                connected => connected.unwrap(),
            };
            let (local, user) = (server.local_addr().unwrap(), rustix::process::geteuid());
            assert_eq!(owner(peer, local), Some(user.as_raw()), "{connect}");
            assert_eq!(owner(local, peer), Some(user.as_raw()), "{connect}");
            // The kernel answers this request with the listener.
            assert_eq!(owner(local, SocketAddr::new(peer.ip(), 1)), None);
            client.shutdown(Shutdown::Both).unwrap();
            assert_eq!(owner(peer, local), None);
        }
    }
}
