//! Sequences on TCP sockets of both families, within one host.

use super::{
    sequence::{Outcome, Sequence, call},
    streams::{Epoll, use_stream},
};
use libc::{AF_INET, AF_INET6, IPPROTO_IPV6, IPPROTO_TCP, SOCK_NONBLOCK, SOCK_STREAM, SOL_SOCKET};
use std::net::{IpAddr, SocketAddr};

const V4: [&str; 4] = ["127.0.0.1", "127.0.0.1", "0.0.0.0", "127.0.0.2"];
const V6: [&str; 4] = ["::", "::", "::1", "::ffff:127.0.0.1"];
const FIRST_EPHEMERAL: u16 = 32_768;
const OPTIONS: [(i32, i32); 8] = [
    (SOL_SOCKET, libc::SO_KEEPALIVE),
    (IPPROTO_TCP, libc::TCP_KEEPCNT),
    (IPPROTO_IPV6, libc::IPV6_V6ONLY),
    // The others are only read. Linux may ignore a change of the next one after `bind`.
    (SOL_SOCKET, libc::SO_REUSEADDR),
    (SOL_SOCKET, libc::SO_ACCEPTCONN),
    (SOL_SOCKET, libc::SO_DOMAIN),
    (SOL_SOCKET, libc::SO_TYPE),
    (IPPROTO_TCP, libc::TCP_KEEPIDLE),
];

/// Recent versions of Linux refuse to turn a client into a listener, or the reverse. This option records
/// a socket's role, because it is the same for all of its descriptors.
const ROLE: (i32, i32) = (IPPROTO_TCP, libc::TCP_KEEPINTVL);
const CLIENT: i32 = 100;
const LISTENER: i32 = 200;

/// Gives a socket a role, and returns `false` if it has had the other one, and is closed now.
fn take_role(fd: i32, role: i32) -> bool {
    if option(fd, ROLE) != Ok((CLIENT + LISTENER - role).into()) {
        _ = set_option(fd, ROLE, &[role]);
        return true;
    }
    name(fd, true).is_ok() || option(fd, (SOL_SOCKET, libc::SO_ACCEPTCONN)) == Ok(1)
}

pub fn generate(it: &mut Sequence) {
    let epoll = Epoll::new();
    // Most sequences begin with a listener and a client, which random calls would rarely arrange.
    if it.rng.u8(..4) > 0 {
        let listener = open(it);
        bind(it, listener);
        listen(it, listener);
        for _ in 0..it.rng.u8(1..4) {
            let client = open(it);
            connect(it, client);
            accept(it, listener);
        }
    }
    for _ in 0..50 {
        let fd = it.descriptor();
        match it.rng.u8(..30) {
            0 | 1 => drop(open(it)),
            2 | 3 => bind(it, fd),
            4 => listen(it, fd),
            5 | 6 => connect(it, fd),
            7 => accept(it, fd),
            8 => it.note(format!("getsockname({fd})"), name(fd, false)),
            9 => it.note(format!("getpeername({fd})"), name(fd, true)),
            10 => {
                let (key, value) = (it.pick(&OPTIONS[..3]), it.rng.i32(0..2));
                it.note(
                    format!("setsockopt({fd}, {key:?}, {value})"),
                    set_option(fd, key, &[value]),
                );
            }
            11 => {
                let key = it.pick(&OPTIONS);
                get_option(it, fd, key);
            }
            12 => it.note(
                format!("linger({fd})"),
                set_option(fd, (SOL_SOCKET, libc::SO_LINGER), &[1, 0]),
            ),
            _ => use_stream(it, fd, &epoll),
        }
    }
}

pub fn set_option(fd: i32, (level, name): (i32, i32), value: &[i32]) -> Outcome {
    call!(setsockopt(
        fd,
        level,
        name,
        value.as_ptr().cast(),
        size_of_val(value) as u32
    ))
}

fn option(fd: i32, (level, name): (i32, i32)) -> Outcome {
    let (mut value, mut length) = (0_i32, 4);
    call!(getsockopt(
        fd,
        level,
        name,
        (&raw mut value).cast(),
        &raw mut length
    ))?;
    Ok(value.into())
}

