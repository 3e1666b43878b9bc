//! `evenkeel::driver`: a fleet file that runs from Rust, without the command.

use evenkeel::{
    Event,
    core::{Span, input::Shutdown, output::Notice},
    driver::{Definition, Driver, Error, Options},
};
use std::{fs, future::pending, time::Duration};
use tokio::time::{Instant, sleep, timeout};

const FILE: &str = "fleet: demo\nconfig: {engine: none}\ngroups: {a: {target: 2, image: i}}\n";

fn definition(text: &str) -> Definition {
    Definition::parse(text, "fleet.yaml").expect("file is valid")
}

fn options() -> Options {
    let mut options = Options::default();
    options.control_socket = false;
    options
}

async fn start(text: &str) -> Driver {
    let driver = Driver::start(definition(text), options()).await;
    driver.expect("driver starts")
}

#[tokio::test(start_paused = true)]
async fn edit_is_applied_except_for_keys_that_need_a_restart() {
    let mut driver = start(FILE).await;
    let text = FILE.replace("target: 2", "target: 3");
    let text = text.replace("none}", "none, pod_name_prefix: p-}");
    let edit = driver.apply(definition(&text)).expect("edit applies");
    assert_eq!(
        edit.messages,
        ["reloaded fleet.yaml: applied groups.a.target: 3"]
    );
    assert!(
        edit.warnings[0].contains("config.pod_name_prefix cannot change"),
        "{edit:?}"
    );

    let other = driver.apply(definition(&FILE.replace("demo", "other")));
    assert!(matches!(other, Err(Error::Invalid(_))), "{other:?}");
    let status = driver.handle().wait_until_at_target().await;
    assert_eq!(status.expect("fleet converges").groups["a"].target, 3);
    driver
        .handle()
        .shutdown(Shutdown::Delete)
        .expect("fleet is running");
    assert_eq!(driver.close().await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn run_acts_as_engine_and_follows_an_applied_time_limit() {
    let text = FILE.replace("engine: none", "");
    let mut driver = start(&text).await;
    driver
        .apply(definition(&format!("{text}for: 10m")))
        .expect("edit applies");
    let (started, mut lost) = (Instant::now(), 0);
    let count =
        |event: &Event| lost += u32::from(matches!(event, Event::Notice(Notice::Lost { .. })));
    // The run only succeeds if it reaches its target, for which the executors must be registered.
    assert_eq!(driver.run_until(pending::<()>(), count).await, Ok(()));
    assert_eq!((started.elapsed().as_secs() / 60, lost), (10, 2));
}

#[tokio::test(start_paused = true)]
async fn run_fails_on_a_missed_target_but_not_on_a_stop() {
    let text = format!("{FILE}simulation: {{start: 1m}}");
    let mut options = options();
    options.run_for = Some(Span::seconds(5));
    let driver = Driver::start(definition(&text), options)
        .await
        .expect("driver starts");
    let result = driver.run_until(pending::<()>(), |_| {}).await;
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");

    // The futures are `Send`, so that a program can spawn them.
    let run = tokio::spawn(async move {
        let driver = start(&text).await;
        driver
            .run_until(sleep(Duration::from_secs(5)), |_| {})
            .await
    });
    assert_eq!(run.await.expect("task ends"), Ok(()));
}

#[tokio::test]
async fn watched_file_is_applied() {
    let dir = tempfile::tempdir().expect("temp dir");
    let path = dir.path().join("fleet.yaml");
    fs::write(&path, FILE).expect("written");
    let file = Definition::read(&path).expect("file is valid");
    let mut driver = Driver::start(file, options()).await.expect("driver starts");
    driver.watch_file();
    fs::write(&path, FILE.replace("target: 2", "target: 4")).expect("written");
    let reloaded = async {
        loop {
            if let Event::Trouble(message) = driver.next_event().await.expect("fleet is running") {
                break message.to_string();
            }
        }
    };
    let message = timeout(Duration::from_secs(60), reloaded)
        .await
        .expect("file is reloaded");
    assert!(message.ends_with("applied groups.a.target: 4"), "{message}");
}

#[tokio::test]
async fn certificate_without_key_is_rejected() {
    let mut options = options();
    options.listen = Some(([127, 0, 0, 1], 0).into());
    options.tls_cert_file = Some("cert.pem".into());
    let error = Driver::start(definition(FILE), options)
        .await
        .expect_err("start fails");
    assert_eq!(error.to_string(), "--tls-cert-file requires --tls-key-file");
}

/// Runs `examples/run_file.rs`. The `end_to_end` suite runs it on Kubernetes.
#[cfg(target_os = "linux")]
mod example {
    use rustix::process::{Pid, Signal, kill_process};
    use std::{
        env, fs,
        io::{self, Read, Write},
        os::unix::net::UnixStream,
        path::Path,
        process::{Command, Stdio},
        thread::sleep,
        time::{Duration, Instant},
    };

    /// An executor in bash that repeatedly posts to its route `$1` of the control API.
    const EXECUTOR: &str = r#"at=${EVENKEEL_URL#http://}
while exec 3<>"/dev/tcp/${at%:*}/${at#*:}"; do
  printf 'POST /v1/executors/%s/%s HTTP/1.0\r\nHost: %s\r\n\r\n' "$EVENKEEL_EXECUTOR_ID" "$1" "$at" >&3
  cat <&3 >/dev/null
  sleep 0.2
done
"#;

    fn is_at_target(socket: &Path) -> io::Result<bool> {
        let (mut stream, mut response) = (UnixStream::connect(socket)?, String::new());
        stream.write_all(b"GET /v1/fleet HTTP/1.0\r\nHost: localhost\r\n\r\n")?;
        stream.read_to_string(&mut response)?;
        let body = response.split_once("\r\n\r\n").unwrap_or_default().1;
        Ok(serde_json::from_str::<serde_json::Value>(body)?["at_target"] == true)
    }

    /// Asserts that a fleet with this group reaches its target of two executors, and that Ctrl-C
    /// then deletes them.
    fn assert_runs(cluster: &str, group: &str, variables: &[(&str, &str)]) {
        let tests = env::current_exe().expect("test binary has a path");
        let program = tests.with_file_name("../examples/run_file");
        if !program.exists() {
            return crate::skip::skip("the example run_file is not built");
        }
        let dir = tempfile::tempdir().expect("temp dir");
        let dir = dir.path();
        let text =
            format!("fleet: demo\ncluster: {cluster}\ngroups: {{a: {{target: 2, {group}}}}}\n");
        fs::write(dir.join("fleet.yaml"), text).expect("written");
        fs::write(dir.join("executor"), EXECUTOR).expect("written");
        let mut command = Command::new(program);
        for name in ["LISTEN", "ADVERTISE", "TOKEN_FILE"] {
            command.env_remove(name);
        }
        let child = command
            .arg("fleet.yaml")
            .current_dir(dir)
            .envs(["XDG_RUNTIME_DIR", "XDG_STATE_HOME", "TMPDIR"].map(|name| (name, dir)))
            .envs(variables.iter().copied())
            .stdout(Stdio::piped())
            .spawn()
            .expect("example starts");
        let (socket, deadline) = (
            dir.join("evenkeel/demo.sock"),
            Instant::now() + Duration::from_secs(60),
        );
        let mut at_target = false;
        while !at_target && Instant::now() < deadline {
            sleep(Duration::from_millis(100));
            at_target = is_at_target(&socket).unwrap_or(false);
        }
        kill_process(Pid::from_child(&child), Signal::INT).expect("example exists");
        let output = child.wait_with_output().expect("example exits");
        let notices = String::from_utf8_lossy(&output.stdout);
        assert!(
            at_target && output.status.success(),
            "{}: {notices}",
            output.status
        );
        let count = |notice| {
            notices
                .lines()
                .filter(|line| line.starts_with(notice))
                .count()
        };
        assert_eq!([count("started"), count("lost")], [2, 2], "{notices}");
    }

    #[test]
    fn runs_on_the_fake_cluster() {
        assert_runs("fake", "image: i", &[]);
    }

    #[test]
    fn runs_processes() {
        assert_runs("process", "command: [sleep, '600']", &[]);
    }

    #[test]
    fn runs_a_pool() {
        assert_runs(
            "process",
            "pool: true, command: [bash, executor, standby]",
            &[],
        );
    }

    #[test]
    fn runs_self_reporting_workers() {
        let group = "self_reporting: true, command: [bash, executor, 'work?state=idle']";
        assert_runs("process", group, &[("LISTEN", "127.0.0.1:0")]);
    }
}

#[tokio::test(start_paused = true)]
async fn dropped_driver_deletes_its_executors() {
    let driver = Driver::start(definition(FILE), options()).await;
    let driver = driver.expect("driver starts");
    let handle = driver.handle().clone();
    handle.wait_until_ready().await.expect("executors start");
    drop(driver);
    sleep(Duration::from_secs(120)).await;
    assert_eq!(handle.requested_shutdown(), Some(Shutdown::Delete));
    assert!(
        handle
            .status()
            .borrow()
            .groups
            .values()
            .all(|group| group.counting == 0)
    );
}
