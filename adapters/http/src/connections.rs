//! Client connections and their timeouts. Every connection is accepted, and idle connections are
//! closed. When the connection table is full, the connection that has been idle longest is evicted,
//! so a client cannot lock others out by holding connections open.

use super::slots::{Slot, SlotTable};
use axum::serve::Listener;
use std::{
    io,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    sync::Notify,
    time::{Instant, Sleep, sleep, sleep_until},
};

/// Time within which a new connection must send its first complete request.
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Number of bytes that an unauthenticated client may send without completing a request's headers.
const MAX_UNAUTHENTICATED_BYTES: usize = 64 << 10;
/// Idle timeout. Notice streams stay open because they get a keep-alive every 15 s.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Number of idle timeouts for which a log stream may be silent or unread. This amounts to 4 hours,
/// the same as in the kubelet.
const MAX_STREAM_IDLE_PERIODS: u32 = 240;

/// A listener that gives each accepted connection a slot and an idle timeout.
pub struct LimitedListener<L> {
    listener: L,
    slots: Arc<SlotTable>,
}

impl<L> LimitedListener<L> {
    /// Limits the connections that `listener` accepts.
    pub fn new(listener: L) -> Self {
        let slots = Arc::default();
        Self { listener, slots }
    }
}

impl<L: Listener> Listener for LimitedListener<L> {
    type Io = Connection<L::Io>;
    type Addr = L::Addr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        if let Some(deadline) = self.slots.full_until() {
            sleep_until(deadline).await;
        }
        // The inner listener retries after accept errors.
        let (stream, address) = self.listener.accept().await;
        let connection = Connection {
            stream,
            idle_timer: Box::pin(sleep(FIRST_REQUEST_TIMEOUT)),
            idle_periods: 0,
            unauthenticated_bytes: 0,
            long_streams: LongStreams::default(),
            slot: SlotTable::acquire(&self.slots),
        };
        (connection, address)
    }

    fn local_addr(&self) -> io::Result<Self::Addr> {
        self.listener.local_addr()
    }
}

/// Tracks a connection's long-lived streams. While there is one, the connection may stay idle
/// beyond the normal timeout.
#[derive(Clone, Debug, Default)]
pub(super) struct LongStreams(Arc<StreamCounts>);

#[derive(Debug, Default)]
struct StreamCounts {
    open: AtomicUsize,
    /// Number of the `open` streams that have finished, but may still have unflushed data.
    finished: AtomicUsize,
    flushed: Notify,
}

/// Guard for a long-lived stream, which may be silent for a long time or have a slow reader.
pub(super) struct LongStreamGuard(LongStreams);

impl LongStreams {
    pub(super) fn begin(&self) -> LongStreamGuard {
        self.0.open.fetch_add(1, Relaxed);
        LongStreamGuard(self.clone())
    }

    /// Waits until the connection has flushed what the server has buffered for it.
    pub(super) async fn flushed(&self) {
        self.0.flushed.notified().await;
    }

    fn has_open(&self) -> bool {
        self.0.open.load(Relaxed) > 0
    }

    /// Records that all written data was flushed, so finished streams no longer count as open.
    fn mark_flushed(&self) {
        let finished = self.0.finished.swap(0, Relaxed);
        self.0.open.fetch_sub(finished, Relaxed);
        self.0.flushed.notify_waiters();
    }
}

impl Drop for LongStreamGuard {
    fn drop(&mut self) {
        self.0.0.finished.fetch_add(1, Relaxed);
    }
}

/// A connection that fails with a timeout when it has been idle for too long or its slot is
/// evicted.
pub struct Connection<S> {
    stream: S,
    idle_timer: Pin<Box<Sleep>>,
    /// Number of consecutive idle timeouts.
    idle_periods: u32,
    /// Number of bytes read since the last response, while the client is unauthenticated.
    unauthenticated_bytes: usize,
    long_streams: LongStreams,
    slot: Arc<Slot>,
}

impl<S> Connection<S> {
    pub(super) fn stream(&self) -> &S {
        &self.stream
    }

    pub(super) fn long_streams(&self) -> LongStreams {
        self.long_streams.clone()
    }

    pub(super) fn slot(&self) -> Arc<Slot> {
        self.slot.clone()
    }

    /// Resets the idle timeout after I/O. Unauthenticated traffic does not reset it.
    fn record_activity(&mut self) {
        if self.slot.is_authenticated() {
            self.slot.take_requested();
            self.idle_periods = 0;
            self.idle_timer
                .as_mut()
                .reset(Instant::now() + IDLE_TIMEOUT);
        }
    }

    /// Resolves to a timeout error when the connection must be closed.
    fn poll_timeout_error(&mut self, context: &mut Context<'_>) -> Poll<io::Error> {
        ready!(self.poll_expired(context));
        Poll::Ready(io::ErrorKind::TimedOut.into())
    }

    fn poll_expired(&mut self, context: &mut Context<'_>) -> Poll<()> {
        while self.slot.poll_evicted(context).is_pending() {
            ready!(self.idle_timer.as_mut().poll(context));
            let may_stay_idle =
                self.long_streams.has_open() && self.idle_periods < MAX_STREAM_IDLE_PERIODS;
            match self.slot.take_requested() {
                true => self.idle_periods = 0,
                false if may_stay_idle => self.idle_periods += 1,
                false => break,
            }
            self.idle_timer
                .as_mut()
                .reset(Instant::now() + IDLE_TIMEOUT);
        }
        Poll::Ready(())
    }
}

impl<S> Drop for Connection<S> {
    fn drop(&mut self) {
        self.slot.release();
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Connection<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.unauthenticated_bytes > MAX_UNAUTHENTICATED_BYTES && !self.slot.is_authenticated() {
            return Poll::Ready(Err(io::ErrorKind::InvalidData.into()));
        }
        let filled = buffer.filled().len();
        if let Poll::Ready(read) = Pin::new(&mut self.stream).poll_read(context, buffer) {
            if !self.slot.is_authenticated() {
                self.unauthenticated_bytes += buffer.filled().len() - filled;
            }
            self.record_activity();
            return Poll::Ready(read);
        }
        self.poll_timeout_error(context).map(Err)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Connection<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if let Poll::Ready(written) = Pin::new(&mut self.stream).poll_write(context, bytes) {
            self.unauthenticated_bytes = 0;
            self.record_activity();
            return Poll::Ready(written);
        }
        self.poll_timeout_error(context).map(Err)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        // TLS buffers data, so a client that does not read can also stall a flush or a shutdown.
        if let Poll::Ready(flushed) = Pin::new(&mut self.stream).poll_flush(context) {
            self.long_streams.mark_flushed();
            return Poll::Ready(flushed);
        }
        self.poll_timeout_error(context).map(Err)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match Pin::new(&mut self.stream).poll_shutdown(context) {
            Poll::Pending => self.poll_timeout_error(context).map(Err),
            ready => ready,
        }
    }
}
