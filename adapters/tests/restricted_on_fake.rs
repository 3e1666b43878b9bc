//! Fleets in a namespace that enforces the `restricted` Pod Security Standard. Pods of generated
//! templates are adjusted automatically.

use crate::on_fake::{healthy_cluster, no_engine, template};
use evenkeel::{
    Event, Fleet, PodTemplate, Running,
    core::{
        Span,
        input::Failure,
        observed::{Outcome, Refusal},
        output::{Action, Notice},
    },
    fake::FakeCluster,
    port::{Cluster, Request, Wrapper, async_trait},
    template::ShortTemplate,
};
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// A fake cluster whose namespace enforces `restricted`.
struct Enforced {
    fake: FakeCluster,
    /// Latency of each create.
    latency: Duration,
    refused: AtomicUsize,
}

const VIOLATION: &str =
    r#"pods "p" is forbidden: violates PodSecurity "restricted:latest": runAsNonRoot != true"#;

#[async_trait]
impl Wrapper for Enforced {
    fn inner(&self) -> &dyn Cluster {
        &self.fake
    }

    async fn submit(&self, request: Request) -> Outcome {
        if let Request::Create { manifest, .. } = &request {
            sleep(self.latency).await;
            if !manifest.contains(r#""runAsNonRoot":true"#) {
                self.refused.fetch_add(1, Ordering::SeqCst);
                return Outcome::Refused(Refusal::Forbidden(VIOLATION.into()));
            }
        }
        self.fake.submit(request).await
    }
}

fn start(latency: Duration, target: u64, template: PodTemplate) -> (Running, Arc<Enforced>) {
    start_within(Span::seconds(30), latency, target, template)
}

fn start_within(
    request_timeout: Span,
    latency: Duration,
    target: u64,
    template: PodTemplate,
) -> (Running, Arc<Enforced>) {
    let cluster = Arc::new(Enforced {
        fake: healthy_cluster(),
        latency,
        refused: AtomicUsize::new(0),
    });
    let mut config = no_engine();
    config.growing.request_timeout = request_timeout;
    let fleet = Fleet::builder("demo")
        .config(config)
        .emit_actions(true)
        .group("a", target, template)
        .start(cluster.clone());
    (fleet.expect("the fleet starts"), cluster)
}

fn ordinary() -> PodTemplate {
    let short = ShortTemplate {
        image: "worker:1".to_owned(),
        ..ShortTemplate::default()
    };
    short.ordinary().expect("a valid template")
}

/// Drains the events. Returns the number of results for each create, and the warnings.
fn drain_events(fleet: &mut Running) -> (Vec<usize>, Vec<String>) {
    let (mut results, mut warnings) = (BTreeMap::new(), Vec::new());
    while let Some(event) = fleet.events.try_recv() {
        match event {
            Event::Action {
                id,
                action: Action::Create { .. },
            } => {
                results.insert(id, 0);
            }
            Event::Answer { id, .. } => {
                results.entry(id).and_modify(|count| *count += 1);
            }
            Event::Trouble(warning) => warnings.push(warning.to_string()),
            _ => {}
        }
    }
    (results.into_values().collect(), warnings)
}

#[tokio::test(start_paused = true)]
async fn generated_pods_are_restricted_automatically() {
    let (mut fleet, cluster) = start(Duration::from_millis(10), 40, ordinary());
    let reached = fleet.handle.wait_until_at_target().await;
    let status = reached.expect("the fleet reaches its target");
    assert_eq!(status.groups["a"].failures, 0);
    let (results, warnings) = drain_events(&mut fleet);
    assert_eq!(results, [1; 40], "each create has exactly one result");
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].contains("restricted: true"), "{warnings:?}");
    // Only the creates in flight at the first rejection (GROW-4) are rejected.
    assert_eq!(cluster.refused.load(Ordering::SeqCst), 8);
}

/// Returns the outcome of the first create, and how long it took.
async fn first_outcome(latency: Duration, request_timeout: Span) -> (Outcome, Duration) {
    let (mut fleet, _) = start_within(request_timeout, latency, 1, ordinary());
    let mut began = Instant::now();
    loop {
        match fleet.events.recv().await.expect("the fleet is running") {
            Event::Action { .. } => began = Instant::now(),
            Event::Answer { outcome, .. } => return (outcome, began.elapsed()),
            _ => {}
        }
    }
}

#[tokio::test(start_paused = true)]
async fn each_attempt_has_the_request_timeout() {
    let (outcome, took) = first_outcome(Duration::from_secs(6), Span::seconds(10)).await;
    assert!(matches!(outcome, Outcome::Done { .. }), "{outcome:?}");
    assert_eq!(took.as_secs(), 12);
    let (outcome, took) = first_outcome(Duration::from_secs(11), Span::seconds(10)).await;
    assert_eq!(outcome, Outcome::Unclear(Failure::TimedOut.into()));
    assert_eq!(took.as_secs(), 10);
    // The second attempt is not started after the action's deadline (LIVE-1).
    let (outcome, took) = first_outcome(Duration::from_secs(20), Span::seconds(30)).await;
    assert_eq!(outcome, Outcome::Refused(Refusal::TooLate));
    assert_eq!(took.as_secs(), 20);
}

#[tokio::test(start_paused = true)]
async fn user_template_is_rejected_without_adjustment() {
    let (mut fleet, cluster) = start(Duration::from_millis(10), 1, template());
    loop {
        let event = fleet.events.recv().await.expect("the fleet is running");
        if let Event::Notice(Notice::Lost { cause, .. }) = event {
            assert_eq!(cause.name(), "create_rejected");
            break;
        }
    }
    assert_eq!(cluster.refused.load(Ordering::SeqCst), 1);
    assert_eq!(drain_events(&mut fleet).1, [""; 0]);
}
