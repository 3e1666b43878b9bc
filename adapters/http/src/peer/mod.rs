//! Determines which local user owns the client end of a connection. This matters because a client
//! that can set a pod template could run any command as the server's user.

#[cfg(target_os = "linux")]
mod sock_diag;

use super::{
    connections::{LimitedListener, LongStreams},
    slots::Slot,
    tls::TlsListener,
};
use axum::{extract::connect_info::Connected, serve::IncomingStream};
use std::{
    fs,
    net::{IpAddr, SocketAddr},
    path::Path,
    sync::{Arc, OnceLock},
};
use tokio::net::TcpListener;

/// The client of a connection.
#[derive(Clone, Debug)]
pub struct Peer {
    /// The client's and the server's address, for TCP connections.
    addresses: Option<(SocketAddr, SocketAddr)>,
    pub(super) long_streams: LongStreams,
    /// The connection's slot.
    pub slot: Arc<Slot>,
    /// Whether the client runs as the server's user. Cached for the next requests.
    same_user: Arc<OnceLock<bool>>,
}

impl Connected<IncomingStream<'_, LimitedListener<TcpListener>>> for Peer {
    fn connect_info(stream: IncomingStream<'_, LimitedListener<TcpListener>>) -> Self {
        let server = stream.io().stream().local_addr().ok();
        Self {
            addresses: server.map(|server| (*stream.remote_addr(), server)),
            long_streams: stream.io().long_streams(),
            slot: stream.io().slot(),
            same_user: Arc::default(),
        }
    }
}

impl Connected<IncomingStream<'_, LimitedListener<TlsListener>>> for Peer {
    fn connect_info(stream: IncomingStream<'_, LimitedListener<TlsListener>>) -> Self {
        let server = stream.io().stream().local_address;
        Self {
            addresses: server.map(|server| (*stream.remote_addr(), server)),
            long_streams: stream.io().long_streams(),
            slot: stream.io().slot(),
            same_user: Arc::default(),
        }
    }
}

#[cfg(unix)]
impl Connected<IncomingStream<'_, LimitedListener<tokio::net::UnixListener>>> for Peer {
    fn connect_info(stream: IncomingStream<'_, LimitedListener<tokio::net::UnixListener>>) -> Self {
        Self {
            addresses: None,
            long_streams: stream.io().long_streams(),
            slot: stream.io().slot(),
            same_user: Arc::default(),
        }
    }
}

/// The kernel's socket tables, which list the owner of each socket.
const TABLES: [&str; 2] = ["/proc/self/net/tcp", "/proc/self/net/tcp6"];

impl Peer {
    /// Returns the client's IP address, for TCP connections.
    pub fn ip(&self) -> Option<IpAddr> {
        self.addresses.map(|(client, _)| client.ip())
    }

    /// Whether the client runs as the server's user or as root. `false` if that cannot be
    /// determined, for example without `/proc`.
    pub(super) fn is_same_user(&self) -> bool {
        *self.same_user.get_or_init(|| {
            let known = effective_uid().zip(self.addresses);
            known.is_some_and(|(user, addresses)| has_owner_among(addresses, &[user, ROOT]))
        })
    }
}

/// Returns whether a process of this user has accepted the open connection from `client` to `server`.
pub fn is_own_server(client: SocketAddr, server: SocketAddr) -> bool {
    effective_uid().is_some_and(|user| has_owner_among((server, client), &[user]))
}

/// Returns whether one of `users` owns the open socket from the first address to the second.
fn has_owner_among(addresses: (SocketAddr, SocketAddr), users: &[u32]) -> bool {
    #[cfg(target_os = "linux")]
    if let Some(owner) = sock_diag::owner(addresses.0, addresses.1) {
        return users.contains(&owner);
    }
    // Some sandboxes have only the tables. Read them twice, because the kernel may omit a socket
    // while others are opened and closed.
    (0..2).any(|_| {
        let tables = String::from_iter(TABLES.map(fs::read_to_string).into_iter().flatten());
        (users.iter()).any(|user| is_owned_by(&tables, addresses, *user))
    })
}

/// Root is trusted like the server's user.
const ROOT: u32 = 0;

/// Returns whether this system shows which user a connection comes from.
pub(super) fn has_socket_tables() -> bool {
    TABLES.iter().any(|table| Path::new(table).exists())
}

#[cfg(unix)]
fn effective_uid() -> Option<u32> {
    Some(rustix::process::geteuid().as_raw())
}

#[cfg(not(unix))]
fn effective_uid() -> Option<u32> {
    None
}

