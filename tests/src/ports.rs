//! Ports for the programs that tests start.

use std::{
    net::{Ipv4Addr, TcpListener, UdpSocket},
    ops::Range,
};

/// These are below the ephemeral ports, which any connection may take while a program starts or
/// restarts.
const PORTS: Range<u16> = 20_000..30_000;

/// Returns an unused TCP port that no other test gets while this process runs.
///
/// # Panics
/// Panics if all ports are taken.
#[must_use]
pub fn free_port() -> u16 {
    let reserve = |port: &u16| {
        // The UDP port with the same number serves as a lock between test processes.
        let lock = UdpSocket::bind((Ipv4Addr::LOCALHOST, *port));
        let is_free = lock.is_ok() && TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_ok();
        if is_free {
            std::mem::forget(lock);
        }
        is_free
    };
    let mut ports = std::iter::repeat_with(|| fastrand::u16(PORTS)).take(PORTS.len());
    ports.find(reserve).expect("a free port")
}
