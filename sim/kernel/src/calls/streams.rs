//! Reads and writes simulated descriptors.

use super::{
    Context, ERESTARTSYS, Result, Stop,
    memory::{Buffer, skip, total},
    unsimulated,
};
use crate::{
    Event,
    descriptors::{Edges, File, MAX_COUNT, Object},
    process::Wait,
};
use libc::{
    MSG_DONTWAIT, MSG_NOSIGNAL, MSG_PEEK, MSG_TRUNC, MSG_WAITALL, SO_RCVTIMEO, SO_SNDTIMEO,
};
use syscalls::Errno;

impl Context<'_> {
    /// Turns `EAGAIN` into a wait, for a blocking file. `option` names a socket's timeout.
    pub(super) fn wait_for(
        &mut self,
        stop: Stop,
        (descriptor, file): (i32, &File),
        (flags, option): (i32, i32),
    ) -> Stop {
        let may_wait = !file.borrow().is_nonblocking && flags & MSG_DONTWAIT == 0;
        if !may_wait || !matches!(stop, Stop::Error(Errno::EAGAIN)) {
            return stop;
        }
        self.thread().held = Some((descriptor, file.clone()));
        let timeout = self.with_options(file, |options| options.timeout(option));
        let interrupted = timeout.map_or(ERESTARTSYS, |_| Errno::EINTR);
        self.wait(Wait::Io, timeout, interrupted)
            .err()
            .unwrap_or(stop)
    }

    /// Delays the call's return by the time that the process needs for this many bytes.
    pub(super) fn spend_time_on(&mut self, bytes: u64) {
        if let Some(speed) = self.process.speed {
            self.thread().backlog += bytes * 1_000_000 / speed;
        }
    }

    /// Repeats `step` on the rest of the buffers. It returns a number of bytes, and whether the call wants
    /// more. After some progress, the call returns that instead of an error.
    fn transfer(
        &mut self,
        (descriptor, file): (i32, &File),
        buffers: &[Buffer],
        wait: (i32, i32),
        step: impl Fn(&mut Self, &[Buffer]) -> Result<(usize, bool)>,
    ) -> Result {
        loop {
            let done = self.thread().progress;
            // TCP keeps an error for the next call.
            if done > 0
                && let Object::Tcp(id) = file.borrow().object
                && self.machine.network.get(id).error.is_some()
            {
                return Ok(done as u64);
            }
            match step(self, &skip(buffers, done)) {
                Ok((length, true)) if length > 0 && done + length < total(buffers) => {
                    self.thread().progress += length;
                }
                Ok((length, _)) => return Ok((done + length) as u64),
                Err(stop) => {
                    return match self.wait_for(stop, (descriptor, file), wait) {
                        Stop::Error(_) if done > 0 => Ok(done as u64),
                        stop => Err(stop),
                    };
                }
            }
        }
    }

    pub(super) fn read(&mut self, descriptor: i32, buffers: &[Buffer]) -> Result {
        let Some(file) = self.simulated(descriptor) else {
            return self.read_file(descriptor, total(buffers), None);
        };
        let is_stream = file.borrow().object.mode() & libc::S_IFMT != 0;
        if file.borrow().object.access() == libc::O_WRONLY {
            Err(Errno::EBADF.into())
        } else if is_stream && total(buffers) == 0 {
            Ok(0)
        } else {
            self.receive_into((descriptor, &file), buffers, 0)
        }
    }

    fn receive_into(&mut self, file: (i32, &File), buffers: &[Buffer], flags: i32) -> Result {
        self.transfer(file, buffers, (flags, SO_RCVTIMEO), |this, buffers| {
            let limit = total(buffers);
            let bytes = this.receive(file.1, limit, flags & MSG_PEEK == 0)?;
            let copied = this.scatter(buffers, &bytes[..bytes.len().min(limit)])? as usize;
            let length = if flags & MSG_TRUNC == 0 {
                copied
            } else {
                bytes.len()
            };
            Ok((length, flags & MSG_WAITALL != 0))
        })
    }

    /// Returns up to `limit` bytes of a stream, or a whole datagram.
    fn receive(&mut self, file: &File, limit: usize, consumes: bool) -> Result<Vec<u8>> {
        let network = &mut self.machine.network;
        let count = match &mut file.borrow_mut().object {
            Object::Tcp(id) if !consumes => return Ok(network.peek(*id, limit)?.to_vec()),
            Object::Tcp(id) => {
                let bytes = network.read(*id, limit)?;
                self.spend_time_on(bytes.len() as u64);
                return Ok(bytes);
            }
            Object::End(end) => {
                let bytes = end.read(limit, consumes)?;
                self.process.wake_io();
                return Ok(bytes);
            }
            Object::Netlink(socket) if consumes => {
                return Ok(socket.take().ok_or(Errno::EAGAIN)?);
            }
            Object::Netlink(socket) => return Ok(socket.peek().ok_or(Errno::EAGAIN)?.clone()),
            Object::Random => return Ok(self.random_bytes(limit)),
            Object::Udp { .. } => return Err(super::sockets::udp("recv")),
            Object::Timer(timer) if limit >= 8 => std::mem::take(&mut timer.expirations),
            Object::Counter {
                value,
                is_semaphore,
                edges,
            } if limit >= 8 => {
                let count = if *is_semaphore { 1.min(*value) } else { *value };
                if count > 0 {
                    *value -= count;
                    *edges += Edges::OUTPUT;
                    self.process.wake_io();
                }
                count
            }
            _ => return Err(Errno::EINVAL.into()),
        };
        match count {
            0 => Err(Errno::EAGAIN.into()),
            count => Ok(count.to_ne_bytes().to_vec()),
        }
    }

    /// `sender` has the addresses of a `sockaddr` and of its length.
    pub(super) fn recv(
        &mut self,
        fd: i32,
        buffers: &[Buffer],
        flags: i32,
        sender: (u64, u64),
    ) -> Result {
        let file = self.socket_file(fd)?;
        let is_netlink = matches!(file.borrow().object, Object::Netlink(_));
        let special = if is_netlink { MSG_TRUNC } else { MSG_WAITALL };
        let ignored = MSG_NOSIGNAL | libc::MSG_CMSG_CLOEXEC;
        let unknown = flags & !(MSG_DONTWAIT | MSG_PEEK | special | ignored);
        if unknown != 0 || flags & MSG_PEEK != 0 && flags & MSG_WAITALL != 0 {
            return Err(unsimulated(&format!("`recv` with the flags {flags:#x}")));
        }
        let length = self.receive_into((fd, &file), buffers, flags)?;
        // A stream names no sender.
        let address = is_netlink.then(|| super::addresses::netlink(0));
        self.store_sized(sender.0, sender.1, &address.unwrap_or_default())?;
        Ok(length)
    }

    pub(super) fn recvmsg(&mut self, descriptor: i32, message: u64, flags: i32) -> Result {
        let [name, _, buffers, count] = self.load_words(message)?;
        let length = self.recv(
            descriptor,
            &self.buffers(buffers, count)?,
            flags,
            (name, message + 8),
        )?;
        // No control message has arrived, and no flag applies.
        self.zero(message + 40, 12)?;
        Ok(length)
    }

    pub(super) fn sendmsg(&mut self, descriptor: i32, message: u64, flags: i32) -> Result {
        match self.load_words(message)? {
            [_, _, buffers, count, _, 0] => {
                self.sendto(descriptor, &self.buffers(buffers, count)?, flags)
            }
            _ => Err(unsimulated("`sendmsg` with control messages")),
        }
    }

    pub(super) fn sendto(&mut self, descriptor: i32, buffers: &[Buffer], flags: i32) -> Result {
        self.socket_file(descriptor)?;
        match flags & !(MSG_DONTWAIT | MSG_NOSIGNAL | libc::MSG_MORE | libc::MSG_EOR) {
            0 => self.write(descriptor, buffers, flags),
            _ => Err(unsimulated(&format!("`send` with the flags {flags:#x}"))),
        }
    }

    pub(super) fn write(&mut self, descriptor: i32, buffers: &[Buffer], flags: i32) -> Result {
        let Some(file) = self.simulated(descriptor) else {
            return self.write_file(descriptor, buffers, None);
        };
        let is_stream = file.borrow().object.mode() & libc::S_IFMT != 0;
        self.transfer(
            (descriptor, &file),
            buffers,
            (flags, SO_SNDTIMEO),
            |this, buffers| {
                let load = |this: &Self, length| this.gather(buffers, length);
                Ok((this.send(&file, total(buffers), flags, load)?, is_stream))
            },
        )
    }

    /// Writes as many of `length` bytes as fit now. `load` returns the first of those bytes.
    pub(super) fn send(
        &mut self,
        file: &File,
        length: usize,
        flags: i32,
        load: impl FnOnce(&Self, usize) -> Result<Vec<u8>>,
    ) -> Result<usize> {
        let space = match &file.borrow().object {
            Object::Tcp(id) => match self.machine.network.space(*id) {
                Err(Errno::EAGAIN)
                    if length == 0 && self.machine.network.get(*id).is_connected() =>
                {
                    Ok(0)
                }
                space => space,
            },
            Object::End(end) => end.space(length),
            Object::Counter { .. } if length == 8 => Ok(8),
            Object::Random | Object::Output(_) | Object::Netlink(_) => Ok(length),
            Object::UnixSocket => Err(Errno::ENOTCONN),
            Object::Udp { .. } => return Err(super::sockets::udp("send")),
            Object::Counter { .. } | Object::Timer(_) | Object::Epoll(_) => Err(Errno::EINVAL),
        };
        if space == Err(Errno::EPIPE) && flags & MSG_NOSIGNAL == 0 {
            self.process.signal(Some(self.index), libc::SIGPIPE);
        }
        let (bytes, host) = (load(self, space?.min(length))?, self.process.host);
        let length = bytes.len();
        match &mut file.borrow_mut().object {
            Object::Tcp(_) if length == 0 => {}
            Object::Tcp(id) => return Ok(self.machine.network.write(*id, &bytes)?),
            Object::Output(stream) => {
                (self.machine.events).push_back((host, Event::Output(*stream, bytes)));
                return Ok(length);
            }
            Object::End(end) => end.write(&bytes),
            Object::Netlink(socket) => {
                let unknown = || unsimulated("`send` with this netlink request");
                socket.request(host, &bytes).ok_or_else(unknown)?;
            }
            Object::Counter { value, edges, .. } => {
                match u64::from_ne_bytes(bytes.try_into().or(Err(Errno::EINVAL))?) {
                    u64::MAX => return Err(Errno::EINVAL.into()),
                    count if count > MAX_COUNT - *value => return Err(Errno::EAGAIN.into()),
                    count => *value += count,
                }
                *edges += Edges::INPUT;
            }
            _ => {}
        }
        self.process.wake_io();
        Ok(length)
    }
}
