//! Tests of every key, every default, and the exact text of every error and warning.

use super::*;
use evenkeel_api::owner::Owner;
use evenkeel_core::{
    Span,
    config::{EngineMode, Ramp, Replace, Shrink},
    input::Shutdown,
};
use evenkeel_port::template::PodTemplate;
use serde_json::json;

const MINIMAL: &str = "fleet: demo\ngroups: {small: {image: worker}}\n";

fn parse_ok(text: &str) -> FleetFile {
    parse(text, "fleet.yaml").unwrap_or_else(|error| panic!("{error}\n{text}"))
}

fn error_line(text: &str) -> String {
    match parse(text, "fleet.yaml") {
        Ok(_) => panic!("this file should have been rejected:\n{text}"),
        Err(error) => error.to_string(),
    }
}

/// Returns a minimal fleet file with `keys` in its `config`.
fn config(keys: &str) -> String {
    format!("fleet: demo\nconfig: {{{keys}}}\ngroups: {{small: {{image: worker}}}}\n")
}

/// Returns a minimal fleet file with `keys` in its only group.
fn group(keys: &str) -> String {
    format!("fleet: demo\ngroups:\n  small: {{{keys}}}\n")
}

#[test]
fn large_amounts_are_parsed_exactly() {
    let file = parse_ok(&config("max_cost: 10000000000"));
    assert_eq!(file.config.costs.max_cost, Some(10_000_000_000_000_000));
}

#[test]
fn minimal_file_has_all_defaults() {
    let file = parse_ok(MINIMAL);
    assert_eq!(&*file.fleet, "demo");
    assert_eq!(file.cluster, ClusterKind::Fake);
    assert_eq!(file.namespace, None);
    assert_eq!(file.shutdown, None);
    assert_eq!(file.run_for, None);
    assert!(file.lease && file.owner.is_none() && file.warnings.is_empty());
    let config = &file.config;
    assert!(config.jitter);
    assert_eq!(config.engine, EngineMode::Registering);
    assert_eq!(config.seeing.watch_silence, Span::seconds(90));
    assert_eq!(config.seeing.relist_every, Some(Span::seconds(300)));
    assert!(!config.seeing.check_all_containers);
    assert_eq!(config.growing.ramp, Ramp::Governed);
    assert_eq!(config.growing.max_in_flight, 128);
    assert_eq!(config.growing.request_timeout, Span::seconds(30));
    assert_eq!(config.growing.max_pending, None);
    assert_eq!(config.growing.max_executors, None);
    assert_eq!(config.shrinking.pending_protection, Span::seconds(60));
    assert_eq!(config.shrinking.drain_timeout, Span::AUTO);
    assert!(!config.ending.keep_finished);
    assert_eq!(config.ending.stuck_after, Span::seconds(300));
    assert_eq!(config.ending.overdue_after, Span::seconds(60));
    assert_eq!(config.ending.missing_tolerance, Span::seconds(30));
    assert_eq!(config.failing.max_failures, None);
    assert_eq!(config.failing.failure_window, Some(Span::seconds(3600)));
    assert_eq!(config.failing.healthy_after, Span::seconds(10));
    assert_eq!(config.failing.quota_retry, Span::seconds(10));
    assert_eq!(config.failing.quota_retry_max, Span::seconds(120));
    assert_eq!(config.living.lease_duration, Span::seconds(15));
    let group = config.group("small");
    assert_eq!(group.max_pending, None);
    assert_eq!(group.replace, Replace::AtOnce);
    let timeout = Span::seconds(60);
    assert_eq!(group.shrink, Shrink::Idle { timeout });
    let small = &file.groups["small"];
    assert_eq!((small.desired().target, small.desired().maximum), (0, None));
    assert_eq!(small.desired().template, small.template.hash());
    assert_eq!(
        file.templates().newest("small"),
        Some(small.desired().template)
    );
}

#[test]
fn security_keys_set_contexts_and_keep_template_hashes() {
    let group = |keys: &str| {
        let text = format!(
            "fleet: demo\ngroups: {{small: {{image: 'busybox:1', command: [sleep, '86400']{keys}}}}}\n"
        );
        let template = parse_ok(&text).groups["small"].template.clone();
        let spec = &template.value()["spec"];
        let contexts =
            [spec, &spec["containers"][0]].map(|object| object.get("securityContext").is_some());
        (contexts, template.hash())
    };
    let (contexts, hash) = group("");
    assert_eq!(contexts, [false, false]);
    // These hashes must match the first release, or an upgrade would replace running executors.
    assert_eq!(hash, 0x752e_6cdd_c7aa_b21b);
    let more = ", args: [--fast], env: {LEVEL: info}, resources: {cpu: 500m, memory: 1Gi}";
    assert_eq!(group(more), ([false, false], 0xea79_428b_f267_59a4));
    assert_eq!(
        group(", restricted: false, run_as_root: false"),
        (contexts, hash)
    );
    assert_eq!(
        group(", run_as_root: true"),
        ([false, true], 0xd4bd_0db0_0d56_88ce)
    );
    let (contexts, restricted) = group(", restricted: true");
    assert_eq!(contexts, [true, true]);
    assert_ne!(restricted, hash);
}

