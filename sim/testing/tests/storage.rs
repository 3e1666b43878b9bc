//! The files of programs: volumes, the driver's directory, and what the faults do to them.

use crate::{
    kit::secs,
    programs::{IMAGE, failure, run_fleet, run_group, sigterm, simulation, template},
};
use evenkeel::core::config::{Claims, GroupConfig};
use evenkeel_testing::{Fault, Simulation};
use serde_json::json;
use std::{
    fs::{self, File},
    io::Write as _,
    path::Path,
};

/// Prints which files an earlier process has left in a directory, and then writes them.
fn exchange_files(directory: &str) {
    let paths = ["synced", "unsynced"].map(|name| Path::new(directory).join(name));
    let found = paths
        .each_ref()
        .map(|it| fs::read_to_string(it).is_ok_and(|text| text == "text"));
    println!("{directory} has {found:?}");
    let mut synced = File::create(&paths[0]).unwrap();
    synced.write_all(b"text").unwrap();
    synced.sync_all().unwrap();
    fs::write(&paths[1], "text").unwrap();
}

#[test]
fn claim_keeps_its_files_for_the_next_pod() {
    let driver = async || {
        let claims = Claims {
            bytes: 1 << 20,
            class: None,
            reuse: true,
            wait: true,
        };
        let config = GroupConfig {
            claims: Some(claims),
            ..evenkeel::defaults::group()
        };
        let template = template(IMAGE).with_change(|pod| {
            pod["spec"]["volumes"] = json!([{"name": "scratch", "emptyDir": {}}]);
            let container = &mut pod["spec"]["containers"][0];
            container["volumeMounts"] = json!([{"name": "scratch", "mountPath": "/scratch"}]);
            container["workingDir"] = json!("/scratch/work");
        });
        run_group(template, config, 600).await;
    };
    let worker = async || {
        assert!(!Path::new("/scratch/work/synced").exists());
        exchange_files(".");
        assert!(Path::new("/scratch/work/synced").exists());
        assert!(fs::write("/data/large", vec![0; 2 << 20]).is_err());
        fs::remove_file("/data/large").unwrap();
        exchange_files("/data");
        sigterm().await;
    };
    let base = simulation(driver, worker);
    for (fault, found) in [
        (Fault::WorkerCrash, "[true, true]"),
        (Fault::NodeLoss, "[true, false]"),
    ] {
        let simulation = base.clone().inject(secs(20), fault);
        simulation
            .sometimes(&format!("/data has {found}"))
            .check(0..1);
    }
}

#[test]
fn directory_of_the_driver_survives_its_crash() {
    let driver = async || {
        exchange_files(".");
        run_fleet(IMAGE).await;
    };
    let base = simulation(driver, sigterm);
    for (fault, found) in [
        (Fault::DriverCrash, "[true, true]"),
        (Fault::DriverMachineLoss, "[true, false]"),
    ] {
        let simulation = base.clone().inject(secs(20), fault);
        simulation.sometimes(&format!(". has {found}")).check(0..1);
    }
}

#[test]
fn driver_that_gives_up_on_a_full_disk_is_started_again() {
    let driver = async || {
        tokio::time::sleep(secs(2)).await;
        if let Err(error) = fs::write("file", "text") {
            eprintln!("{error}");
            std::process::exit(1);
        }
    };
    let simulation = simulation(driver, sigterm).inject(secs(1), Fault::DiskFull);
    simulation.sometimes("No space left on device").check(0..2);
}

#[test]
fn full_disk_hits_the_next_process_that_writes() {
    let worker = async || {
        tokio::time::sleep(secs(15)).await;
        println!("{:?}", fs::write("file", "text").map_err(|it| it.kind()));
        sigterm().await;
    };
    let driver = async || run_fleet(IMAGE).await;
    let writing = simulation(driver, worker).inject(secs(1), Fault::DiskFull);
    let summary = writing.sometimes("StorageFull").check(0..4);
    assert_eq!(summary.injected(Fault::DiskFull), 4);
}

#[test]
fn full_disk_without_a_write_has_no_effect() {
    let simulation = Simulation::new().driver_program("/bin/sleep", ["5"]);
    failure(simulation.inject(secs(1), Fault::DiskFull), "had no effect");
}

#[test]
fn unrelated_fault_does_not_excuse_the_exit_of_a_service() {
    let simulation = Simulation::new().driver_program("/bin/sleep", ["300"]);
    let simulation = simulation.service_program("database", "/bin/sleep", ["8"]);
    let simulation = simulation.inject(secs(1), Fault::DriverCrash);
    failure(simulation, "service database exits with code 0");
}

#[test]
#[should_panic(expected = "two Services have the name")]
fn services_need_different_names() {
    drop((Simulation::new().service("a")).service_program("a", "/bin/sleep", ["8"]));
}

#[test]
fn service_that_exits_by_itself_fails_the_run() {
    let simulation = Simulation::new().driver_program("/bin/sleep", ["5"]);
    let simulation = simulation.service_program("database", "/bin/cat", ["missing"]);
    failure(
        simulation,
        "service database exits with code 1: cat: missing",
    );
}
