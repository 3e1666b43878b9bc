//! Reads, writes, copies and closes descriptors.

use super::{
    Context, ERESTARTSYS, Result, Stop,
    clock::rounded_up,
    memory::{Buffer, total},
    unsimulated,
};
use crate::{
    Event,
    descriptors::{Description, File, Object},
    process::Wait,
};
use libc::{MSG_DONTWAIT, O_NONBLOCK};
use std::time::Duration;
use syscalls::Errno;

impl Context<'_> {
    /// Returns a simulated file, and leaves the call to Linux for a real one.
    pub(super) fn file(&self, descriptor: i32) -> Result<File> {
        self.process
            .descriptors
            .get(descriptor)
            .ok_or(Stop::Continue)
    }

    /// Turns `EAGAIN` into a wait, for a blocking file. `option` names a socket's timeout.
    pub(super) fn wait_for<T>(
        &mut self,
        result: std::result::Result<T, Errno>,
        file: &Description,
        (flags, option): (i32, i32),
    ) -> Result<T> {
        let may_wait = !file.is_nonblocking && flags & MSG_DONTWAIT == 0;
        if may_wait && matches!(result, Err(Errno::EAGAIN)) {
            let timeout = self.socket_timeout(&file.object, option);
            let interrupted = timeout.map_or(ERESTARTSYS, |_| Errno::EINTR);
            self.wait(Wait::Io, timeout.map(rounded_up), interrupted)?;
        }
        Ok(result?)
    }

    fn socket_timeout(&mut self, object: &Object, option: i32) -> Option<Duration> {
        let Object::Socket(id) = *object else {
            return None;
        };
        let options = &self.machine.network.get(id).options;
        let (&[seconds, micros], _) = options.get(&(libc::SOL_SOCKET, option))?.as_chunks() else {
            return None;
        };
        let [seconds, micros] = [seconds, micros].map(u64::from_ne_bytes);
        let timeout = Duration::from_secs(seconds).saturating_add(Duration::from_micros(micros));
        (!timeout.is_zero()).then_some(timeout)
    }

    /// Delays the call's return by the time that the process needs for this many bytes.
    pub(super) fn spend_time_on(&mut self, bytes: u64) {
        if let Some(speed) = self.process.speed {
            self.thread().backlog += bytes * 1_000_000 / speed;
        }
    }

    pub(super) fn read(&mut self, descriptor: i32, buffers: &[Buffer], flags: i32) -> Result {
        let limit = total(buffers);
        let Some(file) = self.process.descriptors.get(descriptor) else {
            return self.read_file(descriptor, limit as u64, None);
        };
        if flags & (libc::MSG_WAITALL | libc::MSG_OOB) != 0 {
            return Err(unsimulated("`recv` with MSG_WAITALL or MSG_OOB"));
        }
        let mut file = file.borrow_mut();
        let network = &mut self.machine.network;
        let result = match &mut file.object {
            Object::Socket(id) if flags & libc::MSG_PEEK != 0 => {
                network.peek(*id, limit).map(<[u8]>::to_vec)
            }
            Object::Socket(id) => {
                let is_remote = network.get(*id).remote.is_some();
                let read = network.read(*id, limit);
                let length = read.as_ref().map_or(0, Vec::len);
                self.spend_time_on(length as u64 * u64::from(is_remote));
                read
            }
            Object::Counter { value: 0, .. } => Err(Errno::EAGAIN),
            Object::Counter { value, .. } => Ok(std::mem::take(value).to_ne_bytes().to_vec()),
            Object::Random => Ok(self.random_bytes(limit)),
            Object::Null => Ok(Vec::new()),
            Object::UnixSocket | Object::Epoll(_) | Object::Output(_) => Err(Errno::EINVAL),
        };
        let bytes = self.wait_for(result, &file, (flags, libc::SO_RCVTIMEO))?;
        self.scatter(buffers, &bytes)
    }

    pub(super) fn recvfrom(&mut self, fd: i32, buffer: Buffer, flags: i32, sender: u64) -> Result {
        match sender {
            0 => self.read(fd, &[buffer], flags),
            _ => Err(unsimulated("`recvfrom` with an address")),
        }
    }

    pub(super) fn write(&mut self, descriptor: i32, buffers: &[Buffer], flags: i32) -> Result {
        let Some(file) = self.process.descriptors.get(descriptor) else {
            return self.write_file(descriptor);
        };
        let mut file = file.borrow_mut();
        let length = match &mut file.object {
            &mut Object::Socket(id) => {
                let space = self.machine.network.space(id);
                let space = self.wait_for(space, &file, (flags, libc::SO_SNDTIMEO))?;
                let bytes = self.gather(buffers, space)?;
                self.machine.network.write(id, &bytes)?
            }
            Object::Counter { value, changes } => {
                let bytes = self.gather(buffers, 8)?.try_into();
                *value = value.saturating_add(u64::from_ne_bytes(bytes.or(Err(Errno::EINVAL))?));
                *changes += 1;
                self.process.wake_io();
                8
            }
            Object::Output(stream) => {
                let event = Event::Output(*stream, self.gather(buffers, usize::MAX)?);
                self.machine.events.push_back((self.process.host, event));
                total(buffers)
            }
            Object::Random | Object::Null => total(buffers),
            Object::UnixSocket | Object::Epoll(_) => return Err(Errno::EINVAL.into()),
        };
        Ok(length as u64)
    }

    pub(super) fn close(&mut self, descriptor: i32) -> Result {
        self.process.listings.remove(&descriptor);
        let descriptors = &mut self.process.descriptors;
        match descriptors.close(descriptor, &mut self.machine.network) {
            true => Ok(0),
            false => Err(Stop::Continue),
        }
    }

    pub(super) fn fcntl(&mut self, descriptor: i32, command: i32, argument: i32) -> Result {
        let file = self.file(descriptor)?;
        let value = match command {
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => self.process.descriptors.add(file),
            libc::F_GETFD | libc::F_SETFD => 0,
            libc::F_GETFL => libc::O_RDWR | (O_NONBLOCK * i32::from(file.borrow().is_nonblocking)),
            libc::F_SETFL => {
                file.borrow_mut().is_nonblocking = argument & O_NONBLOCK != 0;
                0
            }
            _ => return Err(unsimulated(&format!("`fcntl` with command {command}"))),
        };
        Ok(value as u64)
    }

    pub(super) fn ioctl(&mut self, descriptor: i32, request: u64, argument: u64) -> Result {
        let file = self.file(descriptor)?;
        let mut file = file.borrow_mut();
        match (request & u64::from(u32::MAX), &file.object) {
            (libc::FIONBIO, _) => file.is_nonblocking = self.load::<4>(argument)? != [0; 4],
            (libc::FIONREAD, Object::Socket(id)) => {
                let length = self.machine.network.get(*id).received.len() as u32;
                self.store(argument, &length.to_ne_bytes())?;
            }
            (libc::FIOCLEX, _) => {}
            (libc::TCGETS | libc::TCGETS2 | libc::TIOCGWINSZ, _) => {
                return Err(Errno::ENOTTY.into());
            }
            _ => return Err(unsimulated(&format!("`ioctl` with request {request:#x}"))),
        }
        Ok(0)
    }

    pub(super) fn eventfd(&mut self, value: u32, flags: i32) -> Result {
        if flags & libc::EFD_SEMAPHORE != 0 {
            return Err(unsimulated("`eventfd` with EFD_SEMAPHORE"));
        }
        let (value, changes) = (value.into(), 0);
        Ok(self.open_object(Object::Counter { value, changes }, flags) as u64)
    }

    /// Creates a pipe, or a pair of sockets.
    pub(super) fn pair(&mut self, flags: i32, output: u64) -> Result {
        let ends = self.machine.network.pair(self.process.host);
        let ends = ends.map(|id| self.open_object(Object::Socket(id), flags).to_ne_bytes());
        self.store(output, ends.as_flattened())
    }

    /// All calls that create a descriptor have the same bit for a nonblocking one.
    pub(super) fn open_object(&mut self, object: Object, flags: i32) -> i32 {
        (self.process.descriptors).open(object, flags & O_NONBLOCK != 0)
    }
}