#[test]
fn every_key_is_accepted() {
    let file = parse_ok(
        "fleet: demo
cluster: kube
namespace: spark
shutdown: drain
for: 30s
config:
  engine: none
  ramp: {fixed: {size: 5, every: 1s}}
  max_concurrent_creates: 64
  request_timeout: 20s
  max_pending: 7
  max_executors: 90
  pending_protection: 0
  drain_timeout: 1m
  keep_finished: true
  check_all_containers: true
  main_container: executor
  stuck_after: 4m
  overdue_after: 50s
  missing_pod_timeout: 20s
  max_failures: 0
  failure_window: never
  healthy_after: 500ms
  quota_retry: 5s
  quota_retry_max: 1m
  watch_idle_timeout: 80s
  relist_every: never
  lease: on
  lease_duration: 30s
  owner: {kind: Deployment, name: engine}
groups:
  small:
    target: 30
    maximum: 40
    max_pending: none
    replace: after_termination
    image: worker:1
    command: [worker]
    args: [--fast]
    env: {LEVEL: info}
    resources: {cpu: 0.5, memory: 1Gi}
  large:
    target: 5
    template: {spec: {containers: [{name: executor, image: worker:2}]}}
",
    );
    assert_eq!(file.cluster, ClusterKind::Kube);
    assert_eq!(file.namespace.as_deref(), Some("spark"));
    assert_eq!(file.shutdown, Some(Shutdown::Drain));
    assert_eq!(file.run_for, Some(Span::seconds(30)));
    let owner = Owner::Object {
        api_version: None,
        kind: "Deployment".to_owned(),
        name: "engine".to_owned(),
    };
    assert_eq!(file.owner, Some(owner));
    assert!(file.lease);
    let config = &file.config;
    assert_eq!(config.engine, EngineMode::None);
    assert_eq!(
        config.growing.ramp,
        Ramp::Fixed {
            size: 5,
            every: Span::seconds(1)
        }
    );
    assert_eq!(config.growing.max_in_flight, 64);
    assert_eq!(config.growing.request_timeout, Span::seconds(20));
    assert_eq!(config.growing.max_pending, Some(7));
    assert_eq!(config.growing.max_executors, Some(90));
    assert_eq!(config.shrinking.pending_protection, Span(0));
    assert_eq!(config.shrinking.drain_timeout, Span::seconds(60));
    assert!(config.ending.keep_finished && config.seeing.check_all_containers);
    assert_eq!(config.ending.stuck_after, Span::seconds(240));
    assert_eq!(config.ending.overdue_after, Span::seconds(50));
    assert_eq!(config.ending.missing_tolerance, Span::seconds(20));
    assert_eq!(config.failing.max_failures, Some(0));
    assert_eq!(config.failing.failure_window, None);
    assert_eq!(config.failing.healthy_after, Span(500));
    assert_eq!(config.failing.quota_retry, Span::seconds(5));
    assert_eq!(config.failing.quota_retry_max, Span::seconds(60));
    assert_eq!(config.seeing.watch_silence, Span::seconds(80));
    assert_eq!(config.seeing.relist_every, None);
    assert_eq!(config.living.lease_duration, Span::seconds(30));
    assert_eq!(config.group("small").replace, Replace::AfterTermination);
    let small = &file.groups["small"];
    assert_eq!(
        (small.desired().target, small.desired().maximum),
        (30, Some(40))
    );
    let container = &small.template.value()["spec"]["containers"][0];
    assert_eq!(container["resources"]["requests"]["cpu"], "0.5");
    assert_eq!(container["env"][0]["value"], "info");
    assert_eq!(file.groups["large"].template.main_container(), "executor");
    assert_eq!(file.desired_groups()["large"].target, 5);
}

#[test]
fn fallback_config_has_its_template_hash() {
    let text = "fleet: a\ngroups: {small: {image: i, fallbacks: [{node_selector: {a: b}}]}}\n";
    let file = parse(text, "f").expect("a valid file");
    let [fallback] = &file.config.group("small").fallbacks[..] else {
        panic!("{:?}", file.config);
    };
    assert_eq!(fallback.template, file.groups["small"].fallbacks[0].hash());
}

#[test]
fn idle_groups_have_their_timeout() {
    let shrink = |keys: &str| parse_ok(&group(keys)).config.group("small").shrink;
    let idle = |n| Shrink::Idle {
        timeout: Span::seconds(n),
    };
    assert_eq!(shrink("image: i, scale_down: idle"), idle(60));
    assert_eq!(shrink("image: i, idle_timeout: 5s"), idle(5));
    assert_eq!(shrink("image: i, scale_down: manual"), Shrink::Asked);
    assert_eq!(shrink("image: i, self_reporting: true"), idle(0));
    assert_eq!(
        shrink("image: i, scale_down: idle, idle_timeout: 5s"),
        idle(5)
    );
}

/// Parses a table of test cases with two lines each: the input and the expected message. The input
/// is `config KEYS`, `group KEYS`, or a whole file on one line.
fn cases(text: &str) -> Vec<(String, &str)> {
    let lines: Vec<&str> = text.trim().lines().map(str::trim).collect();
    let file = |line: &str| match line.split_once(' ') {
        Some(("config", keys)) => config(keys),
        Some(("group", keys)) => group(keys),
        _ => line.replace("\\n", "\n"),
    };
    let cases = lines.chunks(2);
    cases.map(|case| (file(case[0]), case[1])).collect()
}

#[test]
fn errors_are_one_line_with_position_problem_and_remedy() {
    for (text, expected) in cases(ERROR_CASES) {
        assert_eq!(error_line(&text), expected, "input:\n{text}");
    }
}

#[test]
fn invalid_lease_files_prefixes_and_placeholders_are_rejected() {
    let prefix = |prefix: &str| config(&format!("pod_name_prefix: '{prefix}'"));
    for valid in ["a", "a.b-", &"a".repeat(243)] {
        parse(&prefix(valid), "f").expect("the prefix should be valid");
    }
    for invalid in ["", "-a", "A", "a-.", &"a".repeat(244)] {
        let error = error_line(&prefix(invalid));
        assert!(error.contains("not a valid start of a pod name"), "{error}");
    }
    for (text, expected) in [
        (config("lease_file: lease.json"), "absolute path of a file"),
        (config("lease_file: /var/"), "absolute path of a file"),
        (group("image: i, number_placeholder: ''"), "not be empty"),
    ] {
        let error = error_line(&text);
        assert!(error.contains(expected), "{error}");
    }
}

const ERROR_CASES: &str = r#"
group target: -3, image: i
    fleet.yaml:3:19: groups.small.target: -3 is negative; a target must be a whole number from 0 to 1073741824
