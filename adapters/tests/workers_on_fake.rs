//! Workers simulated by a test with `FakeCluster::play`.

use crate::on_fake::{at_target, healthy_cluster, no_engine, start};
use evenkeel::{
    Event,
    core::output::{Cause, Notice},
    fake::{Stopping, Webhook, World},
};
use std::{future::pending, sync::Arc, time::Duration};
use tokio::time::sleep;

#[tokio::test(start_paused = true)]
async fn simulated_worker_lives_as_long_as_its_container() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, no_engine(), &[("a", 3)]);
    let worker = Arc::new(());
    let workers = Arc::downgrade(&worker);
    tokio::spawn(cluster.clone().play(move |executor| {
        let alive = worker.clone();
        async move {
            if executor.sequence == 1 {
                sleep(Duration::from_secs(60)).await;
                return 3;
            }
            let _alive = alive;
            pending().await
        }
    }));
    at_target(&fleet).await;
    // One reference belongs to the closure passed to `play`.
    assert_eq!(workers.strong_count(), 4);
    let cause = loop {
        if let Some(Event::Notice(Notice::Lost { cause, .. })) = fleet.events.recv().await {
            break cause;
        }
    };
    assert_eq!(cause, Cause::AppFailed { exit_code: Some(3) });
    at_target(&fleet).await;
    assert_eq!(workers.strong_count(), 4);
    cluster.world(|world| {
        world
            .kill_container("demo-exec-1-2", 137, None)
            .expect("the container is running");
        let node = world
            .pod("demo-exec-1-3")
            .and_then(|pod| pod.spec.node_name.clone());
        assert!(world.lose_node(&node.expect("the pod is scheduled")));
    });
    sleep(Duration::from_millis(200)).await;
    assert!(workers.strong_count() <= 2);
}

#[tokio::test(start_paused = true)]
async fn simulated_worker_ends_beside_a_sidecar_and_on_a_silent_node() {
    let faults: [fn(&mut World); 2] = [
        |world| drop(world.kill_container("demo-exec-1-1", 137, None)),
        |world| {
            let pod = world.pod("demo-exec-1-1").expect("the pod exists");
            world.silence_node(&pod.spec.node_name.clone().expect("the pod is scheduled"));
        },
    ];
    for fault in faults {
        let cluster = healthy_cluster();
        cluster.world(|world| world.set_webhook(Some(Webhook::with_sidecar("proxy"))));
        cluster.world(|world| world.set_stopping(Stopping::Never));
        let fleet = start(&cluster, no_engine(), &[("a", 1)]);
        let worker = Arc::new(());
        let workers = Arc::downgrade(&worker);
        tokio::spawn(cluster.clone().play(move |executor| {
            let alive = (executor.sequence == 1).then(|| worker.clone());
            async move {
                let _alive = alive;
                pending().await
            }
        }));
        at_target(&fleet).await;
        assert_eq!(workers.strong_count(), 2);
        cluster.world(fault);
        sleep(Duration::from_millis(200)).await;
        assert_eq!(workers.strong_count(), 1);
    }
}
