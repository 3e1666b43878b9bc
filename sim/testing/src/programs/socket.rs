//! Lets the test's own tasks accept connections in the kernel's network.

use evenkeel_kernel::{Errno, Kernel, Network, SocketId};
use std::{
    cell::{Cell, RefCell, RefMut},
    future::poll_fn,
    io,
    net::SocketAddrV4,
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, Waker},
};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// The kernel, with one server whose tasks run in the test.
pub(super) struct Sockets {
    kernel: RefCell<Kernel>,
    address: SocketAddrV4,
    listener: Cell<Option<SocketId>>,
    wakers: RefCell<Vec<Waker>>,
}

/// A connection to the server. Dropping it closes the connection.
pub(super) struct Socket(Rc<Sockets>, SocketId);

impl Sockets {
    pub fn new(mut kernel: Kernel, address: SocketAddrV4) -> Self {
        kernel.network().add_host(*address.ip());
        let sockets = Self {
            kernel: RefCell::new(kernel),
            address,
            listener: Cell::new(None),
            wakers: RefCell::default(),
        };
        sockets.set_listening(true);
        sockets
    }

    pub fn kernel(&self) -> RefMut<'_, Kernel> {
        self.kernel.borrow_mut()
    }

    /// Makes the server accept or refuse new connections.
    pub fn set_listening(&self, is_listening: bool) {
        let mut kernel = self.kernel();
        let network = kernel.network();
        match self.listener.take() {
            Some(listener) if !is_listening => network.close(listener),
            None if is_listening => {
                let listener = network.serve(self.address).expect("the port is free");
                self.listener.set(Some(listener));
            }
            unchanged => self.listener.set(unchanged),
        }
    }

    /// Wakes the server's tasks if one of its sockets may have become ready.
    pub fn wake(&self) {
        if self.kernel().network().take_change(*self.address.ip()) {
            self.wakers.take().into_iter().for_each(Waker::wake);
        }
    }

    pub async fn accept(self: &Rc<Self>) -> io::Result<Socket> {
        let accept =
            |network: &mut Network| network.accept(self.listener.get().ok_or(Errno::EAGAIN)?);
        let id = poll_fn(|cx| self.poll(cx, accept)).await?;
        Ok(Socket(self.clone(), id))
    }

    fn poll<T>(
        &self,
        cx: &Context<'_>,
        operation: impl FnOnce(&mut Network) -> Result<T, Errno>,
    ) -> Poll<io::Result<T>> {
        match operation(self.kernel().network()) {
            Err(Errno::EAGAIN) => {
                self.wakers.borrow_mut().push(cx.waker().clone());
                Poll::Pending
            }
            result => Poll::Ready(result.map_err(io::Error::from)),
        }
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = self.0.poll(cx, |it| it.read(self.1, buffer.remaining()));
        read.map_ok(|bytes| buffer.put_slice(&bytes))
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.0.poll(cx, |network| network.write(self.1, bytes))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.0.kernel().network().close(self.1);
    }
}