group target: 1073741825, image: i
    fleet.yaml:3:19: groups.small.target: 1073741825 is too large; a target must be a whole number from 0 to 1073741824
group target: many, image: i
    fleet.yaml:3:19: groups.small.target: "many" is not a whole number; a target must be a whole number from 0 to 1073741824
group target: 1.5, image: i
    fleet.yaml:3:19: groups.small.target: 1.5 is not a whole number; a target must be a whole number from 0 to 1073741824
group tagret: 3, image: i
    fleet.yaml:3:11: groups.small.tagret: unknown key; did you mean target?
config max-failures: 3
    fleet.yaml:2:10: config.max-failures: unknown key; did you mean max_failures?
config start_timeout: 0
    fleet.yaml:2:25: config.start_timeout: 0 would time out every pod immediately; use a value such as 10m, or never
config backoff_first: 10m
    fleet.yaml:2:25: config.backoff_first: 10m exceeds backoff_max (5m); lower it or raise backoff_max
config backoff_after: 0
    fleet.yaml:2:25: config.backoff_after: 0 is not allowed; use 1 or more
config max_deletes: {size: 1, every: 0}
    fleet.yaml:2:40: config.max_deletes.every: 0 would disable the limit; use a value such as 1m, or max_deletes: none
config max_deletes: 5
    fleet.yaml:2:23: config.max_deletes: found 5, expected a map such as {size: 10, every: 1m}, or none
config suspicious_loss: 1.5
    fleet.yaml:2:27: config.suspicious_loss: 1.5 is not a valid fraction; use a number from 0.01 to 1, such as 0.5, or never
config suspicious_loss: 0
    fleet.yaml:2:27: config.suspicious_loss: 0 is not a valid fraction; use a number from 0.01 to 1, such as 0.5, or never
config start_timeout: 1m, container_error_timeout: 3m
    fleet.yaml:2:54: config.container_error_timeout: 3m exceeds start_timeout (1m), so it would never be reached; lower it or raise start_timeout
config ramp: {fixed: {size: 5, every: 1s}}, quota_retry_max: 5s
    fleet.yaml:2:1: config.quota_retry: 10s exceeds quota_retry_max (5s); lower it or raise quota_retry_max
config backoff_max: 10s
    fleet.yaml:2:1: config.backoff_first: 30s exceeds backoff_max (10s); lower it or raise backoff_max
fleet: demo\nconfig: {max_pending: 5}\ngroups: {a: {image: i, max_pending: 6}}\n
    fleet.yaml:3:37: groups.a.max_pending: 6 exceeds config.max_pending (5); lower it or raise config.max_pending
group image: i, inherit_env: [{TOKEN: secret}]
    fleet.yaml:3:34: groups.small.inherit_env: each item must be just a variable name, such as PYTHONPATH
config max_cost: 99999999999999
    fleet.yaml:2:20: config.max_cost: 99999999999999 is not a valid amount; use a non-negative number such as 0.25, or none
group image: i, roll: {every: 1h, max_surge: 0}
    fleet.yaml:3:50: groups.small.roll.max_surge: 0 is not allowed; use 1 or more, or set max_unavailable
fleet: demo\nconfig: {engine: none}\ngroups: {a: {image: i, roll: {policy: {highest: gc}}}}\n
    fleet.yaml:3:31: groups.a.roll.policy: this policy requires metrics, which are not reported with config.engine: none; use oldest or lowest_id
fleet: demo\nconfig: {engine: none}\ngroups: {a: {image: i, resources: {memory: 1Gi}, resize: {}}}\n
    fleet.yaml:3:50: groups.a.resize: this key requires metrics, which are not reported with config.engine: none; remove it or set config.engine: registering
group image: i, claims: {size: 1Gi, mount_path: data}
    fleet.yaml:3:53: groups.small.claims.mount_path: "data" is not a valid mount path for a claim; use an absolute path below /, such as /data
group image: i, resources: {memory: 4Gi}, resize: {threshold: 100}
    fleet.yaml:3:67: groups.small.resize.threshold: 100 can never be exceeded, because the executor runs out of memory first; use a percentage from 1 to 99, such as 90
group resize: {}, template: {spec: {containers: [{name: a, image: i, resources: {limits: {memory: 1Gi}}}]}}
    fleet.yaml:3:11: groups.small.resize: requires a memory request and limit on the template's main container, because there is otherwise no memory limit to increase; set both
group resize: {max: 1Gi}, template: {spec: {containers: [{name: a, image: i, resources: {requests: {memory: 1Gi}, limits: {memory: 2Gi}}}]}}
    fleet.yaml:3:25: groups.small.resize.max: must not be less than the memory limit of the template's main container (2Gi); raise it or lower the memory limit
group image: i, resources: {memory: 4Gi}, more_memory: {max: 1Gi}
    fleet.yaml:3:66: groups.small.more_memory.max: must not be less than resources.memory (4Gi); raise it or lower the memory limit
group image: i, more_memory_for_all: true
    fleet.yaml:3:42: groups.small.more_memory_for_all: requires more_memory; set it to a map such as {max: 16Gi}
group image: i, more_memory_steps: [{memory: 2Gi}]
    fleet.yaml:3:21: groups.small.more_memory_steps: requires more_memory; set it to a map such as {max: 16Gi}
group image: i, more_memory_steps: [{memory: 3Gi}], resources: {memory: 1Gi}, more_memory: {max: 2Gi}
    fleet.yaml:3:21: groups.small.more_memory_steps: has a step above more_memory.max; lower the step or raise the maximum
group image: i, more_memory: {max: 1Gi}
    fleet.yaml:3:21: groups.small.more_memory: requires resources.memory, because there is otherwise no memory limit to increase; set it to a value such as 4Gi
group image: i, roll: {every: 0s}
    fleet.yaml:3:35: groups.small.roll.every: 0 would replace executors continuously; use a value such as 1h, or never
group image: i, roll: {policy: youngest}
    fleet.yaml:3:36: groups.small.roll.policy: "youngest" is not one of lowest_id, oldest, highest, outlier
