//! Executes the system calls, each with the arguments of its manual page.

mod clock;
mod files;
mod memory;
mod metadata;
mod poll;
mod sockets;
mod streams;
mod system;
mod threads;

pub use clock::timespec;

use crate::{
    Millis,
    kernel::Machine,
    process::{PID, Process, Thread, Wait},
};
use libc::{AT_FDCWD, AT_SYMLINK_NOFOLLOW, O_CREAT, O_TRUNC, O_WRONLY};
use metadata::Layout;
use std::io;
use syscalls::{Errno, Sysno};

/// Makes Linux repeat a call after a signal's handler, unless the handler asks for `EINTR`.
const ERESTARTSYS: Errno = Errno::ERESTARTSYS;
const CWD: u64 = AT_FDCWD as u64;

/// The reason why a call returns no value.
pub enum Stop {
    Error(Errno),
    /// Linux executes the call.
    Continue,
    /// The thread waits, and the call is then executed again.
    Wait,
    Exit(i32),
    /// The run fails for this reason.
    Fail(String),
}

impl From<Errno> for Stop {
    fn from(error: Errno) -> Self {
        Self::Error(error)
    }
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Self {
        Self::Error(Errno::from_io_error(error).unwrap_or(Errno::EIO))
    }
}

type Result<T = u64> = std::result::Result<T, Stop>;

/// Everything that a call can change.
struct Context<'a> {
    process: &'a mut Process,
    /// The position of the calling thread.
    index: usize,
    machine: &'a mut Machine,
}

/// Executes the call at which a thread has stopped.
pub fn execute(process: &mut Process, index: usize, machine: &mut Machine) -> Result {
    let call = process.threads[index].call;
    let Some(name) = Sysno::new(call.number as usize) else {
        return Err(unsimulated(&format!("number {}", call.number)));
    };
    if !matches!(
        name,
        Sysno::clock_gettime | Sysno::clock_nanosleep | Sysno::nanosleep
    ) {
        process.threads[index].naps = 0;
    }
    let mut context = Context {
        process,
        index,
        machine,
    };
    context.dispatch(name, call.args)
}

fn unsimulated(call: &str) -> Stop {
    Stop::Fail(format!(
        "makes the system call {call}, which is not simulated"
    ))
}

