//! Changing the groups and templates of a running fleet, and the in-memory flight record.

use crate::on_fake::{at_target, healthy_cluster, no_engine, shut_down, template_of};
use evenkeel::{
    AddError, Fleet, FleetBuilder, GroupSpec, PodTemplate, ScaleError,
    core::{ExecutorId, Span, input::Shutdown},
    fake::FakeCluster,
    port::{Cluster, LeaseRequest, ListParams},
    runtime::{self, GroupError},
};
use serde_json::json;
use std::{collections::BTreeSet, sync::Arc, time::Duration};

fn template(image: &str) -> PodTemplate {
    template_of(json!({"containers": [{"name": "main", "image": image}]}))
}

fn fleet() -> (FakeCluster, FleetBuilder) {
    (
        healthy_cluster(),
        Fleet::builder("demo").config(no_engine()),
    )
}

fn images(cluster: &FakeCluster) -> Vec<String> {
    cluster.world(|world| {
        let pods = world.pods();
        pods.filter_map(|pod| pod.spec.containers[0].image.clone())
            .collect()
    })
}

#[tokio::test(start_paused = true)]
async fn group_can_be_added_at_runtime() {
    let (cluster, builder) = fleet();
    let running = builder
        .group("a", 2, template("one"))
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    let handle = running.handle;
    handle
        .wait_until_at_target()
        .await
        .expect("the fleet reaches its target");
    handle
        .add_group("b", 3, |id: &ExecutorId| template(&format!("two:{id}")))
        .expect("the fleet is running");
    let status = handle
        .wait_until_at_target()
        .await
        .expect("the fleet reaches its target");
    assert_eq!(status.groups["b"].serving, 3);
    let of_b = images(&cluster);
    let of_b = of_b.iter().filter(|image| image.starts_with("two:1-"));
    assert_eq!(of_b.count(), 3);

    let bad = handle.add_group("no name", 1, template("one"));
    assert_eq!(
        bad,
        Err(AddError::Group(GroupError::Name("no name".into())))
    );
}

#[tokio::test(start_paused = true)]
async fn amend_keeps_changes_made_in_the_meantime() {
    let spec = |main: &str, side: &str| {
        let containers = [("main", main), ("side", side)];
        let containers = containers.map(|(name, image)| json!({"name": name, "image": image}));
        GroupSpec::new(template_of(json!({ "containers": containers })))
    };
    let (cluster, builder) = fleet();
    let running = builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    let handle = running.handle;
    handle
        .set_group("a", spec("two", "a").target(3))
        .expect("the fleet is running");
    handle
        .wait_until_at_target()
        .await
        .expect("the fleet reaches its target");
    let (before, after) = (spec("one", "a").target(1), spec("one", "b"));
    handle
        .amend_group("a", &before, after)
        .expect("the fleet is running");
    tokio::time::sleep(std::time::Duration::from_secs(900)).await;
    let images = cluster.world(|world| {
        let pods = world.pods();
        let containers = pods.flat_map(|pod| pod.spec.containers.clone());
        containers
            .filter_map(|container| container.image)
            .collect::<Vec<_>>()
    });
    assert_eq!(images, ["two", "b", "two", "b", "two", "b"]);
}

#[tokio::test(start_paused = true)]
async fn roll_replaces_all_executors_without_losing_capacity() {
    let (cluster, builder) = fleet();
    let running = builder
        .group("a", 4, template("one"))
        .start(Arc::new(cluster))
        .expect("the fleet starts");
    let handle = running.handle;
    handle
        .wait_until_at_target()
        .await
        .expect("the fleet reaches its target");
    let before = ids(&handle).await;
    assert_eq!(before.len(), 4);

    handle.roll("a").expect("the fleet is running");
    // Scaling up also uses the newest template.
    handle.scale("a", 5).expect("the fleet is running");
    let mut fewest = u64::MAX;
    handle
        .wait_until(|status| {
            fewest = fewest.min(status.groups["a"].serving);
            let group = &status.groups["a"];
            status.at_target && group.target == 5 && group.outdated == 0
        })
        .await
        .expect("the fleet reaches its target");
    assert!(fewest >= 4, "only {fewest} executors were serving");
    let after = ids(&handle).await;
    assert_eq!(after.len(), 5);
    assert!(before.is_disjoint(&after), "{before:?} {after:?}");

    let missing = handle.roll("b");
    assert_eq!(missing, Err(ScaleError::NoSuchGroup("b".into())));
}

