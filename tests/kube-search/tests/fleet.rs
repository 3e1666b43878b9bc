//! Runs a fleet on `KubeCluster` in virtual time, against the fake cluster's HTTP API.

use evenkeel::{
    Fleet, FleetBuilder, KubeCluster, PodTemplate, Running,
    api::pod::{Metadata, OwnerReference},
    core::{
        Config, Span, config::EngineMode, fleet::ExpiryRequest, input::Shutdown, plan::Problem,
    },
    fake::{Admission, FakeCluster, Kind, Subject, Verb, World, WorldConfig},
};
use evenkeel_fake::http::{ApiRequest, ApiServer};
use evenkeel_runtime::{Internals, RunError};
use http::Request;
use std::{
    future::pending,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};
use tower::{BoxError, service_fn};

/// Longer than a timer lasts without a renewal.
const EXPIRY: Duration = Duration::from_secs(15 * 60);

/// Longer than a request that times out and the longest delay before the next one.
const RECOVERY: Duration = Duration::from_secs(100);

/// A fault that lasts, for the requests that the function selects.
#[derive(Clone, Copy)]
enum Obstacle {
    Hang(fn(Kind, Verb, &str) -> bool),
    Fail(fn(Kind, Verb, &str) -> bool),
}

#[derive(Clone)]
struct Server {
    cluster: FakeCluster,
    obstacle: Arc<Mutex<Option<Obstacle>>>,
    requests: Arc<Mutex<Vec<ApiRequest>>>,
}

impl Server {
    fn new() -> Self {
        Self {
            cluster: FakeCluster::new(World::new(WorldConfig::default()), "demo"),
            obstacle: Arc::default(),
            requests: Arc::default(),
        }
    }

    fn set_obstacle(&self, obstacle: Option<Obstacle>) {
        *self.obstacle.lock().unwrap() = obstacle;
    }

    /// Starts a fleet with two executors.
    fn start(&self, builder: FleetBuilder) -> Running {
        let server = self.clone();
        let service = service_fn(move |request: Request<kube::client::Body>| {
            let server = server.clone();
            async move {
                let (head, body) = request.into_parts();
                let request = Request::from_parts(head, body.collect_bytes().await?);
                let obstacle = *server.obstacle.lock().unwrap();
                let parsed = ApiRequest::new(request.clone());
                server.requests.lock().unwrap().push(parsed.clone());
                match obstacle.zip(parsed.target()) {
                    Some((Obstacle::Hang(is_hit), (kind, verb)))
                        if is_hit(kind, verb, parsed.name()) =>
                    {
                        pending().await
                    }
                    Some((Obstacle::Fail(is_hit), (kind, verb)))
                        if is_hit(kind, verb, parsed.name()) =>
                    {
                        Err(BoxError::from("the connection was reset"))
                    }
                    _ => Ok(ApiServer::new(server.cluster).call(request).await?),
                }
            }
        });
        let client = kube::Client::new(service, "default");
        let config = Config {
            engine: EngineMode::None,
            ..evenkeel::defaults::config()
        };
        let template = PodTemplate::from_image("worker:1").unwrap();
        let builder = builder.config(config).group("workers", 2, template);
        let cluster = KubeCluster::from_client(client, "default", "demo");
        builder.start(Arc::new(cluster)).unwrap()
    }

    /// Returns the body of each create of this kind that the fleet has sent.
    fn creates(&self, kind: Kind) -> Vec<String> {
        let requests = self.requests.lock().unwrap();
        let creates = requests
            .iter()
            .filter(|it| it.target() == Some((kind, Verb::Create)));
        creates.map(|it| it.body().to_owned()).collect()
    }

    fn set_admission(&self, subject: Subject, admission: Option<Admission>) {
        self.cluster
            .world(|world| world.set_admission(subject, admission));
    }

    fn objects(&self, kind: Kind) -> Vec<Metadata> {
        self.cluster
            .world(|world| world.objects(kind).cloned().collect())
    }

    /// Deletes the only Job as another client, and returns its name.
    fn delete_timer(&self) -> String {
        let Metadata { name, uid, .. } = self.objects(Kind::Jobs).remove(0);
        let timer = OwnerReference {
            name: name.clone(),
            uid,
            ..OwnerReference::default()
        };
        let request = ExpiryRequest::DeleteTimer(timer);
        self.cluster
            .world(|world| world.send_for_expiry_as_other("demo", &request));
        name
    }

    fn pods(&self) -> Vec<String> {
        let names = |world: &mut World| world.pods().map(|it| it.metadata.name.clone()).collect();
        self.cluster.world(names)
    }
}

/// Lets `duration` pass, and returns the fleet's warnings.
async fn warnings(fleet: &mut Running, duration: Duration) -> Vec<String> {
    let mut warnings = Vec::new();
    let collect = async {
        while let Some(event) = fleet.events.recv().await {
            warnings.extend(event.warning().map(|_| event.to_string()));
        }
    };
    let ended = timeout(duration, collect).await;
    assert!(ended.is_err(), "the fleet has ended: {warnings:?}");
    warnings
}

