//! SHRINK-2: with default settings, a fleet waits for the tasks of busy executors.

use crate::on_fake::{healthy_cluster, serve, start};
use evenkeel::{Config, Event, ExecutorId, Shutdown, core::plan::Reason};
use std::time::Duration;
use tokio::time::sleep;

#[tokio::test(start_paused = true)]
async fn long_wait_for_a_task_is_reported_once() {
    let cluster = healthy_cluster();
    let mut fleet = start(&cluster, Config::default(), &[("a", 2)]);
    serve(&mut fleet, 30).await;
    let (handle, busy) = (fleet.handle.clone(), ExecutorId::new(1, 1));
    assert_eq!(handle.default_shutdown(), Shutdown::Delete);
    handle.scale_and_release("a", 1, [busy]).expect("valid");
    sleep(Duration::from_secs(1)).await;
    handle.busy(busy).expect("the fleet is running");
    sleep(Duration::from_secs(1)).await;
    assert!((handle.status().borrow()).has_reason("a", Reason::WaitingForTasks));
    assert_eq!(handle.default_shutdown(), Shutdown::Drain);

    sleep(Duration::from_secs(3600)).await;
    assert_eq!(cluster.world(|world| world.pods().count()), 2);
    let events: Vec<_> = std::iter::from_fn(|| fleet.events.try_recv()).collect();
    let warnings = events.iter().filter_map(Event::warning);
    assert_eq!(
        Vec::from_iter(warnings.map(ToString::to_string)),
        [
            "group a: waiting for the tasks of 1 executor (1-1); to end the wait, report the drain as \
          finished, kill the executor, or set drain_timeout"
        ]
    );
    handle.drained(busy).expect("the fleet is running");
    sleep(Duration::from_secs(60)).await;
    assert_eq!(cluster.world(|world| world.pods().count()), 1);
}
