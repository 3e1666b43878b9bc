//! The addresses of a host, which has one for IPv4, and IPv6 only on its loopback interface.
//!
//! The network keeps an IPv4 address in its own form, also for an IPv6 socket.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use syscalls::Errno;

pub(crate) fn unspecified(is_v6: bool) -> SocketAddr {
    match is_v6 {
        true => (Ipv6Addr::UNSPECIFIED, 0).into(),
        false => (Ipv4Addr::UNSPECIFIED, 0).into(),
    }
}

/// Returns the source and the destination of a packet that `host` sends to `to`.
pub(crate) fn route(host: Ipv4Addr, to: IpAddr) -> Result<(IpAddr, IpAddr), Errno> {
    let (v4, v6) = (Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into());
    match to {
        IpAddr::V4(ip) if ip.is_unspecified() => Ok((v4, v4)),
        IpAddr::V4(ip) if ip.is_loopback() => Ok((v4, to)),
        IpAddr::V4(_) => Ok((host.into(), to)),
        IpAddr::V6(ip) if ip.is_unspecified() || ip.is_loopback() => Ok((v6, v6)),
        IpAddr::V6(_) => Err(Errno::ENETUNREACH),
    }
}

/// The addresses at which a bound socket receives.
#[derive(Clone, Copy)]
pub(super) struct Binding {
    pub ip: IpAddr,
    pub is_v6_only: bool,
}

impl Binding {
    pub fn covers(self, ip: IpAddr) -> bool {
        match self.ip {
            own if !own.is_unspecified() => own == ip,
            IpAddr::V4(_) => ip.is_ipv4(),
            IpAddr::V6(_) => ip.is_ipv6() || !self.is_v6_only,
        }
    }

    pub fn overlaps(self, other: Self) -> bool {
        // For Linux, a socket that may use IPv4 has an address there, even if its connection uses IPv6.
        let is_any_v4 = self.ip == Ipv4Addr::UNSPECIFIED;
        self.covers(other.ip) || other.covers(self.ip) || is_any_v4 && !other.is_v6_only
    }
}
