//! A process that cannot be simulated ends with a reason and a backtrace.

use crate::kit::{Run, command, host, program};
use evenkeel_kernel::Event;
use std::{
    fs::File,
    hint::black_box,
    net::UdpSocket,
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

#[track_caller]
fn assert_fails(expected_reason: &str, function: &str) {
    let mut run = Run::new(0, 1);
    let Some((_, Event::Failed { reason, backtrace })) = run.finish().ends.get(&host(1)) else {
        panic!("{:?}\n{}", run.ends, run.log);
    };
    assert!(reason.contains(expected_reason), "{reason}");
    assert!(backtrace.contains(function), "{backtrace}");
}

#[test]
fn udp_is_named() {
    program(|_| drop(UdpSocket::bind("127.0.0.1:0")));
    assert_fails("`socket` for UDP", "udp_is_named");
}

#[test]
fn child_process_is_named() {
    program(|_| drop(std::process::Command::new("/bin/true").status()));
    assert_fails("`clone` for a new process", "child_process_is_named");
}

#[test]
fn unknown_call_is_named() {
    program(|_| drop(std::os::unix::fs::chown(".", None, None)));
    assert_fails("system call `chown`", "unknown_call_is_named");
}

#[test]
fn write_outside_the_directory_is_refused() {
    const OUTSIDE: &str = concat!("../../../..", env!("CARGO_TARGET_TMPDIR"), "/outside");
    program(|_| drop(File::create(OUTSIDE)));
    assert_fails(
        "outside, but may write only to",
        "write_outside_the_directory",
    );
    assert!(!Path::new("/").join(OUTSIDE).exists());
}

#[test]
fn loop_without_calls_is_a_spin() {
    static FLAG: AtomicBool = AtomicBool::new(false);
    #[inline(never)]
    fn spin() {
        while !black_box(&FLAG).load(Ordering::SeqCst) {}
    }
    program(|_| spin());
    assert_fails(
        "spins: it has computed for 2s",
        "loop_without_calls_is_a_spin::spin",
    );
}

#[test]
fn loop_on_the_clock_is_a_spin() {
    program(|_| {
        let start = Instant::now();
        while start.elapsed() < Duration::from_secs(1) {}
    });
    assert_fails("20000 system calls without waiting", "loop_on_the_clock");
}

#[test]
fn wait_in_a_real_call_ends() {
    program(|_| {
        let files = [(); 2].map(|()| File::create("lock").unwrap());
        files.iter().for_each(|file| file.lock().unwrap());
    });
    assert_fails("in a call that is not simulated", "wait_in_a_real_call");
}

#[test]
fn panic_is_seen_whatever_its_hook_does() {
    program(|_| {
        std::panic::set_hook(Box::new(|_| {}));
        drop(std::thread::spawn(|| panic!()).join());
    });
    assert_fails("has panicked", "panic_is_seen_whatever_its_hook_does");
}

#[test]
fn missing_program_is_an_error() {
    let mut missing = command(1);
    missing.program = "/missing".into();
    let error = Run::new(0, 0).kernel.spawn(&missing).unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::NotFound, "{error}");
}
