//! Node avoidance, zone spreading, and annotations that protect busy executors from node
//! autoscalers (GROW-7, SPOT), on the fake cluster.

use crate::on_fake::{at_target, healthy_cluster, no_engine, start, template_of, worker};
use evenkeel::{
    Event, Fleet,
    api::labels,
    core::{observed::Outcome, output::Notice},
    fake::{FakeCluster, World, WorldConfig},
    port::{Cluster, Request, Wrapper, async_trait},
};
use serde_json::json;
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use tokio::time::sleep;

#[tokio::test(start_paused = true)]
async fn node_with_repeated_failures_is_excluded() {
    const BAD: &str = "node-3";
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, no_engine(), &[("a", 20)]);
    let mut warning = None;
    let handle = fleet.handle.clone();
    let events = async {
        while let Some(event) = fleet.events.recv().await {
            match event {
                Event::Notice(Notice::Started {
                    executor,
                    node: Some(node),
                    ..
                }) if *node == *BAD => {
                    let pod = executor.pod_name("demo");
                    let killed = cluster.world(|world| world.kill_container(&pod, 1, None));
                    killed.expect("the container is running");
                }
                Event::Trouble(diagnostic) if diagnostic.to_string().contains(BAD) => {
                    warning = Some(diagnostic.to_string());
                }
                _ => {}
            }
        }
    };
    tokio::select! {
        reached = handle.wait_until_at_target() => drop(reached.expect("all executors run on other nodes")),
        () = events => panic!("the fleet ended"),
        () = sleep(Duration::from_secs(600)) => panic!("some executors never started"),
    }
    let warning = warning.expect("a warning is emitted");
    assert!(
        warning.contains("is temporarily excluded for new executors"),
        "{warning}"
    );
    let excluded = fleet.handle.fleet_status().await.nodes_left_out;
    assert_eq!(excluded.keys().collect::<Vec<_>>(), [&BAD.into()]);
    cluster.world(|world| {
        let node_of = |pod: &evenkeel::api::pod::Pod| pod.spec.node_name.clone();
        assert!(world.pods().all(|pod| node_of(pod).as_deref() != Some(BAD)));
        let mut with_exclusion = world
            .pods()
            .filter(|pod| pod.metadata.annotations.contains_key(labels::LEFT_OUT));
        assert!(with_exclusion.next().is_some());
    });
    // Pods that exclude the node still count as having the current template.
    assert_eq!(fleet.handle.status().borrow().groups["a"].outdated, 0);
    let mut config = no_engine();
    config.growing.avoid_nodes = None;
    fleet
        .handle
        .configure(config)
        .expect("the fleet is running");
    let excluded = fleet.handle.fleet_status().await.nodes_left_out;
    assert!(excluded.is_empty(), "node avoidance is disabled");
}

/// Two nodes have room for one executor each, and one of them fails three executors at startup.
#[tokio::test(start_paused = true)]
async fn excluded_node_is_used_if_no_other_has_room() {
    let mut world = WorldConfig::default();
    let profile = &mut world.fault_profile;
    (profile.nodes, profile.node_pods) = (2, 1);
    let cluster = FakeCluster::new(World::new(world), "demo");
    let mut config = no_engine();
    config.failing.backoff_after = 100;
    let mut fleet = start(&cluster, config, &[("a", 2)]);
    let (mut failing_node, mut failures) = (None, 0);
    while failures < 3 {
        let event = fleet.events.recv().await.expect("the fleet is running");
        if let Event::Notice(Notice::Started { executor, node, .. }) = event
            && *failing_node.get_or_insert(node.clone()) == node
        {
            let pod = executor.pod_name("demo");
            let killed = cluster.world(|world| world.kill_container(&pod, 1, None));
            killed.expect("the container is running");
            failures += 1;
        }
    }
    let excluded = async || fleet.handle.fleet_status().await.nodes_left_out.len();
    sleep(Duration::from_secs(3)).await;
    assert_eq!(excluded().await, 1);
    sleep(Duration::from_secs(10)).await;
    assert_eq!(excluded().await, 0);
    assert_eq!(fleet.handle.status().borrow().groups["a"].serving, 2);
}

