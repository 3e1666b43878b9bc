//! Waits for several descriptors, with `poll`, `select` or epoll.

use super::{Context, Result, Stop, clock::rounded_up, unsimulated};
use crate::{
    Millis,
    descriptors::{Edges, Epoll, Object, Readiness},
    process::Wait,
};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, EPOLLPRI};
use std::{rc::Rc, time::Duration};
use syscalls::Errno;

/// The events that are reported without being requested. `poll` has the same bits as epoll.
const ALWAYS: u16 = (EPOLLERR | EPOLLHUP) as u16 | libc::POLLNVAL as u16;
/// The events that each of the three sets of `select` stands for.
const SELECTED: [i32; 3] = [EPOLLIN | EPOLLHUP | EPOLLERR, EPOLLOUT | EPOLLERR, EPOLLPRI];
/// More descriptors than Linux lets a process open by default.
const MAX_DESCRIPTORS: u64 = 1 << 20;

impl Context<'_> {
    pub(super) fn epoll_create(&mut self, flags: i32) -> Result {
        self.open_object(Object::Epoll(Epoll::default()), flags)
    }

    pub(super) fn epoll_ctl(&mut self, epoll: i32, operation: i32, fd: i32, event: u64) -> Result {
        let epoll = self.file(epoll)?;
        // Linux refuses a real file.
        let Some(file) = self.simulated(fd) else {
            return self.metadata_of(fd).and(Err(Errno::EPERM.into()));
        };
        let is_epoll = matches!(epoll.borrow().object, Object::Epoll(_));
        if !is_epoll || Rc::ptr_eq(&epoll, &file) {
            return Err(Errno::EINVAL.into());
        } else if matches!(file.borrow().object, Object::Epoll(_)) {
            return Err(unsimulated("`epoll_ctl` for another epoll instance"));
        }
        let [a, b, c, d, data @ ..] = match operation {
            libc::EPOLL_CTL_DEL => [0; 12],
            _ => self.load(event)?,
        };
        let event = (u32::from_ne_bytes([a, b, c, d]), u64::from_ne_bytes(data));
        if let Object::Epoll(epoll) = &mut epoll.borrow_mut().object {
            epoll.control(operation, (fd, &file), event)?;
        }
        self.process.wake_io();
        Ok(0)
    }

    pub(super) fn epoll_wait(
        &mut self,
        fd: i32,
        output: u64,
        limit: i32,
        timeout: Option<Millis>,
    ) -> Result {
        let file = self.file(fd)?;
        let ready = match (&mut file.borrow_mut().object, usize::try_from(limit)) {
            (Object::Epoll(epoll), Ok(limit @ 1..)) => {
                epoll.take_ready(limit, &self.machine.network)
            }
            _ => return Err(Errno::EINVAL.into()),
        };
        if ready.is_empty() {
            self.thread().held = Some((fd, file));
            return self.wait(Wait::Io, timeout, Errno::EINTR);
        }
        let bytes = ready
            .iter()
            .flat_map(|(events, data)| events.to_ne_bytes().into_iter().chain(data.to_ne_bytes()));
        self.store(output, &Vec::from_iter(bytes))?;
        Ok(ready.len() as u64)
    }

    /// Returns `None` for a descriptor that is not open.
    fn events_of(&self, descriptor: i32) -> Option<u32> {
        let readiness = match self.simulated(descriptor) {
            Some(file) => file.borrow().object.readiness(&self.machine.network),
            None if self.link_of(descriptor).is_symlink() => {
                Readiness::new(EPOLLIN | EPOLLOUT, Edges::default())
            }
            None => return None,
        };
        Some(readiness.events)
    }

    pub(super) fn poll(&mut self, address: u64, count: u64, timeout: Option<Millis>) -> Result {
        if count > MAX_DESCRIPTORS {
            return Err(Errno::EINVAL.into());
        }
        let (mut entries, mut ready) = (self.gather(&[(address, 8 * count)], usize::MAX)?, 0);
        for entry in entries.as_chunks_mut::<8>().0 {
            let [descriptor @ .., low, high, _, _] = *entry;
            let events = match i32::from_ne_bytes(descriptor) {
                ..0 => 0,
                descriptor => self.events_of(descriptor).unwrap_or(libc::POLLNVAL as u32),
            };
            let events = events as u16 & (u16::from_ne_bytes([low, high]) | ALWAYS);
            entry[6..].copy_from_slice(&events.to_ne_bytes());
            ready += u64::from(events != 0);
        }
        self.store(address, &entries)?;
        match ready {
            0 => self.wait(Wait::Io, timeout, Errno::EINTR),
            ready => Ok(ready),
        }
    }

    /// The second word of the timeout at `time` counts in units of `unit` nanoseconds.
    pub(super) fn select(
        &mut self,
        count: i32,
        sets: [u64; 3],
        (time, unit): (u64, u32),
    ) -> Result {
        let count = u64::try_from(count)
            .or(Err(Errno::EINVAL))?
            .min(MAX_DESCRIPTORS);
        let timeout = (time != 0).then(|| self.load_duration(time, unit));
        let timeout = timeout.transpose()?.map(rounded_up);
        let (mut results, mut ready) = (Vec::new(), 0);
        for (address, wanted) in sets.into_iter().zip(SELECTED).filter(|(it, _)| *it != 0) {
            let given = self.gather(&[(address, count.div_ceil(64) * 8)], usize::MAX)?;
            let mut result = vec![0; given.len()];
            for fd in (0..count as usize).filter(|fd| given[fd / 8] >> (fd % 8) & 1 == 1) {
                if self.events_of(fd as i32).ok_or(Errno::EBADF)? & wanted as u32 != 0 {
                    result[fd / 8] |= 1 << (fd % 8);
                    ready += 1;
                }
            }
            results.push((address, result));
        }
        let outcome = match ready {
            0 => self.wait(Wait::Io, timeout, Errno::EINTR),
            ready => Ok(ready),
        };
        let now = self.machine.now;
        if let Some(deadline) = self
            .thread()
            .deadline
            .filter(|_| !matches!(outcome, Err(Stop::Wait)))
        {
            self.store_duration(
                time,
                Duration::from_millis(deadline.saturating_sub(now)),
                unit,
            )?;
        }
        for (address, result) in results.iter().filter(|_| outcome.is_ok()) {
            self.store(*address, result)?;
        }
        outcome
    }
}
