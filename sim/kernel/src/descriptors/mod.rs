//! A process's simulated descriptors, and whether they are ready.
//!
//! The process has a real descriptor for `/dev/null` under the number of each simulated one. Linux
//! therefore chooses the numbers, and keeps the flag `FD_CLOEXEC`.

mod epoll;
mod netlink;
mod pipe;
mod timer;

pub use epoll::Epoll;
pub use netlink::Netlink;
pub use pipe::End;
pub use timer::Timer;

use crate::{Network, SocketId, Stream, network::Options, storage::Inode};
use libc::{EPOLLIN, EPOLLOUT};
use std::{cell::RefCell, collections::BTreeMap, net::SocketAddr, ops::AddAssign, rc::Rc};

/// The largest value of an eventfd.
pub const MAX_COUNT: u64 = u64::MAX - 1;

/// An open file, which several descriptors may share.
pub type File = Rc<RefCell<Description>>;

pub struct Description {
    pub object: Object,
    pub is_nonblocking: bool,
    /// The options of a socket other than TCP's, for which the network has them.
    pub options: Options,
    /// Exists once the process has asked for it.
    pub inode: Option<Inode>,
}

pub enum Object {
    Tcp(SocketId),
    /// A UDP socket, which can only find the address from which it would send.
    Udp {
        is_v6: bool,
        local: SocketAddr,
    },
    Netlink(Netlink),
    /// A Unix socket that is not connected.
    UnixSocket,
    /// One end of a pipe or of a pair of Unix sockets.
    End(End),
    /// An eventfd.
    Counter {
        value: u64,
        is_semaphore: bool,
        edges: Edges,
    },
    Timer(Timer),
    Epoll(Epoll),
    Output(Stream),
    Random,
}

/// How often a file has woken its readers and its writers. Edge-triggered epoll reports each change.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Edges {
    input: u64,
    output: u64,
    /// Changes of the state, which wake every waiter.
    state: u64,
}

impl Edges {
    pub const INPUT: Self = Self::new(1, 0, 0);
    pub const OUTPUT: Self = Self::new(0, 1, 0);
    pub const ALL: Self = Self::new(0, 0, 1);

    const fn new(input: u64, output: u64, state: u64) -> Self {
        Self {
            input,
            output,
            state,
        }
    }

    /// Returns how often a waiter for these events has been woken.
    fn count(self, events: u32) -> u64 {
        let wants = |event: i32| u64::from(events & event as u32 != 0);
        self.state + self.input * wants(EPOLLIN) + self.output * wants(EPOLLOUT)
    }
}

impl AddAssign for Edges {
    fn add_assign(&mut self, other: Self) {
        self.input += other.input;
        self.output += other.output;
        self.state += other.state;
    }
}

/// The epoll events that apply to a file.
#[derive(Clone, Copy)]
pub struct Readiness {
    pub events: u32,
    edges: Edges,
}

impl Readiness {
    pub fn new(events: i32, edges: Edges) -> Self {
        let when = |event, alias| if events & event == 0 { 0 } else { alias };
        let aliases = when(EPOLLIN, libc::EPOLLRDNORM) | when(EPOLLOUT, libc::EPOLLWRNORM);
        let events = (events | aliases) as u32;
        Self { events, edges }
    }
}

impl Object {
    pub fn readiness(&self, network: &Network) -> Readiness {
        let when = |condition: bool, events: i32| if condition { events } else { 0 };
        let (events, edges) = match self {
            Self::Tcp(socket) => return network.readiness(*socket),
            Self::End(end) => return end.readiness(),
            &Self::Counter { value, edges, .. } => (
                when(value > 0, EPOLLIN) | when(value < MAX_COUNT, EPOLLOUT),
                edges,
            ),
            Self::Timer(timer) => (when(timer.expirations > 0, EPOLLIN), timer.edges),
            Self::Netlink(socket) => (
                when(socket.peek().is_some(), EPOLLIN) | EPOLLOUT,
                socket.edges,
            ),
            Self::Epoll(epoll) => (when(epoll.is_ready(network), EPOLLIN), Edges::default()),
            Self::UnixSocket => (EPOLLOUT | libc::EPOLLHUP, Edges::default()),
            Self::Udp { .. } | Self::Output(_) => (EPOLLOUT, Edges::default()),
            Self::Random => (EPOLLIN | EPOLLOUT, Edges::default()),
        };
        Readiness::new(events, edges)
    }

    pub fn is_socket(&self) -> bool {
        match self {
            Self::Tcp(_) | Self::Udp { .. } | Self::Netlink(_) | Self::UnixSocket => true,
            Self::End(end) => end.is_socket(),
            _ => false,
        }
    }

    /// Returns the type and the permissions that `fstat` reports.
    pub fn mode(&self) -> u32 {
        match self {
            _ if self.is_socket() => libc::S_IFSOCK | 0o777,
            Self::End(_) | Self::Output(_) => libc::S_IFIFO | 0o600,
            Self::Random => libc::S_IFCHR | 0o666,
            _ => 0o600,
        }
    }

    /// Returns `O_RDONLY`, `O_WRONLY` or `O_RDWR`.
    pub fn access(&self) -> i32 {
        match self {
            Self::End(end) => end.access(),
            Self::Output(_) => libc::O_WRONLY,
            _ => libc::O_RDWR,
        }
    }
}

pub struct Descriptors(BTreeMap<i32, File>);

impl Descriptors {
    pub fn new() -> Self {
        let streams = [Stream::Stdout, Stream::Stderr].map(|it| open(Object::Output(it), false));
        Self((1..).zip(streams).collect())
    }

    /// Returns `None` for a real descriptor.
    pub fn get(&self, number: i32) -> Option<File> {
        self.0.get(&number).cloned()
    }

    /// Gives a number to a simulated file or, with `None`, back to Linux. Returns whether that has
    /// closed a simulated descriptor.
    pub fn replace(&mut self, number: i32, file: Option<File>, network: &mut Network) -> bool {
        let previous = match file {
            Some(file) => self.0.insert(number, file),
            None => self.0.remove(&number),
        };
        previous.map(|file| release(file, network)).is_some()
    }

    pub fn close_all(&mut self, network: &mut Network) {
        for file in std::mem::take(&mut self.0).into_values() {
            release(file, network);
        }
    }
}

pub fn open(object: Object, is_nonblocking: bool) -> File {
    Rc::new(RefCell::new(Description {
        object,
        is_nonblocking,
        options: Options::default(),
        inode: None,
    }))
}

/// Drops a reference to a file, and closes the file if that was the last.
pub fn release(file: File, network: &mut Network) {
    if let Some(Object::Tcp(socket)) = Rc::into_inner(file).map(|it| it.into_inner().object) {
        network.close(socket);
    }
}
