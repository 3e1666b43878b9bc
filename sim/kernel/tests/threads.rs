//! Threads, clocks, random numbers and signals.

use crate::kit::{EPOCH, Run, host, program, runtime};
use evenkeel_kernel::Event;
use std::{
    collections::{BTreeSet, HashSet},
    process,
    sync::{
        atomic::{AtomicU32, Ordering::SeqCst},
        mpsc,
    },
    thread,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};
use tokio::signal::unix::{SignalKind, signal};

const HOUR: Duration = Duration::from_secs(3600);

#[test]
fn all_waits_take_virtual_time() {
    program(|_| {
        let start = Instant::now();
        thread::sleep(HOUR);
        let (_sender, receiver) = mpsc::channel::<()>();
        assert!(receiver.recv_timeout(HOUR).is_err());
        let other = thread::spawn(|| runtime().block_on(async { tokio::time::sleep(HOUR).await }));
        let blocking = || thread::sleep(2 * HOUR);
        runtime().block_on(async { tokio::task::spawn_blocking(blocking).await.unwrap() });
        other.join().unwrap();
        assert_eq!(start.elapsed(), 4 * HOUR);
        assert_eq!(SystemTime::now(), UNIX_EPOCH + EPOCH + 4 * HOUR);
    });
    assert_eq!(Run::new(0, 1).finish().success(1), 4 * 3_600_000);
}

#[test]
fn most_reads_of_a_clock_need_no_call() {
    program(|_| {
        thread::sleep(HOUR);
        // This is more than the limit of calls without a wait.
        for _ in 0..100_000 {
            assert_eq!(SystemTime::now(), UNIX_EPOCH + EPOCH + HOUR);
        }
    });
    let mut run = Run::new(0, 2);
    assert_eq!([1, 2].map(|it| run.finish().success(it)), [3_600_000; 2]);
}

#[test]
fn only_a_thread_that_polls_each_millisecond_oversleeps() {
    program(|number| {
        for _ in 0..1100 {
            thread::sleep(Duration::from_millis(if number == 1 { 2 } else { 1 }));
            if number == 2 {
                thread::yield_now();
            }
        }
    });
    let mut run = Run::new(0, 3);
    run.finish();
    assert_eq!([1, 2, 3].map(|it| run.success(it)), [2200, 1100, 6000]);
}

#[test]
fn seed_decides_races_hashes_and_addresses() {
    static COUNTER: AtomicU32 = AtomicU32::new(0);
    program(|_| {
        let increment = || {
            let value = COUNTER.load(SeqCst);
            // Threads switch at system calls.
            let _ = process::id();
            COUNTER.store(value + 1, SeqCst);
        };
        let threads = [(); 3].map(|()| thread::spawn(move || (0..5).for_each(|_| increment())));
        threads.into_iter().for_each(|it| it.join().unwrap());
        eprintln!("{:?} {:p}", HashSet::<u8>::from_iter(0..9), Box::new(0));
        process::exit(COUNTER.load(SeqCst) as i32);
    });
    let run = |seed| {
        let mut run = Run::new(seed, 1);
        (run.finish().exit(1).0, run.kernel.digest(), run.log)
    };
    let runs = Vec::from_iter((0..20).map(run));
    assert_eq!(runs, Vec::from_iter((0..20).map(run)));
    let counts = BTreeSet::from_iter(runs.iter().map(|(count, ..)| *count));
    assert!(counts.len() > 2 && counts.contains(&15), "{counts:?}");
    assert_eq!(BTreeSet::from_iter(runs.iter().map(|it| &it.2)).len(), 20);
}

#[test]
fn sigterm_reaches_only_a_handler_of_its_own_process() {
    program(|number| {
        if number == 3 {
            return thread::sleep(HOUR);
        }
        runtime().block_on(async {
            let mut sigterm = signal(SignalKind::terminate()).unwrap();
            let is_signaled = tokio::time::timeout(HOUR, sigterm.recv()).await.is_ok();
            process::exit(i32::from(is_signaled) * 7);
        });
    });
    let mut run = Run::new(0, 3);
    run.until(5000).kernel.terminate(host(1));
    run.kernel.terminate(host(3));
    assert_eq!(run.finish().exit(1), (7, 5000));
    assert!(run.success(2) >= 3_600_000);
    assert_eq!(run.success(3), 3_600_000);
}

#[test]
fn interrupted_sleep_keeps_its_end() {
    program(|_| {
        let runtime = runtime();
        let _sigterm = runtime.block_on(async { signal(SignalKind::terminate()) });
        thread::sleep(HOUR);
    });
    let mut run = Run::new(0, 1);
    run.until(5000).kernel.terminate(host(1));
    assert_eq!(run.finish().success(1), 3_600_000);
}

#[test]
fn crash_differs_from_an_exit() {
    fn recurse(depth: u64) -> u64 {
        if depth == u64::MAX {
            0
        } else {
            std::hint::black_box(recurse(depth + 1)) + 1
        }
    }
    program(|number| match number {
        1 => process::abort(),
        2 => process::exit(134),
        _ => drop(recurse(0)),
    });
    let mut run = Run::new(0, 3);
    assert_eq!(run.finish().exit(2), (134, 0));
    for number in [1, 3] {
        let (_, end) = &run.ends[&host(number)];
        assert!(matches!(end, Event::Failed { reason, .. } if reason.ends_with("SIGABRT")));
    }
    assert!(run.log.contains("overflowed its stack"), "{}", run.log);
}

#[test]
fn frozen_process_runs_only_after_its_thaw() {
    program(|_| thread::sleep(Duration::from_secs(1)));
    let mut run = Run::new(0, 2);
    run.until(500).kernel.freeze(|it| it == host(1));
    run.until(9000).kernel.freeze(|_| false);
    assert_eq!([run.finish().success(1), run.success(2)], [9000, 1000]);
}
