//! Example of using the fake cluster directly: runs a small fleet for one hour of virtual time.
//!
//! ```text
//! cargo run -p evenkeel --features fake --example fake_cluster
//! ```

use evenkeel::{
    core::{
        input::Phase,
        observed::{Outcome, WatchEvent},
    },
    fake::{FakeCluster, Fault, FaultProfile, Kind, Rate, Verb, World, WorldConfig},
    port::{Cluster as _, Inspect as _, ListParams, Request},
};
use futures::StreamExt as _;
use std::time::Duration;
use tokio::time::Instant;

fn create(name: &str) -> Request {
    Request::Create {
        name: name.into(),
        manifest: format!(
            r#"{{"metadata": {{"name": "{name}", "labels": {{"evenkeel.dev/fleet": "demo"}}}},
                "spec": {{"containers": [{{"name": "worker", "image": "worker:1",
                          "resources": {{"requests": {{"cpu": "500m", "memory": "1Gi"}}}}}}]}}}}"#
        ),
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    // With virtual time, sleeps return immediately and advance the clock. In a test, use
    // `#[tokio::test(start_paused = true)]`.
    tokio::time::pause();
    let real_start = std::time::Instant::now();

    // About two containers crash every ten minutes. The same seed always produces the same run.
    let profile = FaultProfile {
        seed: 7,
        nodes: 2,
        crash_rate: Rate::per_hour(12),
        ..FaultProfile::default()
    };
    let world = World::new(WorldConfig::default().with_fault_profile(profile));
    let cluster = FakeCluster::new(world, "demo");

    // List to get a revision to watch from, then create three pods.
    let timeout = Duration::from_secs(30);
    let mut from = cluster.list(ListParams::default(), timeout).await?.revision;
    for name in ["one", "two", "three"] {
        let outcome = cluster.submit(create(name)).await;
        println!("create {name}: {}", describe(&outcome));
    }

    // A test can inject any fault. Here a create takes effect, but its response is lost.
    cluster.world(|world| world.fail_next(Kind::Pods, Verb::Create, Fault::LostReply));
    for _ in 0..2 {
        println!(
            "create four: {}",
            describe(&cluster.submit(create("four")).await)
        );
    }

    // Watch for an hour. The server closes each watch after 5 to 10 minutes, and the next one
    // resumes from the last revision.
    let begin = Instant::now();
    let hour = Duration::from_secs(3600);
    while begin.elapsed() < hour {
        let mut watch = cluster
            .watch(from)
            .await
            .map_err(|end| format!("{end:?}"))?;
        while let Some(event) = watch.next().await {
            match event {
                WatchEvent::Seen(view) | WatchEvent::Left(view) => {
                    from = view.revision;
                    let minute = begin.elapsed().as_secs() / 60;
                    if view.phase == Phase::Failed {
                        println!("minute {minute}: {} failed: {:?}", view.name, view.main);
                    }
                }
                WatchEvent::Bookmark(revision) => from = revision,
                WatchEvent::Undecodable(name) => println!("{name} could not be decoded"),
                _ => {}
            }
        }
    }

    let pods = cluster.world(|world| world.pods().count());
    println!("{pods} pods after an hour; requests: {:?}", cluster.calls());
    println!("it took {} ms", real_start.elapsed().as_millis());
    Ok(())
}

fn describe(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Done { .. } => "done".to_owned(),
        Outcome::Exists(Some(_)) => "already exists".to_owned(),
        other => format!("{other:?}"),
    }
}
