//! Targets and other orders that outlive their driver (LIVE-2), on the fake cluster.

use crate::on_fake::{at_target, healthy_cluster, no_engine, shut_down, template};
use evenkeel::{
    Diagnostic, Fleet, FleetBuilder, GroupSpec, Handle, Running,
    api::pod::OwnerReference,
    core::{
        ExecutorId, Span,
        input::{Failure, Shutdown},
        observed::Outcome,
        plan::Unmet,
    },
    fake::FakeCluster,
    port::{Cluster, Lease, LeaseError, LeaseRequest, Request, Wrapper},
};
use std::{
    collections::BTreeSet,
    future::pending,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU32, Ordering},
    },
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// The time that each Lease request takes.
const LEASE_LATENCY: Duration = Duration::from_millis(300);

/// One driver's connection to the fake cluster.
struct Connection {
    fake: FakeCluster,
    /// While set, no write reaches the cluster, as if the driver had been killed.
    is_cut: AtomicBool,
    lease_requests: AtomicU32,
}

#[async_trait::async_trait]
impl Wrapper for Connection {
    fn inner(&self) -> &dyn Cluster {
        &self.fake
    }

    async fn submit(&self, request: Request) -> Outcome {
        if self.is_cut.load(Ordering::SeqCst) {
            return pending().await;
        }
        self.fake.submit(request).await
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        self.lease_requests.fetch_add(1, Ordering::SeqCst);
        sleep(LEASE_LATENCY).await;
        if self.is_cut.load(Ordering::SeqCst) {
            return Err(LeaseError::Failed(Failure::Unreachable));
        }
        self.fake.lease(request).await
    }
}

pub struct Driver {
    pub fleet: Running,
    connection: Arc<Connection>,
}

/// Returns a builder that keeps targets, with the given target for the group `a`.
fn keeping(target: u64) -> FleetBuilder {
    let builder = Fleet::builder("demo").config(no_engine());
    builder.group("a", target, template()).keep_targets(true)
}

impl Driver {
    pub fn start(cluster: &FakeCluster, builder: FleetBuilder) -> Self {
        let connection = Arc::new(Connection {
            fake: cluster.clone(),
            is_cut: AtomicBool::default(),
            lease_requests: AtomicU32::default(),
        });
        let fleet = builder.start(connection.clone()).expect("the fleet starts");
        Self { fleet, connection }
    }

    /// Starts a driver and scales its group to 20.
    async fn scaled_to_20(cluster: &FakeCluster, builder: FleetBuilder) -> Self {
        let driver = Self::start(cluster, builder);
        driver.converged_target().await;
        driver.scale(20);
        assert_eq!(driver.converged_target().await, 20);
        driver
    }

    fn scale(&self, target: u64) {
        self.fleet
            .handle
            .scale("a", target)
            .expect("the fleet is running");
    }

    async fn converged_target(&self) -> u64 {
        at_target(&self.fleet).await.groups["a"].target
    }

    pub fn set_cut(&self, is_cut: bool) {
        self.connection.is_cut.store(is_cut, Ordering::SeqCst);
    }

    async fn leave(mut self) {
        shut_down(&mut self.fleet, Shutdown::Leave).await;
    }
}

fn pods(cluster: &FakeCluster) -> BTreeSet<String> {
    cluster.world(|world| world.pods().map(|pod| pod.metadata.name.clone()).collect())
}

/// Runs a driver until it has converged, and returns its target.
async fn next_target(cluster: &FakeCluster, builder: FleetBuilder) -> u64 {
    let driver = Driver::start(cluster, builder);
    let target = driver.converged_target().await;
    driver.leave().await;
    target
}

#[tokio::test(start_paused = true)]
async fn successors_keep_the_target_and_every_executor() {
    let cluster = healthy_cluster();
    Driver::scaled_to_20(&cluster, keeping(3))
        .await
        .leave()
        .await;
    let before = pods(&cluster);
    for _ in 0..2 {
        let mut driver = Driver::start(&cluster, keeping(3));
        assert_eq!(driver.converged_target().await, 20);
        let events: Vec<_> = std::iter::from_fn(|| driver.fleet.events.try_recv()).collect();
        let diagnostics: Vec<_> = events
            .iter()
            .filter_map(|event| event.diagnostic())
            .collect();
        assert!(
            matches!(
                diagnostics[..],
                [Diagnostic::TargetRestored {
                    target: 20,
                    previous: 3,
                    ..
                }]
            ),
            "{diagnostics:?}"
        );
        driver.leave().await;
        assert_eq!(pods(&cluster), before);
    }
}

