//! FAIL-3: how the fleet reacts when the server rejects its requests.

use crate::{TIMEOUT, config, fleet_builder, pod, pod_name, template};
use evenkeel::core::{
    ExecutorId,
    input::{Failure, Shutdown},
    output::{Cause, Notice},
    plan::{Finding, Reason, Unmet},
};
use evenkeel_tests::{
    end_to_end::{TestEnv, creates, permissions, wait_until},
    engine::Engine,
};
use serde_json::json;
use std::time::Duration;

/// A full quota puts its group on hold without counting a failure or using up IDs. Once it is
/// raised, the same IDs are created.
pub async fn quota_full_and_freed(env: &mut TestEnv) {
    let fleet = env.fleet("quota").await;
    let path = "/api/v1/namespaces/quota/resourcequotas";
    let quota = json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "few"},
        "spec": {"hard": {"pods": "3"}}});
    env.admin.post(path, &quota).await.expect("created");
    wait_until("the quota is counted", TIMEOUT, async || {
        let quota = env.admin.get(&format!("{path}/few")).await;
        quota.is_ok_and(|quota| quota["status"]["used"]["pods"] == "0")
    })
    .await;

    let builder = fleet_builder(&fleet, config()).group("workers", 5, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine
        .wait_until("two executors wait for the quota", TIMEOUT, |engine| {
            engine.unmet("workers", Unmet::Quota) == 2
                && engine.status().groups["workers"].serving == 3
        })
        .await;
    let refused = || {
        let mut attempts = creates(&env.plane.audit(), "quota");
        attempts.retain(|item| item.code != 201);
        attempts
    };
    wait_until(
        "the creates have been retried for six seconds",
        TIMEOUT,
        async || {
            let attempts = refused();
            let lasted = attempts.first().zip(attempts.last());
            lasted.is_some_and(|(first, last)| {
                last.requested > first.requested + Duration::from_secs(6)
            })
        },
    )
    .await;
    // The holds last 1, 2, 2 and 2 s, with at most two attempts after each.
    let attempts = refused();
    let end = attempts[0].requested + Duration::from_secs(6);
    let early = attempts.iter().filter(|item| item.requested <= end).count();
    assert!(attempts.len() >= 3 && early <= 14, "{attempts:?}");
    fleet.observer.assert_live_and_peak(3).await;

    let more = json!({"spec": {"hard": {"pods": "10"}}});
    let raised = env.admin.merge(&format!("{path}/few"), &more).await;
    raised.expect("raised");
    engine.wait_for_target(TIMEOUT).await;
    let mut pods = fleet.pods().await;
    pods.sort();
    let ids: Vec<_> = (1..=5).map(|sequence| pod_name(&fleet, sequence)).collect();
    assert_eq!(pods, ids, "a rejected create must not use up an ID");
    assert_eq!(engine.lost(), []);
    assert_eq!(engine.status().groups["workers"].failures, 0);
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
    assert_eq!(fleet.leftovers().await, Vec::<String>::new());
}

