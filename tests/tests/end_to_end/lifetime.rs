//! Nothing outlives a driver outside the cluster, unless the user asks for that (LIVE-3).

use crate::TIMEOUT;
use evenkeel::{PodTemplate, Shutdown};
use evenkeel_tests::{
    compliant,
    end_to_end::{Child, Command, Fleet, Line, TestEnv, permissions, wait_until},
};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

fn template() -> PodTemplate {
    PodTemplate::from_value(compliant::template("executor", "worker:1")).expect("a template")
}

/// Writes a fleet file for two executors. `top` and `config` add keys.
fn file(fleet: &Fleet, top: &str, config: &str) -> PathBuf {
    let text = format!(
        "{{fleet: {}, cluster: kube, {top} config: {{engine: none, healthy_after: 1s, {config}}},
          groups: {{workers: {{target: 2, template: {}}}}}}}",
        fleet.name,
        template().value()
    );
    fleet.write("fleet.yaml", &text)
}

async fn at_target(run: Command) -> Child {
    let mut child = run.args(["--format", "json"]).start();
    child
        .wait_for_line("at target", TIMEOUT, Line::at_target)
        .await;
    child
}

async fn pods(env: &TestEnv, fleet: &Fleet) -> Vec<Value> {
    env.admin.items(&fleet.pods_path()).await
}

/// Returns the UIDs of the pods that are not being deleted.
async fn uids(env: &TestEnv, fleet: &Fleet) -> Vec<Value> {
    let pods = pods(env, fleet).await.into_iter();
    let live = pods.filter(|pod| pod["metadata"]["deletionTimestamp"].is_null());
    live.map(|pod| pod["metadata"]["uid"].clone()).collect()
}

async fn wait_until_nothing_remains(env: &TestEnv, fleet: &Fleet) {
    wait_until("nothing remains", TIMEOUT, async || {
        fleet.leftovers().await.is_empty() && env.admin.timers(&fleet.name).await.is_empty()
    })
    .await;
}

/// Lets the timer fail, as it does during an outage or without a driver. Returns its UID.
async fn fail_timer(env: &TestEnv, fleet: &Fleet) -> Value {
    let timers = env.admin.timers(&fleet.name).await;
    assert_eq!(timers.len(), 1, "{timers:?}");
    let uid = timers[0]["metadata"]["uid"].clone();
    wait_until("the timer has failed", TIMEOUT, async || {
        let spec = json!({"activeDeadlineSeconds": 1});
        let timers = env.admin.timers(&fleet.name).await;
        let Some(timer) = timers.iter().find(|timer| timer["metadata"]["uid"] == uid) else {
            return true;
        };
        env.admin.patch_timer(timer, spec).await;
        timer["status"]["conditions"].is_array()
    })
    .await;
    uid
}

async fn wait_for_new_timer(env: &TestEnv, fleet: &Fleet, old: &Value) {
    let name = &fleet.name;
    let anchor =
        format!("/apis/coordination.k8s.io/v1/namespaces/{name}/leases/evenkeel-{name}.owner");
    wait_until("the timer is replaced", TIMEOUT, async || {
        let timers = env.admin.timers(&fleet.name).await;
        let anchor = env.admin.get(&anchor).await.expect("the anchor exists");
        let owner = &anchor["metadata"]["ownerReferences"][0]["uid"];
        timers.len() == 1 && timers[0]["metadata"]["uid"] == *owner && owner != old
    })
    .await;
}

/// A running driver extends its timer, and replaces a failed one even if the quota has room for only
/// one. The next driver does so too. Without a driver, the pods, claims and Leases go.
pub async fn expiry_after_kill(env: &mut TestEnv) {
    let fleet = env.fleet("expiry").await;
    set_job_quota(env, &fleet, 1).await;
    let file = file(&fleet, "", "");
    let mut first = at_target(fleet.run(&file)).await;
    let original = uids(env, &fleet).await;
    let claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": {"name": "data", "ownerReferences": pods(env, &fleet).await[0]["metadata"]["ownerReferences"]},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let claims = format!("/api/v1/namespaces/{}/persistentvolumeclaims", fleet.name);
    env.admin.post(&claims, &claim).await.expect("created");
    wait_until("the deadline is extended", TIMEOUT, async || {
        let timers = env.admin.timers(&fleet.name).await;
        timers[0]["spec"]["activeDeadlineSeconds"].as_u64() > Some(120)
    })
    .await;
    let old = fail_timer(env, &fleet).await;
    wait_for_new_timer(env, &fleet, &old).await;

    first.kill().await;
    let old = fail_timer(env, &fleet).await;
    let mut second = at_target(fleet.run(&file)).await;
    wait_for_new_timer(env, &fleet, &old).await;
    assert_eq!(uids(env, &fleet).await, original);

    second.kill().await;
    env.admin.expire_timers(&fleet.name).await;
    wait_until_nothing_remains(env, &fleet).await;
}

