//! Targets that outlive `evenkeel run`, with local processes as executors.

use crate::kit::{assert_contains, evenkeel, run_in};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::{
    fs,
    io::{BufRead, BufReader, Lines},
    path::Path,
    process::{Child, ChildStdout, Stdio},
};

/// Writes a fleet file with the given groups, each as a name and its target.
fn write_fleet(dir: &Path, groups: &[(&str, u64)]) {
    let mut text = "fleet: kept\ncluster: process\nshutdown: leave\n\
        config: {engine: none, healthy_after: 100ms}\ngroups:\n"
        .to_owned();
    for (group, target) in groups {
        text += &format!("  {group}: {{target: {target}, command: [sleep, '300']}}\n");
    }
    fs::write(dir.join("fleet.yaml"), text).expect("the file is writable");
}

struct Driver {
    process: Child,
    lines: Lines<BufReader<ChildStdout>>,
    url: String,
}

impl Driver {
    /// Starts a driver. It exits by itself after two minutes, so that no test waits forever.
    fn start(dir: &Path, more: &[&str]) -> Self {
        let mut process = evenkeel()
            .args(["run", "fleet.yaml", "--state", "state", "--for", "2m"])
            .args(["--listen", "127.0.0.1:0", "--format", "json"])
            .args(more)
            .current_dir(dir)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the process starts");
        let mut lines = BufReader::new(process.stdout.take().expect("it is piped")).lines();
        let first = lines.next().expect("a line").expect("text");
        let first: Value = serde_json::from_str(&first).expect("JSON");
        let url = first["url"].as_str().expect("a URL").to_owned();
        Self {
            process,
            lines,
            url,
        }
    }

    fn wait_for_line(&mut self, text: &str) -> String {
        let mut lines = self.lines.by_ref().map_while(Result::ok);
        let line = lines.find(|line| line.contains(text));
        line.unwrap_or_else(|| panic!("the driver exited without printing {text}"))
    }

    /// Waits until the fleet has converged, and returns the group's target.
    fn converged_target(&mut self, group: &str) -> u64 {
        let status = self.wait_for_line(r#""at_target":true"#);
        let status: Value = serde_json::from_str(&status).expect("JSON");
        let target = status["groups"][group]["desired"].as_u64();
        target.unwrap_or_else(|| panic!("{status}"))
    }

    fn command(&self, command: &str, args: &[&str]) {
        let args = [&[command, &self.url], args].concat();
        let (status, _, errors) = run_in(Path::new("."), &args, "");
        assert_eq!(status, 0, "{errors}");
    }

    fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.process.id().cast_signed()).expect("the process runs");
        kill_process(pid, signal).expect("the test owns the process");
    }

    fn exit_by(self, signal: Signal) {
        self.signal(signal);
        self.wait();
    }

    fn delete_fleet(self) {
        self.command("stop", &["--executors", "delete"]);
        self.wait();
    }

    fn wait(mut self) {
        self.lines.for_each(drop);
        self.process.wait().expect("the process exits");
    }
}

#[test]
fn target_survives_sigterm_and_sigkill_until_the_fleet_is_deleted() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    write_fleet(dir, &[("a", 1)]);
    let mut previous = 1;
    for (target, signal) in [(3, Signal::TERM), (0, Signal::KILL), (4, Signal::KILL)] {
        let mut driver = Driver::start(dir, &[]);
        assert_eq!(driver.converged_target("a"), previous);
        driver.command("scale", &[&format!("a={target}")]);
        driver.exit_by(signal);
        previous = target;
    }
    let preview = |more: &[&str]| {
        let args = ["run", "fleet.yaml", "--state", "state", "--dry-run"];
        run_in(dir, &[&args, more].concat(), "").1
    };
    assert_contains(&preview(&[]), "a: 4 desired");
    assert_contains(&preview(&["--reset-targets"]), "a: 1 desired");
    let mut driver = Driver::start(dir, &[]);
    assert_eq!(driver.converged_target("a"), 4);
    driver.delete_fleet();
    let mut driver = Driver::start(dir, &[]);
    assert_eq!(driver.converged_target("a"), 1);
    driver.delete_fleet();
}

#[test]
fn standby_takes_over_the_target_of_a_group_that_a_reload_added() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    write_fleet(dir, &[("a", 0)]);
    let mut leader = Driver::start(dir, &[]);
    leader.converged_target("a");
    write_fleet(dir, &[("a", 0), ("b", 1)]);
    leader.signal(Signal::HUP);
    leader.wait_for_line("reloaded fleet.yaml");
    let mut standby = Driver::start(dir, &[]);
    standby.wait_for_line("holds this fleet's lease");
    leader.command("scale", &["b=3"]);
    leader.exit_by(Signal::KILL);
    assert_eq!(standby.converged_target("b"), 3);
    standby.delete_fleet();
}

#[test]
fn flags_and_a_changed_file_override_the_saved_target() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    let runs: [(u64, &[&str], u64); 6] = [
        (0, &[], 0),
        (0, &["--reset-targets"], 0),
        (0, &["--with-parent", "--keep-targets"], 2),
        (1, &[], 1),
        (1, &["--with-parent"], 1),
        (1, &[], 1),
    ];
    for (in_file, flags, expected) in runs {
        write_fleet(dir, &[("a", in_file)]);
        let mut driver = Driver::start(dir, flags);
        assert_eq!(
            driver.converged_target("a"),
            expected,
            "{in_file} {flags:?}"
        );
        driver.command("scale", &["a=2"]);
        driver.exit_by(Signal::TERM);
    }
    let mut driver = Driver::start(dir, &[]);
    assert_eq!(driver.converged_target("a"), 2);
    driver.delete_fleet();
}

#[test]
fn scale_suggests_joining_a_group_and_its_number() {
    for number in ["2", "+2", "-1"] {
        for args in [
            &["scale", "no-such", number][..],
            &["scale", "no-such-fleet", "no-such", number],
        ] {
            let (status, _, err) = crate::kit::run_with_input(args, "");
            assert_eq!(status, 2, "{err}");
            crate::kit::assert_contains(&err, &format!("did you mean no-such={number}?"));
        }
    }
}
