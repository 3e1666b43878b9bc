//! Targets that outlive `evenkeel run`, with local processes as executors.

use crate::kit::{Driver, Machine, TIMEOUT, assert_contains, retry};
use rustix::process::Signal;
use serde_json::Value;

/// Writes a fleet file with the given groups, each as a name and its target.
fn write_fleet(machine: &Machine, groups: &[(&str, u64)]) {
    let mut text = "fleet: kept\ncluster: process\nshutdown: leave\n\
        config: {engine: none, healthy_after: 100ms}\ngroups:\n"
        .to_owned();
    for (group, target) in groups {
        text += &format!("  {group}: {{target: {target}, command: [sleep, '300']}}\n");
    }
    machine.write("fleet.yaml", &text);
}

/// Starts a driver. It exits by itself after two minutes, so that no test waits forever.
fn start(machine: &Machine, flags: &str) -> Driver {
    Driver::start(
        machine,
        &format!("--state state --for 2m --format json {flags}"),
    )
}

/// Returns the first complete line of standard output that contains `text`.
#[track_caller]
fn wait_for_line(driver: &Driver, text: &str) -> String {
    retry(TIMEOUT, || {
        let stdout = driver.stdout();
        let mut lines = stdout.split_inclusive('\n');
        let line = lines.find(|line| line.ends_with('\n') && line.contains(text));
        line.map(str::to_owned)
            .ok_or_else(|| format!("no {text} in {stdout}"))
    })
}

/// Waits until the fleet has converged for the first time, and returns the group's target.
#[track_caller]
fn converged_target(driver: &Driver, group: &str) -> u64 {
    let status = wait_for_line(driver, r#""at_target":true"#);
    let status: Value = serde_json::from_str(&status).expect("JSON");
    let target = status["groups"][group]["desired"].as_u64();
    target.unwrap_or_else(|| panic!("{status}"))
}

fn scale(driver: &Driver, target: &str) {
    driver.machine.run_ok(&["scale", &driver.url, target]);
}

fn exit_by(driver: Driver, signal: Signal) {
    driver.run.signal(signal);
    driver.run.wait_for_exit(TIMEOUT);
}

fn delete_fleet(driver: Driver) {
    let stop = ["stop", &driver.url, "--executors", "delete"];
    driver.machine.run_ok(&stop);
    driver.run.wait_for_exit(TIMEOUT);
}

#[test]
fn target_survives_sigterm_and_sigkill_until_the_fleet_is_deleted() {
    let machine = Machine::new();
    write_fleet(&machine, &[("a", 1)]);
    let mut previous = 1;
    for (target, signal) in [(3, Signal::TERM), (0, Signal::KILL), (4, Signal::KILL)] {
        let driver = start(&machine, "");
        assert_eq!(converged_target(&driver, "a"), previous);
        scale(&driver, &format!("a={target}"));
        exit_by(driver, signal);
        previous = target;
    }
    let preview = |more: &[&str]| {
        let args = ["run", "fleet.yaml", "--state", "state", "--dry-run"];
        machine.run(&[&args, more].concat()).1
    };
    assert_contains(&preview(&[]), "a: 4 desired");
    assert_contains(&preview(&["--reset-targets"]), "a: 1 desired");
    let driver = start(&machine, "");
    assert_eq!(converged_target(&driver, "a"), 4);
    delete_fleet(driver);
    let driver = start(&machine, "");
    assert_eq!(converged_target(&driver, "a"), 1);
    delete_fleet(driver);
}

#[test]
fn standby_takes_over_the_target_of_a_group_that_a_reload_added() {
    let machine = Machine::new();
    write_fleet(&machine, &[("a", 0)]);
    let leader = start(&machine, "");
    converged_target(&leader, "a");
    write_fleet(&machine, &[("a", 0), ("b", 1)]);
    leader.run.signal(Signal::HUP);
    wait_for_line(&leader, "reloaded fleet.yaml");
    let standby = start(&machine, "");
    wait_for_line(&standby, "holds this fleet's lease");
    scale(&leader, "b=3");
    exit_by(leader, Signal::KILL);
    assert_eq!(converged_target(&standby, "b"), 3);
    delete_fleet(standby);
}

#[test]
fn flags_and_a_changed_file_override_the_saved_target() {
    let machine = Machine::new();
    let runs: [(u64, &str, u64); 6] = [
        (0, "", 0),
        (0, "--reset-targets", 0),
        (0, "--with-parent --keep-targets", 2),
        (1, "", 1),
        (1, "--with-parent", 1),
        (1, "", 1),
    ];
    for (in_file, flags, expected) in runs {
        write_fleet(&machine, &[("a", in_file)]);
        let driver = start(&machine, flags);
        assert_eq!(
            converged_target(&driver, "a"),
            expected,
            "{in_file} {flags:?}"
        );
        scale(&driver, "a=2");
        exit_by(driver, Signal::TERM);
    }
    let driver = start(&machine, "");
    assert_eq!(converged_target(&driver, "a"), 2);
    delete_fleet(driver);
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