fn count_detachments(warnings: &[String]) -> usize {
    let is_detachment = |it: &&String| it.contains("detached from the Job");
    warnings.iter().filter(is_detachment).count()
}

#[tokio::test(start_paused = true)]
async fn live_driver_keeps_its_executors_whatever_happens_to_jobs() {
    for obstacle in [
        Obstacle::Hang(|kind, verb, _| kind == Kind::Jobs && verb != Verb::Get),
        Obstacle::Hang(|kind, _, _| kind == Kind::Jobs),
        Obstacle::Fail(|kind, _, _| kind == Kind::Jobs),
    ] {
        let server = Server::new();
        let mut fleet = server.start(Fleet::builder("demo"));
        assert_eq!(warnings(&mut fleet, Duration::from_secs(60)).await, [""; 0]);
        let pods = server.pods();
        assert_eq!(pods.len(), 2);

        server.set_obstacle(Some(obstacle));
        let reported = warnings(&mut fleet, EXPIRY).await;
        assert_eq!(server.pods(), pods);
        assert_eq!(count_detachments(&reported), 1, "{reported:?}");

        // Once Jobs work again, the executors expire with a driver that is cut off.
        server.set_obstacle(None);
        sleep(RECOVERY).await;
        assert_eq!(server.pods(), pods);
        server.set_obstacle(Some(Obstacle::Fail(|_, _, _| true)));
        sleep(EXPIRY).await;
        assert_eq!(server.pods(), [""; 0]);
    }
}

#[tokio::test(start_paused = true)]
async fn fleet_starts_while_jobs_hang() {
    let server = Server::new();
    server.set_obstacle(Some(Obstacle::Hang(|kind, _, _| kind == Kind::Jobs)));
    let mut fleet = server.start(Fleet::builder("demo"));
    let reported = warnings(&mut fleet, Duration::from_secs(300)).await;
    assert_eq!(server.pods().len(), 2);
    assert_eq!(count_detachments(&reported), 1, "{reported:?}");
}

#[tokio::test(start_paused = true)]
async fn pods_share_a_secret_that_outlasts_its_first_owner() {
    let server = Server::new();
    let builder = Fleet::builder("demo").pod_name_prefix("worker-");
    let fleet = server.start(builder.executor_secret(Some("key".to_owned())));
    sleep(Duration::from_secs(60)).await;
    assert_eq!(server.pods(), ["worker-1", "worker-2"]);
    assert_eq!(
        server.creates(Kind::Secrets).len(),
        2,
        "a dry run and a create"
    );

    for _ in 0..3 {
        let [secret] = &server.objects(Kind::Secrets)[..] else {
            panic!("{:?}", server.objects(Kind::Secrets));
        };
        for owner in &secret.owner_references {
            server
                .cluster
                .world(|world| world.delete_as_other_client(&owner.name).unwrap());
        }
        sleep(Duration::from_secs(60)).await;
        assert_eq!(server.pods().len(), 2);
    }
    fleet.handle.scale("workers", 0).unwrap();
    sleep(Duration::from_secs(300)).await;
    assert_eq!(server.objects(Kind::Secrets), []);
}

#[tokio::test(start_paused = true)]
async fn no_pod_is_created_while_its_secret_is_refused() {
    let server = Server::new();
    server.set_admission(Subject::Secrets, Some(Admission::Quota(0)));
    let _fleet = server.start(Fleet::builder("demo").executor_secret(Some("key".to_owned())));
    sleep(Duration::from_secs(600)).await;
    let is_pod_create = |it: &ApiRequest| it.target() == Some((Kind::Pods, Verb::Create));
    let mut requests = server.requests.lock().unwrap().clone();
    requests.retain(|it| is_pod_create(it) && !it.is_dry_run());
    assert!(requests.is_empty(), "{requests:?}");
    assert_eq!(server.pods().len(), 0);
    assert!(server.creates(Kind::Secrets).len() < 20);

    server.set_admission(Subject::Secrets, None);
    sleep(Duration::from_secs(180)).await;
    assert_eq!(server.pods().len(), 2);
}

/// A Deployment keeps its pods in all of these situations.
#[tokio::test(start_paused = true)]
async fn short_time_to_live_costs_no_executor() {
    for (seconds, has_timer) in [(0, false), (120, true)] {
        let server = Server::new();
        let policy = Admission::TimeToLive(Span::seconds(seconds));
        server.set_admission(Subject::Jobs, Some(policy));
        let mut fleet = server.start(Fleet::builder("demo"));
        let reported = warnings(&mut fleet, Duration::from_secs(300)).await;
        let is_reported = reported
            .iter()
            .any(|it| it.contains("ttlSecondsAfterFinished"));
        assert_eq!(is_reported, !has_timer, "{reported:?}");

        let pods = server.pods();
        server.set_obstacle(Some(Obstacle::Fail(|_, _, _| true)));
        sleep(Duration::from_secs(8 * 60)).await;
        assert_eq!((server.pods(), pods.len()), (pods, 2));
        sleep(Duration::from_secs(3 * 60)).await;
        assert_eq!(server.pods().is_empty(), has_timer);
    }
}

