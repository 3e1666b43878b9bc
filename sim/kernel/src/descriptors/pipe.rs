//! Pipes, and pairs of Unix sockets, which consist of a pipe for each direction.

use super::{Edges, Readiness};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLRDHUP, PIPE_BUF};
use std::{cell::RefCell, collections::VecDeque, rc::Rc};
use syscalls::Errno;

const PIPE_BYTES: usize = 64 << 10;
const SOCKET_BYTES: usize = 208 << 10;

#[derive(Default)]
struct Pipe {
    bytes: VecDeque<u8>,
    /// The unread length of each write. A socket wakes its writer when it has read a whole one.
    writes: VecDeque<usize>,
    is_closed: bool,
    /// Whether the writer has left data unread in the other direction, which is an error for the reader.
    is_reset: bool,
    reader: Edges,
    writer: Edges,
}

impl Pipe {
    /// Removes bytes, and returns whether that has completed a write.
    fn consume(&mut self, mut length: usize) -> bool {
        self.bytes.drain(..length);
        let count = self.writes.len();
        while let Some(first) = self.writes.pop_front() {
            if first > length {
                self.writes.push_front(first - length);
                break;
            }
            length -= first;
        }
        self.writes.len() < count
    }

    fn close(&mut self) {
        self.is_closed = true;
        self.reader += Edges::ALL;
        self.writer += Edges::ALL;
    }
}

/// One end of a pipe, which has one direction, or of a pair of sockets. Dropping it closes it.
pub struct End {
    input: Option<Rc<RefCell<Pipe>>>,
    output: Option<Rc<RefCell<Pipe>>>,
}

impl End {
    /// Returns the reading and the writing end of a pipe, or two sockets.
    pub fn pair(is_socket: bool) -> [Self; 2] {
        let (forth, back) = (Some(Rc::default()), is_socket.then(Rc::default));
        let ends = [(forth.clone(), back.clone()), (back, forth)];
        ends.map(|(input, output)| Self { input, output })
    }

    pub fn is_socket(&self) -> bool {
        self.access() == libc::O_RDWR
    }

    fn capacity(&self) -> usize {
        if self.is_socket() {
            SOCKET_BYTES
        } else {
            PIPE_BYTES
        }
    }

    pub fn access(&self) -> i32 {
        match (&self.input, &self.output) {
            (_, None) => libc::O_RDONLY,
            (None, _) => libc::O_WRONLY,
            _ => libc::O_RDWR,
        }
    }

    /// Returns the number of bytes that wait for a reader.
    pub fn available(&self) -> usize {
        let pipe = self.input.as_ref().or(self.output.as_ref());
        pipe.map_or(0, |it| it.borrow().bytes.len())
    }

    pub fn take_error(&self) -> Option<Errno> {
        let is_reset = std::mem::take(&mut self.input.as_ref()?.borrow_mut().is_reset);
        is_reset.then_some(Errno::ECONNRESET)
    }

    /// Returns up to `limit` bytes, or none at the end of the stream.
    pub fn read(&self, limit: usize, consumes: bool) -> Result<Vec<u8>, Errno> {
        let input = self.input.as_ref().ok_or(Errno::EBADF)?;
        if self.available() == 0 {
            return match self.take_error() {
                Some(error) => Err(error),
                None if input.borrow().is_closed => Ok(Vec::new()),
                None => Err(Errno::EAGAIN),
            };
        }
        let mut pipe = input.borrow_mut();
        let length = limit.min(pipe.bytes.len());
        let bytes = pipe.bytes.make_contiguous()[..length].to_vec();
        if consumes {
            let was_full = pipe.bytes.len() + PIPE_BUF > self.capacity();
            if pipe.consume(length) && self.is_socket() || was_full {
                pipe.writer += Edges::OUTPUT;
            }
        }
        Ok(bytes)
    }

    /// Returns how many of `length` bytes a write would accept. A pipe does not split a small write.
    pub fn space(&self, length: usize) -> Result<usize, Errno> {
        let pipe = self.output.as_ref().ok_or(Errno::EBADF)?.borrow();
        let needed = match self.is_socket() {
            true => length.min(1),
            false if length == 0 => return Ok(0),
            false => length.min(PIPE_BUF),
        };
        match self.capacity() - pipe.bytes.len() {
            _ if pipe.is_closed => Err(Errno::EPIPE),
            space if space < needed => Err(Errno::EAGAIN),
            space => Ok(space.min(length)),
        }
    }

    /// Appends bytes for which there is [`space`](Self::space).
    pub fn write(&self, bytes: &[u8]) {
        if let Some(output) = self.output.as_ref().filter(|_| !bytes.is_empty()) {
            let mut pipe = output.borrow_mut();
            pipe.bytes.extend(bytes);
            pipe.writes.push_back(bytes.len());
            pipe.reader += Edges::INPUT;
        }
    }

    pub fn shut_down(&self, read: bool, write: bool) {
        let pipes = [(&self.input, read), (&self.output, write)];
        for (pipe, _) in pipes.iter().filter(|(_, is_ended)| *is_ended) {
            pipe.iter().for_each(|it| it.borrow_mut().close());
        }
    }

    pub(super) fn readiness(&self) -> Readiness {
        let when = |condition: bool, events: i32| if condition { events } else { 0 };
        let [input, output] =
            [&self.input, &self.output].map(|it| it.as_ref().map(|it| it.borrow()));
        let (mut events, mut edges) = (0, Edges::default());
        if let Some(pipe) = &input {
            events |= when(!pipe.bytes.is_empty(), EPOLLIN) | when(pipe.is_reset, EPOLLERR);
            events |= when(pipe.is_closed && output.is_some(), EPOLLIN | EPOLLRDHUP);
            events |= when(
                pipe.is_closed && output.as_ref().is_none_or(|it| it.is_closed),
                EPOLLHUP,
            );
            edges += pipe.reader;
        }
        if let Some(pipe) = &output {
            events |= when(pipe.bytes.len() + PIPE_BUF <= self.capacity(), EPOLLOUT);
            events |= when(pipe.is_closed && input.is_none(), EPOLLERR);
            edges += pipe.writer;
        }
        Readiness::new(events, edges)
    }
}

impl Drop for End {
    fn drop(&mut self) {
        if let (Some(input), Some(output)) = (&self.input, &self.output) {
            output.borrow_mut().is_reset =
                !std::mem::take(&mut input.borrow_mut().bytes).is_empty();
        }
        self.shut_down(true, true);
    }
}
