//! Access control of the control API, and the fleet's responsiveness under abusive load.

use crate::kit::evenkeel;
use serde_json::{Value, json};
use std::{
    fs::{self, File},
    io::{Read, Write},
    net::TcpStream,
    os::unix::process::CommandExt,
    path::Path,
    process::{Child, Command},
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    thread,
    time::{Duration, Instant},
};

const FLEET: &str = "fleet: demo
cluster: fake
config: {engine: none, healthy_after: 100ms}
groups: {small: {target: 1000, image: worker}}
simulation: {start: 100ms, stop: 50ms}
";

/// A running `evenkeel run` process, killed on drop.
struct Run {
    child: Child,
    address: String,
    token: Option<String>,
}

impl Drop for Run {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Run {
    fn start(dir: &Path, fleet: &str, args: &[&str]) -> Self {
        fs::write(dir.join("fleet.yaml"), fleet).expect("written");
        let out = dir.join("out");
        let mut command = evenkeel();
        let command = command.args(["run", "fleet.yaml", "--listen", "127.0.0.1:0"]);
        let command = command.args(args);
        let command = command.stdout(File::create(&out).expect("a file"));
        let child = command
            .current_dir(dir)
            .spawn()
            .expect("the process starts");
        let mut run = Self {
            child,
            address: String::new(),
            token: None,
        };
        until(Duration::from_secs(30), || {
            let output = fs::read_to_string(&out).expect("text");
            let (_, after) = output.split_once("control API at http://")?;
            run.address = after.split_once('\n')?.0.trim().to_owned();
            Some(())
        });
        run
    }

    fn send(&self, request: &str, body: &str) -> TcpStream {
        let mut stream = TcpStream::connect(&self.address).expect("connected");
        let token = self.token.iter();
        let token = token.map(|token| format!("Authorization: Bearer {token}\r\n"));
        let token: String = token.collect();
        let head = format!(
            "{request} HTTP/1.1\r\nHost: {}\r\n{token}Connection: close\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n",
            self.address,
            body.len()
        );
        let sent = stream.write_all((head + body).as_bytes());
        sent.expect("sent");
        stream
    }

    /// Sends a request, and returns the response's status code and body.
    fn request(&self, request: &str, body: &str) -> (u16, String) {
        let mut response = String::new();
        let mut stream = self.send(request, body);
        stream.read_to_string(&mut response).expect("a response");
        let (head, body) = response.split_once("\r\n\r\n").expect("a head and a body");
        (head[9..12].parse().expect("a status"), body.to_owned())
    }

    fn get(&self, path: &str) -> Value {
        let (code, body) = self.request(&format!("GET {path}"), "");
        assert_eq!(code, 200, "{path}: {body}");
        serde_json::from_str(&body).expect("JSON")
    }

    /// Returns the process's peak memory usage so far, in MiB.
    fn peak_memory_mib(&self) -> u64 {
        let status = fs::read_to_string(format!("/proc/{}/status", self.child.id()));
        let status = status.expect("the process runs");
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        let kib = line.expect("a line").trim().trim_end_matches(" kB");
        kib.parse::<u64>().expect("a number") >> 10
    }
}

/// Polls until `condition` returns `Some`, and returns how long that took.
#[track_caller]
fn until(timeout: Duration, condition: impl FnMut() -> Option<()>) -> Duration {
    let (began, mut condition) = (Instant::now(), condition);
    while condition().is_none() {
        assert!(began.elapsed() < timeout, "not within {timeout:?}");
        thread::sleep(Duration::from_millis(20));
    }
    began.elapsed()
}

/// Sets the stop flag on drop, so that the background threads exit even if the test fails.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Relaxed);
    }
}

#[test]
fn idle_slow_and_invalid_clients_do_not_block_others() {
    let dir = tempfile::tempdir().expect("a directory");
    let run = Run::start(dir.path(), FLEET, &[]);
    until(Duration::from_secs(120), || {
        (run.get("/v1/fleet")["at_target"] == true).then_some(())
    });

    let silent: Vec<_> = (0..300).map(|_| TcpStream::connect(&run.address)).collect();
    let mut slow = run.send("GET /v1/flight", "");
    let unknown: Vec<_> = (0..100_000).map(|n| format!("7-{}", 100_000 + n)).collect();
    let report = json!({"registered": unknown}).to_string();
    let stop = AtomicBool::new(false);
    thread::scope(|scope| {
        let _stop = StopOnDrop(&stop);
        scope.spawn(|| {
            while !stop.load(Relaxed) {
                let (code, detail) = run.request("POST /v1/executors", &report);
                assert!(
                    code == 404
                        && detail.contains("100000 of these executor ids were never issued"),
                    "{detail}"
                );
            }
        });
        scope.spawn(|| {
            while !stop.load(Relaxed) {
                slow.read_exact(&mut [0]).expect("a byte");
                thread::sleep(Duration::from_secs(1));
            }
        });
        for nth in 1..=10 {
            for probe in ["GET /healthz", "GET /readyz"] {
                let began = Instant::now();
                assert_eq!(run.request(probe, "").0, 200, "{probe}");
                let took = began.elapsed();
                assert!(took < Duration::from_secs(1), "{probe}: {took:?}");
            }
            let one = format!("1-{nth}");
            assert_eq!(
                run.request(&format!("POST /v1/executors/{one}/kill"), "").0,
                204
            );
            until(Duration::from_secs(2), || {
                let small = &run.get("/v1/fleet")["groups"]["small"];
                let others = small["by_class"]["terminating"].is_null();
                (small["ready"] == 1000 && others).then_some(())
            });
        }
    });
    assert!(run.peak_memory_mib() < 200, "{} MiB", run.peak_memory_mib());
    drop(silent);
}

