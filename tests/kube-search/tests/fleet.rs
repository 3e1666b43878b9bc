//! Runs a fleet on `KubeCluster` in virtual time, against the fake cluster's HTTP API.

use evenkeel::{
    Fleet, FleetBuilder, KubeCluster, PodTemplate, Running,
    core::{Config, config::EngineMode},
    fake::{FakeCluster, Kind, Verb, World, WorldConfig},
};
use evenkeel_fake::http::{ApiRequest, ApiServer};
use http::Request;
use std::{
    future::pending,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{sleep, timeout};
use tower::{BoxError, service_fn};

/// Longer than a timer lasts without a renewal.
const EXPIRY: Duration = Duration::from_secs(15 * 60);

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
        sleep(Duration::from_secs(60)).await;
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
async fn numbered_pods_own_their_secrets() {
    let server = Server::new();
    let builder = Fleet::builder("demo").pod_name_prefix("worker-");
    let _fleet = server.start(builder.executor_secret(Some("key".to_owned())));
    sleep(Duration::from_secs(60)).await;
    assert_eq!(server.pods(), ["worker-1", "worker-2"]);
    let secrets = server.creates(Kind::Secrets);
    for pod in server.pods() {
        let reference = format!(r#""name":"{pod}""#);
        let is_owned = secrets.iter().any(|it| it.contains(&reference));
        assert!(is_owned, "{pod} owns none of {secrets:?}");
    }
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

    server.set_obstacle(None);
    sleep(Duration::from_secs(60)).await;
    assert_eq!(server.pods().len(), 2);
}
