//! Wraps turmoil's TCP sockets, with the same methods.

#![allow(
    clippy::missing_errors_doc,
    reason = "the errors are those of `tokio::net`"
)]

use super::reset::{
    Direction::{Read, Write},
    Reset,
};
use ::turmoil::{ToSocketAddrs, net};
use std::{
    error::Error,
    fmt,
    future::poll_fn,
    io::{ErrorKind, Result},
    net::SocketAddr,
    pin::{Pin, pin},
    task::{Context, Poll, Waker},
};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// A simulated socket that accepts TCP connections.
pub struct TcpListener(net::TcpListener);

/// A simulated TCP connection.
#[derive(Debug)]
pub struct TcpStream(net::TcpStream, Reset);

/// The half of a [`TcpStream`] that reads.
#[derive(Debug)]
pub struct OwnedReadHalf(net::tcp::OwnedReadHalf, Reset);

/// The half of a [`TcpStream`] that writes.
#[derive(Debug)]
pub struct OwnedWriteHalf(net::tcp::OwnedWriteHalf, Reset);

/// Two halves that belong to different connections.
#[derive(Debug)]
pub struct ReuniteError(pub OwnedReadHalf, pub OwnedWriteHalf);

impl TcpListener {
    /// Listens at an address.
    pub async fn bind<A: ToSocketAddrs>(address: A) -> Result<Self> {
        net::TcpListener::bind(address).await.map(Self)
    }

    /// Waits for a connection, and returns it with the peer's address.
    pub async fn accept(&self) -> Result<(TcpStream, SocketAddr)> {
        let (stream, peer) = self.0.accept().await?;
        Ok((TcpStream::new(stream)?, peer))
    }

    /// Returns the address at which it listens.
    pub fn local_addr(&self) -> Result<SocketAddr> {
        self.0.local_addr()
    }
}

impl TcpStream {
    fn new(stream: net::TcpStream) -> Result<Self> {
        let reset = Reset::new([stream.local_addr()?.ip(), stream.peer_addr()?.ip()]);
        Ok(Self(stream, reset))
    }

    /// Opens a connection.
    pub async fn connect<A: ToSocketAddrs>(address: A) -> Result<Self> {
        Self::new(net::TcpStream::connect(address).await?)
    }

    /// Writes without waiting, and returns the number of bytes.
    pub fn try_write(&self, bytes: &[u8]) -> Result<usize> {
        let write = |_: &mut Context<'_>| Poll::Ready(self.0.try_write(bytes));
        match self
            .1
            .guard(Write, &mut Context::from_waker(Waker::noop()), write)
        {
            Poll::Ready(result) => result,
            Poll::Pending => Err(ErrorKind::WouldBlock.into()),
        }
    }

    /// Waits until a write would not wait.
    pub async fn writable(&self) -> Result<()> {
        let mut writable = pin!(self.0.writable());
        poll_fn(|cx| self.1.guard(Write, cx, |cx| writable.as_mut().poll(cx))).await
    }

    /// Splits the connection, so that two tasks can use it.
    #[must_use]
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        let (read, write) = self.0.into_split();
        (
            OwnedReadHalf(read, self.1.clone()),
            OwnedWriteHalf(write, self.1),
        )
    }

    /// Has no effect, because the simulated network never delays a small write.
    pub fn set_nodelay(&self, nodelay: bool) -> Result<()> {
        self.0.set_nodelay(nodelay)
    }
}

impl OwnedReadHalf {
    /// Reverses [`TcpStream::into_split`].
    pub fn reunite(self, other: OwnedWriteHalf) -> std::result::Result<TcpStream, ReuniteError> {
        match self.0.reunite(other.0) {
            Ok(stream) => Ok(TcpStream(stream, self.1)),
            Err(net::tcp::ReuniteError(read, write)) => Err(ReuniteError(
                Self(read, self.1),
                OwnedWriteHalf(write, other.1),
            )),
        }
    }
}

impl OwnedWriteHalf {
    /// Reverses [`TcpStream::into_split`].
    pub fn reunite(self, other: OwnedReadHalf) -> std::result::Result<TcpStream, ReuniteError> {
        other.reunite(self)
    }
}

impl fmt::Display for ReuniteError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the halves belong to different connections")
    }
}

impl Error for ReuniteError {}

macro_rules! addresses {
    ($($socket:ty),*) => {$(
        impl $socket {
            /// Returns the address of this end.
            pub fn local_addr(&self) -> Result<SocketAddr> {
                self.0.local_addr()
            }

            /// Returns the address of the other end.
            pub fn peer_addr(&self) -> Result<SocketAddr> {
                self.0.peer_addr()
            }
        }
    )*};
}

macro_rules! reads {
    ($($socket:ty),*) => {$(
        impl $socket {
            /// Reads without consuming the bytes, and returns their number.
            pub async fn peek(&mut self, buffer: &mut [u8]) -> Result<usize> {
                let mut buffer = ReadBuf::new(buffer);
                poll_fn(|cx| self.poll_peek(cx, &mut buffer)).await
            }

            /// Polls a [`peek`](Self::peek).
            pub fn poll_peek(&mut self, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<Result<usize>> {
                self.1.guard(Read, cx, |cx| Pin::new(&mut self.0).poll_peek(cx, buffer))
            }
        }

        impl AsyncRead for $socket {
            fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<Result<()>> {
                let Self(socket, reset) = self.get_mut();
                reset.guard(Read, cx, |cx| Pin::new(socket).poll_read(cx, buffer))
            }
        }
    )*};
}

macro_rules! writes {
    ($($socket:ty),*) => {$(
        impl AsyncWrite for $socket {
            fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<Result<usize>> {
                let Self(socket, reset) = self.get_mut();
                reset.guard(Write, cx, |cx| Pin::new(socket).poll_write(cx, bytes))
            }

            fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
                Pin::new(&mut self.0).poll_flush(cx)
            }

            fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
                match self.1.has_happened() {
                    true => Poll::Ready(Err(ErrorKind::NotConnected.into())),
                    false => Pin::new(&mut self.0).poll_shutdown(cx),
                }
            }
        }
    )*};
}

addresses!(TcpStream, OwnedReadHalf, OwnedWriteHalf);
reads!(TcpStream, OwnedReadHalf);
writes!(TcpStream, OwnedWriteHalf);
