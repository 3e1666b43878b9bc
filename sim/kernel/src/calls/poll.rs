//! Waits for several descriptors, with `poll` or epoll.

use super::{Context, Result, unsimulated};
use crate::{
    Millis,
    descriptors::{Interest, Object},
    process::Wait,
};
use libc::{EPOLLERR, EPOLLET, EPOLLHUP, EPOLLIN, EPOLLONESHOT, EPOLLOUT};
use std::{collections::BTreeMap, rc::Rc};
use syscalls::Errno;

/// The events that are reported without being requested. `poll` has the same bits as epoll.
const ALWAYS: u32 = (EPOLLERR | EPOLLHUP) as u32;

impl Context<'_> {
    pub(super) fn epoll_create(&mut self) -> Result {
        Ok(self.open_object(Object::Epoll(BTreeMap::new()), 0) as u64)
    }

    pub(super) fn epoll_ctl(&mut self, epoll: i32, operation: i32, fd: i32, event: u64) -> Result {
        let (epoll, file) = (self.file(epoll)?, self.process.descriptors.get(fd));
        // Linux also refuses a real file.
        let file = file.ok_or(Errno::EPERM)?;
        if matches!(file.borrow().object, Object::Epoll(_)) {
            return Err(unsimulated("`epoll_ctl` for another epoll instance"));
        }
        let Object::Epoll(interests) = &mut epoll.borrow_mut().object else {
            return Err(Errno::EINVAL.into());
        };
        // The entry of a closed file may still have this number.
        let file = Rc::downgrade(&file);
        let exists = interests.get(&fd).is_some_and(|it| it.file.ptr_eq(&file));
        match (operation, exists) {
            (libc::EPOLL_CTL_ADD, true) => return Err(Errno::EEXIST.into()),
            (libc::EPOLL_CTL_ADD, false) | (libc::EPOLL_CTL_MOD, true) => {
                let [a, b, c, d, data @ ..] = self.load::<12>(event)?;
                let interest = Interest {
                    file,
                    events: u32::from_ne_bytes([a, b, c, d]) | ALWAYS,
                    data: u64::from_ne_bytes(data),
                    reported: None,
                };
                interests.insert(fd, interest);
                self.process.wake_io();
            }
            (_, true) => drop(interests.remove(&fd)),
            (_, false) => return Err(Errno::ENOENT.into()),
        }
        Ok(0)
    }

    pub(super) fn epoll_wait(
        &mut self,
        epoll: i32,
        output: u64,
        limit: i32,
        timeout: i32,
    ) -> Result {
        let epoll = self.file(epoll)?;
        let Object::Epoll(interests) = &mut epoll.borrow_mut().object else {
            return Err(Errno::EINVAL.into());
        };
        interests.retain(|_, interest| interest.file.strong_count() > 0);
        let ready = interests.values_mut().filter_map(|interest| {
            let file = interest.file.upgrade()?;
            let readiness = file.borrow().object.readiness(&self.machine.network);
            let events = readiness.events & interest.events;
            let is_edge_triggered = interest.events & EPOLLET as u32 != 0;
            if events == 0 || is_edge_triggered && interest.reported == Some(readiness.changes) {
                return None;
            }
            interest.reported = Some(readiness.changes);
            if interest.events & EPOLLONESHOT as u32 != 0 {
                interest.events = 0;
            }
            Some([&events.to_ne_bytes()[..], &interest.data.to_ne_bytes()].concat())
        });
        let ready = Vec::from_iter(ready.take(limit as usize));
        if ready.is_empty() {
            return self.wait(Wait::Io, u64::try_from(timeout).ok(), Errno::EINTR);
        }
        self.store(output, &ready.concat())?;
        Ok(ready.len() as u64)
    }

    pub(super) fn poll(&mut self, entries: u64, count: u64, timeout: Option<Millis>) -> Result {
        let mut ready = 0;
        for entry in (entries..).step_by(8).take(count as usize) {
            let [descriptor @ .., low, high, _, _] = self.load::<8>(entry)?;
            let descriptor = i32::from_ne_bytes(descriptor);
            let events = match self.process.descriptors.get(descriptor) {
                Some(file) => file.borrow().object.readiness(&self.machine.network).events,
                None if descriptor < 0 => 0,
                None => (EPOLLIN | EPOLLOUT) as u32,
            };
            let events = events as u16 & (u16::from_ne_bytes([low, high]) | ALWAYS as u16);
            self.store(entry + 6, &events.to_ne_bytes())?;
            ready += u64::from(events != 0);
        }
        match ready {
            0 => self.wait(Wait::Io, timeout, Errno::EINTR),
            ready => Ok(ready),
        }
    }
}
