//! The transport: lines of text on any byte stream, so that a test can replace TCP.

use crate::BoxError;
use futures::{future::BoxFuture, stream::BoxStream};
use std::{io, time::Duration};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader},
    time::timeout,
};

/// Opens a connection to an address.
pub type Connect = fn(String) -> BoxFuture<'static, io::Result<Socket>>;

/// The incoming connections at an address.
pub struct Listener {
    /// The address under which other processes reach this one.
    pub address: String,
    /// The accepted connections.
    pub sockets: BoxStream<'static, Socket>,
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// One end of a connection.
pub struct Socket(BufReader<Box<dyn Stream>>);

impl Socket {
    /// Wraps a byte stream.
    pub fn new(stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) -> Self {
        Self(BufReader::new(Box::new(stream)))
    }

    pub(crate) async fn send(&mut self, line: &str) -> io::Result<()> {
        self.0.write_all(format!("{line}\n").as_bytes()).await
    }

    /// Fails unless a whole line arrives, so a broken connection can't shorten a number.
    pub(crate) async fn receive(&mut self) -> io::Result<String> {
        let mut line = String::new();
        self.0.read_line(&mut line).await?;
        match line.pop() {
            Some('\n') => Ok(line),
            _ => Err(io::ErrorKind::UnexpectedEof.into()),
        }
    }

    /// Sends a request, and waits up to `limit` for its response.
    pub(crate) async fn call(&mut self, line: &str, limit: Duration) -> Result<String, BoxError> {
        let exchange = async {
            self.send(line).await?;
            self.receive().await
        };
        Ok(timeout(limit, exchange).await??)
    }
}
