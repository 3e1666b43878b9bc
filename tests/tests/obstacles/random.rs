//! Removes random permissions and quota, and compares `validate` with `run`. `OBSTACLE_SEEDS=A..B`
//! selects the seeds.

use crate::{
    TIMEOUT,
    kit::{self, USER},
};
use evenkeel_tests::{
    compliant,
    end_to_end::{Command, Fleet, Line, Output, TestEnv, wait_until},
};
use fastrand::Rng;
use futures::{StreamExt, stream};
use rustix::process::Signal;
use serde_json::{Map, Value, json};
use std::{
    path::{Path, PathBuf},
    time::Duration,
};

/// How long a fleet that has reported a refusal may still take to reach its target.
const SETTLE: Duration = Duration::from_secs(4);

const LEASE_DURATION: Duration = Duration::from_secs(15);

pub async fn validate_predicts_run(env: &mut TestEnv) {
    let seeds = std::env::var("OBSTACLE_SEEDS").unwrap_or("0..8".to_owned());
    let (first, end) = seeds.split_once("..").expect("A..B");
    let seeds = first.parse::<u64>().expect("a number")..end.parse().expect("a number");
    let trials = stream::iter(seeds).map(|seed| trial(env, seed));
    let results: Vec<bool> = trials.buffer_unordered(4).collect().await;
    let started = results.iter().filter(|it| **it).count();
    eprintln!("{started} of {} fleets could start", results.len());
}

/// A fleet file, and the flags of its run.
struct Setup {
    target: u64,
    has_claims: bool,
    has_tokens: bool,
    has_lease_file: bool,
    has_events: bool,
    owner: Value,
}

impl Setup {
    fn draw(rng: &mut Rng) -> Self {
        let owners = [
            Value::Null,
            Value::Null,
            json!("none"),
            json!({"kind": "ConfigMap", "name": "owner"}),
        ];
        Self {
            target: rng.u64(1..4),
            has_claims: rng.bool(),
            has_tokens: rng.bool(),
            has_lease_file: rng.u8(..4) == 0,
            has_events: rng.bool(),
            owner: rng.choice(owners).expect("an owner"),
        }
    }

    /// Returns each quota key with the resource whose create it limits, the amount that the fleet
    /// needs, and the amount's unit.
    fn needs(&self) -> Vec<(&'static str, &'static str, u64, &'static str)> {
        let (expires, claims) = (
            u64::from(self.owner.is_null()),
            self.target * u64::from(self.has_claims),
        );
        let leases = expires + u64::from(!self.has_lease_file);
        vec![
            ("pods", "pods", self.target, ""),
            ("requests.cpu", "pods", self.target * 10, "m"),
            ("limits.memory", "pods", self.target * 16, "Mi"),
            (
                "persistentvolumeclaims",
                "persistentvolumeclaims",
                claims,
                "",
            ),
            ("requests.storage", "persistentvolumeclaims", claims, "Gi"),
            ("secrets", "secrets", self.has_tokens.into(), ""),
            ("count/jobs.batch", "jobs.batch", expires, ""),
            (
                "count/leases.coordination.k8s.io",
                "leases.coordination.k8s.io",
                leases,
                "",
            ),
        ]
    }

    /// Creates a namespace with all that the fleet refers to, and returns the fleet and its file.
    async fn install(&self, env: &TestEnv, name: &str) -> (Fleet, PathBuf) {
        let fleet = env.fleet(name).await;
        let maps = format!("/api/v1/namespaces/{name}/configmaps");
        let owner = json!({"metadata": {"name": "owner"}});
        env.admin.post(&maps, &owner).await.expect("created");
        let mut group =
            json!({"target": self.target, "template": compliant::template("main", "worker:1")});
        for index in (0..self.target).filter(|_| self.has_claims) {
            group["claims"] = json!({"size": "1Gi", "storage_class": name});
            let volume = json!({"metadata": {"name": format!("{name}-{index}")}, "spec": {
                "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
                "storageClassName": name, "hostPath": {"path": "/tmp/none"}}});
            let created = env.admin.post("/api/v1/persistentvolumes", &volume).await;
            created.expect("created");
        }
        let events = if self.has_events { "on" } else { "off" };
        let mut config = json!({"engine": "none", "healthy_after": "1s", "events": events});
        if !self.owner.is_null() {
            config["owner"] = self.owner.clone();
        }
        if self.has_lease_file {
            config["lease_file"] = json!(fleet.path("lease.json"));
        }
        let file = json!({"fleet": name, "cluster": "kube", "shutdown": "delete", "config": config,
            "groups": {"workers": group}});
        let file = fleet.write("fleet.yaml", &file.to_string());
        (fleet, file)
    }