#[tokio::test(start_paused = true)]
async fn target_survives_a_crash_right_after_scaling() {
    // Scale at every point between two renewals, including while one is in flight.
    for (delay, target) in (0..22).map(|n| (n * 250, n % 2 * 8)) {
        let cluster = healthy_cluster();
        let first = Driver::start(&cluster, keeping(3));
        first.converged_target().await;
        sleep(Duration::from_millis(delay)).await;
        first.scale(5);
        sleep(Duration::from_millis(100)).await;
        first.scale(target);
        first.fleet.handle.flush_targets().await;
        first.set_cut(true);
        assert_eq!(
            next_target(&cluster, keeping(3)).await,
            target,
            "after {delay} ms"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn target_survives_a_crash_right_after_a_takeover() {
    let cluster = healthy_cluster();
    Driver::scaled_to_20(&cluster, keeping(3))
        .await
        .leave()
        .await;
    let second = Driver::start(&cluster, keeping(3));
    sleep(LEASE_LATENCY * 5 / 2).await;
    second.set_cut(true);
    let lease = cluster.world(|world| world.api("test").get_lease("evenkeel-demo"));
    assert_eq!(lease.expect("the Lease exists").spec.transitions, 2);
    assert_eq!(next_target(&cluster, keeping(3)).await, 20);
}

#[tokio::test(start_paused = true)]
async fn standby_takes_over_the_latest_target_and_hands_it_back() {
    let cluster = healthy_cluster();
    let first = Driver::start(&cluster, keeping(3));
    first.converged_target().await;
    let standby = Driver::start(&cluster, keeping(3));
    standby.scale(1);
    // Targets are ordered by the wall clock, which the paused runtime does not advance.
    std::thread::sleep(Duration::from_millis(5));
    sleep(Duration::from_secs(60)).await;
    first.scale(20);
    first.converged_target().await;
    let before = pods(&cluster);
    first.set_cut(true);
    assert_eq!(standby.converged_target().await, 20);
    assert_eq!(pods(&cluster), before);

    first.set_cut(false);
    standby.scale(25);
    standby.leave().await;
    sleep(Duration::from_secs(60)).await;
    assert_eq!(first.converged_target().await, 25);
}

#[tokio::test(start_paused = true)]
async fn target_set_without_the_lease_beats_an_older_saved_one() {
    let cluster = healthy_cluster();
    Driver::scaled_to_20(&cluster, keeping(3))
        .await
        .leave()
        .await;
    let driver = Driver::start(&cluster, keeping(3));
    driver.scale(3);
    assert_eq!(driver.converged_target().await, 3);

    driver.set_cut(true);
    sleep(Duration::from_secs(60)).await;
    driver.scale(7);
    driver.set_cut(false);
    assert_eq!(driver.converged_target().await, 7);
}

#[tokio::test(start_paused = true)]
async fn changed_configured_target_wins() {
    let cluster = healthy_cluster();
    Driver::scaled_to_20(&cluster, keeping(3))
        .await
        .leave()
        .await;
    let without_target = keeping(0).without_configured_target("a".into());
    assert_eq!(next_target(&cluster, without_target).await, 20);
    assert_eq!(next_target(&cluster, keeping(5)).await, 5);
    assert_eq!(next_target(&cluster, keeping(3)).await, 3);
}

#[tokio::test(start_paused = true)]
async fn amended_target_counts_as_configured() {
    let cluster = healthy_cluster();
    let driver = Driver::scaled_to_20(&cluster, keeping(3)).await;
    let spec = |target| GroupSpec::new(template()).target(target);
    let amended = driver.fleet.handle.amend_group("a", &spec(3), spec(5));
    amended.expect("the group is valid");
    driver.scale(9);
    driver.leave().await;
    assert_eq!(next_target(&cluster, keeping(5)).await, 9);
}

#[tokio::test(start_paused = true)]
async fn reset_ignores_the_saved_target_but_saves_its_own() {
    let cluster = healthy_cluster();
    Driver::scaled_to_20(&cluster, keeping(3))
        .await
        .leave()
        .await;
    let driver = Driver::start(&cluster, keeping(3).reset_targets(true));
    assert_eq!(driver.converged_target().await, 3);
    driver.scale(6);
    driver.leave().await;
    assert_eq!(next_target(&cluster, keeping(3)).await, 6);
}

/// A driver without `keep_targets` treats the annotation like a version that predates it.
#[tokio::test(start_paused = true)]
async fn driver_that_does_not_keep_targets_neither_restores_nor_passes_them_on() {
    let cluster = healthy_cluster();
    let default = || {
        Fleet::builder("demo")
            .config(no_engine())
            .group("a", 3, template())
    };
    Driver::scaled_to_20(&cluster, default())
        .await
        .leave()
        .await;
    assert_eq!(next_target(&cluster, keeping(3)).await, 3);
    Driver::scaled_to_20(&cluster, keeping(3))
        .await
        .leave()
        .await;
    assert_eq!(next_target(&cluster, default()).await, 3);
    assert_eq!(next_target(&cluster, keeping(3)).await, 3);
}

#[tokio::test(start_paused = true)]
async fn fleet_that_ended_with_its_executors_starts_from_its_configuration() {
    for (mode, keeps_lease) in [(Shutdown::Delete, false), (Shutdown::Drain, true)] {
        let cluster = healthy_cluster();
        let mut driver = Driver::scaled_to_20(&cluster, keeping(3)).await;
        if keeps_lease {
            assert!(driver.fleet.handle.executor_of(1).is_some());
        }
        shut_down(&mut driver.fleet, mode).await;
        assert_eq!(next_target(&cluster, keeping(3)).await, 3, "{mode:?}");
    }
    let cluster = healthy_cluster();
    let killed = Driver::scaled_to_20(&cluster, keeping(3)).await;
    killed
        .fleet
        .handle
        .shutdown(Shutdown::Delete)
        .expect("the fleet is running");
    killed.fleet.handle.flush_targets().await;
    killed.set_cut(true);
    assert_eq!(next_target(&cluster, keeping(3)).await, 3);
}

#[tokio::test(start_paused = true)]
async fn target_outlives_the_owner_only_if_the_executors_do() {
    let owned_by = |uid: &str| {
        keeping(3).owner(Some(OwnerReference {
            api_version: "apps/v1".to_owned(),
            kind: "Deployment".to_owned(),
            name: "driver".to_owned(),
            uid: uid.to_owned(),
        }))
    };
    for (is_deleted, expected) in [(true, 3), (false, 20)] {
        let cluster = healthy_cluster();
        cluster.world(|world| ["old", "new"].map(|uid| world.add_owner(uid)));
        Driver::scaled_to_20(&cluster, owned_by("old"))
            .await
            .leave()
            .await;
        if is_deleted {
            cluster.world(|world| world.delete_owner("old"));
            sleep(Duration::from_secs(120)).await;
        }
        let before = pods(&cluster);
        assert_eq!(before.is_empty(), is_deleted);
        assert_eq!(next_target(&cluster, owned_by("new")).await, expected);
        assert!(pods(&cluster).is_superset(&before));
    }
}

#[tokio::test(start_paused = true)]
async fn restored_target_does_not_resume_an_idle_fleet() {
    let cluster = healthy_cluster();
    let mut config = evenkeel::defaults::config();
    config.costs.max_idle = Some(Span::seconds(60));
    let builder = || keeping(0).config(config.clone());
    let first = Driver::start(&cluster, builder());
    first.scale(1);
    sleep(Duration::from_secs(20)).await;
    let (handle, executor) = (&first.fleet.handle, "1-1".parse().expect("an id"));
    handle.registered(executor).expect("the fleet is running");
    handle.idle(executor, 0).expect("the fleet is running");
    sleep(Duration::from_secs(3600)).await;
    assert_eq!(pods(&cluster), BTreeSet::new());
    first.leave().await;

    let second = Driver::start(&cluster, builder());
    sleep(Duration::from_secs(30)).await;
    let status = second.fleet.handle.status().borrow().clone();
    assert!(
        status.groups["a"].unmet.contains_key(&Unmet::Suspended),
        "{status:?}"
    );
    assert_eq!(pods(&cluster), BTreeSet::new());
}

#[tokio::test(start_paused = true)]
async fn frequent_scaling_neither_floods_nor_loses_the_lease() {
    let cluster = healthy_cluster();
    let driver = Driver::scaled_to_20(&cluster, keeping(3)).await;
    let requests_in_a_minute = async |target: fn(u64) -> u64| {
        let before = driver.connection.lease_requests.load(Ordering::SeqCst);
        for step in 0..600 {
            driver.scale(target(step));
            sleep(Duration::from_millis(100)).await;
        }
        driver.connection.lease_requests.load(Ordering::SeqCst) - before
    };
    assert!(requests_in_a_minute(|_| 20).await <= 13, "only renewals");
    assert!(
        requests_in_a_minute(|step| 20 + step % 7).await <= 201,
        "one write at a time"
    );
    let snapshot = driver
        .fleet
        .handle
        .snapshot()
        .await
        .expect("the fleet is running");
    assert!(snapshot.is_acting() && snapshot.incarnation() == 1);

    driver.set_cut(true);
    assert!(
        requests_in_a_minute(|step| 20 + step % 7).await <= 20,
        "failed writes back off"
    );
    let started = Instant::now();
    driver.fleet.handle.flush_targets().await;
    assert_eq!(started.elapsed(), Duration::ZERO);
}

/// Gives an order to a converged driver, kills that driver, and returns its successor.
async fn after_crash(
    cluster: &FakeCluster,
    builder: fn() -> FleetBuilder,
    order: impl AsyncFnOnce(&Handle),
) -> Driver {
    let first = Driver::start(cluster, builder());
    first.converged_target().await;
    sleep(Duration::from_secs(1)).await;
    order(&first.fleet.handle).await;
    first.set_cut(true);
    let second = Driver::start(cluster, builder());
    sleep(Duration::from_secs(600)).await;
    second
}

#[tokio::test(start_paused = true)]
async fn suspension_outlasts_drivers_until_it_is_lifted() {
    let (cluster, builder) = (healthy_cluster(), || keeping(3).keep_targets(false));
    let suspend = async |handle: &Handle| {
        handle.suspend(true).expect("the fleet is running");
        sleep(2 * LEASE_LATENCY + Duration::from_millis(1)).await;
    };
    after_crash(&cluster, builder, suspend).await.leave().await;
    let third = Driver::start(&cluster, builder());
    sleep(Duration::from_secs(60)).await;
    assert_eq!(pods(&cluster), BTreeSet::new());
    third.leave().await;

    // This driver has not read the Lease yet.
    let fourth = Driver::start(&cluster, builder());
    fourth
        .fleet
        .handle
        .suspend(false)
        .expect("the fleet is running");
    sleep(Duration::from_secs(60)).await;
    assert_eq!(pods(&cluster).len(), 3);
}

#[tokio::test(start_paused = true)]
async fn rollout_and_removed_group_survive_a_crash() {
    let (cluster, builder) = (healthy_cluster(), || keeping(2).group("b", 3, template()));
    let order = async |handle: &Handle| {
        handle.roll("a").expect("the group exists");
        handle.remove_group("b").expect("the fleet is running");
        handle.flush_targets().await;
    };
    let second = after_crash(&cluster, builder, order).await;
    let snapshot = second
        .fleet
        .handle
        .snapshot()
        .await
        .expect("the fleet is running");
    let executors = Vec::from_iter(snapshot.executors());
    assert_eq!(executors.len(), 2);
    for (id, state) in executors {
        assert!(
            &**state.group() == "a" && id > ExecutorId::new(1, 5),
            "{id}"
        );
    }
    second.leave().await;

    let third = Driver::start(&cluster, keeping(2).group("b", 4, template()));
    assert_eq!(at_target(&third.fleet).await.groups["b"].target, 4);
}

#[tokio::test(start_paused = true)]
async fn release_survives_a_crash_during_the_drain() {
    let (cluster, builder) = (healthy_cluster(), || {
        keeping(1).config(evenkeel::defaults::config())
    });
    let (first, executor) = (Driver::start(&cluster, builder()), ExecutorId::new(1, 1));
    sleep(Duration::from_secs(21)).await;
    let handle = &first.fleet.handle;
    handle.registered(executor).expect("the fleet is running");
    handle.release([executor]).expect("the fleet is running");
    handle.flush_targets().await;
    first.set_cut(true);

    let second = Driver::start(&cluster, builder());
    sleep(Duration::from_secs(30)).await;
    assert_eq!(second.fleet.handle.leaving().await, Ok([executor].into()));
}
