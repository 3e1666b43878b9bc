//! A process's simulated descriptors, and whether they are ready.

use crate::{Network, SocketId, Stream};
use libc::{EPOLLIN, EPOLLOUT};
use std::{
    cell::RefCell,
    collections::BTreeMap,
    rc::{Rc, Weak},
};

/// The first number of a simulated descriptor other than a standard stream. Lower ones are real files.
const FIRST: i32 = 1 << 14;

/// An open file, which several descriptors may share.
pub type File = Rc<RefCell<Description>>;

pub struct Description {
    pub object: Object,
    pub is_nonblocking: bool,
}

pub enum Object {
    /// A TCP socket, or one end of a pipe or of a pair of Unix sockets.
    Socket(SocketId),
    /// A Unix socket that is not connected.
    UnixSocket,
    /// An eventfd, with the number of its changes.
    Counter {
        value: u64,
        changes: u64,
    },
    Epoll(BTreeMap<i32, Interest>),
    Output(Stream),
    Random,
    Null,
}

/// An entry of an epoll instance.
pub struct Interest {
    pub file: Weak<RefCell<Description>>,
    pub events: u32,
    pub data: u64,
    /// The file's number of changes when it was last reported.
    pub reported: Option<u64>,
}

/// The epoll events that apply to a file. An edge is a new number of `changes`.
#[derive(Clone, Copy)]
pub struct Readiness {
    pub events: u32,
    pub changes: u64,
}

impl Object {
    pub fn readiness(&self, network: &Network) -> Readiness {
        let (events, changes) = match *self {
            Self::Socket(socket) => return network.readiness(socket),
            Self::Counter { value: 0, changes } => (EPOLLOUT, changes),
            Self::Counter { changes, .. } => (EPOLLIN | EPOLLOUT, changes),
            Self::Epoll(_) | Self::UnixSocket => (0, 0),
            Self::Output(_) => (EPOLLOUT, 0),
            Self::Random | Self::Null => (EPOLLIN | EPOLLOUT, 0),
        };
        let events = events as u32;
        Readiness { events, changes }
    }
}

pub struct Descriptors(BTreeMap<i32, File>);

impl Descriptors {
    pub fn new() -> Self {
        let streams = [Stream::Stdout, Stream::Stderr].map(Object::Output);
        let objects = [Object::Null].into_iter().chain(streams);
        Self((0..).zip(objects.map(|it| open(it, false))).collect())
    }

    /// Returns `None` for a real descriptor.
    pub fn get(&self, number: i32) -> Option<File> {
        self.0.get(&number).cloned()
    }

    pub fn open(&mut self, object: Object, is_nonblocking: bool) -> i32 {
        self.add(open(object, is_nonblocking))
    }

    /// Gives a file a number that no open descriptor has.
    pub fn add(&mut self, file: File) -> i32 {
        let last = self.0.last_key_value();
        let number = last.map_or(FIRST, |(last, _)| FIRST.max(last + 1));
        self.0.insert(number, file);
        number
    }

    /// Returns whether the descriptor is a simulated one.
    pub fn close(&mut self, number: i32, network: &mut Network) -> bool {
        let Some(file) = self.0.remove(&number) else {
            return false;
        };
        if let Some(Object::Socket(socket)) = Rc::into_inner(file).map(|it| it.into_inner().object)
        {
            network.close(socket);
        }
        true
    }

    pub fn close_all(&mut self, network: &mut Network) {
        while let Some((&number, _)) = self.0.first_key_value() {
            self.close(number, network);
        }
    }
}

fn open(object: Object, is_nonblocking: bool) -> File {
    Rc::new(RefCell::new(Description {
        object,
        is_nonblocking,
    }))
}
