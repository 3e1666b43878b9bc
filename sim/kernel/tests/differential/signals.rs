//! Sequences that send, block and wait for signals, and that set timers.

use super::{
    sequence::{Sequence, call, zeroed},
    streams::Epoll,
};
use libc::{SIGALRM, SIGPIPE, SIGUSR1, SIGUSR2, SIGWINCH};
use std::{
    cell::Cell,
    ffi::c_void,
    io::{self, Read as _, Write as _},
    os::{fd::AsRawFd as _, unix::thread::JoinHandleExt as _},
    ptr,
    sync::{
        Once,
        atomic::{AtomicBool, Ordering::SeqCst},
    },
    thread,
    time::Duration,
};

const SIGNALS: [i32; 3] = [SIGUSR1, SIGUSR2, SIGPIPE];

thread_local! {
    /// The sum of the signals that this thread has handled.
    static HANDLED: Cell<i32> = const { Cell::new(0) };
}

extern "C" fn count(signal: i32) {
    HANDLED.set(HANDLED.get() + signal * i32::from(signal != SIGALRM));
}

fn handle(signal: i32, handler: usize, flags: i32) {
    let mut action: libc::sigaction = zeroed();
    (action.sa_sigaction, action.sa_flags) = (handler, flags);
    call!(sigaction(signal, &raw const action, ptr::null_mut())).unwrap();
}

fn set_of(signals: &[i32]) -> libc::sigset_t {
    let mut set = zeroed();
    signals
        .iter()
        .for_each(|it| _ = call!(sigaddset(&raw mut set, *it)));
    set
}

fn mask(how: i32, signals: &[i32]) {
    call!(pthread_sigmask(how, &set_of(signals), ptr::null_mut())).unwrap();
}

/// Makes the harness's main thread block all signals, so that the sequence's own thread gets them.
fn silence_main_thread() {
    static IS_SILENT: AtomicBool = AtomicBool::new(false);
    extern "C" fn block(_: i32, _: *mut c_void, context: *mut libc::ucontext_t) {
        _ = call!(sigfillset(&raw mut (*context).uc_sigmask));
        IS_SILENT.store(true, SeqCst);
    }
    handle(SIGWINCH, block as *const () as usize, libc::SA_SIGINFO);
    let pid = std::process::id();
    call!(syscall(libc::SYS_tgkill, pid, pid, SIGWINCH)).unwrap();
    while !IS_SILENT.load(SeqCst) {
        thread::sleep(Duration::from_millis(1));
    }
}

pub fn generate(it: &mut Sequence) {
    static SILENCE: Once = Once::new();
    SILENCE.call_once(silence_main_thread);
    for signal in SIGNALS.into_iter().chain([SIGALRM]) {
        handle(signal, count as *const () as usize, 0);
    }
    for _ in 0..20 {
        let signal = it.pick(&SIGNALS);
        match it.rng.u8(..14) {
            0 | 1 => it.note(format!("raise({signal})"), call!(raise(signal))),
            2 | 3 => it.note(
                format!("kill({signal})"),
                call!(kill(libc::getpid(), signal)),
            ),
            4..7 => {
                let how = it.pick(&[libc::SIG_BLOCK, libc::SIG_BLOCK, libc::SIG_UNBLOCK]);
                mask(how, &[signal]);
                it.note("sigmask", (how, signal));
            }
            7 | 8 => {
                let result = call!(sigtimedwait(&set_of(&[signal]), ptr::null_mut(), &zeroed()));
                it.note(format!("sigtimedwait({signal})"), result);
            }
            9 => {
                let (_, mut writer) = io::pipe().unwrap();
                it.note(
                    "write to a closed pipe",
                    writer.write(b"x").map_err(|it| it.kind()),
                );
            }
            10 => signal_another_thread(it),
            11 => interrupt(it),
            12 => timerfd(it),
            _ => it.note(
                "alarm",
                [
                    call!(alarm(1000)),
                    call!(alarm(0)).map(|it| (it + 50) / 100),
                ],
            ),
        }
        let mut pending = zeroed();
        call!(sigpending(&raw mut pending)).unwrap();
        let pending = SIGNALS.map(|it| call!(sigismember(&raw const pending, it)) == Ok(1));
        it.note("handled and pending", (HANDLED.take(), pending));
    }
    mask(libc::SIG_UNBLOCK, &SIGNALS);
    it.note("handled at the end", HANDLED.take());
}

