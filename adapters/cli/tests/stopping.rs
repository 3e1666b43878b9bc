//! By default, every way to stop a driver waits for the tasks that were reported.

use crate::kit::{Driver, Machine, TIMEOUT, assert_contains};
use rustix::process::Signal;
use std::{thread::sleep, time::Duration};

const FLEET: &str = "fleet: tasks\ncluster: fake\ngroups: {workers: {target: 1, image: i}}\n";

fn report(driver: &Driver, state: &str) {
    let (status, body) = driver.request("", &format!("POST /v1/executors/1-1/{state}"), "");
    assert!(status < 300, "{status} {body}");
}

/// Starts a driver whose only executor is busy.
fn start_busy(machine: &Machine, flags: &str) -> Driver {
    let driver = Driver::start(machine, flags);
    driver.run.wait_for_output("1-1");
    report(&driver, "registered");
    report(&driver, "busy");
    let is_known = || (driver.request("", "GET /v1/fleet", "").1).contains(r#""drain""#);
    crate::kit::until(TIMEOUT, || is_known().then_some(()));
    driver
}

#[test]
fn signal_and_stop_wait_for_a_task() {
    for by_signal in [true, false] {
        let machine = Machine::with_files(&[("fleet.yaml", FLEET)]);
        let driver = start_busy(&machine, "");
        match by_signal {
            true => driver.run.signal(Signal::TERM),
            false => drop(machine.run_ok(&["stop", "tasks", "--no-wait"])),
        }
        (driver.run).wait_for_output("waiting for the tasks of 1 executor; press Ctrl-C to delete");
        report(&driver, "drained");
        let (status, output) = driver.run.wait_for_exit(TIMEOUT);
        assert_eq!(status, 0, "{output}");
        assert_contains(&output, "released");
    }
}

#[test]
fn second_signal_kills_the_task() {
    let machine = Machine::with_files(&[("fleet.yaml", FLEET)]);
    let driver = start_busy(&machine, "");
    driver.run.signal(Signal::INT);
    driver.run.wait_for_output("waiting for the tasks of");
    sleep(Duration::from_millis(300));
    let (status, output) = driver.run.interrupt();
    assert_eq!(status, 130, "{output}");
    assert_contains(&output, "killed");
}
