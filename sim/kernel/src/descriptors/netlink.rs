//! A routing socket, through which a process learns its interfaces and their addresses.

use super::Edges;
use crate::{network::address::route, process::PID};
use libc::{AF_INET, AF_INET6, IFF_BROADCAST, IFF_LOOPBACK, IFF_MULTICAST};
use std::{
    collections::VecDeque,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
};

const HEADER_BYTES: usize = 16;
const ROUTE_BYTES: usize = 12;
const LOOPBACK: u32 = 1;
const ETHERNET: u32 = 2;

#[derive(Default)]
pub struct Netlink {
    datagrams: VecDeque<Vec<u8>>,
    pub(super) edges: Edges,
}

impl Netlink {
    pub fn peek(&self) -> Option<&Vec<u8>> {
        self.datagrams.front()
    }

    pub fn take(&mut self) -> Option<Vec<u8>> {
        self.datagrams.pop_front()
    }

    /// Queues the response to a request. Returns `None` if the request is not simulated.
    pub fn request(&mut self, host: Ipv4Addr, request: &[u8]) -> Option<()> {
        let (header, body) = request.split_first_chunk::<HEADER_BYTES>()?;
        let [kind, flags] = [4, 6].map(|at| u16::from_ne_bytes([header[at], header[at + 1]]));
        let is_dump = i32::from(flags) & libc::NLM_F_DUMP != 0;
        let (kind, bodies) = match (kind, is_dump) {
            (libc::RTM_GETLINK, true) => (libc::RTM_NEWLINK, links(host)),
            (libc::RTM_GETADDR, true) => (libc::RTM_NEWADDR, addresses(host, *body.first()?)),
            (libc::RTM_GETROUTE, false) => (libc::RTM_NEWROUTE, vec![route_to(host, body)?]),
            _ => return None,
        };
        let message = |kind: u16, body: &[u8]| {
            let length = ((HEADER_BYTES + body.len()) as u32).to_ne_bytes();
            let flags = (libc::NLM_F_MULTI as u16 * u16::from(is_dump)).to_ne_bytes();
            let (sequence, port) = (&header[8..12], PID.to_ne_bytes());
            [
                &length[..],
                &kind.to_ne_bytes(),
                &flags,
                sequence,
                &port,
                body,
            ]
            .concat()
        };
        (self.datagrams).push_back(bodies.iter().flat_map(|it| message(kind, it)).collect());
        if is_dump {
            (self.datagrams).push_back(message(libc::NLMSG_DONE as u16, &[0; 4]));
        }
        self.edges += Edges::INPUT;
        Some(())
    }
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = (4 + value.len() as u16).to_ne_bytes();
    let mut bytes = [&length, &kind.to_ne_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

fn name_of(index: u32) -> &'static [u8] {
    if index == LOOPBACK {
        b"lo\0"
    } else {
        b"eth0\0"
    }
}

fn links(host: Ipv4Addr) -> Vec<Vec<u8>> {
    let [a, b, c, d] = host.octets();
    let links = [
        (
            LOOPBACK,
            libc::ARPHRD_LOOPBACK,
            IFF_LOOPBACK,
            65_536_u32,
            [0; 6],
        ),
        (
            ETHERNET,
            libc::ARPHRD_ETHER,
            IFF_BROADCAST | IFF_MULTICAST,
            1500,
            [2, 0, a, b, c, d],
        ),
    ];
    let is_up = libc::IFF_UP | libc::IFF_RUNNING | libc::IFF_LOWER_UP;
    Vec::from(links.map(|(index, kind, flags, mtu, hardware)| {
        let header = [u32::from(kind) << 16, index, (flags | is_up) as u32, 0];
        [
            header.map(u32::to_ne_bytes).concat(),
            attribute(libc::IFLA_IFNAME, name_of(index)),
            attribute(libc::IFLA_MTU, &mtu.to_ne_bytes()),
            attribute(libc::IFLA_ADDRESS, &hardware),
        ]
        .concat()
    }))
}

/// Describes the addresses of one family, or of all with `AF_UNSPEC`.
fn addresses(host: Ipv4Addr, wanted: u8) -> Vec<Vec<u8>> {
    let all = [
        (AF_INET, LOOPBACK, &Ipv4Addr::LOCALHOST.octets()[..], 8),
        (AF_INET, ETHERNET, &host.octets(), 32),
        (AF_INET6, LOOPBACK, &Ipv6Addr::LOCALHOST.octets(), 128),
    ];
    let all = all
        .iter()
        .filter(|(family, ..)| wanted == 0 || *family == wanted.into());
    Vec::from_iter(all.map(|&(family, index, ip, prefix)| {
        let scope = libc::RT_SCOPE_HOST * u8::from(index == LOOPBACK);
        let mut bytes = vec![family as u8, prefix, libc::IFA_F_PERMANENT as u8, scope];
        bytes.extend(index.to_ne_bytes());
        bytes.extend(attribute(libc::IFA_ADDRESS, ip));
        if family == AF_INET {
            bytes.extend(attribute(libc::IFA_LOCAL, ip));
            bytes.extend(attribute(libc::IFA_LABEL, name_of(index)));
        }
        bytes
    }))
}

/// Describes the route to the IPv4 address in the request's first attribute.
fn route_to(host: Ipv4Addr, request: &[u8]) -> Option<Vec<u8>> {
    let target = request.get(ROUTE_BYTES..)?;
    let to = *target.get(4..)?.first_chunk::<4>()?;
    target
        .starts_with(&attribute(libc::RTA_DST, &to))
        .then_some(())?;
    let (IpAddr::V4(source), _) = route(host, to.into()).ok()? else {
        return None;
    };
    let index = if source.is_loopback() {
        LOOPBACK
    } else {
        ETHERNET
    };
    let (table, kind) = (libc::RT_TABLE_MAIN, libc::RTN_UNICAST);
    let parts = [
        vec![AF_INET as u8, 32, 0, 0, table, 0, 0, kind, 0, 0, 0, 0],
        attribute(libc::RTA_DST, &to),
        attribute(libc::RTA_OIF, &index.to_ne_bytes()),
        attribute(libc::RTA_PREFSRC, &source.octets()),
    ];
    Some(parts.concat())
}
