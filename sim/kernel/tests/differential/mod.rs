//! Runs the same seeded sequences of calls on Linux and in the simulation, and compares each result.
//! `KERNEL_SEQUENCES=0..10000` selects the seeds.
//!
//! The sequences avoid what Linux leaves open: the sizes of buffers, the numbers of ephemeral ports, the
//! order of events and of directory entries, and the choice among listeners with `SO_REUSEPORT`.

#![allow(unsafe_code, reason = "the sequences call libc")]

mod cuts;
mod files;
mod sequence;
mod signals;
mod sockets;
mod streams;

use crate::{
    kit::{Run, command},
    skip::skip,
};
use evenkeel_kernel::Mount;
use sequence::Sequence;
use std::{
    collections::BTreeSet,
    env, fs,
    ops::Range,
    path::Path,
    process::{self, Command},
    thread,
    time::Duration,
};

/// The variable that holds the seeds of a process that runs sequences.
const BATCH: &str = "BATCH";
/// The number of sequences that share a process and a network namespace.
const BATCH_SIZE: u64 = 250;
/// A busy machine can delay a packet or a step, but a true difference appears in every attempt.
const ATTEMPTS: usize = 3;

fn parse(range: &str) -> Range<u64> {
    let (start, end) = range.split_once("..").expect("a range");
    start.parse().unwrap()..end.parse().unwrap()
}

/// Returns the selected seeds in batches.
fn batches(default: &str) -> impl Iterator<Item = Range<u64>> + use<> {
    let seeds = parse(&env::var("KERNEL_SEQUENCES").unwrap_or(default.to_owned()));
    let starts = seeds.clone().step_by(BATCH_SIZE as usize);
    starts.map(move |start| start..seeds.end.min(start + BATCH_SIZE))
}

fn in_namespace() -> Command {
    let mut unshare = Command::new("unshare");
    unshare.args(["--map-root-user", "--net", "sh", "-c"]);
    unshare.args([r#"ip link set lo up && exec "$@""#, "sh"]);
    unshare
}

fn has_namespaces() -> bool {
    let mut probe = in_namespace();
    let probe = probe.args(["ip", "link", "add", "type", "veth"]).output();
    let is_available = probe.is_ok_and(|it| it.status.success());
    if !is_available {
        skip("cannot create a network namespace with `unshare` and `ip`");
    }
    is_available
}

/// Runs the current test's sequences on Linux, and returns their log.
fn on_linux(seeds: &Range<u64>) -> String {
    let test = thread::current().name().unwrap().to_owned();
    let name = format!("{test}-{}", process::id());
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    fs::create_dir_all(&directory).unwrap();
    let mut linux = in_namespace();
    linux.arg(env::current_exe().unwrap());
    linux.args([&test, "--exact", "--nocapture"]);
    linux.env(BATCH, format!("{seeds:?}"));
    let output = linux.current_dir(&directory).output().unwrap();
    fs::remove_dir_all(directory).unwrap();
    let log = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{}: {log}", output.status);
    log
}

/// Starts the current test's sequences on simulated hosts, each in a volume.
fn simulate(seeds: &Range<u64>, hosts: u8) -> Run {
    let mut run = Run::new(seeds.start, 0);
    for number in 1..=hosts {
        let mut command = command(number);
        command.env.insert(BATCH.to_owned(), format!("{seeds:?}"));
        command.working_directory = Some("/volumes/test".into());
        command.mounts.push(Mount {
            path: "/volumes/test".into(),
            volume: number.to_string(),
            ..Mount::default()
        });
        run.kernel.spawn(&command).unwrap();
    }
    run
}

/// Splits a log into its sequences, in the order of their titles.
fn sequences(log: &str) -> Vec<&str> {
    let mut sequences = Vec::from_iter(log.split_terminator("\n\n"));
    sequences.sort_unstable();
    sequences
}

/// Describes a sequence up to the first result that differs.
fn difference(linux: &str, simulated: &str) -> String {
    let mut text = String::new();
    for (expected, actual) in linux.lines().zip(simulated.lines()) {
        if expected != actual {
            return format!("{text}on Linux:  {expected}\nsimulated: {actual}\n");
        }
        text.extend([expected, "\n"]);
    }
    text
}

/// Asserts that each sequence of a simulated log has the same results on Linux.
fn compare(seeds: &Range<u64>, simulated: &str, count: usize) {
    let simulated = sequences(simulated);
    assert_eq!(simulated.len(), count);
    let (mut open, mut differences) = (Vec::from_iter(0..count), Vec::new());
    for _ in 0..ATTEMPTS {
        let log = on_linux(seeds);
        let linux = sequences(&log);
        assert_eq!(linux.len(), count, "{log}");
        open.retain(|it| linux[*it] != simulated[*it]);
        if open.is_empty() {
            return;
        }
        differences = Vec::from_iter(open.iter().map(|it| difference(linux[*it], simulated[*it])));
    }
    differences.sort_by_key(String::len);
    // One example for each call is enough.
    let mut calls = BTreeSet::new();
    differences.retain(|it| {
        calls.insert(
            it.lines()
                .last()
                .unwrap_or_default()
                .replace(|it: char| !it.is_alphabetic(), ""),
        )
    });
    differences.truncate(5);
    panic!(
        "{} sequences differ:\n\n{}",
        open.len(),
        differences.join("\n")
    );
}

/// Compares sequences that need only one host.
fn check(default_seeds: &str, generate: fn(&mut Sequence)) {
    if let Ok(seeds) = env::var(BATCH) {
        sequence::prepare_process();
        for seed in parse(&seeds) {
            let mut sequence = Sequence::new(seed);
            generate(&mut sequence);
            sequence.finish();
            // The simulation takes too many calls without a wait for a spin.
            thread::sleep(Duration::from_micros(1));
        }
        process::exit(0);
    }
    for seeds in batches(default_seeds).filter(|_| has_namespaces()) {
        let mut run = simulate(&seeds, 1);
        run.finish().success(1);
        compare(&seeds, &run.log, seeds.clone().count());
    }
}

#[test]
fn sockets_answer_as_on_linux() {
    check("0..500", sockets::generate);
}

#[test]
fn pipes_and_polling_answer_as_on_linux() {
    check("0..250", streams::generate);
}

#[test]
fn files_answer_as_on_linux() {
    check("0..250", files::generate);
}

#[test]
fn signals_and_timers_answer_as_on_linux() {
    check("0..100", signals::generate);
}

#[test]
fn cut_links_behave_as_on_linux() {
    if let Ok(seeds) = env::var(BATCH) {
        cuts::run(parse(&seeds));
        process::exit(0);
    }
    for seeds in batches("0..250").filter(|_| has_namespaces()) {
        let mut run = simulate(&seeds, 2);
        cuts::apply(&mut run, &seeds);
        run.finish().success(1);
        run.success(2);
        compare(&seeds, &run.log, 2 * seeds.clone().count());
    }
}
