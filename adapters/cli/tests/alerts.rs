//! The example alerts, evaluated by promtool on the series that real drivers serve.

use crate::kit::{
    Driver, Machine, NO_TOKEN, TIMEOUT, address_of, request, retry, run_in, word_after,
};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    process::Command,
};

const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/prometheus");
const TOKEN: &str = "canary";

/// The value of each series in one scrape.
type Scrape = BTreeMap<String, String>;

fn with_fleet(fleet: &str) -> Machine {
    Machine::with_files(&[("fleet.yaml", fleet), ("token", TOKEN)])
}

fn start(machine: &Machine, flags: &str) -> Driver {
    let flags = format!("--token-file token --metrics-listen 127.0.0.1:0 {flags}");
    Driver::start(machine, &flags)
}

fn metrics_address(driver: &Driver) -> String {
    let url = retry(TIMEOUT, || {
        let errors = driver.stderr();
        word_after("metrics at ", &errors).ok_or(errors)
    });
    address_of(&url).to_owned()
}

#[track_caller]
fn call(driver: &Driver, line: &str, body: &Value) {
    let (status, body) = driver.request(TOKEN, line, &body.to_string());
    assert_eq!(status, 204, "{line}: {body}");
}

/// Scrapes until the series that starts with `name` and contains `label` has `value`.
#[track_caller]
fn scrape_when(driver: &Driver, name: &str, label: &str, value: &str) -> Scrape {
    let address = metrics_address(driver);
    retry(TIMEOUT, || {
        let (_, text) = request(&address, NO_TOKEN, "GET /metrics", "");
        let samples = text.lines().filter(|line| !line.starts_with('#'));
        let samples = samples.filter_map(|line| line.rsplit_once(' '));
        let scrape: Scrape = samples
            .map(|(series, value)| (series.to_owned(), value.to_owned()))
            .collect();
        let is_awaited = |(series, actual): (&String, &String)| {
            series.starts_with(&format!("{name}{{")) && series.contains(label) && actual == value
        };
        match scrape.iter().any(is_awaited) {
            true => Ok(scrape),
            false => Err(format!("{name} {label} is not {value}:\n{text}")),
        }
    })
}