#[tokio::test(start_paused = true)]
async fn driver_with_expired_credentials_says_when_it_loses_its_executors() {
    let server = Server::new();
    let mut fleet = server.start(Fleet::builder("demo"));
    sleep(Duration::from_secs(100)).await;
    server
        .cluster
        .world(|world| world.set_credentials_expired(true));
    let reported = warnings(&mut fleet, Duration::from_secs(140)).await;
    let is_warning = |it: &String| it.contains("will delete all executors in 7 min");
    assert!(reported.iter().any(is_warning), "{reported:?}");
    let problems = || fleet.handle.status().borrow().problems.clone();
    assert!(problems().contains(&Problem::ExecutorsExpiring));

    let pods = server.pods();
    server
        .cluster
        .world(|world| world.set_credentials_expired(false));
    sleep(EXPIRY).await;
    assert!(problems().is_empty());
    assert_eq!(server.pods(), pods);
}

#[tokio::test(start_paused = true)]
async fn deleted_timer_is_named_as_the_cause() {
    let server = Server::new();
    let mut fleet = server.start(Fleet::builder("demo"));
    sleep(Duration::from_secs(100)).await;
    let timer = server.delete_timer();
    assert!(timer.starts_with("evenkeel-demo-owns-executors-"));
    let reported = warnings(&mut fleet, Duration::from_secs(100)).await;
    let is_cause = |it: &String| it.contains(&timer) && it.contains("deleted by someone else");
    assert!(reported.iter().any(is_cause), "{reported:?}");
    // The loss of the Lease cancels the create of a timer, which then deletes itself.
    sleep(Duration::from_secs(600)).await;
    assert_eq!(
        (server.pods().len(), server.objects(Kind::Jobs).len()),
        (2, 1)
    );
}

#[tokio::test(start_paused = true)]
async fn idle_driver_sends_the_documented_requests() {
    let server = Server::new();
    let _fleet = server.start(Fleet::builder("demo"));
    sleep(Duration::from_secs(100)).await;
    let before = server.requests.lock().unwrap().len();
    sleep(Duration::from_secs(600)).await;
    assert_eq!((server.requests.lock().unwrap().len() - before) / 10, 18);
}

#[tokio::test(start_paused = true)]
async fn flight_record_shows_the_timer_and_replays() {
    let server = Server::new();
    let builder = Fleet::builder("demo").executor_secret(Some("canary".to_owned()));
    let fleet = server.start(builder.record_in_memory(1 << 20));
    sleep(Duration::from_secs(100)).await;
    let mut record = Vec::new();
    let flight = fleet.handle.flight().await.unwrap().unwrap();
    flight.write_to(&mut record).unwrap();
    assert!(evenkeel::runtime::replay(&record[..]).unwrap().steps > 10);
    let record = String::from_utf8(record).unwrap();
    for decision in ["CreateTimer", "WriteAnchor", "ExtendTimer", "Secret"] {
        assert!(record.contains(decision), "{decision}");
    }
    assert!(!record.contains("canary"));
}

#[tokio::test(start_paused = true)]
async fn failed_writes_of_the_owner_leave_only_one_timer() {
    let server = Server::new();
    server.set_obstacle(Some(Obstacle::Fail(|kind, verb, name| {
        (kind, verb) == (Kind::Leases, Verb::Create) && name.ends_with(".owner")
    })));
    let _fleet = server.start(Fleet::builder("demo"));
    sleep(Duration::from_secs(300)).await;
    assert_eq!(server.creates(Kind::Jobs).len(), 1);
    assert_eq!(
        server.pods().len(),
        2,
        "a missing owner does not stop the fleet"
    );

    // The pods get their owner later, and then expire with a driver that is cut off.
    server.set_obstacle(None);
    sleep(RECOVERY).await;
    server.set_obstacle(Some(Obstacle::Fail(|_, _, _| true)));
    sleep(EXPIRY).await;
    assert_eq!(server.pods(), [""; 0]);
}

#[tokio::test(start_paused = true)]
async fn shutdown_is_abandoned_at_its_limit() {
    let is_delete: fn(Kind, Verb, &str) -> bool =
        |kind, verb, _| (kind, verb) == (Kind::Pods, Verb::Delete);
    // Each case has an obstacle, whether it exists from the start, and the shutdown's duration.
    for (obstacle, is_early, seconds) in [
        (Obstacle::Hang(is_delete), false, 600),
        (Obstacle::Fail(|_, _, _| true), true, 2),
        (Obstacle::Fail(|_, verb, _| verb == Verb::List), true, 15),
    ] {
        let server = Server::new();
        server.set_obstacle(is_early.then_some(obstacle));
        let mut fleet = server.start(Fleet::builder("demo"));
        Internals(&fleet.handle).limit_shutdown(Span::AUTO);
        sleep(Duration::from_secs(60)).await;
        server.set_obstacle(Some(obstacle));
        let began = Instant::now();
        fleet.handle.shutdown(Shutdown::Drain).unwrap();
        assert!(matches!(
            fleet.finished().await,
            Err(RunError::Abandoned(_))
        ));
        assert_eq!(began.elapsed().as_secs(), seconds);
    }
}