/// Whether `table` has a socket from the first address to the second, and `user` owns all such
/// sockets. A closed socket has no owner and matches no user.
fn is_owned_by(table: &str, (client, server): (SocketAddr, SocketAddr), user: u32) -> bool {
    const ESTABLISHED: &str = "01";
    let canonical =
        |address: SocketAddr| SocketAddr::new(address.ip().to_canonical(), address.port());
    let addresses = (canonical(client), canonical(server));
    let mut sockets = table.lines().filter_map(|line| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let (local, remote) = (
            parse_address(fields.get(1)?)?,
            parse_address(fields.get(2)?)?,
        );
        let (state, owner) = (fields.get(3)?, fields.get(7)?);
        ((local, remote) == addresses).then(|| *state == ESTABLISHED && owner.parse() == Ok(user))
    });
    sockets.next() == Some(true) && sockets.all(|is_owned| is_owned)
}

/// Parses an address in the kernel's format, such as `0100007F:1CCA`, where every four bytes are
/// one native-endian number.
fn parse_address(text: &str) -> Option<SocketAddr> {
    let (ip, port) = text.split_once(':')?;
    let word = |offset: usize| u32::from_str_radix(ip.get(offset..offset + 8)?, 16).ok();
    let words: Option<Vec<u32>> = (0..ip.len()).step_by(8).map(word).collect();
    let bytes: Vec<u8> = words?.into_iter().flat_map(u32::to_ne_bytes).collect();
    let ip = match <[u8; 4]>::try_from(&*bytes) {
        Ok(bytes) => IpAddr::from(bytes),
        Err(_) => IpAddr::from(<[u8; 16]>::try_from(&*bytes).ok()?),
    };
    let port = u16::from_str_radix(port, 16).ok()?;
    Some(SocketAddr::new(ip.to_canonical(), port))
}

#[cfg(all(test, target_os = "linux", target_endian = "little"))]
mod tests {
    use super::*;
    use std::net::{TcpListener, TcpStream};

    fn unknown_peer() -> Peer {
        Peer {
            addresses: None,
            long_streams: LongStreams::default(),
            slot: Arc::default(),
            same_user: Arc::default(),
        }
    }

    #[test]
    fn open_connection_is_attributed_to_its_user() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let server = listener.local_addr().expect("an address");
        let stream = TcpStream::connect(server).expect("connected");
        let client = stream.local_addr().expect("an address");
        let peer = || Peer {
            addresses: Some((client, server)),
            ..unknown_peer()
        };
        assert!(peer().is_same_user());
        // A client that has disconnected no longer has an owner. Dropping the stream would leave it
        // open if another test has just forked.
        stream.shutdown(std::net::Shutdown::Both).expect("closed");
        assert!(!peer().is_same_user());
    }

    #[test]
    fn client_of_unknown_origin_is_a_stranger() {
        assert!(!unknown_peer().is_same_user());
    }

    #[test]
    fn socket_owner_is_read_from_table() {
        let server: SocketAddr = "127.0.0.1:7370".parse().expect("an address");
        let is_owned_by = |table: &str, client, user| is_owned_by(table, (client, server), user);
        let line = |local: &str, state: &str, user: u32| {
            format!(
                "   0: {local} 0100007F:1CCA {state} 00000000:00000000 00:00000000 00000000 {user} 0 7 1\n"
            )
        };
        let address = |text: &str| text.parse().expect("an address");
        let here = address("127.0.0.1:5000");
        let owned = line("0100007F:1388", "01", 1000);
        assert!(is_owned_by(&owned, here, 1000));
        assert!(
            !is_owned_by(&owned, here, 0) && !is_owned_by(&owned, address("127.0.0.2:5000"), 1000)
        );
        // The same local port was used for another destination earlier.
        let before = line("0100007F:1388", "06", 0).replace("1CCA", "0050");
        assert!(is_owned_by(&(before + &owned), here, 1000));
        assert!(
            !is_owned_by(&line("0100007F:1388", "05", 0), here, 0),
            "a closed socket has no owner"
        );
        assert!(!is_owned_by(
            &(owned + &line("0100007F:1388", "01", 7)),
            here,
            1000
        ));
        let mapped = line("0000000000000000FFFF00000100007F:1388", "01", 7);
        assert!(is_owned_by(&mapped, here, 7));
        let ipv6 = line("00000000000000000000000001000000:1388", "01", 7);
        assert!(is_owned_by(&ipv6, address("[::1]:5000"), 7));
    }
}
