//! Starts a program under the filter, with fixed addresses and without the vDSO.

use super::{
    Memory, Tracee, file_with,
    filter::{self, BYPASS},
    kill, wait,
};
use crate::Command;
use std::{
    ffi::{CString, c_char, c_int, c_void},
    fs::File,
    io,
    os::{
        fd::{AsRawFd as _, FromRawFd as _, OwnedFd, RawFd},
        unix::ffi::OsStrExt as _,
    },
    path::Path,
    ptr,
    sync::OnceLock,
};
use syscalls::{Errno, Sysno, syscall};

const LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/preload.so"));
/// The descriptors that a process inherits: its standard streams, its directory and the library.
const INHERITED: usize = 5;
const DIRECTORY: usize = 3;
const PRELOAD: &str = "/proc/self/fd/4";
const STACK_BYTES: usize = 64 << 10;
/// Lets a reply run its thread on the sender's CPU, which makes each call several times faster.
const SYNC_WAKE_UP: usize = 1;

/// The data that the new process needs until its program starts. It shares this with its parent.
struct Setup {
    program: *const c_char,
    args: *const *const c_char,
    env: *const *const c_char,
    inherited: [RawFd; INHERITED],
    filter: libc::sock_fprog,
    listener: Option<RawFd>,
    /// The step that has failed, and its error.
    error: Option<(&'static str, Errno)>,
}

impl Tracee {
    /// Starts a program in `directory`. `random` replaces the bytes that Linux gives each program.
    pub fn spawn(command: &Command, directory: &Path, random: [u8; 16]) -> io::Result<Self> {
        static LIBRARY_FILE: OnceLock<io::Result<File>> = OnceLock::new();
        let library = LIBRARY_FILE.get_or_init(|| file_with(LIBRARY)).as_ref();
        let library = library.map_err(|error| io::Error::from(error.kind()))?;
        let null = File::options().read(true).write(true).open("/dev/null")?;
        let directory = File::open(directory)?;

        let mut env = command.environment();
        env.insert("LD_PRELOAD".to_owned(), PRELOAD.to_owned());
        let env = c_strings(env.iter().map(|(name, value)| format!("{name}={value}")))?;
        let args = c_strings(command.args.iter().cloned())?;
        let program = CString::new(command.program.as_os_str().as_bytes())?;
        let (args, env, mut filter) = (pointers(&args), pointers(&env), filter::program());
        let mut setup = Setup {
            program: program.as_ptr(),
            args: args.as_ptr(),
            env: env.as_ptr(),
            inherited: [&null, &null, &null, &directory, library].map(File::as_raw_fd),
            filter: libc::sock_fprog {
                len: filter.len() as u16,
                filter: filter.as_mut_ptr(),
            },
            listener: None,
            error: None,
        };

        // The child shares the descriptors, so that the listener which it creates is ours too.
        let flags = libc::CLONE_VM | libc::CLONE_VFORK | libc::CLONE_FILES | libc::SIGCHLD;
        let mut stack = Vec::<u128>::with_capacity(STACK_BYTES / size_of::<u128>());
        let top = stack.spare_capacity_mut().as_mut_ptr_range().end;
        // SAFETY: This thread sleeps until the child has left its stack and `setup`.
        let pid = unsafe { libc::clone(child, top.cast(), flags, (&raw mut setup).cast()) };
        if pid < 0 {
            return Err(io::Error::last_os_error());
        }
        // SAFETY: The descriptor is new, and the child's copy is closed.
        let listener = (setup.listener).map(|it| unsafe { OwnedFd::from_raw_fd(it) });
        let attached = match (listener, setup.error) {
            (_, Some((what, error))) => {
                let error = io::Error::from(error);
                Err(io::Error::new(error.kind(), format!("{what}: {error}")))
            }
            (Some(listener), None) => Self::attach(pid, listener, random),
            (None, None) => Err(io::Error::other("the process was killed")),
        };
        attached.inspect_err(|_| kill(pid))
    }