#[tokio::test(start_paused = true)]
async fn next_controller_continues_a_rollout() {
    let cluster = healthy_cluster();
    let start_fleet = || {
        let builder = Fleet::builder("demo").config(no_engine());
        let builder = builder.group("a", 6, template("one"));
        builder
            .start(Arc::new(cluster.clone()))
            .expect("the fleet starts")
    };
    let mut first = start_fleet();
    at_target(&first).await;
    let before = ids(&first.handle).await;
    first.handle.roll("a").expect("the fleet is running");
    let rolled = loop {
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        let rolled = &ids(&first.handle).await - &before;
        if rolled.len() >= 3 {
            break rolled;
        }
    };
    shut_down(&mut first, Shutdown::Leave).await;
    // A client that has only read the fleet file classifies the pods the same way.
    let lease = cluster
        .lease(LeaseRequest::Get)
        .await
        .expect("the request succeeds");
    let pods = cluster
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("the request succeeds");
    let pods = evenkeel_runtime::as_said(&lease.expect("the object exists"), pods).pods;
    for labels in pods.iter().map(|pod| &pod.labels) {
        let id: ExecutorId = labels
            .executor
            .as_ref()
            .expect("ours")
            .parse()
            .expect("an id");
        let is_current = labels.template == Some(template("one").hash());
        assert_eq!(is_current, !before.contains(&id), "{id}");
    }

    let second = start_fleet();
    tokio::time::sleep(std::time::Duration::from_secs(900)).await;
    let after = ids(&second.handle).await;
    assert_eq!(after.len(), 6);
    // The last replacement was created before its predecessor was deleted. The next controller sees
    // a surplus of one and removes the youngest.
    let gone = rolled.difference(&after).count();
    assert!(gone <= 1, "{rolled:?} {after:?}");
    assert!(after.is_disjoint(&before), "{before:?} {after:?}");
    // A third controller keeps the replaced executors, although the second did not start the
    // rollout itself.
    second
        .handle
        .shutdown(Shutdown::Leave)
        .expect("the fleet is running");
    tokio::time::sleep(std::time::Duration::from_secs(60)).await;
    let third = start_fleet();
    tokio::time::sleep(std::time::Duration::from_secs(900)).await;
    assert_eq!(ids(&third.handle).await, after);
}

async fn ids(handle: &evenkeel::Handle) -> BTreeSet<ExecutorId> {
    let snapshot = handle.snapshot().await.expect("the fleet is running");
    let live = snapshot.executors();
    live.filter(|(_, executor)| executor.counts())
        .map(|(id, _)| id)
        .collect()
}

#[tokio::test(start_paused = true)]
async fn in_memory_record_keeps_newest_entries() {
    for max_bytes in [40 << 10, 64 << 20] {
        let (cluster, builder) = fleet();
        let running = builder
            .group("a", 1, template("one"))
            .record_in_memory(max_bytes)
            .start(Arc::new(cluster))
            .expect("the fleet starts");
        let handle = running.handle;
        for target in [40, 3, 50] {
            handle.scale("a", target).expect("the fleet is running");
            handle
                .wait_until_at_target()
                .await
                .expect("the fleet reaches its target");
        }
        let flight = handle
            .flight()
            .await
            .expect("the fleet is running")
            .expect("the record is enabled");
        let mut record = Vec::new();
        flight.write_to(&mut record).expect("memory");
        let is_complete = evenkeel_runtime::open_record(&*record)
            .expect("a record")
            .0
            .start
            .is_none();
        assert_eq!(is_complete, max_bytes == 64 << 20);
        // The record replays identically, wherever it starts.
        let replayed = runtime::replay(&*record).expect("the replay matches");
        assert!(replayed.steps > 10 && !replayed.truncated);
    }
    let (cluster, builder) = fleet();
    let running = builder.start(Arc::new(cluster)).expect("the fleet starts");
    assert!(
        running
            .handle
            .flight()
            .await
            .expect("the fleet is running")
            .is_none()
    );
}

/// NEXT: returns a group whose primary template is unschedulable, so all executors use its
/// fallback, which has the same containers.
fn unschedulable_group(main: &str, side: &str) -> (PodTemplate, GroupSpec) {
    let containers = [("main", main), ("side", side)];
    let containers = containers.map(|(name, image)| json!({"name": name, "image": image}));
    let nowhere = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": ["nowhere"]});
    let primary = template_of(json!({
        "containers": containers,
        "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{"matchExpressions": [nowhere]}],
        }}},
    }));
    let fallback = template_of(json!({ "containers": containers }));
    let spec = GroupSpec::new(primary.clone()).fallback(Span::seconds(1), fallback);
    (primary, spec)
}

