//! Creates, copies, configures and closes descriptors.

use super::{Context, Result, Stop, unsimulated};
use crate::descriptors::{self, Edges, End, File, Object, release};
use libc::{O_CLOEXEC, O_NONBLOCK};
use std::fs;
use syscalls::Errno;

impl Context<'_> {
    /// Returns `None` for a real descriptor. A call that waits keeps its file, even if that is closed.
    pub(super) fn simulated(&self, descriptor: i32) -> Option<File> {
        match &self.process.threads[self.index].held {
            Some((held, file)) if *held == descriptor => Some(file.clone()),
            _ => self.process.descriptors.get(descriptor),
        }
    }

    /// Returns a simulated file, and leaves the call to Linux for a real one.
    pub(super) fn file(&self, descriptor: i32) -> Result<File> {
        self.simulated(descriptor).ok_or(Stop::Continue)
    }

    /// Returns a new descriptor of the process for a real file.
    pub(super) fn give(&self, file: &fs::File, flags: i32) -> Result {
        let call = &self.process.threads[self.index].call;
        Ok(self.process.tracee.add_file(call, file, None, flags)?)
    }

    /// All calls that create a descriptor have the same bits for `O_NONBLOCK` and `O_CLOEXEC`.
    pub(super) fn open_object(&mut self, object: Object, flags: i32) -> Result {
        self.install(
            descriptors::open(object, flags & O_NONBLOCK != 0),
            None,
            flags,
        )
    }

    /// Gives a simulated file this number, or else the lowest free one.
    pub(super) fn install(&mut self, file: File, number: Option<i32>, flags: i32) -> Result {
        let (call, placeholder) = (self.thread().call, &self.machine.placeholder);
        let added = (self.process.tracee).add_file(&call, placeholder, number, flags);
        match added {
            Ok(number) => self.replace(number as i32, Some(file)),
            Err(_) => release(file, &mut self.machine.network),
        }
        Ok(added?)
    }

    fn replace(&mut self, number: i32, file: Option<File>) {
        self.process.listings.remove(&number);
        if (self.process.descriptors).replace(number, file, &mut self.machine.network) {
            self.process.wake_io();
        }
    }

    pub(super) fn close(&mut self, descriptor: i32) -> Result {
        self.replace(descriptor, None);
        Err(Stop::Continue)
    }

    pub(super) fn dup3(&mut self, old: i32, new: i32, flags: i32) -> Result {
        if old == new || new < 0 || flags & !O_CLOEXEC != 0 {
            // Linux changes nothing.
            return Err(Stop::Continue);
        } else if let Some(file) = self.simulated(old) {
            return self.install(file, Some(new), flags);
        }
        self.metadata_of(old)?;
        self.close(new)
    }

    pub(super) fn fcntl(&mut self, descriptor: i32, command: i32, argument: i32) -> Result {
        let file = self.file(descriptor)?;
        match command {
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC if argument >= 0 => {
                let is_free = |number: &i32| !self.link_of(*number).is_symlink();
                let number = (argument..i32::MAX)
                    .take_while(|_| argument > 0)
                    .find(is_free);
                self.install(
                    file,
                    number,
                    O_CLOEXEC * i32::from(command != libc::F_DUPFD),
                )
            }
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC | libc::F_GETFD | libc::F_SETFD => {
                Err(Stop::Continue)
            }
            libc::F_GETFL => {
                let file = file.borrow();
                Ok((file.object.access() | (O_NONBLOCK * i32::from(file.is_nonblocking))) as u64)
            }
            libc::F_SETFL if argument & libc::O_ASYNC == 0 => {
                file.borrow_mut().is_nonblocking = argument & O_NONBLOCK != 0;
                Ok(0)
            }
            _ => Err(unsimulated(&format!("`fcntl` with command {command}"))),
        }
    }

    pub(super) fn ioctl(&mut self, descriptor: i32, request: u64, argument: u64) -> Result {
        let file = self.file(descriptor)?;
        let mut file = file.borrow_mut();
        let available = match (request & u64::from(u32::MAX), &file.object) {
            (libc::FIONBIO, _) => {
                file.is_nonblocking = self.load::<4>(argument)? != [0; 4];
                return Ok(0);
            }
            (libc::FIONREAD, Object::Tcp(id)) => match self.machine.network.get(*id) {
                socket if socket.is_listening() => return Err(Errno::EINVAL.into()),
                socket => socket.connection.received.len(),
            },
            (libc::FIONREAD, Object::End(end)) => end.available(),
            // Linux answers these alike for the descriptor's placeholder.
            (
                libc::FIOCLEX | libc::FIONCLEX | libc::TCGETS | libc::TCGETS2 | libc::TIOCGWINSZ,
                _,
            ) => {
                return Err(Stop::Continue);
            }
            _ => return Err(unsimulated(&format!("`ioctl` with request {request:#x}"))),
        };
        self.store(argument, &(available as u32).to_ne_bytes())
    }

    pub(super) fn eventfd(&mut self, value: u32, flags: i32) -> Result {
        let counter = Object::Counter {
            value: value.into(),
            is_semaphore: flags & libc::EFD_SEMAPHORE != 0,
            edges: Edges::default(),
        };
        self.open_object(counter, flags)
    }

    pub(super) fn pipe(&mut self, flags: i32, output: u64) -> Result {
        match flags & !(O_NONBLOCK | O_CLOEXEC) {
            0 => self.open_pair(End::pair(false), flags, output),
            _ => Err(unsimulated(&format!("`pipe2` with the flags {flags:#x}"))),
        }
    }

    pub(super) fn open_pair(
        &mut self,
        [first, second]: [End; 2],
        flags: i32,
        output: u64,
    ) -> Result {
        let first = self.open_object(Object::End(first), flags)?;
        let second = self.open_object(Object::End(second), flags)?;
        self.store_words(output, [first | second << 32])
    }
}
