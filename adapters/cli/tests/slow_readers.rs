//! Readers of the output, the log and the flight record that are slow or have stalled.

use crate::{
    kit::{Machine, Run, TIMEOUT, assert_contains},
    manage::FAKE,
};
use rustix::process::Signal;
use std::{
    fs::File,
    io::{self, BufRead, BufReader, Read},
    process::Command,
    thread::sleep,
    time::Duration,
};

/// Starts a run of 200 executors, which write more than a pipe holds to each output.
fn start(configure: impl FnOnce(&Machine, &mut Command)) -> (Machine, Run) {
    let fleet = FAKE.replace("target: 2", "target: 199");
    let fleet = fleet.replace("{start:", "{nodes: 100, start:");
    let machine = Machine::with_files(&[("fleet.yaml", &fleet)]);
    let mut command = machine.command(&["run", "fleet.yaml", "--format", "json"]);
    let errors = File::create(machine.path().join("errors")).expect("a file");
    configure(&machine, command.stderr(errors));
    let run = Run::spawn_redirected(&mut command);
    (machine, run)
}

#[test]
fn fleet_scales_and_stops_while_all_readers_are_stalled() {
    let [out, err] = [(); 2].map(|()| io::pipe().expect("a pipe"));
    let mut record = None;
    let (machine, run) = start(|machine, command| {
        let path = machine.path().join("record");
        let created = Command::new("mkfifo").arg(&path).status();
        assert!(created.expect("mkfifo is installed").success());
        record = File::options().read(true).write(true).open(path).ok();
        command.args(["--log", "debug", "--record", "record"]);
        command.stdout(out.1).stderr(err.1);
    });
    machine.until(&["status", "demo"], |out| out.contains(": at target"));
    machine.run_ok(&["scale", "demo", "large=50"]);
    machine.until(&["status", "demo", "--format", "json"], |out| {
        let status: serde_json::Value = out.parse().unwrap_or_default();
        status["groups"]["large"]["ready"] == 50
    });
    assert_eq!(run.interrupt().0, 0);
    assert!(record.is_some());
}

#[test]
fn slow_reader_gets_the_summary() {
    let (reader, writer) = io::pipe().expect("a pipe");
    let (machine, run) = start(|_, command| _ = command.arg("--until-converged").stdout(writer));
    let mut reader = BufReader::new(reader);
    reader.read_line(&mut String::new()).expect("a line");
    let mut output = Vec::new();
    // The reader stays behind for longer than a stalled one may.
    for _ in 0..8 {
        sleep(Duration::from_secs(1));
        let read = (&mut reader).take(8 << 10).read_to_end(&mut output);
        read.expect("the pipe is readable");
    }
    reader
        .read_to_end(&mut output)
        .expect("the pipe is readable");
    let last = output.lines().last().and_then(Result::ok);
    assert_contains(&last.unwrap_or_default(), r#"{"type":"summary""#);
    assert_eq!(run.wait_for_exit(TIMEOUT).0, 0);
    assert_eq!(machine.read("errors"), "");
}

#[test]
fn lines_that_a_stalled_reader_misses_are_counted() {
    let (_reader, writer) = io::pipe().expect("a pipe");
    let (machine, run) = start(|_, command| _ = command.stdout(writer));
    machine.until(&["status", "demo"], |out| out.contains(": at target"));
    run.signal(Signal::TERM);
    assert_eq!(run.wait_for_exit(TIMEOUT).0, 0);
    let expected = "lines of standard output, because they were not read fast enough";
    assert_contains(&machine.read("errors"), expected);
}