group image: i, claims: {size: 10Gi, reuse: false, wait: true}
    fleet.yaml:3:62: groups.small.claims.wait: true conflicts with reuse: false, because no claim would ever become free; remove one of the two keys
group claims: {size: 1Gi}, template: {spec: {containers: [{name: a, image: i, volumeMounts: [{name: v, mountPath: /data}]}]}}
    fleet.yaml:3:11: groups.small.claims.mount_path: container "a" of the template already mounts "v" at /data; choose another path
group template: {spec: {volumes: [{name: evenkeel-claim}], containers: [{name: a, image: i}]}}
    fleet.yaml:3:46: groups.small.template.spec.volumes[0].name: the volume name evenkeel-claim is reserved for the executor's claim; rename this volume, or remove it and keep only the mount
group image: i, claims: {size: 0}
    fleet.yaml:3:36: groups.small.claims.size: 0 is not a valid size; use a quantity above 0, such as 10Gi
group image: i, resize: {}
    fleet.yaml:3:21: groups.small.resize: requires resources.memory, because there is otherwise no memory limit to increase; set it to a value such as 4Gi
group image: i, resources: {memory: 4Gi}, resize: {max: 2Gi}
    fleet.yaml:3:61: groups.small.resize.max: must not be less than resources.memory (4Gi); raise it or lower the memory limit
config max_concurrent_creates: 0
    fleet.yaml:2:34: config.max_concurrent_creates: 0 is not allowed; use 1 or more
config drain_timeout: 90
    fleet.yaml:2:25: config.drain_timeout: 90 has no unit; write 90s for seconds, or never
config drain_timeout: -5
    fleet.yaml:2:25: config.drain_timeout: -5 is negative; use a duration of 0 or more, such as 90s, or never
config drain_timeout: soon
    fleet.yaml:2:25: config.drain_timeout: "soon" is not a valid duration; use a number followed by ms, s, m, h or d, such as 90s, or never
config stuck_after: never
    fleet.yaml:2:23: config.stuck_after: "never" is not a valid duration; use a number followed by ms, s, m, h or d, such as 90s
config relist_every: 1.5M
    fleet.yaml:2:24: config.relist_every: "1.5M" is not a valid duration; use a number followed by ms, s, m, h or d, such as 90s, or never
config relist_every: 0
    fleet.yaml:2:24: config.relist_every: 0 would relist pods continuously; use a value such as 5m, or never
config request_timeout: 0
    fleet.yaml:2:27: config.request_timeout: 0 would time out every request immediately; use a value such as 30s
config stuck_after: 0s
    fleet.yaml:2:23: config.stuck_after: 0 would relist pods continuously; use a value such as 5m
config failure_window: 0
    fleet.yaml:2:26: config.failure_window: 0 would expire every failure immediately; use a value such as 1h, or raise max_failures
config quota_retry: 0
    fleet.yaml:2:23: config.quota_retry: 0 would retry an exceeded quota without any delay; use a value such as 10s
group image: i, pool_size: {waiting: 1, max: 2}
    fleet.yaml:3:21: groups.small.pool_size: requires pool: true
group image: i, pool: true, pool_size: {waiting: 3, max: 2}
    fleet.yaml:3:62: groups.small.pool_size.max: 2 is less than waiting (3)
group image: i, self_reporting: true, pool: true
    fleet.yaml:3:37: groups.small.self_reporting: conflicts with pool, because the pool reports on its executors; remove one of them
group image: i, self_reporting: true, report_timeout: 0
    fleet.yaml:3:59: groups.small.report_timeout: 0 would count every worker as busy; use a value such as 30s
config watch_idle_timeout: 0
    fleet.yaml:2:30: config.watch_idle_timeout: 0 would restart the watch continuously; use a value such as 90s
config api_retry_max: 500ms
    fleet.yaml:2:25: config.api_retry_max: 500ms is less than the first retry delay; use at least 1s
config quota_retry: 3m
    fleet.yaml:2:23: config.quota_retry: 3m exceeds quota_retry_max (2m); lower it or raise quota_retry_max
config ramp: {fixed: {size: 0, every: 1s}}
    fleet.yaml:2:31: config.ramp.fixed.size: 0 is not allowed; use 1 or more
config ramp: {fixed: {size: 1, every: 0}}
    fleet.yaml:2:41: config.ramp.fixed.every: 0 would disable the rate limit; use a value such as 1s, or ramp: adaptive
config ramp: {fixed: {size: 1}}
    fleet.yaml:2:24: config.ramp.fixed.every: required key is missing
config ramp: steep
    fleet.yaml:2:16: config.ramp: "steep" is not one of adaptive, fixed
config ramp: [1]
    fleet.yaml:2:16: config.ramp: the value is not one of adaptive, fixed
config engine: non
    fleet.yaml:2:18: config.engine: unknown value "non"; did you mean none?
config lease: maybe
    fleet.yaml:2:17: config.lease: "maybe" is neither on nor off
config lease_duration: 2s
    fleet.yaml:2:26: config.lease_duration: 2s is not a valid lease duration: it must be whole seconds and at least 5s; use a value such as 15s
config lease_duration: 48h
    fleet.yaml:2:26: config.lease_duration: 48h is too long: it would delay a takeover by that long; use at most 24h, such as 15s
config owner: me
    fleet.yaml:2:17: config.owner: found "me", expected driver, none, or a map such as {kind: Deployment, name: engine}
config owner: {kind: Job, nam: n}
    fleet.yaml:2:29: config.owner.nam: unknown key; did you mean name?
config max_pending: all
    fleet.yaml:2:23: config.max_pending: "all" is not a valid limit; use a whole number, or none for no limit
config keep_finished: 1
    fleet.yaml:2:25: config.keep_finished: found 1, expected true or false
config main_container: app
    fleet.yaml:2:26: config.main_container: in group small: there is no container "app" in this template; it has executor
