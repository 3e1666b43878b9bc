//! Unmodified programs. Each test starts its own binary as the driver and as the workers.

use evenkeel::{
    Event, Fleet, KubeCluster, KubeOptions, Notice, PodTemplate, Running, Shutdown,
    core::config::GroupConfig,
};
use evenkeel_testing::{Failure, Fault, Simulation};
use serde_json::{Value, json};
use std::{
    env,
    io::{Read, Write},
    net::{TcpListener, TcpStream, UdpSocket},
    process, thread,
    time::Duration,
};
use tokio::signal::unix::{SignalKind, signal};

pub const IMAGE: &str = "worker:1";

/// In a simulated process, runs its `main` and exits. In the test, returns the simulation.
pub fn simulation(driver: impl AsyncFnOnce(), worker: impl AsyncFnOnce()) -> Simulation {
    if let Ok(role) = env::var("EVENKEEL_FLEET").or_else(|_| env::var("ROLE")) {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        match &*role {
            "driver" => runtime.block_on(driver()),
            _ => runtime.block_on(worker()),
        }
        process::exit(0);
    }
    let program = env::current_exe().unwrap();
    Simulation::new()
        .driver_program(&program, arguments())
        .driver_env("ROLE", "driver")
        .image(IMAGE, &program)
        .faults([])
}

fn arguments() -> [String; 3] {
    [thread::current().name().unwrap(), "--exact", "--nocapture"].map(String::from)
}

pub fn template(image: &str) -> PodTemplate {
    let command = ["/worker".to_owned()].into_iter().chain(arguments());
    PodTemplate::from_command(image, command).unwrap()
}

async fn start_fleet(template: PodTemplate, config: GroupConfig) -> Running {
    let cluster = KubeCluster::connect(&KubeOptions::default(), "engine").await;
    let fleet = Fleet::builder("engine").group("workers", 1, template);
    let fleet = fleet.group_config("workers", config);
    fleet.start(std::sync::Arc::new(cluster.unwrap())).unwrap()
}

pub async fn run_fleet(image: &str) {
    run_group(template(image), evenkeel::defaults::group(), 60).await;
}

/// Runs a fleet of one worker, and prints its notices.
pub async fn run_group(template: PodTemplate, config: GroupConfig, seconds: u64) {
    let mut fleet = start_fleet(template, config).await;
    let handle = fleet.handle.clone();
    tokio::spawn(async move {
        tokio::time::sleep(Duration::from_secs(seconds)).await;
        handle.shutdown(Shutdown::Delete)
    });
    while let Some(event) = fleet.events.recv().await {
        match &event {
            Event::Notice(Notice::Started { executor, .. }) => {
                _ = fleet.handle.registered(*executor);
            }
            Event::Notice(Notice::Drain { executor, .. }) => _ = fleet.handle.drained(*executor),
            _ => {}
        }
        println!("{event}");
    }
    fleet.finished().await.unwrap();
}

pub async fn sigterm() {
    signal(SignalKind::terminate()).unwrap().recv().await;
}

#[track_caller]
pub fn failure(simulation: Simulation, expected: &str) -> Failure {
    let failure = simulation.try_check(0..10).unwrap_err();
    assert!(failure.message().contains(expected), "{failure}");
    assert!(
        !failure.to_string().contains("not deterministic"),
        "{failure}"
    );
    failure
}

#[test]
fn worker_reaches_a_service_and_exits_at_sigterm() {
    let driver = async || {
        let listener = TcpListener::bind("0.0.0.0:80").unwrap();
        thread::spawn(move || {
            for stream in listener.incoming() {
                let mut text = String::new();
                stream.unwrap().read_to_string(&mut text).unwrap();
                println!("received {text}");
            }
        });
        run_fleet(IMAGE).await;
    };
    let worker = async || {
        sigterm().await;
        let mut driver = TcpStream::connect("engine.default.svc:80").unwrap();
        let (program, id) = (env::args().next(), env::var("EVENKEEL_EXECUTOR_ID"));
        write!(driver, "{} {}", program.unwrap(), id.unwrap()).unwrap();
    };
    let summary = simulation(driver, worker)
        .service("engine")
        .inject(Duration::from_secs(20), Fault::Eviction)
        .sometimes("received /worker 1-1")
        .sometimes("started 1-2")
        .check(0..2);
    assert_eq!(summary.reached("received /worker 1-1"), 2);
}

#[test]
fn exit_code_reaches_the_driver() {
    simulation(async || run_fleet(IMAGE).await, async || process::exit(42))
        .sometimes("code 42")
        .check(0..1);
}

#[test]
fn faults_of_the_driver_and_its_lease_apply() {
    let kinds = [
        Fault::DriverCrash,
        Fault::DriverPause,
        Fault::LeaseLoss,
        Fault::LostResponse,
        Fault::ApiOutage,
    ];
    let base = simulation(async || run_fleet(IMAGE).await, sigterm);
    for (kind, at) in kinds.into_iter().zip([20, 20, 20, 0, 20]) {
        let summary = base
            .clone()
            .inject(Duration::from_secs(at), kind)
            .check(0..1);
        assert_eq!(summary.injected(kind), 1);
    }
}