#[tokio::test(start_paused = true)]
async fn only_busy_executors_are_protected_from_autoscalers() {
    let cluster = healthy_cluster();
    let mut config = evenkeel::defaults::config();
    config.shrinking.protect_busy = true;
    let mut fleet = start(&cluster, config, &[("a", 2)]);
    let mut all = Vec::new();
    while all.len() < 2 {
        if let Some(Event::Notice(Notice::Started { executor, .. })) = fleet.events.recv().await {
            fleet
                .handle
                .registered(executor)
                .expect("the fleet is running");
            all.push(executor);
        }
    }
    let protected = || {
        cluster.world(|world| {
            let protected = all.iter().map(|id| {
                let pod = world.pod(&id.pod_name("demo")).expect("the object exists");
                let annotations = &pod.metadata.annotations;
                let safe = annotations.get("cluster-autoscaler.kubernetes.io/safe-to-evict");
                let hold = annotations.get("karpenter.sh/do-not-disrupt");
                let expected = if hold.is_some() { "false" } else { "true" };
                assert_eq!(safe.map(String::as_str), Some(expected));
                hold.is_some()
            });
            protected.collect::<Vec<_>>()
        })
    };
    assert_eq!(protected(), [true, true]);
    fleet.handle.idle(all[0], 0).expect("the fleet is running");
    sleep(Duration::from_secs(15)).await;
    assert_eq!(protected(), [false, true]);
    fleet.handle.busy(all[0]).expect("the fleet is running");
    sleep(Duration::from_secs(15)).await;
    assert_eq!(protected(), [true, true]);
}

/// A fake cluster that never responds to the first annotation PATCH.
struct FirstPatchHangs {
    fake: FakeCluster,
    patches: AtomicUsize,
}

#[async_trait]
impl Wrapper for FirstPatchHangs {
    fn inner(&self) -> &dyn Cluster {
        &self.fake
    }

    async fn submit(&self, request: Request) -> Outcome {
        if matches!(request, Request::Annotate { .. })
            && self.patches.fetch_add(1, Ordering::SeqCst) == 0
        {
            std::future::pending::<()>().await;
        }
        self.fake.submit(request).await
    }
}

#[tokio::test(start_paused = true)]
async fn annotations_are_updated_after_a_patch_hangs() {
    let cluster = Arc::new(FirstPatchHangs {
        fake: healthy_cluster(),
        patches: AtomicUsize::new(0),
    });
    let mut config = evenkeel::defaults::config();
    config.shrinking.protect_busy = true;
    let builder = Fleet::builder("demo").config(config);
    let builder = builder.group("a", 1, template_of(worker()));
    let mut fleet = builder.start(cluster.clone()).expect("the fleet starts");
    let executor = loop {
        let event = fleet.events.recv().await.expect("the fleet is running");
        if let Event::Notice(Notice::Started { executor, .. }) = event {
            break executor;
        }
    };
    fleet
        .handle
        .registered(executor)
        .expect("the fleet is running");
    fleet
        .handle
        .idle(executor, 0)
        .expect("the fleet is running");
    sleep(Duration::from_secs(60)).await;
    let protected = cluster.fake.world(|world| {
        let pod = world
            .pod(&executor.pod_name("demo"))
            .expect("the object exists");
        let annotations = &pod.metadata.annotations;
        annotations.contains_key("karpenter.sh/do-not-disrupt")
    });
    assert!(!protected);
}

#[tokio::test(start_paused = true)]
async fn a_group_that_is_spread_over_zones_stays_even_as_it_shrinks() {
    let cluster = healthy_cluster();
    cluster.world(|world| {
        for node in 1..=10 {
            let zone = if node <= 8 { "west" } else { "east" };
            assert!(world.set_zone(&format!("node-{node}"), zone));
        }
    });
    let spread = json!([{"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "ScheduleAnyway"}]);
    let mut spec = worker();
    spec["topologySpreadConstraints"] = spread;
    let builder = Fleet::builder("demo").config(no_engine());
    let builder = builder.group("a", 10, template_of(spec));
    let fleet = builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    at_target(&fleet).await;
    fleet.handle.scale("a", 4).expect("the fleet is running");
    sleep(Duration::from_secs(60)).await;
    let east = cluster.world(|world| {
        assert_eq!(world.pods().count(), 4);
        let zones = world
            .pods()
            .map(|pod| &pod.metadata.labels["topology.kubernetes.io/zone"]);
        zones.filter(|zone| *zone == "east").count()
    });
    // There was one pod per node: eight in the west and two in the east.
    assert_eq!(east, 2);
}