group target: 5, maximum: 3, image: i
    fleet.yaml:3:31: groups.small.maximum: 3 is less than target (5); lower the target or raise the maximum
group target: 5, command: [worker]
    fleet.yaml:3:3: groups.small: a pod needs an image as well as a command; add image: NAME, or use cluster: process to run the command on this machine
group target: 5
    fleet.yaml:3:3: groups.small: image or template is required; add image: NAME, or template: with a PodTemplateSpec
group template: {spec: {nodeSelector: [a], containers: [{name: a, image: i}]}}, fallbacks: [{node_selector: {a: b}}]
    fleet.yaml:3:29: groups.small.template.spec.nodeSelector: must be a map of keys to values
group image: i, fallbacks: [{node_selector: {a: b}, template: {spec: {nodeSelector: a, containers: [{name: a, image: i}]}}}]
    fleet.yaml:3:89: groups.small.fallbacks[0].template.spec.nodeSelector: must be a map of keys to values
group template: {spec: {}}, image: i
    fleet.yaml:3:40: groups.small.image: image cannot be combined with template; set it in the template's container
group template: {spec: {}}, restricted: true
    fleet.yaml:3:45: groups.small.restricted: restricted cannot be combined with template; set a securityContext in the template
group image: i, restricted: true, run_as_root: true
    fleet.yaml:3:52: groups.small.run_as_root: run_as_root conflicts with restricted, which requires a non-root image; remove one of the two keys
group template: {spec: {}}
    fleet.yaml:3:22: groups.small.template.spec.containers: a pod needs at least one container
group template: {spec: {restartPolicy: Always, containers: [{name: a, image: b}]}}
    fleet.yaml:3:44: groups.small.template.spec.restartPolicy: Always is not allowed: executors are replaced, never restarted in their pod; remove it or set Never
group image: ''
    fleet.yaml:3:18: groups.small.image: required key is missing
group image: 5
    fleet.yaml:3:18: groups.small.image: found a number, expected a string; put the value in quotes
group image: i, command: run
    fleet.yaml:3:30: groups.small.command: found a string, expected a list such as [one, two]
group image: i, cwd: /srv
    fleet.yaml:3:21: groups.small.cwd: unknown key; use working_dir
group image: i, stop_timeout: 5s
    fleet.yaml:3:21: groups.small.stop_timeout: unknown key; use grace_period
group image: i, env_file: .env
    fleet.yaml:3:21: groups.small.env_file: unknown key; load the file with a shell: command: [sh, -c, "set -a; . ./.env; exec worker"]
group image: i, user: nobody
    fleet.yaml:3:21: groups.small.user: unknown key; processes run as the user who starts evenkeel; for pods, set a securityContext in a template
group image: i, working_dir: app
    fleet.yaml:3:34: groups.small.working_dir: must be an absolute path inside the image, such as /srv/app
group image: i, working_dir: /app, own_folder: true
    fleet.yaml:3:34: groups.small.working_dir: conflicts with own_folder, which gives each executor its own directory; remove one of the two keys
group image: i, grace_period: 1500ms
    fleet.yaml:3:35: groups.small.grace_period: 1500ms is not a valid grace period: it must be whole seconds; use a value such as 30s
group template: {spec: {containers: [{name: a, image: i}]}}, grace_period: 5s
    fleet.yaml:3:80: groups.small.grace_period: grace_period cannot be combined with template; set terminationGracePeriodSeconds in the template's spec
group image: i, env: {LEVEL: 5}
    fleet.yaml:3:34: groups.small.env.LEVEL: found a number, expected a string; put the value in quotes
group image: i, resources: {cpu: much}
    fleet.yaml:3:38: groups.small.resources.cpu: "much" is not a valid quantity; expected a number with an optional unit, such as 500m, 2 or 1Gi
group image: i, resources: {cpu: -1}
    fleet.yaml:3:38: groups.small.resources.cpu: -1 is negative; a resource quantity must be 0 or more
group image: i, resources: {cpu: 2, cpu_limit: 1500m}
    fleet.yaml:3:52: groups.small.resources.cpu_limit: 1500m is less than cpu (2); raise it or lower cpu
group image: i, resources: {gpu: 1}
    fleet.yaml:3:33: groups.small.resources.gpu: unknown key; did you mean cpu?
fleet: demo\nconfig: {engine: none}\ngroups: {a: {image: i, idle_timeout: 5s}}\n
    fleet.yaml:3:38: groups.a.idle_timeout: conflicts with config.engine: none, because no engine reports idle executors; remove the key, since lowering the target is enough
fleet: demo\nshutdown: leave\nconfig: {owner: driver}\ngroups: {a: {image: i}}\n
    fleet.yaml:3:17: config.owner: driver conflicts with shutdown: leave, because the executors would be garbage-collected with the driver's pod; use owner: none or shutdown: delete
fleet: demo\ncluster: kube\nconfig: {lease: off}\ngroups: {a: {image: i}}\n
    fleet.yaml:3:17: config.lease: off is only allowed with cluster: fake, because two controllers could otherwise manage the same fleet; remove the key
fleet: Demo\ngroups: {}\n
    fleet.yaml:1:8: fleet: "Demo" is not a valid fleet name: use at most 40 lowercase letters, digits and -, with no - at either end
fleet: demo\nnamespace: a.b\ngroups: {}\n
    fleet.yaml:2:12: namespace: "a.b" is not a valid namespace: use at most 63 lowercase letters, digits and -, with no - at either end
fleet: demo\ngroups: {a b: {image: i}}\n
    fleet.yaml:2:10: groups["a b"]: "a b" is not a valid group name: use at most 63 letters, digits, -, _ and ., with a letter or digit at both ends
fleet: demo\ncluster: moon\ngroups: {}\n
    fleet.yaml:2:10: cluster: "moon" is not one of fake, kube, process
fleet: demo\nshutdown: stay\ngroups: {}\n
    fleet.yaml:2:11: shutdown: "stay" is not one of leave, drain, delete
groups: {}\n
    fleet.yaml:1:1: fleet: required key is missing
