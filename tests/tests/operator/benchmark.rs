//! Measures one operator with many Fleets of 10 pods: its memory, its request rate at rest, and how
//! long one Fleet takes to grow while another's pods are rejected and a third floods it with reports.

use crate::kit::{Cluster, OPERATOR_USER, condition, fleet, fleets, items};
use evenkeel_tests::usage::Usage;
use futures::future::join_all;
use serde_json::{Value, json};
use std::{
    env,
    time::{Duration, Instant},
};
use tokio::time::sleep;

const PODS_PER_FLEET: u64 = 10;

fn setting(name: &str, default: u32) -> u32 {
    env::var(name).map_or(default, |value| value.parse().expect("a number"))
}

async fn list(cluster: &Cluster) -> Vec<Value> {
    let list = cluster.admin.get(&fleets("many")).await.expect("a list");
    items(&list["items"]).to_vec()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "a benchmark"]
async fn many_fleets() {
    // Each Fleet relists every 5 to 10 minutes, so a shorter rest understates the request rate.
    let (count, rest) = (setting("FLEETS", 1000), setting("REST_SECONDS", 600));
    let nodes = count as usize / 50 + 1;
    let mut cluster = Cluster::start(nodes, &["many", "shop", "bad", "other"]).await;
    cluster.start_operator();
    let create = async |namespace: &str, fleet: Value| {
        let created = cluster.admin.post(&fleets(namespace), &fleet).await;
        created.expect("a Fleet");
    };
    let began = Instant::now();
    for number in 0..count {
        create("many", fleet(&format!("fleet-{number}"), PODS_PER_FLEET)).await;
    }
    while list(&cluster)
        .await
        .iter()
        .any(|fleet| condition(fleet, "Ready").is_none())
    {
        assert!(
            began.elapsed().as_secs() < 3600,
            "{}",
            cluster.operator().tail()
        );
        sleep(Duration::from_secs(5)).await;
    }
    println!("{count} Fleets were ready after {:.0?}", began.elapsed());

    sleep(Duration::from_secs(20)).await;
    let usage = || Usage::of(cluster.operator().pid()).expect("the operator runs");
    let requests = || {
        let audit = cluster.plane.audit();
        audit.iter().filter(|it| it.user() == OPERATOR_USER).count()
    };
    let (before, requests_before, cpu_before) = (list(&cluster).await, requests(), usage().cpu);
    sleep(Duration::from_secs(rest.into())).await;
    // The audit log covers only pods and Leases.
    let after = list(&cluster).await;
    let status_writes = after.iter().zip(&before).filter(|(a, b)| a != b).count();
    let sent = u32::try_from(requests() - requests_before + status_writes).expect("fits");
    let (rate, usage) = (f64::from(sent) / f64::from(rest), usage());
    let (cpu, mib) = ((usage.cpu - cpu_before) / f64::from(rest), usage.peak >> 20);
    println!("at rest: {rate:.2} requests/s, {cpu:.3} cores; peak memory {mib} MiB");

    create("shop", fleet("tasks", 1)).await;
    let flooder = cluster
        .work_until("it runs", &[], |workers, _| workers.len() == 1)
        .await;
    let grow = async |name: &str, total: usize| {
        let began = Instant::now();
        create("other", fleet(name, PODS_PER_FLEET)).await;
        let has_grown = async || cluster.workers("other").await.len() == total;
        cluster.until("its pods run", has_grown).await;
        began.elapsed()
    };
    println!("a new Fleet runs after {:.1?}", grow("calm", 10).await);
    let mut bad = fleet("bad", 1000);
    bad["spec"]["template"]["spec"]["dnsPolicy"] = json!("Invalid");
    create("bad", bad).await;
    let flood = join_all((0..32).map(|_| async {
        loop {
            cluster.report(&flooder[0], "busy").await;
        }
    }));
    tokio::select! {
        time = grow("disturbed", 20) => println!("beside a bad template and a flood: {time:.1?}"),
        _ = flood => {}
    }
    assert!(rate < 10.0 && mib < 300);
}
