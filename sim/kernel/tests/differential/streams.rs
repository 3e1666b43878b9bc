//! Sequences on pipes, pairs of sockets and eventfds, and the calls that poll any descriptors.

use super::sequence::{Sequence, call, zeroed};
use libc::{EPOLLET, EPOLLIN, EPOLLONESHOT, EPOLLOUT, EPOLLRDHUP, O_CLOEXEC, O_NONBLOCK};

pub fn generate(it: &mut Sequence) {
    let epoll = Epoll::new();
    open(it);
    for _ in 0..40 {
        let fd = it.descriptor();
        match it.rng.u8(..18) {
            0 | 1 => open(it),
            2 => it.note(format!("lseek({fd})"), call!(lseek(fd, 0, libc::SEEK_CUR))),
            3 => {
                let count = it.pick(&[0, 1, 2, u64::MAX - 1, u64::MAX]);
                let result = call!(write(fd, (&raw const count).cast(), 8));
                it.note(format!("write({fd}, the number {count})"), result);
            }
            _ => use_stream(it, fd, &epoll),
        }
    }
}

fn open(it: &mut Sequence) {
    let (flags, mut ends) = (O_NONBLOCK | it.pick(&[0, O_CLOEXEC]), [0; 2]);
    let name = it.pick(&["pipe", "socketpair", "eventfd"]);
    let result = match name {
        "pipe" => call!(pipe2(ends.as_mut_ptr(), flags)),
        "socketpair" => call!(socketpair(
            libc::AF_UNIX,
            libc::SOCK_STREAM | flags,
            0,
            ends.as_mut_ptr()
        )),
        _ => {
            let (value, flags) = (it.rng.u32(..3), flags | it.pick(&[0, libc::EFD_SEMAPHORE]));
            it.opened(
                format!("eventfd({value}, {flags})"),
                call!(eventfd(value, flags)),
            );
            return;
        }
    };
    it.note(name, (result, ends));
    it.open.extend(ends);
}

/// Makes a call that applies to any stream.
pub fn use_stream(it: &mut Sequence, fd: i32, epoll: &Epoll) {
    match it.rng.u8(..20) {
        0..3 => it.write(fd, &[0, 1, 20, 300]),
        3..6 => it.read(fd),
        6 => {
            let (mut buffer, flags) =
                ([0_u8; 50], it.pick(&[0, libc::MSG_PEEK, libc::MSG_WAITALL]));
            let result = call!(recv(fd, buffer.as_mut_ptr().cast(), buffer.len(), flags));
            it.received(format!("recv({fd}, {flags})"), result, &buffer);
        }
        7 => {
            let how = it.rng.i32(0..3);
            it.note(format!("shutdown({fd}, {how})"), call!(shutdown(fd, how)));
        }
        8 | 9 => it.close(fd),
        10 | 11 => it.poll(fd),
        12 => select(it, fd),
        13 => it.manage(fd),
        14 => super::sockets::get_option(it, fd, (libc::SOL_SOCKET, libc::SO_ERROR)),
        15..18 => epoll.control(it, fd),
        _ => epoll.wait(it),
    }
}

fn select(it: &mut Sequence, fd: i32) {
    let mut sets = [[0_u64; 16]; 3];
    // Linux ignores the descriptors beyond the size of its table.
    let fd = fd.min(63);
    sets.iter_mut().for_each(|set| set[0] = 1 << fd);
    let [read, write, except] = sets.each_mut().map(|set| set.as_mut_ptr().cast());
    let mut timeout: libc::timeval = zeroed();
    let result = call!(select(fd + 1, read, write, except, &raw mut timeout));
    it.note(
        format!("select({fd})"),
        (result, sets.map(|set| set[0] >> fd)),
    );
}

pub struct Epoll(pub i32);

impl Epoll {
    pub fn new() -> Self {
        Self(call!(epoll_create1(0)).unwrap() as i32)
    }

    fn control(&self, it: &mut Sequence, fd: i32) {
        let (add, change) = (libc::EPOLL_CTL_ADD, libc::EPOLL_CTL_MOD);
        let operation = it.pick(&[add, add, add, change, libc::EPOLL_CTL_DEL]);
        let events = it.pick(&[EPOLLIN, EPOLLOUT, EPOLLIN | EPOLLOUT | EPOLLRDHUP]);
        let events = (events | it.pick(&[0, EPOLLET, EPOLLONESHOT])) as u32;
        let mut event = libc::epoll_event {
            events,
            u64: fd as u64,
        };
        let result = call!(epoll_ctl(self.0, operation, fd, &raw mut event));
        it.note(format!("epoll_ctl({operation}, {fd}, {events:#x})"), result);
    }

    fn wait(&self, it: &mut Sequence) {
        let mut events: [libc::epoll_event; 32] = zeroed();
        let count = call!(epoll_wait(self.0, events.as_mut_ptr(), 32, 0)).unwrap();
        let mut events = Vec::from_iter(
            events[..count as usize]
                .iter()
                .map(|it| (it.u64, it.events)),
        );
        events.sort_unstable();
        it.note("epoll_wait", events);
    }
}

impl Drop for Epoll {
    fn drop(&mut self) {
        call!(close(self.0)).unwrap();
    }
}
