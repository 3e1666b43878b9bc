//! A driver that does nothing but keep its fleet for a while.

use evenkeel::{Cause, Cluster, Event, Fleet, Notice, PodTemplate, Shutdown};
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, timeout_at};

pub fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

pub fn template() -> PodTemplate {
    PodTemplate::from_image("worker:1").unwrap()
}

/// Keeps one executor for `seconds`, shuts down, and returns the causes of the losses until then.
pub async fn serve(cluster: Arc<dyn Cluster>, template: PodTemplate, seconds: u64) -> Vec<Cause> {
    let builder = Fleet::builder(cluster.fleet()).url("driver:7000");
    let mut fleet = builder.group("a", 1, template).start(cluster).unwrap();
    let (end, mut causes) = (Instant::now() + secs(seconds), Vec::new());
    while let Ok(Some(event)) = timeout_at(end, fleet.events.recv()).await {
        match event {
            Event::Notice(Notice::Started { executor, .. }) => {
                fleet.handle.registered(executor).unwrap();
            }
            Event::Notice(Notice::Lost { cause, .. }) => causes.push(cause),
            _ => {}
        }
    }
    fleet.handle.shutdown(Shutdown::Delete).unwrap();
    fleet.finished().await.unwrap();
    causes
}