pub fn get_option(it: &mut Sequence, fd: i32, key: (i32, i32)) {
    it.note(format!("getsockopt({fd}, {key:?})"), option(fd, key));
}

fn open(it: &mut Sequence) -> i32 {
    let (family, reuses) = (it.pick(&[AF_INET, AF_INET, AF_INET6]), it.rng.i32(0..2));
    let result = call!(socket(family, SOCK_STREAM | SOCK_NONBLOCK, 0));
    let fd = it
        .opened(format!("socket({family}, reuse: {reuses})"), result)
        .unwrap();
    // Nagle's algorithm would make the arrival of data depend on a timer.
    set_option(fd, (IPPROTO_TCP, libc::TCP_NODELAY), &[1]).unwrap();
    set_option(fd, (SOL_SOCKET, libc::SO_REUSEADDR), &[reuses]).unwrap();
    fd
}

/// Returns an address of the socket's family, with a port that no other sequence of the batch uses.
fn address(it: &mut Sequence, fd: i32) -> (SocketAddr, Vec<u8>) {
    let is_v6 = option(fd, (SOL_SOCKET, libc::SO_DOMAIN)) == Ok(AF_INET6.into());
    let ip: IpAddr = it.pick(if is_v6 { &V6 } else { &V4 }).parse().unwrap();
    let port = 2000 + (it.seed % 10_000) as u16 * 2 + it.pick(&[0, 0, 0, 0, 1]);
    let bytes = match ip {
        IpAddr::V4(ip) => [
            &[AF_INET as u8, 0][..],
            &port.to_be_bytes(),
            &ip.octets(),
            &[0; 8],
        ]
        .concat(),
        IpAddr::V6(ip) => [
            &[AF_INET6 as u8, 0][..],
            &port.to_be_bytes(),
            &[0; 4],
            &ip.octets(),
            &[0; 4],
        ]
        .concat(),
    };
    (SocketAddr::new(ip, port), bytes)
}

/// Returns a socket's own address or its peer's, with the same number for all ephemeral ports.
fn name(fd: i32, is_peer: bool) -> Result<SocketAddr, evenkeel_kernel::Errno> {
    let (mut bytes, mut length) = ([0_u8; 28], 28);
    match is_peer {
        true => call!(getpeername(fd, bytes.as_mut_ptr().cast(), &raw mut length)),
        false => call!(getsockname(fd, bytes.as_mut_ptr().cast(), &raw mut length)),
    }?;
    let ip = match length {
        16 => IpAddr::from(*bytes[4..].first_chunk::<4>().unwrap()),
        _ => IpAddr::from(*bytes[8..].first_chunk::<16>().unwrap()),
    };
    let port = u16::from_be_bytes([bytes[2], bytes[3]]);
    Ok(SocketAddr::new(ip, port.min(FIRST_EPHEMERAL)))
}

fn bind(it: &mut Sequence, fd: i32) {
    let (address, bytes) = address(it, fd);
    let result = call!(bind(fd, bytes.as_ptr().cast(), bytes.len() as u32));
    it.note(format!("bind({fd}, {address})"), result);
}

fn listen(it: &mut Sequence, fd: i32) {
    let backlog = it.pick(&[0, 1, 128]);
    if !take_role(fd, LISTENER) {
        return;
    }
    it.note(
        format!("listen({fd}, {backlog})"),
        call!(listen(fd, backlog)),
    );
}

fn connect(it: &mut Sequence, fd: i32) {
    let (address, bytes) = address(it, fd);
    // A socket that has one of the two ports might connect to itself, or cross another connection.
    if !name(fd, false).is_ok_and(|own| (1..FIRST_EPHEMERAL).contains(&own.port()))
        && take_role(fd, CLIENT)
    {
        let result = call!(connect(fd, bytes.as_ptr().cast(), bytes.len() as u32));
        it.note(format!("connect({fd}, {address})"), result);
    }
}

fn accept(it: &mut Sequence, fd: i32) {
    let result = call!(accept4(
        fd,
        std::ptr::null_mut(),
        std::ptr::null_mut(),
        SOCK_NONBLOCK
    ));
    it.opened(format!("accept({fd})"), result);
}