impl Context<'_> {
    fn dispatch(&mut self, name: Sysno, [a, b, c, d, e, _]: [u64; 6]) -> Result {
        let fd = a as i32;
        match name {
            Sysno::clock_gettime => self.clock_gettime(a as i32, b),
            Sysno::clock_getres => self.write_time(b, std::time::Duration::from_millis(1)),
            Sysno::gettimeofday => self.gettimeofday(a),
            Sysno::time => self.time(a),
            Sysno::nanosleep => self.sleep(libc::CLOCK_MONOTONIC, 0, a, b),
            Sysno::clock_nanosleep => self.sleep(a as i32, b as i32, c, d),

            Sysno::futex => self.futex(a, b as i32, c as u32, d),
            Sysno::clone => threads::clone(a),
            Sysno::exit => self.exit_thread(a as i32),
            Sysno::exit_group => Err(Stop::Exit(a as i32 & 0xff)),
            Sysno::sched_yield => self.give_up_turn(),
            Sysno::pause => self.wait(Wait::Time, None, Errno::EINTR),
            Sysno::kill => self.kill(a as i32, None, b as i32),
            Sysno::tgkill => self.kill(a as i32, Some(b as u32), c as i32),
            Sysno::set_tid_address => self.set_tid_address(),
            Sysno::gettid => Ok(self.thread().id.into()),
            Sysno::getpid => Ok(PID.into()),

            Sysno::getrandom => self.getrandom(a, b),
            Sysno::uname => self.uname(a),
            Sysno::sysinfo => self.sysinfo(a),
            Sysno::prctl => self.prctl(a as i32, b, c),
            Sysno::sched_getaffinity => self.sched_getaffinity(c),
            Sysno::getcpu => self.getcpu([a, b]),
            Sysno::getrusage => self.zero(b, size_of::<libc::rusage>()),

            Sysno::open => self.open(CWD, a, b as i32, c as u32),
            Sysno::creat => self.open(CWD, a, O_CREAT | O_WRONLY | O_TRUNC, b as u32),
            Sysno::openat => self.open(a, b, c as i32, d as u32),
            Sysno::mkdir => self.mkdir(CWD, a, b as u32),
            Sysno::mkdirat => self.mkdir(a, b, c as u32),
            Sysno::chmod => self.chmod(CWD, a),
            Sysno::fchmodat => self.chmod(a, b),
            Sysno::truncate => self.truncate(a),
            Sysno::unlink | Sysno::rmdir => self.change_entries(&[(CWD, a)]),
            Sysno::unlinkat => self.change_entries(&[(a, b)]),
            Sysno::rename | Sysno::link => self.change_entries(&[(CWD, a), (CWD, b)]),
            Sysno::renameat | Sysno::renameat2 | Sysno::linkat => {
                self.change_entries(&[(a, b), (c, d)])
            }
            Sysno::pwrite64 | Sysno::pwritev | Sysno::ftruncate | Sysno::fallocate => {
                self.write_file(fd)
            }
            Sysno::pread64 => self.read_file(fd, c, Some(d)),
            Sysno::readlink => self.readlink(CWD, a),
            Sysno::readlinkat => self.readlink(a, b),
            Sysno::getcwd => self.getcwd(a, b),

            Sysno::stat => self.stat((CWD, a), 0, b, Layout::Stat),
            Sysno::lstat => self.stat((CWD, a), AT_SYMLINK_NOFOLLOW, b, Layout::Stat),
            Sysno::newfstatat => self.stat((a, b), d as i32, c, Layout::Stat),
            Sysno::statx => self.stat((a, b), c as i32, e, Layout::Statx),
            Sysno::fstat => self.fstat(a, b),
            Sysno::utimensat => self.utimensat(a, b, c),
            Sysno::getdents64 => self.getdents(fd, b, c as u32),
            Sysno::lseek => self.lseek(fd, b, c as i32),

            Sysno::read => self.read(fd, &[(b, c)], 0),
            Sysno::readv => self.read(fd, &self.buffers(b, c)?, 0),
            Sysno::recvfrom => self.recvfrom(fd, (b, c), d as i32, e),
            Sysno::recvmsg => self.read(fd, &self.message(b)?, c as i32),
            Sysno::write => self.write(fd, &[(b, c)], 0),
            Sysno::writev => self.write(fd, &self.buffers(b, c)?, 0),
            Sysno::sendto => self.write(fd, &[(b, c)], d as i32),
            Sysno::sendmsg => self.write(fd, &self.message(b)?, c as i32),
            Sysno::close => self.close(fd),
            Sysno::dup => self.fcntl(fd, libc::F_DUPFD, 0),
            Sysno::fcntl => self.fcntl(fd, b as i32, c as i32),
            Sysno::ioctl => self.ioctl(fd, b, c),
            Sysno::eventfd2 => self.eventfd(a as u32, b as i32),
            Sysno::pipe => self.pair(0, a),
            Sysno::pipe2 => self.pair(b as i32, a),

            Sysno::socket => self.socket(a as i32, b as i32),
            Sysno::socketpair => self.socketpair(b as i32, d),
            Sysno::bind => self.bind(fd, b),
            Sysno::listen => self.listen(fd),
            Sysno::accept => self.accept(fd, b, c, 0),
            Sysno::accept4 => self.accept(fd, b, c, d as i32),
            Sysno::connect => self.connect(fd, b),
            Sysno::shutdown => self.shutdown(fd, b as i32),
            Sysno::getsockname => self.getsockname(fd, b, c),
            Sysno::getpeername => self.getpeername(fd, b, c),
            Sysno::setsockopt => self.setsockopt(fd, (b as i32, c as i32), d, e),
            Sysno::getsockopt => self.getsockopt(fd, (b as i32, c as i32), d, e),

            Sysno::epoll_create | Sysno::epoll_create1 => self.epoll_create(),
            Sysno::epoll_ctl => self.epoll_ctl(fd, b as i32, c as i32, d),
            Sysno::epoll_wait | Sysno::epoll_pwait => self.epoll_wait(fd, b, c as i32, d as i32),
            Sysno::poll => self.poll(a, b, u64::try_from(c as i32).ok()),
            Sysno::ppoll => self.poll(a, b, self.timeout(c)?),

            // These have no effect that a program can see in a simulation.
            Sysno::fsync
            | Sysno::fdatasync
            | Sysno::getppid
            | Sysno::sched_setaffinity
            | Sysno::setpriority
            | Sysno::set_robust_list => Ok(0),
            // Libraries probe for these, and then use a call that is simulated.
            Sysno::clone3
            | Sysno::copy_file_range
            | Sysno::epoll_pwait2
            | Sysno::get_mempolicy
            | Sysno::rseq
            | Sysno::sendfile
            | Sysno::splice
            | Sysno::statfs
            | Sysno::fstatfs => Err(Errno::ENOSYS.into()),
            name => Err(unsimulated(&format!("`{name}`"))),
        }
    }

    fn thread(&mut self) -> &mut Thread {
        &mut self.process.threads[self.index]
    }

    /// Lets the thread wait, and returns 0 once `timeout` has passed since the call's first execution.
    /// A signal ends the call with the error `interrupted`.
    fn wait(&mut self, wait: Wait, timeout: Option<Millis>, interrupted: Errno) -> Result {
        let now = self.machine.now;
        let thread = self.thread();
        thread.deadline = (thread.deadline).or(timeout.map(|it| now.saturating_add(it)));
        if thread.deadline.is_some_and(|deadline| deadline <= now) {
            return Ok(0);
        } else if !thread.signals.is_empty() {
            return Err(interrupted.into());
        }
        thread.wait = Some(wait);
        Err(Stop::Wait)
    }
}