#[test]
fn panic_of_a_thread_shrinks_to_its_fault() {
    let worker = async || {
        sigterm().await;
        let is_first = env::var("EVENKEEL_EXECUTOR_ID").unwrap() == "1-1";
        drop(thread::spawn(move || assert!(is_first, "the second worker")).join());
    };
    let simulation = simulation(async || run_fleet(IMAGE).await, worker);
    let failure = failure(
        simulation.faults([Fault::WorkerCrash]),
        "\nthe second worker",
    );
    assert!(
        failure
            .message()
            .contains("panicked at sim/testing/tests/programs.rs")
    );
    assert!(
        failure.message().contains("backtrace:\n   0: "),
        "{failure}"
    );
    assert_eq!(failure.faults().len(), 1, "{failure}");
    let record = std::fs::read(&failure.flight_records()[0]).unwrap();
    assert_eq!(
        evenkeel::runtime::replay(&record[..]).unwrap().fleet,
        "engine"
    );
}

#[test]
fn panic_with_a_custom_hook_fails() {
    let worker = async || {
        std::panic::set_hook(Box::new(|_| eprintln!("fatal error")));
        drop(tokio::spawn(async { panic!() }).await);
    };
    let simulation = simulation(async || run_fleet(IMAGE).await, worker);
    let report = failure(simulation, "worker 1-1 has panicked").to_string();
    assert!(report.contains("prints: fatal error"), "{report}");
}

#[test]
fn crash_of_a_worker_fails() {
    let simulation = simulation(async || run_fleet(IMAGE).await, async || process::abort());
    let failure = failure(simulation, "crashed");
    assert_eq!(failure.message(), "worker 1-1 has crashed with SIGABRT");
}

#[test]
fn advice_for_an_unreached_situation_applies_to_programs() {
    let simulation = Simulation::new().driver_program("/bin/printenv", ["NO_COLOR"]);
    let simulation = simulation.expect_output("1\n").sometimes("repeating");
    failure(simulation, "`Simulation::processing_speed`");
}

#[test]
fn omitted_registration_fails() {
    let driver = async || {
        let mut fleet = start_fleet(template(IMAGE), evenkeel::defaults::group()).await;
        tokio::time::sleep(Duration::from_secs(100)).await;
        fleet.handle.shutdown(Shutdown::Delete).unwrap();
        fleet.finished().await.unwrap();
    };
    let worker = async || {
        eprintln!("cannot connect");
        sigterm().await;
    };
    let report = failure(simulation(driver, worker), "was not registered within 60").to_string();
    let (_, errors) = report
        .split_once("The last errors of workers and services:")
        .unwrap();
    assert!(
        errors.contains("worker 1-1 prints: cannot connect"),
        "{report}"
    );
}

#[test]
fn call_that_is_not_simulated_has_a_backtrace() {
    let worker = async || drop(UdpSocket::bind("127.0.0.1:0"));
    let simulation = simulation(async || run_fleet(IMAGE).await, worker);
    let failure = failure(
        simulation,
        "worker 1-1 makes the system call `socket` for UDP",
    );
    assert!(
        failure.message().contains("call_that_is_not_simulated"),
        "{failure}"
    );
}

#[test]
fn unknown_image_is_named() {
    let simulation = simulation(async || run_fleet("other:1").await, sigterm);
    let failure = failure(simulation, "has the image \"other:1\"");
    assert!(failure.message().contains(IMAGE), "{failure}");
}

#[test]
fn part_of_a_pod_that_is_not_run_is_named() {
    let driver = async || {
        let (path, value): (String, Value) =
            serde_json::from_str(&env::var("CHANGE").unwrap()).unwrap();
        let template = template(IMAGE).with_change(|pod| {
            let spec = &mut pod["spec"];
            spec["volumes"] = json!([{"name": "settings", "configMap": {"name": "settings"}}]);
            match path.as_str() {
                "initContainers" => spec[&path] = json!([value]),
                "containers" => spec[&path].as_array_mut().unwrap().push(value.clone()),
                _ => spec["containers"][0][&path] = value.clone(),
            }
        });
        run_group(template, evenkeel::defaults::group(), 60).await;
    };
    let (base, other) = (
        simulation(driver, sigterm),
        json!({"name": "other", "image": "other:1"}),
    );
    let secret = json!({"secretKeyRef": {"name": "secret", "key": "key"}});
    let cases = [
        (
            "initContainers",
            other.clone(),
            "the init container \"other\"",
        ),
        ("containers", other, "the sidecar \"other\""),
        (
            "command",
            json!(["/bin/sh", "-c", "worker"]),
            "the shell command",
        ),
        (
            "lifecycle",
            json!({"preStop": {"sleep": {"seconds": 5}}}),
            "a `preStop` hook",
        ),
        (
            "env",
            json!([{"name": "TOKEN", "valueFrom": secret}]),
            "the variable \"TOKEN\"",
        ),
        (
            "volumeMounts",
            json!([{"name": "settings", "mountPath": "/s"}]),
            "the `configMap` volume",
        ),
    ];
    for (path, value, expected) in cases {
        let change = json!([path, value]).to_string();
        failure(base.clone().driver_env("CHANGE", &change), expected);
    }
}

#[test]
fn exit_and_output_of_the_driver_are_checked() {
    let program = |path, args: &[&str]| Simulation::new().driver_program(path, args.to_vec());
    let echo = program("/bin/echo", &["at", "$(POD_IP)"]);
    echo.clone().expect_output("at 172.16.0.2\n").check(0..1);
    failure(echo.expect_output("at home\n"), "expected: \"at home\\n\"");
    failure(
        program("/bin/cat", &["missing"]),
        "the driver failed: cat: missing: No such",
    );
    failure(program("/missing", &[]), "/missing cannot be started");
}

#[test]
#[should_panic = "with programs, call `Simulation::driver_program`"]
fn functions_and_programs_do_not_mix() {
    let simulation = Simulation::new().image(IMAGE, "/bin/true");
    simulation.driver(async |_| ()).check(0..1);
}