/// A rejection that outlasts its retries is a failure with the server's message. Its group backs
/// off, and other groups are unaffected.
pub async fn limit_range(env: &mut TestEnv) {
    let fleet = env.fleet("limits").await;
    let path = "/api/v1/namespaces/limits/limitranges";
    let range = json!({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "small"},
        "spec": {"limits": [{"type": "Container", "max": {"cpu": "1"}}]}});
    env.admin.post(path, &range).await.expect("created");
    let mut large = pod();
    large["spec"]["containers"][0]["resources"] = json!({"requests": {"cpu": "2", "memory": "16Mi"}, "limits": {"cpu": "2", "memory": "16Mi"}});
    // The server's LimitRange cache lags slightly.
    wait_until("the LimitRange is enforced", TIMEOUT, async || {
        let mut probe = large.clone();
        probe["metadata"] = json!({"name": "probe"});
        let created = env.admin.post(&fleet.pods_path(), &probe).await;
        let probe = format!("{}/probe", fleet.pods_path());
        let _ = env
            .admin
            .delete(&probe, &json!({"gracePeriodSeconds": 0}))
            .await;
        created.is_err()
    })
    .await;

    let mut config = config();
    config.failing.rejection_retries = Some(1);
    let builder = fleet_builder(&fleet, config)
        .group("large", 2, template(large))
        .group("small", 2, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine
        .wait_until(
            "one group backs off and the other runs",
            TIMEOUT,
            |engine| {
                let status = engine.status();
                let backs_off = status.groups.get("large").and_then(|large| {
                    let unmet = large.unmet.get(&Unmet::BackingOff)?;
                    unmet.until
                });
                backs_off.is_some() && status.groups["small"].serving == 2
            },
        )
        .await;
    engine
        .wait_until("a probe was tried", TIMEOUT, |engine| {
            engine.status().groups["large"].failures >= 3 && engine.lost().len() >= 4
        })
        .await;
    let rejected = Cause::CreateRejected {
        reason: "forbidden".into(),
    };
    assert!(engine.lost().iter().all(|(_, cause)| *cause == rejected));
    let message = engine
        .notices()
        .into_iter()
        .find_map(|notice| match notice {
            Notice::Lost { evidence, .. } => evidence.message.clone(),
            _ => None,
        });
    let message = message.expect("evidence");
    assert!(
        message.contains("maximum cpu usage per Container is 1"),
        "{message}"
    );

    let removed = env.admin.delete(&format!("{path}/small"), &json!({})).await;
    removed.expect("removed");
    engine.wait_for_target(TIMEOUT).await;
    let backoff_ended = |notice: &Notice| matches!(notice, Notice::Backoff { until: None, .. });
    assert!(
        engine.notices().iter().any(backoff_ended),
        "the end of the backoff must be reported"
    );
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// A missing PriorityClass or RuntimeClass holds its group without a failure. The group continues
/// once the class exists.
pub async fn classes_arrive_late(env: &mut TestEnv) {
    let fleet = env.fleet("late-classes").await;
    let naming = |field: &str| {
        let mut pod = pod();
        pod["spec"][field] = json!("late");
        template(pod)
    };
    let builder = fleet_builder(&fleet, config())
        .group("priority", 2, naming("priorityClassName"))
        .group("runtime", 2, naming("runtimeClassName"));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine
        .wait_until("both groups are held", TIMEOUT, |engine| {
            let status = engine.handle.status().borrow().clone();
            status.has_reason("priority", Reason::PriorityClassMissing)
                && status.has_reason("runtime", Reason::RuntimeClassMissing)
        })
        .await;
    for (api, kind, field, value) in [
        ("scheduling.k8s.io/v1", "PriorityClass", "value", json!(10)),
        ("node.k8s.io/v1", "RuntimeClass", "handler", json!("runc")),
    ] {
        let class =
            json!({"apiVersion": api, "kind": kind, "metadata": {"name": "late"}, field: value});
        let path = format!("/apis/{api}/{}es", kind.to_lowercase());
        env.admin.post(&path, &class).await.expect("created");
    }
    engine.wait_for_target(TIMEOUT).await;
    assert_eq!(engine.lost(), []);
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// Without permission to create pods, a fleet waits, reports the reason, and counts no failure.
pub async fn create_forbidden(env: &mut TestEnv) {
    let fleet = env.fleet("no-create").await;
    let mut rules = permissions();
    rules[0]["verbs"] = json!(["list", "watch", "get", "delete", "patch"]);
    let kubeconfig = env.user("no-create", rules).await;
    let builder = fleet_builder(&fleet, config()).group("workers", 3, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(&kubeconfig).await);
    let refused = Finding::Refused {
        verb: "create".into(),
        why: Failure::Forbidden,
    };
    engine
        .wait_until("the missing permission is reported", TIMEOUT, |engine| {
            engine.unmet("workers", Unmet::NotPermitted) == 3
                && engine.status().findings.contains(&refused)
        })
        .await;
    env.user("no-create", permissions()).await;
    engine.wait_for_target(TIMEOUT).await;
    assert_eq!(engine.status().findings.len(), 0);
    assert_eq!(engine.lost(), []);
    let ids: Vec<_> = (1..=3).map(|sequence| pod_name(&fleet, sequence)).collect();
    let mut pods = fleet.pods().await;
    pods.sort();
    assert_eq!(pods, ids);
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// Without permission to delete pods, a killed executor is still replaced, and its pod is deleted
/// once the permission is granted.
pub async fn delete_forbidden(env: &mut TestEnv) {
    let fleet = env.fleet("no-delete").await;
    let mut rules = permissions();
    rules[0]["verbs"] = json!(["list", "watch", "create", "get", "patch"]);
    let kubeconfig = env.user("no-delete", rules).await;
    let builder = fleet_builder(&fleet, config()).group("workers", 2, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(&kubeconfig).await);
    engine.wait_for_target(TIMEOUT).await;
    engine
        .handle
        .kill([ExecutorId::new(1, 1)])
        .expect("the fleet is running");
    let refused = Finding::Refused {
        verb: "delete".into(),
        why: Failure::Forbidden,
    };
    engine
        .wait_until(
            "the delete is rejected and the executor is replaced",
            TIMEOUT,
            |engine| {
                let status = engine.status();
                status.findings.contains(&refused) && status.groups["workers"].serving == 2
            },
        )
        .await;
    assert_eq!(fleet.pods().await.len(), 3);
    assert_eq!(engine.lost(), [], "the executor still exists");
    env.user("no-delete", permissions()).await;
    // Notices and the status arrive on separate channels, so wait for both.
    engine
        .wait_until("the killed executor is lost", TIMEOUT, |engine| {
            !engine.lost().is_empty()
        })
        .await;
    engine.wait_for_target(TIMEOUT).await;
    assert_eq!(engine.lost(), [(ExecutorId::new(1, 1), Cause::Killed)]);
    assert_eq!(
        (engine.status().findings.len(), fleet.pods().await.len()),
        (0, 2)
    );
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// Malformed pods with the fleet's label raise findings, are left alone, and don't count toward the
/// target (SEE-1).
pub async fn malformed_pods(env: &mut TestEnv) {
    let fleet = env.fleet("nonsense").await;
    let labelled = |name: &str, executor: &str, group: &str| {
        let mut pod = pod();
        pod["metadata"] = json!({"name": name, "labels": {
            "evenkeel.dev/fleet": fleet.name, "evenkeel.dev/executor": executor, "evenkeel.dev/group": group}});
        pod
    };
    let mut huge_pod = labelled("nonsense-exec-1-7000000000", "1-7000000000", "workers");
    let container = huge_pod["spec"]["containers"][0].clone();
    let many = (0..1000).map(|nth| {
        let mut container = container.clone();
        container["name"] = json!(format!("c-{nth}"));
        container
    });
    huge_pod["spec"]["containers"] = many.collect();
    huge_pod["metadata"]["annotations"] = json!({"note": "x".repeat(200 << 10)});
    let malformed = [
        huge_pod,
        labelled("no-id", "", "workers"),
        labelled("words", "first", "workers"),
        labelled("another-name", "1-1", "workers"),
        labelled("nonsense-exec-0-0", "0-0", "workers"),
    ];
    for pod in &malformed {
        let created = env.admin.post(&fleet.pods_path(), pod).await;
        created.unwrap_or_else(|refused| panic!("{}: {refused:?}", pod["metadata"]["name"]));
    }
    let builder = fleet_builder(&fleet, config()).group("workers", 3, template(pod()));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine.wait_for_target(TIMEOUT).await;
    let findings = engine.status().findings.clone();
    for pod in &malformed {
        let name = pod["metadata"]["name"].as_str().expect("a name");
        assert!(
            findings.contains(&Finding::MalformedPod(name.into())),
            "{name}: {findings:?}"
        );
    }
    assert_eq!(engine.lost(), []);
    // Owners are repaired within 10 seconds of seeing a pod without one.
    tokio::time::sleep(std::time::Duration::from_secs(12)).await;
    let pods = env.admin.get(&fleet.pods_path()).await.expect("a list");
    let pods = pods["items"].as_array().expect("items").iter();
    let owned = pods.filter(|pod| !pod["metadata"]["ownerReferences"].is_null());
    assert_eq!(owned.count(), 3, "malformed pods must not get an owner");
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
    assert_eq!(
        fleet.pods().await.len(),
        malformed.len(),
        "malformed pods must not be deleted"
    );
}
