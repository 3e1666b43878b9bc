//! Executes the system calls, each with the arguments of its manual page.

mod addresses;
mod clock;
mod copy;
mod descriptors;
mod disk;
mod files;
mod listing;
mod memory;
mod metadata;
mod paths;
mod poll;
mod signals;
mod sockets;
mod streams;
mod system;
mod threads;
mod timers;

pub use clock::timespec;

use crate::{
    Millis,
    kernel::Machine,
    process::{PID, Process, Thread, Wait},
};
use libc::{AT_FDCWD, AT_SYMLINK_NOFOLLOW, O_CREAT, O_TRUNC, O_WRONLY};
use memory::total;
use metadata::Layout;
use std::io;
use syscalls::{Errno, Sysno};
use timers::{MICROS, NANOS};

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
    fn dispatch(&mut self, name: Sysno, [a, b, c, d, e, f]: [u64; 6]) -> Result {
        let fd = a as i32;
        match name {
            Sysno::clock_gettime => self.clock_gettime(a as i32, b),
            Sysno::clock_getres => self.write_time(b, std::time::Duration::from_millis(1)),
            Sysno::gettimeofday => self.gettimeofday(a),
            Sysno::time => self.time(a),
            Sysno::nanosleep => self.sleep(libc::CLOCK_MONOTONIC, 0, a, b),
            Sysno::clock_nanosleep => self.sleep(a as i32, b as i32, c, d),

            Sysno::timerfd_create => self.timerfd_create(a as i32, b as i32),
            Sysno::timerfd_settime => self.timerfd(fd, b as i32, c, d),
            Sysno::timerfd_gettime => self.timerfd(fd, 0, 0, b),
            Sysno::setitimer => self.itimer(a as i32, b, c),
            Sysno::getitimer => self.itimer(a as i32, 0, b),
            Sysno::alarm => self.alarm(a as u32),

            Sysno::futex => self.futex(a, b as i32, c as u32, d),
            Sysno::clone => self.clone(a as i32),
            Sysno::exit => self.exit_thread(a as i32),
            Sysno::exit_group => Err(Stop::Exit(a as i32 & 0xff)),
            Sysno::sched_yield => self.give_up_turn(),
            Sysno::pause => self.wait(Wait::Time, None, Errno::EINTR),
            Sysno::kill => self.kill(a as i32, None, b as i32),
            Sysno::tgkill => self.kill(a as i32, Some(b as u32), c as i32),
            Sysno::tkill => self.kill(0, Some(a as u32), b as i32),
            Sysno::rt_sigtimedwait => self.sigtimedwait(a, c),
            Sysno::rt_sigsuspend => self.sigsuspend(a),
            Sysno::set_tid_address => self.set_tid_address(),
            Sysno::gettid => Ok(self.thread().id.into()),
            Sysno::getpid => Ok(PID.into()),

            Sysno::getrandom => self.getrandom(a, b),
            Sysno::uname => self.uname(a),
            Sysno::sysinfo => self.sysinfo(a),
            Sysno::capget => self.capget(a, b),
            Sysno::prctl => self.prctl(a as i32, b, c),
            Sysno::sched_getaffinity => self.sched_getaffinity(c),
            Sysno::getcpu => self.getcpu([a, b]),
            Sysno::getrusage => self.zero(b, size_of::<libc::rusage>()),

            Sysno::open => self.open((CWD, a), b as i32, c as u32),
            Sysno::creat => self.open((CWD, a), O_CREAT | O_WRONLY | O_TRUNC, b as u32),
            Sysno::openat => self.open((a, b), c as i32, d as u32),
            Sysno::mkdir => self.mkdir((CWD, a), b as u32),
            Sysno::mkdirat => self.mkdir((a, b), c as u32),
            Sysno::umask => self.umask(a as u32),
            Sysno::chmod => self.chmod((CWD, a), b as u32),
            Sysno::fchmodat => self.chmod((a, b), c as u32),
            Sysno::fchmod | Sysno::fchown => self.change_attributes(fd),
            Sysno::truncate => self.truncate((CWD, a), b),
            Sysno::unlink => self.unlink((CWD, a), 0),
            Sysno::rmdir => self.unlink((CWD, a), libc::AT_REMOVEDIR),
            Sysno::unlinkat => self.unlink((a, b), c as i32),
            Sysno::rename => self.rename((CWD, a), (CWD, b), 0),
            Sysno::renameat => self.rename((a, b), (c, d), 0),
            Sysno::renameat2 => self.rename((a, b), (c, d), e as u32),
            Sysno::link => self.link((CWD, a), (CWD, b)),
            Sysno::linkat => self.link((a, b), (c, d)),
            Sysno::readlink => self.readlink((CWD, a), b, c as i32),
            Sysno::readlinkat => self.readlink((a, b), c, d as i32),
            Sysno::access => self.access((CWD, a), b as i32, 0),
            Sysno::faccessat => self.access((a, b), c as i32, 0),
            Sysno::faccessat2 => self.access((a, b), c as i32, d as i32),
            Sysno::chdir => self.chdir(a),
            Sysno::fchdir => self.enter(self.path_of(fd)?),
            Sysno::getcwd => self.getcwd(a, b),

            Sysno::pread64 => self.read_file(fd, c as usize, Some(d)),
            Sysno::preadv => self.read_file(fd, total(&self.buffers(b, c)?), Some(d)),
            Sysno::pwrite64 => self.write_file(fd, &[(b, c)], Some(d)),
            Sysno::pwritev => self.write_file(fd, &self.buffers(b, c)?, Some(d)),
            Sysno::ftruncate => self.ftruncate(fd, b),
            Sysno::fallocate => self.fallocate(fd, b as i32, c, d as usize),
            Sysno::copy_file_range => self.copy_file_range((fd, b), (c as i32, d), e),
            Sysno::sendfile => self.sendfile((b as i32, c), fd, d),
            Sysno::fsync | Sysno::fdatasync => self.fsync(fd),
            Sysno::sync => self.syncfs(None),
            Sysno::syncfs => self.syncfs(Some(fd)),
            Sysno::msync => self.msync(a, b, c as i32),

            Sysno::stat => self.stat((CWD, a), 0, b, Layout::Stat),
            Sysno::lstat => self.stat((CWD, a), AT_SYMLINK_NOFOLLOW, b, Layout::Stat),
            Sysno::newfstatat => self.stat((a, b), d as i32, c, Layout::Stat),
            Sysno::statx => self.stat((a, b), c as i32, e, Layout::Statx),
            Sysno::fstat => self.fstat(fd, b, Layout::Stat),
            Sysno::statfs => self.statfs((CWD, a), b),
            Sysno::fstatfs => self.fstatfs(fd, b),
            Sysno::utimensat => self.utimensat(a, b, c),
            Sysno::getdents64 => self.getdents(fd, b, c as u32),
            Sysno::lseek => self.lseek(fd, b, c as i32),

            Sysno::read => self.read(fd, &[(b, c)]),
            Sysno::readv => self.read(fd, &self.buffers(b, c)?),
            Sysno::recvfrom => self.recv(fd, &[(b, c)], d as i32, (e, f)),
            Sysno::recvmsg => self.recvmsg(fd, b, c as i32),
            Sysno::write => self.write(fd, &[(b, c)], 0),
            Sysno::writev => self.write(fd, &self.buffers(b, c)?, 0),
            Sysno::sendto => self.sendto(fd, &[(b, c)], d as i32),
            Sysno::sendmsg => self.sendmsg(fd, b, c as i32),
            Sysno::close => self.close(fd),
            Sysno::dup => self.fcntl(fd, libc::F_DUPFD, 0),
            Sysno::dup2 => self.dup3(fd, b as i32, 0),
            Sysno::dup3 => self.dup3(fd, b as i32, c as i32),
            Sysno::fcntl => self.fcntl(fd, b as i32, c as i32),
            Sysno::ioctl => self.ioctl(fd, b, c),
            Sysno::eventfd => self.eventfd(a as u32, 0),
            Sysno::eventfd2 => self.eventfd(a as u32, b as i32),
            Sysno::pipe => self.pipe(0, a),
            Sysno::pipe2 => self.pipe(b as i32, a),

            Sysno::socket => self.socket(a as i32, b as i32, c as i32),
            Sysno::socketpair => self.socketpair(a as i32, b as i32, d),
            Sysno::bind => self.bind(fd, (b, c)),
            Sysno::listen => self.listen(fd, b as u32),
            Sysno::accept => self.accept(fd, b, c, 0),
            Sysno::accept4 => self.accept(fd, b, c, d as i32),
            Sysno::connect => self.connect(fd, (b, c)),
            Sysno::shutdown => self.shutdown(fd, b as i32),
            Sysno::getsockname => self.getsockname(fd, b, c),
            Sysno::getpeername => self.getpeername(fd, b, c),
            Sysno::setsockopt => self.setsockopt(fd, (b as i32, c as i32), (d, e)),
            Sysno::getsockopt => self.getsockopt(fd, (b as i32, c as i32), d, e),

            Sysno::epoll_create => self.epoll_create(0),
            Sysno::epoll_create1 => self.epoll_create(a as i32),
            Sysno::epoll_ctl => self.epoll_ctl(fd, b as i32, c as i32, d),
            Sysno::epoll_wait => self.epoll_wait(fd, b, c as i32, u64::try_from(d as i32).ok()),
            Sysno::epoll_pwait => {
                self.require_same_mask("epoll_pwait", e)?;
                self.epoll_wait(fd, b, c as i32, u64::try_from(d as i32).ok())
            }
            Sysno::epoll_pwait2 => {
                self.require_same_mask("epoll_pwait2", e)?;
                self.epoll_wait(fd, b, c as i32, self.timeout(d)?)
            }
            Sysno::poll => self.poll(a, b, u64::try_from(c as i32).ok()),
            Sysno::ppoll => {
                self.require_same_mask("ppoll", d)?;
                self.poll(a, b, self.timeout(c)?)
            }
            Sysno::select => self.select(a as i32, [b, c, d], (e, MICROS)),
            Sysno::pselect6 => {
                let [mask] = if f == 0 { [0] } else { self.load_words(f)? };
                self.require_same_mask("pselect6", mask)?;
                self.select(a as i32, [b, c, d], (e, NANOS))
            }

            // These have no effect that a program can see in a simulation.
            Sysno::getppid
            | Sysno::sched_setaffinity
            | Sysno::setpriority
            | Sysno::set_robust_list
            | Sysno::sync_file_range => Ok(0),
            // Linux or a container may lack these, so libraries then use a call that is simulated.
            Sysno::clone3 | Sysno::get_mempolicy | Sysno::pkey_alloc | Sysno::rseq => {
                Err(Errno::ENOSYS.into())
            }
            // Linux answers so for files that don't support the call.
            Sysno::splice => Err(Errno::EINVAL.into()),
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