#[tokio::test(start_paused = true)]
async fn group_changes_apply_to_fallbacks() {
    let all_images = |cluster: &FakeCluster| {
        cluster.world(|world| {
            let pods = world.pods();
            let containers = pods.flat_map(|pod| pod.spec.containers.clone());
            containers
                .filter_map(|container| container.image)
                .collect::<Vec<_>>()
        })
    };
    let settle = || tokio::time::sleep(std::time::Duration::from_secs(900));
    let (cluster, builder) = fleet();
    let running = builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    let handle = running.handle;
    let initial = unschedulable_group("two", "a").1.target(2);
    handle
        .set_group("a", initial)
        .expect("the fleet is running");
    settle().await;
    assert_eq!(all_images(&cluster), ["two", "a", "two", "a"]);
    let (before, after) = (
        unschedulable_group("one", "a").1,
        unschedulable_group("one", "b").1,
    );
    handle
        .amend_group("a", &before, after)
        .expect("the fleet is running");
    settle().await;
    assert_eq!(all_images(&cluster), ["two", "b", "two", "b"]);
    let (primary, spec) = unschedulable_group("three", "b");
    handle
        .add_group("a", 2, primary)
        .expect("the fleet is running");
    settle().await;
    assert_eq!(all_images(&cluster), ["three", "b", "three", "b"]);

    // After a rollout, setting the same spec again must not replace executors, whatever else
    // changed in between.
    let before = ids(&handle).await;
    handle.roll("a").expect("the fleet is running");
    settle().await;
    let rolled = ids(&handle).await;
    assert!(before.is_disjoint(&rolled), "{before:?} {rolled:?}");
    let more = spec.clone().maximum(Some(9));
    handle
        .amend_group("a", &spec, more.clone())
        .expect("the fleet is running");
    handle.set_group("a", more).expect("the fleet is running");
    settle().await;
    assert_eq!(ids(&handle).await, rolled);
    let mut config = no_engine();
    config.growing.max_in_flight = 7;
    handle.configure(config).expect("the fleet is running");
    settle().await;
    assert_eq!(ids(&handle).await, rolled);
}

#[tokio::test(start_paused = true)]
async fn set_group_keeps_its_fallbacks_unless_it_names_them() {
    let (cluster, builder) = fleet();
    let running = builder.start(Arc::new(cluster.clone()));
    let handle = running.expect("the fleet starts").handle;
    let running_images = async |spec| {
        handle.set_group("a", spec).expect("the fleet is running");
        tokio::time::sleep(std::time::Duration::from_secs(900)).await;
        cluster.world(|world| {
            let pods = world.pods().filter(|pod| pod.status.phase == "Running");
            Vec::from_iter(pods.filter_map(|pod| pod.spec.containers[0].image.clone()))
        })
    };
    let with_fallback = unschedulable_group("two", "a").1.target(1);
    assert_eq!(running_images(with_fallback).await, ["two"]);
    let spec = |image| GroupSpec::new(unschedulable_group(image, "a").0);
    assert_eq!(running_images(spec("three")).await, ["three"]);
    let without = spec("four").without_fallbacks().target(2);
    assert_eq!(running_images(without).await, ["three"]);
}

#[tokio::test(start_paused = true)]
async fn changes_keep_the_idle_timeout_that_they_do_not_name() {
    use crate::on_fake::{healthy_cluster, serve, template};
    let changes: [fn(&evenkeel::Handle); 2] = [
        |handle| {
            let changed = handle.set_group("a", GroupSpec::new(template()));
            changed.expect("the fleet is running");
        },
        |handle| {
            let changed = handle.configure(evenkeel::Config::default());
            changed.expect("the fleet is running");
        },
    ];
    for change in changes {
        let cluster = healthy_cluster();
        let builder = Fleet::builder("demo").group("a", 1, template());
        let builder = builder.scale_down_idle(Span::seconds(600));
        let mut fleet = builder.start(Arc::new(cluster.clone())).expect("started");
        serve(&mut fleet, 30).await;
        change(&fleet.handle);
        let executor = evenkeel::ExecutorId::new(1, 1);
        fleet.handle.idle(executor, 0).expect("reported");
        fleet.handle.scale("a", 0).expect("scaled");
        for (seconds, pods) in [(590, 1), (60, 0)] {
            serve(&mut fleet, seconds).await;
            assert_eq!(cluster.world(|world| world.pods().count()), pods);
        }
    }
}