/// Runs promtool, and asserts that it succeeds unless it is not installed.
fn promtool(args: &[&str], file: &Path) {
    let Ok(output) = Command::new("promtool").args(args).arg(file).output() else {
        return crate::skip::skip("promtool is not installed");
    };
    let [out, errors] =
        [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    assert!(output.status.success(), "{out}{errors}");
}

/// Asserts that exactly the `expected` alerts fire at `minute`. Each driver serves its first scrape
/// for 20 minutes and its second one after that. An empty scrape means that it has no pod.
fn assert_alerts(drivers: &[[&Scrape; 2]], minute: u32, expected: &[&str]) {
    let mut input = Vec::new();
    for (instance, scrapes) in drivers.iter().enumerate() {
        let target = format!(r#"job="evenkeel",namespace="engines",instance="{instance}""#);
        let mut add = |series: String, [before, after]: [Option<&str>; 2]| {
            let before = before.map_or("_x20".to_owned(), |value| format!("{value}x19"));
            let after = after.map_or("stale".to_owned(), |value| format!("{value}x60"));
            input.push(json!({"series": series, "values": format!("{before} {after}")}));
        };
        add(
            format!("up{{{target}}}"),
            scrapes.map(|scrape| (!scrape.is_empty()).then_some("1")),
        );
        for series in BTreeSet::from_iter(scrapes.iter().flat_map(|scrape| scrape.keys())) {
            let values = scrapes.map(|scrape| scrape.get(series).map(String::as_str));
            add(series.replacen('{', &format!("{{{target},"), 1), values);
        }
    }
    let firing = |alert| json!({"labels": format!(r#"{{alertname="{alert}"}}"#), "value": 1});
    let test = json!({
        "rule_files": [format!("{EXAMPLES}/alerts.yaml")],
        "tests": [{"interval": "1m", "input_series": input, "promql_expr_test": [{
            "expr": r#"count by (alertname) (ALERTS{alertstate="firing"})"#,
            "eval_time": format!("{minute}m"),
            "exp_samples": Vec::from_iter(expected.iter().map(firing)),
        }]}],
    });
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("test.json");
    fs::write(&file, test.to_string()).expect("written");
    promtool(&["test", "rules"], &file);
}

const FAKE_FLEET: &str = "fleet: demo
config: {engine: none, healthy_after: 100ms}
groups: {workers: {target: 10, image: worker}, unused: {target: 0, image: worker}}
simulation: {start: 100ms, stop: 50ms}
";

#[test]
fn first_burst_of_losses_and_a_missing_driver_fire() {
    let machine = with_fleet(FAKE_FLEET);
    let driver = start(&machine, "");
    let healthy = scrape_when(&driver, "evenkeel_at_target", "", "1");
    for number in 1..=5 {
        let line = format!("POST /v1/executors/1-{number}/disrupted");
        call(
            &driver,
            &line,
            &json!({"reason": "preempted", "within_ms": 0}),
        );
    }
    scrape_when(&driver, "evenkeel_executors_lost_total", "preempted", "5");
    let after = scrape_when(&driver, "evenkeel_at_target", "", "1");

    let counters = |scrape: &Scrape| {
        let counters = scrape.keys().filter(|series| series.contains("_total{"));
        counters.cloned().collect::<Vec<_>>()
    };
    assert_eq!(
        counters(&healthy),
        counters(&after),
        "no counter appears later"
    );
    for series in [
        r#"evenkeel_executors_lost_total{fleet="demo",cause="preempted"}"#,
        r#"evenkeel_executors_started_total{fleet="demo",group="unused"}"#,
        r#"evenkeel_api_requests_total{fleet="demo",verb="patch"}"#,
    ] {
        assert_eq!(healthy[series], "0");
    }

    let no_pod = Scrape::new();
    assert_alerts(&[[&healthy, &healthy]], 60, &[]);
    assert_alerts(&[[&healthy, &after]], 22, &["EvenkeelLosses"]);
    assert_alerts(&[[&healthy, &after]], 40, &[]);
    assert_alerts(&[[&healthy, &no_pod]], 25, &["EvenkeelDriverGone"]);
    // The driver is replaced, and the losses happen before the first scrape of the new one.
    assert_alerts(
        &[[&healthy, &no_pod], [&no_pod, &after]],
        25,
        &["EvenkeelLosses"],
    );
    // Prometheus starts scraping a driver whose losses may be days old.
    assert_alerts(&[[&after, &after]], 5, &[]);
}

#[test]
fn failing_executors_fire() {
    let machine = with_fleet(
        "fleet: demo\ncluster: process\nconfig: {engine: none, max_failures: 2}\n\
         groups: {workers: {command: ['false']}}\n",
    );
    let driver = start(&machine, "--state state");
    let empty = scrape_when(&driver, "evenkeel_at_target", "", "1");
    call(&driver, "PUT /v1/groups/workers", &json!({"target": 1}));
    let halted = scrape_when(&driver, "evenkeel_unmet", "halted", "1");
    let expected = ["EvenkeelFailures", "EvenkeelHalted", "EvenkeelShort"];
    assert_alerts(&[[&empty, &halted]], 40, &expected);
}

#[test]
fn standby_fires_only_without_a_leader() {
    let machine = with_fleet(
        "fleet: demo\ncluster: process\nconfig: {engine: none, healthy_after: 100ms}\n\
         groups: {workers: {target: 2, command: [sleep, '120']}}\n",
    );
    let leader = start(&machine, "--state state");
    scrape_when(&leader, "evenkeel_at_target", "", "1");
    let standby = start(&machine, "--state state");
    let standing_by = scrape_when(&standby, "evenkeel_unmet", "no_lease", "2");
    // The standby still has the file's higher target.
    call(&leader, "PUT /v1/groups/workers", &json!({"target": 0}));
    scrape_when(&leader, "evenkeel_executors_lost_total", "shrunk", "2");
    let leading = scrape_when(&leader, "evenkeel_at_target", "", "1");
    let standby = [&standing_by; 2];
    assert_alerts(&[[&leading; 2], standby], 60, &[]);
    assert_alerts(
        &[[&leading, &Scrape::new()], standby],
        25,
        &["EvenkeelNoLeader"],
    );
}

#[test]
fn metrics_port_needs_no_token_and_serves_nothing_else() {
    let machine = with_fleet(FAKE_FLEET);
    let driver = start(&machine, "");
    let metrics = metrics_address(&driver);
    assert_eq!(request(&metrics, NO_TOKEN, "GET /metrics", "").0, 200);
    assert_eq!(driver.request(NO_TOKEN, "GET /metrics", "").0, 401);
    for line in ["GET /", "GET /v1/fleet", "POST /v1/fleet/resume"] {
        assert_eq!(request(&metrics, TOKEN, line, "").0, 404, "{line}");
    }
    let taken = ["run", "fleet.yaml", "--metrics-listen", &metrics];
    let (status, _, errors) = run_in(machine.path(), &taken, "");
    assert!(
        status == 2 && errors.contains("--metrics-listen"),
        "{errors}"
    );
}

#[test]
fn scrape_example_is_valid() {
    let config = fs::read_to_string(format!("{EXAMPLES}/prometheus.yaml")).expect("the example");
    // Debian builds Prometheus without Kubernetes discovery, so leave that section out.
    let (before, rest) = config
        .split_once("  kubernetes_sd_configs:")
        .expect("discovery");
    let (_, after) = rest.split_once("  relabel_configs:").expect("relabeling");
    let before = before.replace("alerts.yaml", &format!("{EXAMPLES}/alerts.yaml"));
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("prometheus.yaml");
    fs::write(&file, format!("{before}  relabel_configs:{after}")).expect("written");
    promtool(&["check", "config"], &file);
}