/// The other thread's read is restarted after the handler.
fn signal_another_thread(it: &mut Sequence) {
    let signal = libc::SIGRTMIN() + 1;
    handle(signal, count as *const () as usize, libc::SA_RESTART);
    let (mut reader, mut writer) = io::pipe().unwrap();
    let other = thread::spawn(move || (reader.read(&mut [0]).ok(), HANDLED.get()));
    it.note(
        "pthread_kill",
        call!(pthread_kill(other.as_pthread_t(), signal)),
    );
    writer.write_all(b"x").unwrap();
    it.note("the other thread", other.join().unwrap());
}

/// Makes a call that only a timer's signal ends.
fn interrupt(it: &mut Sequence) {
    let every = |micros| {
        let mut timer: libc::itimerval = zeroed();
        (timer.it_value.tv_usec, timer.it_interval.tv_usec) = (micros, micros);
        call!(syscall(
            libc::SYS_setitimer,
            libc::ITIMER_REAL,
            &raw const timer,
            0
        ))
        .unwrap();
    };
    let ((reader, _writer), epoll, mut buffer) = (io::pipe().unwrap(), Epoll::new(), [0_u64; 2]);
    let name = it.pick(&[
        "read",
        "poll",
        "select",
        "epoll_wait",
        "nanosleep",
        "pause",
        "sigsuspend",
    ]);
    let hour = libc::timespec {
        tv_sec: 3600,
        tv_nsec: 0,
    };
    every(2000);
    let result = match name {
        "read" => call!(read(reader.as_raw_fd(), buffer.as_mut_ptr().cast(), 1)),
        "poll" => call!(poll(ptr::null_mut(), 0, -1)),
        "select" => call!(select(
            0,
            ptr::null_mut(),
            ptr::null_mut(),
            ptr::null_mut(),
            ptr::null_mut()
        )),
        "epoll_wait" => call!(epoll_wait(epoll.0, buffer.as_mut_ptr().cast(), 1, -1)),
        "nanosleep" => call!(nanosleep(&raw const hour, ptr::null_mut())),
        "pause" => call!(pause()),
        _ => call!(sigsuspend(&set_of(&[]))),
    };
    every(0);
    it.note(name, result);
}

fn timerfd(it: &mut Sequence) {
    let clock = it.pick(&[libc::CLOCK_MONOTONIC, libc::CLOCK_REALTIME]);
    let fd = call!(timerfd_create(clock, libc::TFD_NONBLOCK)).unwrap() as i32;
    let mut setting: libc::itimerspec = zeroed();
    let (flags, nanos) = (
        it.pick(&[0, libc::TFD_TIMER_ABSTIME]),
        it.pick(&[0, 1000, -1]),
    );
    setting.it_value.tv_nsec = nanos;
    let result = call!(timerfd_settime(
        fd,
        flags,
        &raw const setting,
        ptr::null_mut()
    ));
    it.note(format!("timerfd_settime({flags}, {nanos})"), result);
    let mut entry = libc::pollfd {
        fd,
        events: libc::POLLIN,
        revents: 0,
    };
    it.note(
        "poll",
        call!(poll(&raw mut entry, 1, if nanos > 0 { -1 } else { 0 })),
    );
    it.read(fd);
    it.read(fd);
    setting.it_value = libc::timespec {
        tv_sec: 1050,
        tv_nsec: 0,
    };
    setting.it_interval.tv_sec = 7;
    call!(timerfd_settime(fd, 0, &raw const setting, ptr::null_mut())).unwrap();
    call!(timerfd_gettime(fd, &raw mut setting)).unwrap();
    it.note(
        "timerfd_gettime",
        (setting.it_value.tv_sec / 100, setting.it_interval.tv_sec),
    );
    it.poll(fd);
    it.close(fd);
}
