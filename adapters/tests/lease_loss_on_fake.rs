//! A write that waits for the cluster's rate limit is not sent once the lease is lost, and a backlog
//! does not lose it (LIVE-1).

use crate::on_fake::{healthy_cluster, no_engine, template};
use evenkeel::{
    Event, Fleet,
    core::{
        ExecutorId,
        observed::{Outcome, Refusal},
    },
    fake::{FakeCluster, World},
    port::{AvoidedNodes, Cluster, Request, Wrapper, async_trait},
};
use std::{
    io::{self, Write},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::sleep;

/// A fake cluster whose writes wait past the lease's first renewal, but not past its expiry.
struct RateLimited {
    fake: FakeCluster,
}

#[async_trait]
impl Wrapper for RateLimited {
    fn inner(&self) -> &dyn Cluster {
        &self.fake
    }

    async fn prepare(&self, request: Request, _: &AvoidedNodes) -> Request {
        sleep(Duration::from_secs(11)).await;
        request
    }
}

/// Applies `change` while the first create waits. Returns its outcome and the number of pods.
async fn first_create(change: impl FnOnce(&mut World)) -> (Outcome, usize) {
    let fake = healthy_cluster();
    let mut fleet = Fleet::builder("demo")
        .config(no_engine())
        .emit_actions(true)
        .group("a", 1, template())
        .start(Arc::new(RateLimited { fake: fake.clone() }))
        .expect("the fleet starts");
    sleep(Duration::from_secs(1)).await;
    fake.world(change);
    loop {
        let event = fleet.events.recv().await.expect("the fleet is running");
        if let Event::Answer { outcome, .. } = event {
            return (outcome, fake.world(|world| world.pods().count()));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn waiting_write_is_sent_while_the_lease_is_held() {
    let result = first_create(|_| {}).await;
    assert!(matches!(result, (Outcome::Done { .. }, 1)), "{result:?}");
}

#[tokio::test(start_paused = true)]
async fn waiting_write_is_canceled_if_another_client_takes_the_lease() {
    let result = first_create(|world| {
        let (name, mut api) = (World::lease_name("demo"), world.api("another client"));
        let mut lease = api.get_lease(&name).expect("the Lease exists");
        lease.spec.holder = Some("another-host:boot/1/0.0".to_owned());
        lease.spec.transitions += 1;
        api.replace_lease(&name, &lease.uid, lease.revision, &lease.spec)
            .expect("the Lease is unchanged");
    });
    assert_eq!(result.await, (Outcome::Refused(Refusal::TooLate), 0));
}

/// The controller creates the Lease again, but then acts as a new incarnation.
#[tokio::test(start_paused = true)]
async fn waiting_write_is_canceled_if_the_lease_is_deleted() {
    let result = first_create(|world| {
        let removed = world.remove_lease(&World::lease_name("demo"));
        removed.expect("the Lease exists");
    });
    assert_eq!(result.await, (Outcome::Refused(Refusal::TooLate), 0));
}

/// A sink that makes each step slow, as a starved CPU does, and keeps the record.
#[derive(Clone, Default)]
struct SlowSink(Arc<Mutex<String>>);

impl Write for SlowSink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(bytes);
        std::thread::sleep(Duration::from_millis(5) * text.matches('\n').count() as u32);
        self.0.lock().expect("no panic").push_str(&text);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// This runs in real time, because a paused clock does not advance during a step.
#[tokio::test]
async fn renewal_overtakes_a_backlog_of_slow_steps() {
    let (sink, reports) = (SlowSink::default(), 300);
    let fleet = Fleet::builder("demo")
        .keep_targets(true)
        .recorder(Some(Box::new(sink.clone())))
        .group("a", 0, template())
        .start(Arc::new(healthy_cluster()))
        .expect("the fleet starts");
    let handle = &fleet.handle;
    handle.wait_until_at_target().await.expect("the fleet runs");
    handle.flush_targets().await;
    sink.0.lock().expect("no panic").clear();
    // A suspension is saved at once.
    handle.suspend(true).expect("the fleet runs");
    for _ in 0..reports {
        handle.busy(ExecutorId::new(1, 1)).expect("the fleet runs");
    }
    handle.snapshot().await.expect("the fleet runs");
    let record = sink.0.lock().expect("no panic").to_lowercase();
    let steps = record.lines().position(|step| step.contains("renewed"));
    assert!(steps.is_some_and(|steps| steps < 50), "{steps:?}");
}
