//! GROW-6: who registers executors and confirms drains in a driver that serves the control API.

use evenkeel::{
    Event, Handle,
    core::{ExecutorId, output::Notice},
    driver::{Definition, Driver, Options},
};
use std::time::Duration;
use tokio::time::sleep;

const FILE: &str = "fleet: demo\ngroups: {a: {target: 2, image: i}}\nsimulation: {start: 1s}\n";
/// Longer than the default `register_timeout`.
const LONG: Duration = Duration::from_secs(700);
const FIRST: ExecutorId = ExecutorId::new(1, 1);

/// Runs the fleet while `script` does, and returns the causes of the executors that were lost.
async fn losses(
    text: &str,
    external_engine: bool,
    script: impl AsyncFnOnce(&Handle),
) -> Vec<&'static str> {
    let mut options = Options::default();
    options.control_socket = false;
    options.listen = Some(([127, 0, 0, 1], 0).into());
    options.external_engine = external_engine;
    let definition = Definition::parse(text, "fleet.yaml").expect("the file is valid");
    let driver = Driver::start(definition, options)
        .await
        .expect("the driver starts");
    let (handle, mut causes) = (driver.handle().clone(), Vec::new());
    let run = driver.run_until(std::future::pending::<()>(), |event| {
        if let Event::Notice(Notice::Lost { cause, .. }) = event {
            causes.push(cause.name());
        }
    });
    tokio::select! {
        result = run => panic!("the run has ended: {result:?}"),
        () = script(&handle) => causes,
    }
}

#[tokio::test(start_paused = true)]
async fn driver_stands_in_for_an_engine_that_never_reports() {
    for config in ["", "config: {register_timeout: 2s}"] {
        let text = format!("{FILE}{config}");
        let lost = losses(&text, false, async |fleet| {
            sleep(LONG).await;
            assert!(fleet.status().borrow().at_target);
            fleet.release([FIRST]).expect("the fleet runs");
            sleep(Duration::from_secs(9)).await;
            assert!(fleet.status().borrow().at_target);
        });
        assert_eq!(lost.await, ["released"]);
    }
}

#[tokio::test(start_paused = true)]
async fn engine_that_reports_in_time_keeps_its_duties() {
    let lost = losses(FILE, false, async |fleet| {
        sleep(Duration::from_secs(8)).await;
        fleet.registered(FIRST).expect("the fleet runs");
        sleep(LONG).await;
    });
    assert_eq!(lost.await, ["start_timeout"]);
}

#[tokio::test(start_paused = true)]
async fn late_engine_takes_over_the_drains() {
    let lost = losses(FILE, false, async |fleet| {
        sleep(LONG).await;
        fleet.busy(FIRST).expect("the fleet runs");
        fleet.release([FIRST]).expect("the fleet runs");
        sleep(Duration::from_secs(60)).await;
    });
    assert!(lost.await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn external_engine_is_never_replaced() {
    let lost = losses(FILE, true, async |_| sleep(LONG).await);
    assert_eq!(lost.await, ["start_timeout"; 2]);
}

#[tokio::test(start_paused = true)]
async fn reports_of_a_self_reporting_group_say_nothing_about_an_engine() {
    let text = FILE.replace("}}", "}, b: {target: 2, image: i, self_reporting: true}}");
    let lost = losses(&text, false, async |fleet| {
        sleep(Duration::from_secs(5)).await;
        let snapshot = fleet.snapshot().await.expect("the fleet runs");
        let worker = snapshot.executors().find(|(_, it)| &**it.group() == "b");
        fleet
            .registered(worker.expect("a worker").0)
            .expect("the fleet runs");
        sleep(LONG).await;
    });
    // Only the other worker of `b` is lost.
    assert_eq!(lost.await, ["start_timeout"]);
}
