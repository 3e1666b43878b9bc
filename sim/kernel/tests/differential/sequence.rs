//! The state of one sequence, and the calls that apply to any descriptor.

use evenkeel_kernel::Errno;
use fastrand::Rng;
use std::fmt::{Debug, Display, Write as _};

/// The first descriptor that a sequence opens. The two kinds of process inherit different ones below it.
const FIRST: i32 = 10;

/// Makes a call, and returns its result. The arguments must be what the call requires.
macro_rules! call {
    ($name:ident($($argument:expr),* $(,)?)) => {
        // SAFETY: Each pointer is to a live buffer of the length that the call is given.
        match unsafe { libc::$name($($argument),*) } as i64 {
            -1 => Err(evenkeel_kernel::Errno::from_io_error(std::io::Error::last_os_error()).unwrap()),
            value => Ok(value),
        }
    };
}
pub(super) use call;

pub type Outcome = Result<i64, Errno>;

pub fn zeroed<T: Copy>() -> T {
    // SAFETY: The sequences use this only for libc's structures, which consist of integers and pointers.
    unsafe { std::mem::zeroed() }
}

pub fn prepare_process() {
    (FIRST..100).for_each(|inherited| _ = call!(close(inherited)));
    while call!(dup(0)).unwrap() < FIRST.into() {}
    call!(close(FIRST)).unwrap();
    call!(umask(0o022)).unwrap();
}

pub struct Sequence {
    pub seed: u64,
    pub rng: Rng,
    /// The open descriptors.
    pub open: Vec<i32>,
    log: String,
}

impl Sequence {
    pub fn new(seed: u64) -> Self {
        Self {
            seed,
            rng: Rng::with_seed(seed),
            open: Vec::new(),
            log: format!("seed {seed}\n"),
        }
    }

    pub fn finish(mut self) {
        for descriptor in self.open.drain(..) {
            call!(close(descriptor)).unwrap();
        }
        eprint!("{}", self.log + "\n");
    }

    pub fn note(&mut self, call: impl Display, result: impl Debug) {
        writeln!(self.log, "{call} = {result:?}").unwrap();
    }

    pub fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.rng.usize(..choices.len())]
    }

    /// Returns an open descriptor, or rarely one that is not open.
    pub fn descriptor(&mut self) -> i32 {
        match self.open.len() {
            count if count > 0 && self.rng.u8(..50) > 0 => self.open[self.rng.usize(..count)],
            _ => 99,
        }
    }

    /// Records a call that opens a descriptor.
    pub fn opened(&mut self, call: impl Display, result: Outcome) -> Option<i32> {
        self.note(call, result);
        let descriptor = result.ok()? as i32;
        self.open.retain(|it| *it != descriptor);
        self.open.push(descriptor);
        Some(descriptor)
    }

    pub fn close(&mut self, fd: i32) {
        self.open.retain(|it| *it != fd);
        self.note(format!("close({fd})"), call!(close(fd)));
    }

    pub fn bytes(&mut self, lengths: &[usize]) -> Vec<u8> {
        let mut bytes = vec![0; self.pick(lengths)];
        self.rng.fill(&mut bytes);
        bytes
    }

    /// Records a call that has filled a buffer, with a checksum of its bytes.
    pub fn received(&mut self, call: impl Display, result: Outcome, buffer: &[u8]) {
        let sum = buffer
            .iter()
            .fold(0_u16, |sum, it| sum.wrapping_mul(31) ^ u16::from(*it));
        self.note(call, (result, sum));
    }

    pub fn write(&mut self, fd: i32, lengths: &[usize]) {
        let bytes = self.bytes(lengths);
        let result = call!(write(fd, bytes.as_ptr().cast(), bytes.len()));
        self.note(format!("write({fd}, {})", bytes.len()), result);
    }

    pub fn read(&mut self, fd: i32) {
        let mut buffer = vec![0; self.pick(&[0, 1, 8, 100, 20_000])];
        let result = call!(read(fd, buffer.as_mut_ptr().cast(), buffer.len()));
        self.received(format!("read({fd}, {})", buffer.len()), result, &buffer);
    }

    pub fn poll(&mut self, fd: i32) {
        let events = libc::POLLIN | libc::POLLOUT | libc::POLLRDHUP;
        let mut entry = libc::pollfd {
            fd,
            events,
            revents: 0,
        };
        let result = call!(poll(&raw mut entry, 1, 0));
        self.note(format!("poll({fd})"), (result, entry.revents));
    }

    /// Copies a descriptor, or reads its flags or its type.
    pub fn manage(&mut self, fd: i32) {
        let target = self.rng.i32(FIRST + 1..FIRST + 10);
        match self.rng.u8(..6) {
            0 => drop(self.opened(format!("dup({fd})"), call!(dup(fd)))),
            1 => drop(self.opened(format!("dup2({fd}, {target})"), call!(dup2(fd, target)))),
            2 => {
                let result = call!(fcntl(fd, libc::F_DUPFD_CLOEXEC, target));
                self.opened(format!("F_DUPFD_CLOEXEC({fd}, {target})"), result);
            }
            3 => self.note(format!("F_GETFD({fd})"), call!(fcntl(fd, libc::F_GETFD))),
            4 => self.note(format!("F_GETFL({fd})"), call!(fcntl(fd, libc::F_GETFL))),
            _ => {
                let mut stat: libc::stat = zeroed();
                let result = call!(fstat(fd, &raw mut stat));
                self.note(format!("fstat({fd})"), (result, stat.st_mode));
            }
        }
    }
}
