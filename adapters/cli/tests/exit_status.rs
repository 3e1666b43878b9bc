//! Each subcommand's help lists exactly the exit statuses that the subcommand returns.

use crate::{
    kit::{Machine, Run, TIMEOUT, assert_contains},
    manage::{FAKE, kill_and_wait},
    pool, resource,
};
use rustix::process::Signal;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

/// A fleet whose pod takes an hour to terminate.
const STUCK: &str = "fleet: stuck
config: {engine: none, healthy_after: 100ms}
groups: {a: {target: 1, image: i, grace_period: 2h}}
simulation: {start: 100ms, stop: 1h}
";

/// Commands and their exit statuses, in order. The fleet `demo` is running at first.
const CASES: &str = "
0 run other.yaml --until-converged --record flight
1 run other.yaml --for 0s
2 run missing.yaml
3 run other.yaml --cluster kube --kubeconfig kubeconfig
0 validate other.yaml
2 validate missing.yaml
0 config
2 config no_such_key
0 import pod.yaml
1 import misspelled.yaml
2 import missing.yaml
0 replay flight
1 replay altered
2 replay other.yaml
0 report flight
1 report altered
2 report other.yaml
0 completions bash
2 completions no-such-shell
0 crd
2 crd extra
2 operator --kubeconfig missing
3 operator --kubeconfig kubeconfig
2 wait tasks --timeout soon
3 wait tasks --kubeconfig kubeconfig
0 status demo
2 status demo --format yaml
3 status absent
0 explain demo
2 explain demo big
3 explain absent small
0 logs demo 1-1
2 logs demo 9-9
3 logs absent 1-1
0 kill demo 1-1
2 kill demo 9-9
3 kill absent 1-1
0 scale demo small=3
2 scale demo big=3
3 scale absent small=3
0 roll demo small
2 roll demo big
3 roll absent small
0 suspend demo
4 status demo --check
2 suspend demo small
3 suspend absent
0 resume demo
2 resume demo small
3 resume absent
2 hire demo -- job
3 hire absent -- job
2 stop demo --executors keep
0 stop demo
3 stop demo
";

/// The subcommands, each with its exit statuses.
type Statuses = BTreeMap<String, BTreeSet<i32>>;

/// Returns the exit statuses in the help of all subcommands.
fn documented(machine: &Machine) -> Statuses {
    let (_, help, _) = machine.run(&["--help"]);
    let (_, list) = help.split_once("Commands:\n").expect("a list of commands");
    let lines = list.lines().take_while(|line| !line.is_empty());
    let names = lines.filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    let statuses = |name: &str| {
        let (_, help, _) = machine.run(&[name, "--help"]);
        assert_contains(&help, "\nExamples:\n");
        let (_, section) = help.split_once("\nExit status:\n").expect("a section");
        let number = |line: &str| line.strip_prefix("  ")?.split(' ').next()?.parse().ok();
        section.lines().filter_map(number).collect()
    };
    names
        .filter(|name| !name.is_empty() && *name != "help")
        .map(|name| (name.to_owned(), statuses(name)))
        .collect()
}

#[test]
fn help_lists_exactly_the_statuses_that_each_command_returns() {
    let machine = Machine::new();
    let write = |name: &str, text: &str| {
        fs::write(machine.path().join(name), text).expect("written");
    };
    write("other.yaml", &FAKE.replace("demo", "other"));
    write("stuck.yaml", STUCK);
    let pod = "kind: Pod\nspec: {containers: [{name: a, image: i}]}\n";
    write("pod.yaml", pod);
    write("misspelled.yaml", &format!("{pod}metdata: {{}}\n"));
    write(
        "kubeconfig",
        "{current-context: x, contexts: [{name: x, context: {cluster: c, user: u}}],
 clusters: [{name: c, cluster: {server: 'http://127.0.0.1:1'}}], users: [{name: u, user: {}}]}",
    );
    let mut observed = Statuses::new();
    let mut observe = |name: &str, status: i32| {
        observed.entry(name.to_owned()).or_default().insert(status);
    };

    let demo = machine.start_until_ready(FAKE, "demo");
    let mut mismatches = Vec::new();
    for case in CASES.trim().lines() {
        let words: Vec<_> = case.split(' ').collect();
        if case.ends_with(" altered") {
            let record = fs::read_to_string(machine.path().join("flight")).expect("a record");
            write("altered", &record.replacen("\"Grow1\"", "\"Roll\"", 1));
        }
        let (status, _, err) = machine.run(&words[1..]);
        if status.to_string() != words[0] {
            mismatches.push(format!("{case}: got {status}: {err}"));
        }
        observe(words[1], status);
    }
    kill_and_wait(demo);
    let limited = FAKE.replace("engine: none", "engine: none, max_executors: 1");
    let limited = machine.spawn_fleet(&limited, "demo");
    machine.until(&["status", "demo"], |out| out.contains("needs action"));
    observe("status", machine.run(&["status", "demo", "--check"]).0);
    kill_and_wait(limited);
    assert!(mismatches.is_empty(), "{mismatches:#?}");

    let start_stuck = |timeout: &str| {
        let args = ["run", "stuck.yaml", "--shutdown-timeout", timeout];
        let run = Run::spawn(machine.path(), &mut machine.command(&args));
        run.wait_for_output("at target");
        run
    };
    let run = start_stuck("1s");
    observe("stop", machine.run(&["stop", "stuck"]).0);
    observe("run", run.wait_for_exit(TIMEOUT).0);
    let run = start_stuck("10m");
    run.signal(Signal::INT);
    run.wait_for_output("stopped");
    run.signal(Signal::INT);
    observe("run", run.wait_for_exit(TIMEOUT).0);
    for status in pool::statuses_of_unfinished_hires() {
        observe("hire", status);
    }
    for status in crate::hire::statuses_of_abandoned_hires() {
        observe("hire", status);
    }
    for status in resource::statuses_of_ended_operators() {
        observe("operator", status);
    }
    for status in resource::statuses_of_waits() {
        observe("wait", status);
    }
    observe("validate", crate::validate::status_of_rejected_fleet());
    assert_eq!(observed, documented(&machine));
}
