//! An epoll instance.

use super::{Description, File};
use crate::Network;
use libc::{EPOLLERR, EPOLLET, EPOLLHUP, EPOLLONESHOT};
use std::{
    cell::RefCell,
    rc::{Rc, Weak},
};
use syscalls::Errno;

#[derive(Default)]
pub struct Epoll(Vec<Interest>);

/// An entry lasts as long as its file, even if its descriptor is closed.
struct Interest {
    descriptor: i32,
    file: Weak<RefCell<Description>>,
    events: u32,
    data: u64,
    /// The file's number of edges when it was last reported.
    reported: Option<u64>,
}

impl Interest {
    /// Returns the events to report, and the file's number of edges.
    fn pending(&self, network: &Network) -> Option<(u32, u64)> {
        let readiness = self.file.upgrade()?.borrow().object.readiness(network);
        let (events, edges) = (
            readiness.events & self.events,
            readiness.edges.count(self.events),
        );
        let is_old = self.events & EPOLLET as u32 != 0 && self.reported == Some(edges);
        (events != 0 && !is_old).then_some((events, edges))
    }
}

impl Epoll {
    /// Adds, changes or removes the entry for a descriptor.
    pub fn control(
        &mut self,
        operation: i32,
        (descriptor, file): (i32, &File),
        (events, data): (u32, u64),
    ) -> Result<(), Errno> {
        let file = Rc::downgrade(file);
        let is_same = |it: &Interest| it.descriptor == descriptor && it.file.ptr_eq(&file);
        let index = self.0.iter().position(is_same);
        let interest = Interest {
            descriptor,
            file,
            events: events | (EPOLLERR | EPOLLHUP) as u32,
            data,
            reported: None,
        };
        match (operation, index) {
            (libc::EPOLL_CTL_ADD, None) => self.0.push(interest),
            (libc::EPOLL_CTL_ADD, Some(_)) => return Err(Errno::EEXIST),
            (libc::EPOLL_CTL_MOD, Some(index)) => self.0[index] = interest,
            (libc::EPOLL_CTL_DEL, Some(index)) => drop(self.0.remove(index)),
            (libc::EPOLL_CTL_MOD | libc::EPOLL_CTL_DEL, None) => return Err(Errno::ENOENT),
            _ => return Err(Errno::EINVAL),
        }
        Ok(())
    }

    pub fn is_ready(&self, network: &Network) -> bool {
        self.0.iter().any(|it| it.pending(network).is_some())
    }

    /// Returns the events and the data of up to `limit` entries. The next call begins with the others.
    pub fn take_ready(&mut self, limit: usize, network: &Network) -> Vec<(u32, u64)> {
        self.0.retain(|interest| interest.file.strong_count() > 0);
        let mut ready = Vec::new();
        for (index, interest) in self.0.iter_mut().enumerate() {
            let Some((events, edges)) = interest.pending(network) else {
                continue;
            };
            interest.reported = Some(edges);
            if interest.events & EPOLLONESHOT as u32 != 0 {
                interest.events = 0;
            }
            ready.push((events, interest.data));
            if ready.len() == limit {
                self.0.rotate_left(index + 1);
                break;
            }
        }
        ready
    }
}
