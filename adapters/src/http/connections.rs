//! Those who are connected: whoever comes gets in, and none stays who says and hears nothing. Where there is no room for more, the one
//! goes who has asked for nothing for longest: so nobody can keep others out by being there.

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
    time::{Instant, Sleep, sleep},
};

/// By then there is a whole request of one who has just come.
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Who listens to notices is sent something every 15 s.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Who reads a log may hear nothing, or read nothing, for so many times as long: 4 hours, as a kubelet has it.
const MAX_STREAM_IDLE_PERIODS: u32 = 240;

/// Lets clients in.
pub(super) struct LimitedListener<L> {
    listener: L,
    slots: Arc<SlotTable>,
}

impl<L> LimitedListener<L> {
    pub(super) fn new(listener: L) -> Self {
        let slots = Arc::default();
        Self { listener, slots }
    }
}

impl<L: Listener> Listener for LimitedListener<L> {
    type Io = Connection<L::Io>;
    type Addr = L::Addr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        // Theirs sees to it that errors are waited out.
        let (stream, address) = self.listener.accept().await;
        let connection = Connection {
            stream,
            idle_timer: Box::pin(sleep(FIRST_REQUEST_TIMEOUT)),
            idle_periods: 0,
            long_streams: LongStreams::default(),
            slot: SlotTable::acquire(&self.slots),
        };
        (connection, address)
    }

    fn local_addr(&self) -> io::Result<Self::Addr> {
        self.listener.local_addr()
    }
}

/// Whether a connection on which nothing comes or goes is as it should be.
#[derive(Clone, Debug, Default)]
pub(super) struct LongStreams(Arc<StreamCounts>);

#[derive(Debug, Default)]
struct StreamCounts {
    open: AtomicUsize,
    /// Of those, whose last words may still be on their way.
    finished: AtomicUsize,
}

/// Somebody listens there who may hear nothing for long, or be slow to read.
pub(super) struct LongStreamGuard(LongStreams);

impl LongStreams {
    pub(super) fn begin(&self) -> LongStreamGuard {
        self.0.open.fetch_add(1, Relaxed);
        LongStreamGuard(self.clone())
    }

    fn has_open(&self) -> bool {
        self.0.open.load(Relaxed) > 0
    }

    /// All that was said has left.
    fn mark_flushed(&self) {
        let finished = self.0.finished.swap(0, Relaxed);
        self.0.open.fetch_sub(finished, Relaxed);
    }
}

impl Drop for LongStreamGuard {
    fn drop(&mut self) {
        self.0.0.finished.fetch_add(1, Relaxed);
    }
}

/// A connection that ends when nothing has come or gone for a while, or when its seat is another's.
pub(super) struct Connection<S> {
    stream: S,
    idle_timer: Pin<Box<Sleep>>,
    /// How often that time has passed in a row.
    idle_periods: u32,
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

    /// Of who may not ask here, bytes are no reason to stay.
    fn record_activity(&mut self) {
        if self.slot.is_authenticated() {
            self.slot.take_requested();
            self.idle_periods = 0;
            self.idle_timer
                .as_mut()
                .reset(Instant::now() + IDLE_TIMEOUT);
        }
    }

    /// Comes back when it is to end.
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
        if let Poll::Ready(read) = Pin::new(&mut self.stream).poll_read(context, buffer) {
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
            self.record_activity();
            return Poll::Ready(written);
        }
        self.poll_timeout_error(context).map(Err)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = ready!(Pin::new(&mut self.stream).poll_flush(context));
        self.long_streams.mark_flushed();
        Poll::Ready(flushed)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
