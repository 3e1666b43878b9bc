//! Groups share a quota: a first executor and a replacement come before another group's growth.

use crate::on_fake::{serve, start};
use evenkeel::{
    Config, FakeCluster,
    api::labels,
    fake::{Disruption, FaultProfile, Quota, World, WorldConfig},
};

/// The seed changes only the latencies, which decide a race between two creates.
fn cluster_with_quota(seed: u64, pods: u64) -> FakeCluster {
    let profile = FaultProfile {
        seed,
        ..FaultProfile::default()
    };
    let world = World::new(WorldConfig::default().with_fault_profile(profile));
    let cluster = FakeCluster::new(world, "demo");
    set_quota(&cluster, pods);
    cluster
}

fn set_quota(cluster: &FakeCluster, pods: u64) {
    let quota = Quota {
        name: "team".into(),
        pods: Some(pods),
        ..Quota::default()
    };
    cluster.world(|world| world.set_quota(Some(quota)));
}

fn pods_of(cluster: &FakeCluster, group: &str) -> Vec<String> {
    cluster.world(|world| {
        let pods = world.pods().map(|pod| &pod.metadata);
        let pods = pods.filter(|it| it.labels[labels::GROUP] == group);
        let pods = pods.filter(|it| it.deletion_timestamp.is_none());
        pods.map(|it| it.name.clone()).collect()
    })
}

fn counts(cluster: &FakeCluster) -> [usize; 2] {
    ["large", "small"].map(|group| pods_of(cluster, group).len())
}

#[tokio::test(start_paused = true)]
async fn each_group_gets_its_first_executor() {
    for seed in 0..5 {
        let cluster = cluster_with_quota(seed, 2);
        let mut fleet = start(&cluster, Config::default(), &[("large", 20), ("small", 1)]);
        serve(&mut fleet, 30).await;
        assert_eq!(counts(&cluster), [1, 1], "seed {seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn lost_executors_are_replaced_before_another_group_grows() {
    for seed in 0..6 {
        let cluster = cluster_with_quota(seed, 6);
        let mut fleet = start(&cluster, Config::default(), &[("large", 3), ("small", 3)]);
        serve(&mut fleet, 30).await;
        fleet.handle.scale("large", 20).expect("scaled");
        serve(&mut fleet, 60).await;
        for pod in pods_of(&cluster, "small")
            .iter()
            .take(1 + seed as usize % 3)
        {
            let evicted = cluster.world(|world| world.disrupt(pod, Disruption::Eviction));
            evicted.expect("the pod exists");
            serve(&mut fleet, seed / 3).await;
        }
        serve(&mut fleet, 300).await;
        assert_eq!(counts(&cluster), [3, 3], "seed {seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn quota_that_another_client_frees_goes_to_the_group_without_a_pod() {
    for seed in 0..6 {
        let cluster = cluster_with_quota(seed, 3);
        let mut fleet = start(&cluster, Config::default(), &[("large", 20), ("small", 0)]);
        serve(&mut fleet, 30).await;
        fleet.handle.scale("small", 1).expect("scaled");
        serve(&mut fleet, 100 + 25 * seed).await;
        set_quota(&cluster, 4);
        serve(&mut fleet, 150).await;
        assert_eq!(counts(&cluster), [3, 1], "seed {seed}");
    }
}
