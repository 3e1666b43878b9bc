//! Checks that each permission in examples/kubernetes/driver-rights.yaml is needed: without it, a
//! fleet reports what is forbidden, and continues once it is granted.

use crate::{TIMEOUT, config, extras, fleet_builder, pod, template};
use evenkeel::{
    api::owner::Owner,
    core::{
        ExecutorId,
        config::Resize,
        input::{Failure, Shutdown},
        plan::Finding,
    },
    kube::OwnerError,
    port::{Inspect as _, LogError, LogParams},
};
use evenkeel_tests::{
    end_to_end::{Fleet, TestEnv, permissions},
    engine::Engine,
};
use serde_json::{Value, json};

const USER: &str = "nobody-much";

/// The operation that makes a fleet need a permission.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Trigger {
    Starting,
    /// A foreign object has the name of the fleet's first pod or claim.
    NameTaken,
    Killing,
    /// A finished pod is kept (END-2).
    KeepingFinished,
    Resizing,
    ShuttingDown,
}

/// How the fleet reports the missing permission.
enum Report {
    Finding(&'static str),
    Warning(&'static str),
}

const PERMISSIONS: &[(&str, &str, Trigger, Report)] = &[
    (
        "pods",
        "list",
        Trigger::Starting,
        Report::Warning("listing the pods"),
    ),
    (
        "pods",
        "watch",
        Trigger::Starting,
        Report::Warning("watching the pods"),
    ),
    (
        "pods",
        "create",
        Trigger::Starting,
        Report::Finding("create"),
    ),
    (
        "pods",
        "get",
        Trigger::NameTaken,
        Report::Warning("reading the conflicting object"),
    ),
    (
        "pods",
        "delete",
        Trigger::Killing,
        Report::Finding("delete"),
    ),
    (
        "pods",
        "patch",
        Trigger::KeepingFinished,
        Report::Finding("patch"),
    ),
    (
        "leases",
        "get",
        Trigger::Starting,
        Report::Warning("keeping the lease"),
    ),
    (
        "leases",
        "create",
        Trigger::Starting,
        Report::Warning("keeping the lease"),
    ),
    (
        "leases",
        "update",
        Trigger::Starting,
        Report::Warning("keeping the lease"),
    ),
    (
        "leases",
        "delete",
        Trigger::ShuttingDown,
        Report::Warning("keeping the lease"),
    ),
    (
        "persistentvolumeclaims",
        "list",
        Trigger::Starting,
        Report::Warning("listing the pods"),
    ),
    (
        "persistentvolumeclaims",
        "create",
        Trigger::Starting,
        Report::Finding("create claim"),
    ),
    (
        "persistentvolumeclaims",
        "get",
        Trigger::NameTaken,
        Report::Warning("reading the conflicting object"),
    ),
    (
        "persistentvolumeclaims",
        "delete",
        Trigger::ShuttingDown,
        Report::Finding("delete claim"),
    ),
    (
        "pods/resize",
        "patch",
        Trigger::Resizing,
        Report::Finding("patch"),
    ),
];

/// Permissions with their own test cases: [`log_forbidden`], [`owner_forbidden`],
/// `events_forbidden` in `events`, `owners_dropped` in `metadata`, and `lifetime` in the suite
/// `end_to_end`.
const TESTED_ELSEWHERE: [(&str, &str); 12] = [
    ("pods/log", "get"),
    ("jobs", "get"),
    ("jobs", "create"),
    ("jobs", "patch"),
    ("jobs", "delete"),
    ("deployments", "get"),
    ("events", "create"),
    ("events", "patch"),
    ("events", "list"),
    ("persistentvolumeclaims", "patch"),
    // `tokens` in the suite `end_to_end`
    ("secrets", "create"),
    // the suite `obstacles`
    ("resourcequotas", "list"),
];

/// Revokes each permission in turn, and checks that the fleet needs it.
pub async fn each_permission_needed(env: &mut TestEnv) {
    let all = permissions();
    let rules = all.as_array().expect("rules");
    let granted: Vec<(&str, &str)> = rules
        .iter()
        .flat_map(|rule| {
            let resource = rule["resources"][0].as_str().expect("a resource");
            let verbs = rule["verbs"].as_array().expect("verbs").iter();
            verbs.map(move |verb| (resource, verb.as_str().expect("a verb")))
        })
        .collect();
    let known: Vec<_> = PERMISSIONS
        .iter()
        .map(|(resource, verb, ..)| (*resource, *verb))
        .chain(TESTED_ELSEWHERE)
        .collect();
    assert_eq!(granted, known, "every permission needs a test case here");
    extras::create_volumes(&env.admin, "rights", PERMISSIONS.len() * 2).await;
    for (number, (resource, verb, trigger, report)) in PERMISSIONS.iter().enumerate() {
        let mut reduced = permissions();
        let rules = reduced.as_array_mut().expect("rules");
        for rule in rules.iter_mut() {
            if rule["resources"][0] == *resource {
                let verbs = rule["verbs"].as_array_mut().expect("verbs");
                verbs.retain(|item| item != verb);
            }
        }
        rules.retain(|rule| rule["verbs"] != json!([]));
        let fleet = env.fleet(&format!("right-{number}")).await;
        let missing = format!("{verb} {resource}");
        check_without_permission(env, &fleet, reduced, *trigger, report, &missing).await;
    }
}

/// A Deployment can own the executors only if the driver may read it.
pub async fn owner_forbidden(env: &mut TestEnv) {
    let fleet = env.fleet("owner-forbidden").await;
    let mut driver = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "driver"},
        "spec": {"replicas": 0, "selector": {"matchLabels": {"a": "driver"}}, "template": pod()}});
    driver["spec"]["template"]["metadata"] = json!({"labels": {"a": "driver"}});
    let path = format!("/apis/apps/v1/namespaces/{}/deployments", fleet.name);
    let driver = env.admin.post(&path, &driver).await.expect("created");
    let owner = Owner::Object {
        api_version: None,
        kind: "Deployment".to_owned(),
        name: "driver".to_owned(),
    };
    let cluster = fleet.cluster(env.kubeconfig()).await;
    let found = cluster.resolve_owner(&owner).await.expect("permitted");
    assert_eq!(driver["metadata"]["uid"], found.expect("an owner").uid);

    let mut reduced = permissions();
    let rules = reduced.as_array_mut().expect("rules");
    rules.retain(|rule| rule["resources"][0] != "deployments");
    let kubeconfig = env.user(USER, reduced).await;
    let refused = fleet.cluster(&kubeconfig).await.resolve_owner(&owner).await;
    assert!(
        matches!(refused, Err(OwnerError::Forbidden { .. })),
        "{refused:?}"
    );
}