const TOKEN_WRITING_FLEET: &str = "fleet: demo
cluster: process
groups:
  small:
    target: 2
    image: none
    command: [sh, -c, 'echo $EVENKEEL_EXECUTOR_TOKEN >$EVENKEEL_EXECUTOR_ID.new; mv $EVENKEEL_EXECUTOR_ID.new $EVENKEEL_EXECUTOR_ID; exec sleep 60']
";

#[test]
fn executor_token_only_allows_own_reports() {
    let dir = tempfile::tempdir().expect("a directory");
    let dir = dir.path();
    fs::write(dir.join("token"), "canary").expect("written");
    let args = ["--token-file", "token", "--state", "state"];
    let mut run = Run::start(dir, TOKEN_WRITING_FLEET, &args);
    let mut token = String::new();
    until(Duration::from_secs(60), || {
        fs::metadata(dir.join("1-2")).ok()?;
        token = fs::read_to_string(dir.join("1-1")).ok()?;
        Some(())
    });
    assert!(!token.contains("canary"));
    run.token = Some(token.trim().to_owned());
    for (request, body, code) in [
        ("POST /v1/executors/1-1/registered", "", 204),
        ("POST /v1/executors/1-1/idle", "{}", 204),
        ("POST /v1/executors/1/busy", "", 204),
        ("POST /v1/executors/1-1/metrics", r#"{"tasks": 1}"#, 204),
        ("POST /v1/executors/1-1/drained", "", 204),
        ("POST /v1/executors/1-2/registered", "", 403),
        ("POST /v1/executors/2/busy", "", 403),
        ("POST /v1/executors/1-1/kill", "", 403),
        ("POST /v1/executors", r#"{"busy": ["1-2"]}"#, 403),
        ("GET /v1/executors/1-1/log", "", 403),
        ("GET /v1/fleet", "", 403),
        ("GET /metrics", "", 403),
        (
            "PUT /v1/groups/mine",
            r#"{"target": 1, "command": ["id"]}"#,
            403,
        ),
        ("POST /v1/fleet/shutdown", r#"{"executors": "delete"}"#, 403),
    ] {
        let (status, detail) = run.request(request, body);
        assert_eq!(status, code, "{request}: {detail}");
    }
    run.token = Some(token.trim().replace("1-1.", "1-2."));
    assert_eq!(run.request("POST /v1/executors/1-2/busy", "").0, 401);

    run.token = Some("canary".to_owned());
    let executors = run.get("/v1/executors")["executors"].take();
    let registered = |id| {
        let mut executors = executors.as_array().into_iter().flatten();
        executors.any(|executor| executor["id"] == id && executor["registered"] == true)
    };
    assert!(registered("1-1") && !registered("1-2"), "{executors}");
    let end = run.request("POST /v1/fleet/shutdown", r#"{"executors": "delete"}"#);
    assert_eq!(end.0, 204);
    run.child.wait().expect("the process exits");
}

const NOBODY: u32 = 65534;

#[test]
fn other_user_can_only_read_health_and_metrics() {
    if !rustix::process::geteuid().is_root() {
        return crate::skip::skip("only root can switch to another user");
    }
    let dir = tempfile::tempdir().expect("a directory");
    let run = Run::start(dir.path(), FLEET, &[]);
    let (host, port) = run.address.split_once(':').expect("an address");
    let request_as = |user: u32, request: &str, body: &str| {
        let kind = "Content-Type: application/json";
        let length = body.len();
        let request = format!(
            "{request} HTTP/1.0\r\nHost: {host}\r\n{kind}\r\nContent-Length: {length}\r\n\r\n{body}"
        );
        let script = format!("exec 3<>/dev/tcp/{host}/{port}; printf %s \"$1\" >&3; cat <&3");
        let mut bash = Command::new("bash");
        let bash = bash.args(["-c", &script, "bash", &request]);
        let response = bash
            .uid(user)
            .current_dir("/")
            .output()
            .expect("the process runs");
        let response = String::from_utf8(response.stdout).expect("text");
        let code = response.split(' ').nth(1);
        let code = code.and_then(|code| code.parse::<u16>().ok());
        code.unwrap_or_else(|| panic!("{request}: {response}"))
    };
    for (request, body, code) in [
        ("GET /healthz", "", 200),
        ("GET /metrics", "", 200),
        ("GET /v1/fleet", "", 403),
        ("GET /v1/notices", "", 403),
        ("PUT /v1/groups/small", r#"{"target": 4}"#, 403),
        ("POST /v1/executors/1-1/kill", "", 403),
        ("POST /v1/fleet/shutdown", r#"{"executors": "delete"}"#, 403),
    ] {
        assert_eq!(request_as(NOBODY, request, body), code, "{request}");
    }
    assert_eq!(request_as(0, "GET /v1/fleet", ""), 200);
}