fleet: demo\n
    fleet.yaml:1:1: groups: required key is missing
fleet: demo\ngroups: [a]\n
    fleet.yaml:2:9: groups: found a list, expected a map such as {KEY: value}
fleet: demo\ngroups: {a: }\n
    fleet.yaml:2:11: groups.a: missing value; expected a map of the group's keys, such as {target: 3, image: worker:1}
- demo\n
    fleet.yaml:1:1: found a list, expected a fleet file: a map with the keys fleet and groups
\n
    fleet.yaml:1:1: missing value; expected a fleet file: a map with the keys fleet and groups
fleet: demo\nfleet: other\ngroups: {}\n
    fleet.yaml:2:1: duplicate key fleet; remove one of them
fleet: demo\n--- \nfleet: other\n
    fleet.yaml:3:1: found a second YAML document; use one document per file
fleet: [\n
    fleet.yaml:1:8: invalid YAML: unclosed bracket '['
"#;

#[test]
fn likely_mistakes_produce_warnings() {
    for (text, expected) in cases(WARNING_CASES) {
        let warnings = parse_ok(&text).warnings;
        let lines: Vec<_> = warnings.iter().map(ToString::to_string).collect();
        assert_eq!(lines, [expected], "input:\n{text}");
    }
}

const WARNING_CASES: &str = r#"
config watch_idle_timeout: 60s
    fleet.yaml:2:30: config.watch_idle_timeout: 1m is less than 75s: the API server sends a bookmark only once a minute, so healthy watches will sometimes be restarted
config max_pending: 0
    fleet.yaml:2:23: config.max_pending: 0 prevents all executors from being created; remove the key for no limit
config max_executors: 0
    fleet.yaml:2:25: config.max_executors: 0 prevents all executors from being created; remove the key for no limit
group image: i, max_pending: 0
    fleet.yaml:3:34: groups.small.max_pending: 0 prevents all executors from being created; remove the key for no limit
group image: i, busy_timeout: 5s
    fleet.yaml:3:35: groups.small.busy_timeout: has no effect without self_reporting: true
group image: i, consolidate: true, scale_down: manual
    fleet.yaml:3:34: groups.small.consolidate: has no effect with scale_down: manual
group image: i, idle_timeout: 5s, scale_down: manual
    fleet.yaml:3:35: groups.small.idle_timeout: has no effect with scale_down: manual
config start_timeout: 1m
    fleet.yaml:2:25: config.start_timeout: 1m is less than container_error_timeout (2m), so image pull errors are reported as start_timeout; raise it or lower container_error_timeout
config start_timeout: never, container_error_timeout: never
    fleet.yaml:2:57: config.container_error_timeout: both this key and start_timeout are never, so a pod whose image cannot be pulled stays pending forever; set one of them to a duration
config start_timeout: 3m, pending_protection: 4m
    fleet.yaml:2:49: config.pending_protection: 4m exceeds start_timeout (3m), so a slow pod times out before a scale-down may delete it; lower it or raise start_timeout
config start_timeout: never, image_pull_timeout: 2h
    fleet.yaml:2:52: config.image_pull_timeout: has no effect with start_timeout: never, which also applies to image pulls
config image_pull_timeout: 5m
    fleet.yaml:2:30: config.image_pull_timeout: 5m is less than start_timeout (10m), and the longer timeout applies; raise it or lower start_timeout
config watch_idle_timeout: 10m
    fleet.yaml:2:1: config.relist_every: 5m is less than watch_idle_timeout (10m), so all pods are relisted before an idle watch times out; raise it or lower watch_idle_timeout
config stuck_after: 20s
    fleet.yaml:2:1: config.request_timeout: 30s exceeds stuck_after (20s), so a request can be reported as stuck before it times out; lower it or raise stuck_after
config max_pending: 9, max_executors: 8
    fleet.yaml:2:23: config.max_pending: 9 exceeds max_executors (8), so it is never reached; lower it or remove the key
config max_pending: 9, start_timeout: never
    fleet.yaml:2:41: config.start_timeout: with never, pods that do not start count against max_pending (9) forever; use a duration such as 10m
config ramp: {fixed: {size: 200, every: 1s}}
    fleet.yaml:2:31: config.ramp.fixed.size: 200 exceeds max_concurrent_creates (128), so that many creates are never in flight at once; lower it or raise max_concurrent_creates
config max_failures: 3, failure_window: never
    fleet.yaml:2:43: config.failure_window: with never, a long-running fleet eventually halts at failure number 4 (max_failures); use a duration such as 1h
config max_failures: 3, backoff_after: 5
    fleet.yaml:2:42: config.backoff_after: 5 exceeds max_failures (3), so the fleet halts before a group backs off; lower it or raise max_failures
config healthy_after: 5s
    fleet.yaml:2:25: config.healthy_after: has no effect with engine: registering, because an executor counts as healthy once it registers
config engine: none, register_timeout: 5m
    fleet.yaml:2:42: config.register_timeout: has no effect with engine: none, because executors do not register
config engine: none, drain_timeout: 1m
    fleet.yaml:2:39: config.drain_timeout: has no effect with engine: none, because executors are deleted without a drain
config engine: none, missing_pod_timeout: 1m
    fleet.yaml:2:45: config.missing_pod_timeout: has no effect with engine: none, because executors do not register
config lease: off, lease_duration: 30s
    fleet.yaml:2:38: config.lease_duration: has no effect with lease: off
fleet: demo\nshutdown: drain\nconfig: {drain_timeout: 0}\ngroups: {}\n
    fleet.yaml:2:11: shutdown: drain with config.drain_timeout: 0 deletes all executors immediately; use delete, or a timeout such as 5m
fleet: demo\nconfig: {max_executors: 3}\ngroups: {a: {image: i, target: 2, maximum: 4}}\n
    fleet.yaml:3:44: groups.a.maximum: 4 exceeds config.max_executors (3), so the group cannot reach it; lower it or raise config.max_executors
fleet: demo\nconfig: {max_executors: 3}\ngroups: {a: {image: i, target: 3, roll: {every: 1h}}}\n
    fleet.yaml:3:49: groups.a.roll.every: config.max_executors (3) leaves no headroom above the sum of the targets (3), so no replacement can be created; raise config.max_executors
fleet: demo\nconfig: {max_executors: 3}\ngroups: {a: {image: i, target: 3, fallbacks: [{after: 5m, node_selector: {a: b}}], replace_fallbacks: true}}\n
    fleet.yaml:3:103: groups.a.replace_fallbacks: config.max_executors (3) leaves no headroom above the sum of the targets (3), so no replacement can be created; raise config.max_executors
group image: i, roll: {min_tasks: 5}
    fleet.yaml:3:39: groups.small.roll.min_tasks: has no effect without roll.every; set roll.every or remove this key
group image: i, target: 2, roll: {every: 1h, max_surge: 3}
    fleet.yaml:3:61: groups.small.roll.max_surge: 3 exceeds target (2), so all executors are replaced at once; lower it
group image: i, minimum: 2, minimum_timeout: 5m, fallbacks: [{after: 5m, node_selector: {a: b}}]
    fleet.yaml:3:74: groups.small.fallbacks[0].after: this fallback is never reached, because all executors are released after minimum_timeout (5m); use a shorter duration
fleet: demo\nconfig: {max_executors: 3}\ngroups: {a: {image: i, target: 2}, b: {image: i, target: 2}}\n
    fleet.yaml:2:25: config.max_executors: 3 is less than the sum of the groups' targets (4), so the fleet cannot reach them
fleet: demo\ncluster: process\ngroups: {a: {command: [sh], restricted: true}}\n
    fleet.yaml:3:41: groups.a.restricted: has no effect on processes, which run as the driver's user
group image: i, command: [worker, --in=$HOME/in]
    fleet.yaml:3:39: groups.small.command[1]: $HOME is not expanded, because no shell runs this command; use $(HOME) to refer to a variable in env
fleet: demo\ncluster: process\ngroups: {a: {command: [worker], args: [~/in]}}\n
    fleet.yaml:3:40: groups.a.args[0]: ~ is not expanded, because no shell runs this command; use $(HOME) to refer to a variable
fleet: demo\ngroups: {a: {template: {spec: {containers: [{name: a, image: i, command: ["${X_1}"]}]}}}}\n
    fleet.yaml:2:75: groups.a.template.spec.containers[0].command[0]: $X_1 is not expanded, because no shell runs this command; use $(X_1) to refer to a variable in env
fleet: demo\ncluster: kube\nweather: {}\ngroups: {}\n
    fleet.yaml:3:1: weather: has no effect without cluster: fake
"#;

#[cfg(feature = "process")]
#[test]
fn pod_only_fields_produce_warnings_for_processes() {
    let spec = "{securityContext: {runAsUser: 65534}, containers: [{name: a, image: i, command: [sh], livenessProbe: {exec: {}}}]}";
    let text =
        format!("fleet: demo\ncluster: process\ngroups: {{a: {{template: {{spec: {spec}}}}}}}\n");
    let warnings = parse_ok(&text).warnings;
    let fields: Vec<_> = warnings
        .iter()
        .map(|warning| warning.field.to_string())
        .collect();
    let expected = ["containers[0].livenessProbe", "securityContext"];
    assert_eq!(
        fields,
        expected.map(|field| format!("groups.a.template.spec.{field}"))
    );
}

#[test]
fn unusual_but_valid_settings_produce_no_warnings() {
    for text in [
        // A fleet with a limited run time may count its failures forever.
        "fleet: demo\nfor: 1h\nconfig: {max_failures: 3, failure_window: never}\ngroups: {}\n"
            .to_owned(),
        config(
            "start_timeout: 5m, container_error_timeout: 5m, backoff_first: 5m, quota_retry: 2m",
        ),
        config("engine: none, healthy_after: 5s"),
        config("max_failures: 1"),
        group("image: i, command: [bash, -lc, 'cd $HOME'], args: [$X]"),
        group("image: i, command: [awk, '$1 $in', '$$HOME', $(HOME), a~, '~1']"),
        group("image: starts-a-shell, args: [ls $HOME]"),
        config("max_pending: 5, max_executors: 5"),
        group(
            "image: i, target: 2, roll: {every: 1h, max_surge: 2, min_tasks: 5, policy: {outlier: gc}}",
        ),
        group("image: i, resources: {memory: 4Gi}, resize: {max: 4Gi, threshold: 99}"),
    ] {
        let warnings = parse_ok(&text).warnings;
        assert!(
            warnings.is_empty(),
            "unexpected {warnings:?} for input:\n{text}"
        );
    }
}

#[test]
fn cpu_limit_is_set_only_if_configured() {
    let resources = |keys: &str| {
        let fallback = "fallbacks: [{node_selector: {a: b}}, {resources: {cpu_limit: 3}}]";
        let file = parse_ok(&group(&format!(
            "image: i, resources: {{{keys}}}, {fallback}"
        )));
        let group = &file.groups["small"];
        let all = [&group.template].into_iter().chain(&group.fallbacks);
        let resources_of =
            |template: &PodTemplate| template.value()["spec"]["containers"][0]["resources"].clone();
        all.map(resources_of).collect::<Vec<_>>()
    };
    let both = |limit: u32| json!({"requests": {"cpu": "1"}, "limits": {"cpu": limit.to_string()}});
    let none = json!({"requests": {"cpu": "1"}});
    assert_eq!(resources("cpu: 1"), [none.clone(), none, both(3)]);
    assert_eq!(
        resources("cpu: 1, cpu_limit: 2"),
        [both(2), both(2), both(3)]
    );
}

#[test]
fn working_dir_and_grace_period_are_applied() {
    let spec = |text: &str, name: &str| {
        let file = parse(text, name).unwrap_or_else(|error| panic!("{error}"));
        let spec = file.groups["small"].template.value()["spec"].clone();
        let dir = spec["containers"][0]["workingDir"].clone();
        (dir, spec["terminationGracePeriodSeconds"].clone())
    };
    let pod = group("image: i, working_dir: /srv, grace_period: 2m");
    assert_eq!(spec(&pod, "f"), ("/srv".into(), 120.into()));
    let process = |dir: &str| {
        format!(
            "fleet: a\ncluster: process\ngroups: {{small: {{command: [a], working_dir: {dir}}}}}\n"
        )
    };
    // A relative fleet file path is resolved against the current directory.
    let here = std::env::current_dir().expect("the current directory exists");
    for (dir, file, expected) in [
        ("app", "/srv/fleets/a.yaml", "/srv/fleets/app".to_owned()),
        ("/app", "/srv/fleets/a.yaml", "/app".to_owned()),
        (".", "fleets/a.yaml", format!("{}/fleets", here.display())),
        ("app", "a.yaml", format!("{}/app", here.display())),
    ] {
        assert_eq!(spec(&process(dir), file).0, expected);
    }
}

#[test]
fn a_process_needs_no_image() {
    let parse_with_image = |image: &str| {
        let text = format!(
            "fleet: a\ngroups: {{a: {{template: {{spec: {{containers: [{{name: a, command: [a]{image}}}]}}}}}}}}\n"
        );
        parse_for(&text, "f", Some(ClusterKind::Process))
    };
    let without = parse_with_image("").expect("a valid file").groups["a"]
        .template
        .hash();
    let with = parse_with_image(", image: none").expect("a valid file");
    assert_eq!(with.groups["a"].template.hash(), without);
}

#[test]
fn cluster_argument_overrides_cluster_key() {
    let text = config("lease: off");
    let file = parse_for(&text, "f", Some(ClusterKind::Fake))
        .expect("lease: off is valid with cluster: fake");
    assert!(!file.lease);
    let error = parse_for(&text, "f", Some(ClusterKind::Kube))
        .expect_err("lease: off is invalid with cluster: kube");
    assert_eq!(error.field.to_string(), "config.lease");
}

#[test]
fn long_comment_blocks_are_accepted() {
    let comments = "# a line of many\n".repeat(1000);
    let fleet = "fleet: demo\n";
    let groups = "groups: {small: {image: worker}}\n";
    parse_ok(&[&comments, fleet, &comments, groups, &comments].concat());
}

#[test]
fn anchors_and_merge_keys_are_supported() {
    let file = parse_ok(
        "fleet: demo\ngroups:\n  a: &base {image: i, target: 1}\n  b: {<<: *base, target: 2}\n",
    );
    assert_eq!(
        (
            file.desired_groups()["a"].target,
            file.desired_groups()["b"].target
        ),
        (1, 2)
    );
    assert_eq!(
        file.desired_groups()["a"].template,
        file.desired_groups()["b"].template
    );
}

#[test]
fn many_groups_can_share_one_anchor() {
    let groups: String = (0..150).map(|n| format!("  g{n}: *base\n")).collect();
    let file = parse_ok(&format!(
        "fleet: demo\nx-base: &base {{image: i, target: 1}}\ngroups:\n{groups}"
    ));
    assert_eq!(file.groups.len(), 150);
}

#[test]
fn missing_file_and_directory_are_reported() {
    let error = read(Path::new("no/such/fleet.yaml")).expect_err("the file does not exist");
    assert_eq!(
        error.to_string(),
        "no/such/fleet.yaml: no such file; check the path"
    );
    let error = read(Path::new(".")).expect_err("the path is a directory");
    assert_eq!(
        error.to_string(),
        ".: is a directory; pass the path of a file"
    );
}

#[test]
fn key_types_can_be_embedded_in_other_files() {
    #[derive(serde::Deserialize)]
    struct Scenario {
        config: ConfigKeys,
        groups: std::collections::BTreeMap<evenkeel_core::Group, GroupKeys>,
    }
    let text = "config: {max_failures: 10}\ngroups: {default: {target: 3}}\n";
    let scenario: Scenario = from_yaml(text, "story.yaml").expect("a valid scenario");
    let config = scenario.config.config(&scenario.groups, 7);
    assert_eq!((config.seed, config.failing.max_failures), (7, Some(10)));
    assert!(scenario.groups["default"].pod_template().is_none());
    let bad = from_yaml::<Scenario>("config: {max_failures: x}\ngroups: {}\n", "story.yaml");
    let line = bad.err().map(|error| error.to_string());
    assert_eq!(
        line.as_deref(),
        Some(
            "story.yaml:1:24: config.max_failures: \"x\" is not a whole number; the value must \
             be a whole number from 0 to 1073741824"
        )
    );
}

#[test]
fn deeply_nested_document_is_rejected_without_crash() {
    for deep in [
        "[".repeat(100_000),
        "{a: ".repeat(100_000),
        "- ".repeat(100_000),
    ] {
        assert!(parse(&deep, "f").is_err());
    }
}

/// Parses random text and random YAML-like text. The seeds are fixed; `tests/fuzz` explores
/// further.
#[test]
fn random_input_never_panics() {
    const KEYS: [&str; 7] = [
        "fleet", "groups", "config", "weather", "for", "cluster", "abc",
    ];
    const YAML: &[u8] = b"-09az.:{}[],&*!<|>'\" \n";
    for seed in 0..250 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let any: String = (0..rng.u8(..60)).map(|_| rng.char(..)).collect();
        let mut yaml = String::new();
        for _ in 0..rng.u8(..6) {
            yaml += KEYS[rng.usize(..KEYS.len())];
            yaml += ": ";
            yaml.extend((0..rng.u8(..24)).map(|_| char::from(YAML[rng.usize(..YAML.len())])));
            yaml.push('\n');
        }
        for text in [any, yaml] {
            if let Err(error) = parse(&text, "f") {
                assert!(!error.to_string().contains('\n'), "{text:?}: {error}");
            }
        }
    }
}