/// Reading an executor's log requires the `pods/log` permission.
pub async fn log_forbidden(env: &mut TestEnv) {
    let fleet = env.fleet("log-forbidden").await;
    let mut logging_pod = pod();
    logging_pod["metadata"] = json!({"name": "writes"});
    let created = env.admin.post(&fleet.pods_path(), &logging_pod).await;
    created.expect("created");
    let log_error = async |rules: Value| {
        let kubeconfig = env.user(USER, rules).await;
        let cluster = fleet.cluster(&kubeconfig).await;
        let log = cluster.log("writes", LogParams::default()).await;
        log.err().expect("no kubelet serves this log")
    };
    let mut reduced = permissions();
    let rules = reduced.as_array_mut().expect("rules");
    rules.retain(|rule| rule["resources"][0] != "pods/log");
    let forbidden = |error: &LogError| error.to_string().contains("pods/log");
    let error = log_error(reduced).await;
    assert!(forbidden(&error), "{error}");
    let error = log_error(permissions()).await;
    assert!(!forbidden(&error), "{error}");
}

async fn check_without_permission(
    env: &TestEnv,
    fleet: &Fleet,
    rules: Value,
    trigger: Trigger,
    report: &Report,
    missing: &str,
) {
    let kubeconfig = env.user(USER, rules).await;
    if trigger == Trigger::NameTaken {
        let name = &fleet.name;
        let mut foreign_pod = pod();
        foreign_pod["metadata"] = json!({"name": format!("{name}-exec-1-1")});
        let created = env.admin.post(&fleet.pods_path(), &foreign_pod).await;
        created.expect("created");
        let claim = json!({"metadata": {"name": format!("{name}-claim-1-1")}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
        let claims = format!("/api/v1/namespaces/{name}/persistentvolumeclaims");
        env.admin.post(&claims, &claim).await.expect("created");
    }
    let mut config = config();
    config.ending.keep_finished = true;
    let mut group = extras::with_claims("rights");
    group.resize = Some(Resize {
        threshold: 90,
        percent: 10,
        max: None,
    });
    let builder = fleet_builder(fleet, config)
        .group("workers", 1, template(pod()))
        .group_config("workers", group);
    let engine = Engine::start(builder, fleet.cluster(&kubeconfig).await);
    let first = ExecutorId::new(1, 1);
    if !matches!(trigger, Trigger::Starting | Trigger::NameTaken) {
        engine.wait_for_target(TIMEOUT).await;
    }
    match trigger {
        Trigger::Starting | Trigger::NameTaken => {}
        Trigger::Killing => engine.handle.kill([first]).expect("the fleet is running"),
        Trigger::KeepingFinished => {
            let name = first.pod_name(&fleet.name);
            let done = env.admin.finish(&fleet.name, &name, 0, "Completed").await;
            done.expect("done");
        }
        Trigger::Resizing => {
            let used = 64 << 20;
            let reported = engine.handle.metric(first, "memory", used);
            reported.expect("the fleet is running");
        }
        Trigger::ShuttingDown => engine
            .handle
            .shutdown(Shutdown::Delete)
            .expect("the fleet is running"),
    }
    engine
        .wait_until(
            &format!("the fleet reports that it may not {missing}"),
            TIMEOUT,
            |engine| match report {
                Report::Finding(verb) => engine.status().findings.contains(&Finding::Refused {
                    verb: (*verb).into(),
                    why: Failure::Forbidden,
                }),
                Report::Warning(what) => engine
                    .warnings()
                    .iter()
                    .any(|warning| warning.starts_with(what) && warning.contains("forbidden")),
            },
        )
        .await;
    env.user(USER, permissions()).await;
    if trigger == Trigger::ShuttingDown {
        engine.wait_for_shutdown(TIMEOUT).await;
    } else {
        engine.wait_for_target(TIMEOUT).await;
        engine.shutdown(Shutdown::Delete, TIMEOUT).await;
    }
}
