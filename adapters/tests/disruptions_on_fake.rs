//! Tests the events that an engine receives when the cluster disrupts an executor.

use crate::on_fake::{healthy_cluster, serve, start};
use evenkeel::{
    Cause, Config, Event, ExecutorId, Notice,
    fake::{Disruption, Stopping, World},
};
use std::time::Duration;

const FIRST: ExecutorId = ExecutorId::new(1, 1);

#[tokio::test(start_paused = true)]
async fn deadline_of_an_evicted_pod_is_the_end_of_its_grace_period() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, Config::default(), &[("a", 1)]);
    serve(&mut fleet, 90).await;
    let evicted_at = fleet.handle.now();
    let evicted = cluster.world(|world| world.disrupt("demo-exec-1-1", Disruption::Eviction));
    evicted.expect("the pod exists");
    let events = serve(&mut fleet, 5).await;
    let allowed = events.iter().find_map(|event| match event {
        Event::Notice(Notice::Drain { deadline, .. }) => Some(deadline.since(evicted_at)),
        _ => None,
    });
    assert_eq!(allowed.map(|it| Duration::from(it).as_secs()), Some(30));
}

/// Reports the only executor as failed after `fault`, and returns its cause and the failures.
async fn fail_after(fault: fn(&mut World, &str)) -> (Vec<Cause>, u64) {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, Config::default(), &[("a", 1)]);
    serve(&mut fleet, 90).await;
    cluster.world(|world| {
        let pod = world.pod("demo-exec-1-1").expect("the pod exists");
        let node = pod.spec.node_name.clone().expect("the pod has a node");
        fault(world, &node);
    });
    let reported = fleet.handle.failed(FIRST, "the connection broke");
    reported.expect("the fleet is running");
    let events = serve(&mut fleet, 600).await.into_iter();
    let causes = events.filter_map(|event| match event {
        Event::Notice(Notice::Lost {
            executor: FIRST,
            cause,
            ..
        }) => Some(cause),
        _ => None,
    });
    let failures = fleet.handle.status().borrow().groups["a"].failures;
    (causes.collect(), failures)
}

#[tokio::test(start_paused = true)]
async fn failed_executor_is_no_failure_if_its_node_is_lost() {
    let excused = (vec![Cause::NodeLost], 0);
    let deleted = fail_after(|world, node| assert!(world.lose_node(node)));
    assert_eq!(deleted.await, excused);
    let silent = fail_after(|world, node| assert!(world.silence_node(node)));
    assert_eq!(silent.await, excused);
    let (causes, failures) = fail_after(|world, _| world.set_stopping(Stopping::Never)).await;
    assert!(
        matches!(causes[..], [Cause::Unhealthy { .. }]),
        "{causes:?}"
    );
    assert_eq!(failures, 1);
}