    async fn validate(&self, fleet: &Fleet, file: &Path, kubeconfig: &Path) -> Output {
        let validate = kit::validate(fleet, file, kubeconfig);
        let flag = self.has_tokens.then_some("--with-tokens");
        validate.args(flag).run(TIMEOUT).await
    }

    fn run(&self, fleet: &Fleet, file: &Path, kubeconfig: &Path) -> Command {
        let run = fleet
            .run_with_kubeconfig(file, kubeconfig)
            .args(["--format", "json"]);
        if !self.has_tokens {
            return run;
        }
        let token = fleet.write("token", "a-token-that-is-long-enough-for-a-test");
        let flags = [
            "--listen",
            "127.0.0.1:0",
            "--advertise",
            "http://driver.invalid",
            "--token-file",
        ];
        run.args(flags).arg(token)
    }
}

/// Removes random verbs, and returns each with its qualified resource.
fn remove_verbs(rng: &mut Rng, rules: &mut Vec<Value>) -> Vec<(String, String)> {
    let (mut removed, odds) = (Vec::new(), rng.choice([3, 8, 20]).expect("odds"));
    for rule in rules.iter_mut() {
        let text = |value: &Value| value.as_str().expect("text").to_owned();
        let resource = format!(
            "{}.{}",
            text(&rule["resources"][0]),
            text(&rule["apiGroups"][0])
        );
        rule["verbs"].as_array_mut().expect("verbs").retain(|verb| {
            let is_removed = rng.u8(..odds) == 0;
            removed.extend(
                is_removed.then(|| (text(verb), resource.trim_end_matches('.').to_owned())),
            );
            !is_removed
        });
    }
    rules.retain(|rule| rule["verbs"] != json!([]));
    removed
}

/// Returns the permissions that a list of obstacles names.
fn named_permissions(text: &str) -> Vec<(String, String)> {
    let lines = text.lines().filter_map(|line| {
        let (verbs, rest) = line
            .split_once("missing permission: ")?
            .1
            .split_once(" on ")?;
        Some((verbs, rest.split_once(',')?.0))
    });
    lines
        .flat_map(|(verbs, resource)| {
            verbs
                .split(", ")
                .map(|verb| (verb.to_owned(), resource.to_owned()))
        })
        .collect()
}

