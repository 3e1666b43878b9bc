//! Requests to a running driver. The costs are the driver's, plus those of a client program.

use crate::{
    Costs, Size,
    command::{evenkeel, run},
    fleet::Workload,
};
use evenkeel_tests::usage::{Usage, children_cpu};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper_util::{
    client::legacy::{Client, connect::HttpConnector},
    rt::TokioExecutor,
};
use serde_json::{Value, json};
use std::{
    fs::{self, File},
    process::{Child, Command},
    thread::sleep,
    time::Duration,
};
use tempfile::TempDir;
use tokio::runtime::Runtime;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

struct Driver {
    process: Child,
    dir: TempDir,
    url: String,
    runtime: Runtime,
    client: Client<HttpConnector, Full<Bytes>>,
}

impl Drop for Driver {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

impl Driver {
    /// Starts a driver, and waits until its fleet is at its target.
    fn start(workload: &Workload) -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let (file, output) = (dir.path().join("fleet.json"), dir.path().join("output"));
        fs::write(file, workload.file().to_string()).expect("the file is written");
        let mut command = evenkeel(dir.path(), "run fleet.json --listen 127.0.0.1:0");
        command.stdout(File::create(&output).expect("a file"));
        let mut driver = Self {
            process: command.spawn().expect("the driver starts"),
            dir,
            url: String::new(),
            runtime: Runtime::new().expect("a runtime"),
            client: Client::builder(TokioExecutor::new())
                // The driver closes idle connections, which a request must not race with.
                .pool_idle_timeout(POLL_INTERVAL)
                .build_http(),
        };
        loop {
            sleep(POLL_INTERVAL);
            assert!(
                matches!(driver.process.try_wait(), Ok(None)),
                "the driver has exited"
            );
            let text = fs::read_to_string(&output).expect("the output is readable");
            if text.contains("at target: ") {
                let url = text.split_whitespace().find(|it| it.starts_with("http://"));
                driver.url = url.expect("the driver prints its URL").to_owned();
                return driver;
            }
        }
    }

    fn cpu(&self) -> f64 {
        Usage::of(self.process.id()).expect("the driver runs").cpu + children_cpu()
    }

    fn send(&self, method: &str, path: &str, body: &Value) {
        let request = http::Request::builder().method(method);
        let request = request.uri(format!("{}{path}", self.url));
        let request = request.header("content-type", "application/json");
        let request = request
            .body(Full::from(body.to_string()))
            .expect("a valid request");
        self.runtime.block_on(async {
            let response = self.client.request(request).await.expect("a response");
            assert!(response.status().is_success(), "{path}: {response:?}");
            response.collect().await.expect("a body");
        });
    }

    fn time(&self, costs: &mut Costs, row: [&'static str; 3], units: u32, action: impl FnMut()) {
        costs.repeat(row, units, || self.cpu(), action);
    }
}

/// A program that lists all executors and reports on them ten times.
const PYTHON: &str = "
import sys
from dask_evenkeel import Fleet
fleet = Fleet(sys.argv[1])
for _ in range(10):
    fleet.report(busy=[executor['id'] for executor in fleet.executors()])
";

pub fn measure(size: Size, costs: &mut Costs) {
    let mut workload = Workload::many_groups(size);
    let (driver, executors) = (Driver::start(&workload), workload.executors());
    let get = |path: &str| driver.send("GET", path, &Value::Null);
    // The first request for the history reads the whole record.
    get("/v1/past");
    for (row, units, path) in [
        (["dashboard", "status", "group"], size.groups, "/v1/fleet"),
        (
            ["dashboard", "executors", "executor"],
            executors,
            "/v1/executors",
        ),
        (["dashboard", "history", "executor"], executors, "/v1/past"),
        (["control API", "metrics", "group"], size.groups, "/metrics"),
    ] {
        driver.time(costs, row, units, || get(path));
    }
    driver.time(costs, ["dashboard", "one executor", "request"], 1, || {
        get(&format!("/v1/executors/{}", workload.any_executor()));
    });
    driver.time(costs, ["control API", "report", "request"], 1, || {
        let path = format!("/v1/executors/{}/busy", workload.any_executor());
        driver.send("POST", &path, &Value::Null);
    });
    driver.time(costs, ["command", "status", "group"], size.groups, || {
        run(&mut evenkeel(
            driver.dir.path(),
            &format!("status {}", driver.url),
        ));
    });
    let package = concat!(env!("CARGO_MANIFEST_DIR"), "/../adapters/python/src");
    driver.time(
        costs,
        ["Python", "list and report", "executor"],
        10 * executors,
        || {
            let mut python = Command::new("python3");
            run(python
                .args(["-B", "-c", PYTHON, &driver.url])
                .env("PYTHONPATH", package));
        },
    );
    driver.time(
        costs,
        ["control API", "scale one group", "change"],
        2,
        || {
            let (group, target) = workload.any_group();
            for target in [target + 1, target] {
                driver.send(
                    "PUT",
                    &format!("/v1/groups/{group}"),
                    &json!({"target": target}),
                );
            }
        },
    );
    let spec = json!({"target": 1, "image": "worker:1", "max_pending": 5});
    driver.time(
        costs,
        ["control API", "add and remove a group", "change"],
        2,
        || {
            driver.send("PUT", "/v1/groups/job", &spec);
            driver.send("DELETE", "/v1/groups/job", &Value::Null);
        },
    );
}