/// A shutdown with `Leave` ends the expiry, and so does a next driver that wants none. A drop removes
/// everything.
pub async fn outliving_on_request(env: &mut TestEnv) {
    let fleet = env.fleet("outliving").await;
    let start = async || {
        let builder = evenkeel::Fleet::builder(fleet.name.as_str());
        let cluster = Arc::new(fleet.cluster(env.kubeconfig()).await);
        let running = builder.group("workers", 2, template()).start(cluster);
        wait_until("there are pods and a timer", TIMEOUT, async || {
            uids(env, &fleet).await.len() == 2 && env.admin.timers(&fleet.name).await.len() == 1
        })
        .await;
        running.expect("the fleet starts")
    };
    let mut running = start().await;
    let original = uids(env, &fleet).await;
    running.handle.shutdown(Shutdown::Leave).expect("running");
    running.finished().await.expect("a clean end");
    assert_kept(env, &fleet, &original).await;
    let (handle, events, ended) = start().await.split();
    assert_eq!(uids(env, &fleet).await, original);
    tokio::spawn(async move { drop((handle, events)) });
    ended.await.expect("a clean end");
    wait_until_nothing_remains(env, &fleet).await;

    for (top, config) in [("shutdown: leave,", ""), ("", "owner: none")] {
        at_target(fleet.run(&file(&fleet, "", "")))
            .await
            .kill()
            .await;
        let original = uids(env, &fleet).await;
        at_target(fleet.run(&file(&fleet, top, config)))
            .await
            .kill()
            .await;
        assert_kept(env, &fleet, &original).await;
    }
}

/// Asserts that no timer remains, and that the garbage collector has spared the pods and the Lease.
async fn assert_kept(env: &TestEnv, fleet: &Fleet, original: &[Value]) {
    assert_eq!(env.admin.timers(&fleet.name).await, [] as [Value; 0]);
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    assert_eq!(uids(env, fleet).await, original);
    assert!(fleet.lease().await.is_some());
}

async fn set_job_quota(env: &TestEnv, fleet: &Fleet, jobs: u32) {
    let quotas = format!("/api/v1/namespaces/{}/resourcequotas", fleet.name);
    let quota = json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "jobs"},
        "spec": {"hard": {"count/jobs.batch": jobs.to_string()}}});
    env.admin.post(&quotas, &quota).await.expect("created");
    wait_until("the quota applies", TIMEOUT, async || {
        let quota = env.admin.get(&format!("{quotas}/jobs")).await;
        quota.expect("a quota")["status"]["used"].is_object()
    })
    .await;
}

/// The command and the library fail with the cause and the remedies, and create nothing.
pub async fn no_owner_is_possible(env: &mut TestEnv) {
    async fn assert_refused(env: &TestEnv, fleet: &Fleet, kubeconfig: &Path, cause: &str) {
        let file = file(fleet, "", "");
        let run = || fleet.run_with_kubeconfig(&file, kubeconfig);
        let output = run().run(TIMEOUT).await;
        assert_eq!(output.code(), Some(2), "{}", output.errors());
        let preview = run().arg("--dry-run").run(TIMEOUT).await;
        let builder = evenkeel::Fleet::builder(fleet.name.as_str()).group("workers", 2, template());
        let running = builder.start(Arc::new(fleet.cluster(kubeconfig).await));
        let running = running.expect("the config is valid");
        let error = running
            .handle
            .wait_until_ready()
            .await
            .expect_err("no owner");
        for text in [output.errors(), preview.errors(), error.to_string()] {
            for part in [cause, "jobs.batch", "`owner: none`"] {
                assert!(text.contains(part), "{part}: {text}");
            }
        }
        wait_until_nothing_remains(env, fleet).await;
    }
    let mut rules = permissions();
    let list = rules.as_array_mut().expect("rules");
    list.retain(|rule| rule["resources"][0] != "jobs");
    let kubeconfig = env.user("nobody-much", rules).await;
    let fleet = env.fleet("no-jobs").await;
    assert_refused(env, &fleet, &kubeconfig, "cannot create resource").await;
    let fleet = env.fleet("no-room").await;
    set_job_quota(env, &fleet, 0).await;
    assert_refused(env, &fleet, env.kubeconfig(), "exceeded quota").await;
}

/// Pods without an owner are adopted, and then expire unless the file lets them outlive the driver.
/// `EVENKEEL_RELEASED_BIN` selects a release that creates them.
pub async fn upgrade_of_ownerless_pods(env: &mut TestEnv) {
    for (name, top) in [("upgrade", ""), ("upgrade-leave", "shutdown: leave,")] {
        let fleet = env.fleet(name).await;
        let earlier = match std::env::var_os("EVENKEEL_RELEASED_BIN") {
            Some(released) => Command::with_program(released)
                .arg("run")
                .arg(file(&fleet, top, ""))
                .args(["--namespace", &fleet.name, "--kubeconfig"])
                .arg(env.kubeconfig()),
            None => fleet.run(&file(&fleet, top, "owner: none")),
        };
        at_target(earlier).await.kill().await;
        let original = uids(env, &fleet).await;
        let mut upgraded = at_target(fleet.run(&file(&fleet, top, ""))).await;
        if top.is_empty() {
            wait_until("the pods have an owner", TIMEOUT, async || {
                let is_owned =
                    |pod: &Value| pod["metadata"]["ownerReferences"][0]["controller"] == true;
                pods(env, &fleet).await.iter().all(is_owned)
            })
            .await;
            assert_eq!(uids(env, &fleet).await, original);
            upgraded.kill().await;
            env.admin.expire_timers(&fleet.name).await;
            wait_until_nothing_remains(env, &fleet).await;
        } else {
            upgraded.signal(Signal::TERM);
            upgraded.wait().await;
            assert_kept(env, &fleet, &original).await;
        }
    }
}
