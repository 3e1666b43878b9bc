//! Tracks which of the run's sockets have been reset.

use crate::state::lock;
use std::{
    cell::RefCell,
    io,
    net::IpAddr,
    sync::{Arc, Mutex, Weak},
    task::{Context, Poll, Waker},
};

thread_local! {
    /// The sockets of the run on this thread.
    static SOCKETS: RefCell<Vec<Weak<Mutex<Socket>>>> = const { RefCell::new(Vec::new()) };
}

#[derive(Debug)]
struct Socket {
    hosts: [IpAddr; 2],
    is_reset: bool,
    is_reported: bool,
    /// The last task that has waited in each [`Direction`].
    wakers: [Option<Waker>; 2],
}

#[derive(Clone, Copy)]
pub(super) enum Direction {
    Read,
    Write,
}

/// The state that the two halves of a socket share.
#[derive(Clone, Debug)]
pub(super) struct Reset(Arc<Mutex<Socket>>);

/// Resets both ends of each connection between `host` and another host.
pub(crate) fn reset_connections(host: IpAddr) {
    for socket in SOCKETS.with_borrow(|all| Vec::from_iter(all.iter().filter_map(Weak::upgrade))) {
        let mut socket = lock(&socket);
        if socket.hosts.contains(&host) && socket.hosts != [host; 2] {
            socket.is_reset = true;
            std::mem::take(&mut socket.wakers)
                .into_iter()
                .flatten()
                .for_each(Waker::wake);
        }
    }
}

impl Reset {
    pub fn new(hosts: [IpAddr; 2]) -> Self {
        let socket = Arc::new(Mutex::new(Socket {
            hosts,
            is_reset: false,
            is_reported: false,
            wakers: Default::default(),
        }));
        SOCKETS.with_borrow_mut(|all| {
            all.retain(|it| it.strong_count() > 0);
            all.push(Arc::downgrade(&socket));
        });
        Self(socket)
    }

    pub fn has_happened(&self) -> bool {
        lock(&self.0).is_reset
    }

    /// Polls an operation, unless the socket has been reset. As on Linux, the reset is reported once.
    /// After that, a read finds the end of the stream, and a write a broken pipe.
    pub fn guard<T: Default>(
        &self,
        direction: Direction,
        cx: &mut Context<'_>,
        poll: impl FnOnce(&mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if !self.has_happened() {
            let result = poll(cx);
            if result.is_pending() {
                lock(&self.0).wakers[direction as usize] = Some(cx.waker().clone());
            }
            return result;
        }
        Poll::Ready(
            match (
                std::mem::replace(&mut lock(&self.0).is_reported, true),
                direction,
            ) {
                (false, _) => Err(io::ErrorKind::ConnectionReset.into()),
                (true, Direction::Read) => Ok(T::default()),
                (true, Direction::Write) => Err(io::ErrorKind::BrokenPipe.into()),
            },
        )
    }
}