    /// Takes over a process that ptrace has stopped before the first instruction of its program.
    fn attach(pid: i32, listener: OwnedFd, random: [u8; 16]) -> io::Result<Self> {
        wait(pid);
        let memory = Memory(pid);
        let (mut stack, register) = (0_u64, libc::RSP as usize * size_of::<u64>());
        // SAFETY: The call writes one register to `stack`.
        unsafe {
            syscall!(
                Sysno::ptrace,
                libc::PTRACE_PEEKUSER,
                pid,
                register,
                &raw mut stack
            )
        }?;
        let auxv = edit_auxv(memory, stack, random)?;
        // SAFETY: These calls take no pointers.
        let pidfd = unsafe {
            // Linux 6.6 has added this flag.
            let set_flags = libc::SECCOMP_IOCTL_NOTIF_SET_FLAGS;
            _ = syscall!(Sysno::ioctl, listener.as_raw_fd(), set_flags, SYNC_WAKE_UP);
            syscall!(Sysno::ptrace, libc::PTRACE_DETACH, pid, 0, 0)?;
            syscall!(Sysno::pidfd_open, pid, 0)?
        };
        Ok(Self {
            pid,
            // SAFETY: The descriptor is new, so nothing else owns it.
            pidfd: unsafe { OwnedFd::from_raw_fd(pidfd as RawFd) },
            listener,
            memory,
            auxv,
            is_reaped: false,
        })
    }
}

fn c_strings(texts: impl Iterator<Item = String>) -> io::Result<Vec<CString>> {
    texts.map(|text| Ok(CString::new(text)?)).collect()
}

fn pointers(strings: &[CString]) -> Vec<*const c_char> {
    let pointers = strings.iter().map(|it| it.as_ptr());
    pointers.chain([ptr::null()]).collect()
}

/// Removes the vDSO and the real random bytes from a new program's auxiliary vector, and returns that.
fn edit_auxv(memory: Memory, stack: u64, random: [u8; 16]) -> io::Result<Vec<u8>> {
    let mut words = memory.words_from(stack);
    let mut next = || words.next().ok_or(Errno::EFAULT);
    // The stack holds the number of arguments, the arguments, the environment, and then the vector.
    // A null pointer ends each of the two lists.
    next()?;
    for _ in 0..2 {
        while next()?.1 != 0 {}
    }
    let mut auxv = Vec::new();
    loop {
        let ((address, mut key), (_, value)) = (next()?, next()?);
        if key == libc::AT_SYSINFO_EHDR {
            key = libc::AT_IGNORE;
            memory.write(address, &key.to_ne_bytes())?;
        } else if key == libc::AT_RANDOM {
            memory.write(value, &random)?;
        }
        auxv.extend([key, value].map(u64::to_ne_bytes).as_flattened());
        if key == libc::AT_NULL {
            return Ok(auxv);
        }
    }
}

/// Runs in its parent's memory, so it makes only system calls.
extern "C" fn child(setup: *mut c_void) -> c_int {
    // SAFETY: `spawn` passes its `Setup`, and sleeps until this function ends.
    let setup = unsafe { &mut *setup.cast::<Setup>() };
    setup.error = restrict(setup).and_then(|()| execute(setup)).err();
    // SAFETY: The call takes no pointers.
    _ = unsafe { syscall!(Sysno::exit_group, 127, 0, 0, 0, 0, BYPASS) };
    127
}

fn restrict(setup: &mut Setup) -> Result<(), (&'static str, Errno)> {
    let no_core_dump = [0_u64; 2];
    // SAFETY: The only pointer is to the two limits.
    unsafe {
        _ = syscall!(Sysno::prctl, libc::PR_SET_PDEATHSIG, libc::SIGKILL);
        _ = syscall!(Sysno::prctl, libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
        _ = syscall!(Sysno::setrlimit, libc::RLIMIT_CORE, no_core_dump.as_ptr());
    }
    // Some hashers take their seed from addresses.
    // SAFETY: The call takes no pointers.
    let fixed = unsafe { syscall!(Sysno::personality, libc::ADDR_NO_RANDOMIZE) };
    fixed.map_err(|it| {
        (
            "personality(2), for which Docker needs seccomp=unconfined",
            it,
        )
    })?;
    // SAFETY: The call takes no pointers.
    let traced = unsafe { syscall!(Sysno::ptrace, libc::PTRACE_TRACEME, 0, 0, 0) };
    traced.map_err(|it| ("ptrace(2), which a debugger or a container may forbid", it))?;
    // With the second flag, a signal waits for the kernel's reply, and never interrupts a stopped call.
    let flags =
        libc::SECCOMP_FILTER_FLAG_NEW_LISTENER | libc::SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    let (mode, filter) = (libc::SECCOMP_SET_MODE_FILTER, &raw const setup.filter);
    // SAFETY: The filter points to its instructions.
    let listener = unsafe { syscall!(Sysno::seccomp, mode, flags, filter) };
    let listener = listener.map_err(|error| match error {
        Errno::EBUSY => (
            "seccomp(2), because the test already runs under a listener, as in WSL2 with mirrored \
             networking",
            error,
        ),
        _ => ("seccomp(2) with a listener, from Linux 5.19", error),
    })?;
    setup.listener = Some(listener as RawFd);
    Ok(())
}

/// Returns only if the program cannot be started.
fn execute(setup: &Setup) -> Result<(), (&'static str, Errno)> {
    // SAFETY: These calls take no pointers, and change only the child's own copy of the descriptors.
    let call = |number, [a, b, c]: [usize; 3]| unsafe { syscall!(number, a, b, c, 0, 0, BYPASS) };
    let (last, unshare) = (u32::MAX as usize, libc::CLOSE_RANGE_UNSHARE as usize);
    let arrange = || {
        call(Sysno::close_range, [last, last, unshare])?;
        // A source may have the number of another descriptor's target.
        let copy = |it: RawFd| {
            call(
                Sysno::fcntl,
                [it as usize, libc::F_DUPFD as usize, INHERITED],
            )
        };
        for (target, source) in setup.inherited.map(copy).into_iter().enumerate() {
            call(Sysno::dup2, [source?, target, 0])?;
        }
        call(Sysno::close_range, [INHERITED, last, 0])?;
        call(Sysno::fchdir, [DIRECTORY, 0, 0])
    };
    arrange().map_err(|it| ("the program's descriptors", it))?;
    let (program, args, env) = (setup.program, setup.args, setup.env);
    // SAFETY: The pointers are to a C string, and to two arrays of them that end with null.
    let result = unsafe { syscall!(Sysno::execve, program, args, env, 0, 0, BYPASS) };
    result.map(drop).map_err(|it| ("execve(2)", it))
}
