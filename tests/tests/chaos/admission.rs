//! An admission webhook fails for one group's pods: only that group is blocked.

use evenkeel_tests::{
    control_plane::Webhook,
    end_to_end::{Child, Line, TestEnv, created, duplicates, lost, wait_until},
};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::{collections::BTreeSet, time::Duration};
use tokio::{net::TcpListener, time::sleep};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Targets of the group that the webhook applies to, and of the other group.
const WEBHOOK_TARGET: usize = 20;
const PLAIN_TARGET: usize = 60;

/// A webhook accepts connections but never responds.
pub async fn webhook_of_one_group(env: &mut TestEnv) {
    let silent = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let port = silent.local_addr().expect("an address").port();
    let fleet = env.fleet("webhook").await;
    let webhook = Webhook {
        name: "devices.example.org",
        namespace: &fleet.name,
        port,
        resource: "pods",
        operations: &["CREATE"],
        labels: &[("evenkeel.dev/group", "asked")],
    };
    let path = env.admin.add_webhook(webhook).await;
    wait_until("the webhook is in effect", TIMEOUT, async || {
        let probe = json!({"metadata": {"name": "probe", "labels": {"evenkeel.dev/group": "asked"}},
            "spec": {"containers": [{"name": "main", "image": "i"}]}});
        let result = env.admin.post(&fleet.pods_path(), &probe).await;
        let probe = format!("{}/probe", fleet.pods_path());
        let now = json!({"gracePeriodSeconds": 0});
        let _ = env.admin.delete(&probe, &now).await;
        result.is_err()
    })
    .await;

    let group = |target: usize| json!({"target": target, "image": "registry.example/worker:1"});
    let file = json!({
        "fleet": fleet.name, "cluster": "kube", "shutdown": "delete",
        "config": {"engine": "none", "owner": "none", "healthy_after": "1s", "max_failures": 0,
            "quota_retry": "3s", "quota_retry_max": "6s"},
        "groups": {"asked": group(WEBHOOK_TARGET), "plain": group(PLAIN_TARGET)},
    });
    let file = fleet.write("fleet.yaml", &file.to_string());
    let mut child = fleet.run(&file).args(["--format", "json"]).start();
    let plain_at_target =
        |line: &Line| serving(line, "plain") == PLAIN_TARGET && serving(line, "asked") == 0;
    let what = "the other group is at its target";
    child
        .wait_for_line(what, Duration::from_secs(20), plain_at_target)
        .await;

    // While the blocked group keeps retrying, the other group is still maintained.
    for _ in 0..3 {
        let pods = fleet.pods().await;
        let path = format!("{}/{}", fleet.pods_path(), pods[0]);
        env.admin.delete(&path, &json!({})).await.expect("deleted");
        let quick = Duration::from_secs(6);
        wait_until("the deleted pod is replaced", quick, async || {
            !fleet.pods().await.contains(&pods[0]) && fleet.observer.live() == PLAIN_TARGET
        })
        .await;
        sleep(Duration::from_secs(2)).await;
    }
    let last = child.last(|line| line.is("status")).expect("a status");
    let unmet = &last.json["groups"]["asked"]["unmet"];
    assert!(
        unmet["not_permitted"].is_object(),
        "{unmet}\n{}",
        child.tail()
    );
    let unmet = &last.json["groups"]["plain"]["unmet"];
    for reason in ["halted", "throttled", "not_permitted", "unreachable"] {
        assert_eq!(unmet[reason], Value::Null, "{reason}");
    }

    let deleted = env.admin.delete(&path, &json!({})).await;
    deleted.expect("deleted");
    let all = |line: &Line| line.at_target() && serving(line, "asked") == WEBHOOK_TARGET;
    child
        .wait_for_line("both are at their targets", TIMEOUT, all)
        .await;
    assert_eq!(lost(&child.out()).len(), 3, "{}", child.tail());
    let audit = env.plane.audit();
    assert_eq!(
        duplicates(&created(&audit, &fleet.name)),
        Vec::<&str>::new()
    );
    assert_clean_shutdown(child).await;
    assert_eq!(fleet.leftovers().await, Vec::<String>::new());
}

fn serving(line: &Line, group: &str) -> usize {
    let serving = line.json["groups"][group]["ready"].as_u64();
    serving.map_or(usize::MAX, |serving| {
        usize::try_from(serving).unwrap_or(usize::MAX)
    })
}

async fn assert_clean_shutdown(child: Child) {
    child.signal(Signal::TERM);
    let ended = child.wait_with_output(TIMEOUT).await;
    assert_eq!(ended.code(), Some(0), "{}", ended.errors());
    let halted = ended.out.iter().filter(|line| line.notice("halted"));
    let halted: BTreeSet<_> = halted.map(|line| line.text.clone()).collect();
    assert_eq!(halted, BTreeSet::new());
}