/// Returns whether the fleet could start.
async fn trial(env: &TestEnv, seed: u64) -> bool {
    let mut rng = Rng::with_seed(seed);
    let setup = Setup::draw(&mut rng);
    let (fleet, file) = setup.install(env, &format!("seed-{seed}")).await;
    let as_admin = setup.validate(&fleet, &file, &env.plane.kubeconfig()).await;
    assert_eq!(
        as_admin.code(),
        Some(0),
        "seed {seed}: {}",
        as_admin.errors()
    );
    let mut rules = kit::printed_rules(&as_admin);
    let mut removed = remove_verbs(&mut rng, &mut rules);
    let lacks =
        |verb: &str, resource: &str| removed.contains(&(verb.to_owned(), resource.to_owned()));
    // Only a dry run reveals a quota that cannot be read, and it tries one object.
    let reads_quotas = !lacks("list", "resourcequotas");
    let (mut hard, mut short) = (Map::new(), Vec::new());
    for (key, resource, needed, unit) in setup.needs() {
        let is_short =
            needed > 0 && rng.u8(..14) == 0 && (reads_quotas || !lacks("create", resource));
        let amount = match is_short {
            true if reads_quotas => rng.u64(..needed),
            true => 0,
            false => needed,
        };
        hard.insert(key.to_owned(), format!("{amount}{unit}").into());
        short.extend(is_short.then_some(key));
    }
    let kubeconfig = kit::grant(env, &fleet, rules).await;
    kit::limit(env, &fleet, "drawn", hard.into()).await;

    let validated = setup.validate(&fleet, &file, &kubeconfig).await;
    let text = validated.errors();
    let context = format!("seed {seed}, without {removed:?}, short of {short:?}:\n{text}");
    let mut named = named_permissions(&text);
    named.sort_unstable();
    removed.sort_unstable();
    assert_eq!(named, removed, "{context}");
    for key in &short {
        let is_named =
            text.contains(&format!(" {key} is limited")) || text.contains(&format!("{key}=0"));
        assert!(is_named, "{key}: {context}");
    }
    assert_eq!(
        kit::printed_rules(&validated),
        kit::printed_rules(&as_admin),
        "{context}"
    );

    let reaches_target = reaches_target(
        setup.run(&fleet, &file, &kubeconfig),
        validated.code() == Some(0),
    )
    .await;
    assert_eq!(
        validated.code(),
        Some((!reaches_target).into()),
        "{context}"
    );
    role_suffices(env, &setup, seed, kit::printed_rules(&validated)).await;
    reaches_target
}

/// Runs the fleet until it is at its target, has exited, or has stayed stuck after a refusal. A fleet
/// that is expected to start gets more time, because it may report harmless refusals.
async fn reaches_target(run: Command, is_patient: bool) -> bool {
    let mut run = run.start();
    let mut refused_at = None;
    wait_until("the run succeeds or is refused", TIMEOUT, async || {
        let is_refusal = |line: &Line| line.is("trouble") || line.text.contains("quota");
        if !is_patient && run.wrote(is_refusal) {
            refused_at.get_or_insert_with(std::time::Instant::now);
        }
        run.wrote(Line::at_target)
            || run.has_exited()
            || refused_at.is_some_and(|at| at.elapsed() > SETTLE)
    })
    .await;
    let mut reaches_target = run.wrote(Line::at_target);
    // Fake nodes are so fast that a fleet can be at its target before its first renewal is refused.
    if reaches_target && !is_patient {
        tokio::time::sleep(LEASE_DURATION).await;
        let status = run.last(|line| line.is("status"));
        reaches_target = status.expect("a status").at_target();
    }
    if !run.has_exited() {
        run.kill().await;
    }
    reaches_target
}

/// With the printed Role, a fleet starts, replaces a pod and leaves nothing behind,
/// and RBAC refuses none of its requests.
async fn role_suffices(env: &TestEnv, setup: &Setup, seed: u64, rules: Vec<Value>) {
    let (fleet, file) = setup.install(env, &format!("role-{seed}")).await;
    let kubeconfig = kit::grant(env, &fleet, rules).await;
    let mut run = setup.run(&fleet, &file, &kubeconfig).start();
    run.wait_for_line("at target", TIMEOUT, Line::at_target)
        .await;
    let first = fleet.pods().await.remove(0);
    let path = format!("{}/{first}", fleet.pods_path());
    env.admin.delete(&path, &json!({})).await.expect("deleted");
    wait_until("the pod is replaced", TIMEOUT, async || {
        let pods = fleet.pods().await;
        pods.len() as u64 == setup.target && !pods.contains(&first)
    })
    .await;
    run.signal(Signal::TERM);
    let output = run.wait_with_output(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "seed {seed}: {}", output.text());
    wait_until("nothing is left", TIMEOUT, async || {
        fleet.leftovers().await.is_empty() && env.admin.timers(&fleet.name).await.is_empty()
    })
    .await;
    for request in env.plane.audit() {
        let is_refused =
            request.user() == USER && request.namespace() == fleet.name && request.code() == 403;
        assert!(
            !is_refused,
            "seed {seed}: {} {}",
            request.verb, request.request_uri
        );
    }
}
