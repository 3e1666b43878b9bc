//! Example of testing an engine against the fake cluster. A toy engine must keep five executors
//! while one is killed and a node is lost. With virtual time, hours pass in milliseconds.
//!
//! ```sh
//! cargo run -p evenkeel --features fake --example engine_test
//! ```

use evenkeel::{
    Event, ExecutorId, FakeCluster, Fleet, Notice, PodTemplate, Running, Shutdown,
    fake::{World, WorldConfig},
};
use std::{collections::BTreeSet, error::Error, future::pending, sync::Arc, time::Duration};
use tokio::sync::mpsc;

/// The engine under test. It registers executors that connect, and removes those that are lost.
struct Engine {
    connections: mpsc::UnboundedReceiver<ExecutorId>,
    executors: BTreeSet<ExecutorId>,
    losses: u32,
}

impl Engine {
    fn handle_event(&mut self, fleet: &Running, event: Event) -> Result<(), Box<dyn Error>> {
        match event {
            Event::Notice(Notice::Drain { executor, .. }) => fleet.handle.drained(executor)?,
            Event::Notice(Notice::Lost {
                executor, cause, ..
            }) => {
                println!("{executor} is lost: {}", cause.name());
                self.executors.remove(&executor);
                self.losses += 1;
            }
            _ => {}
        }
        Ok(())
    }

    /// Runs the engine for `duration` of virtual time.
    async fn run_for(
        &mut self,
        fleet: &mut Running,
        duration: Duration,
    ) -> Result<(), Box<dyn Error>> {
        let end = tokio::time::Instant::now() + duration;
        loop {
            tokio::select! {
                Some(event) = fleet.events.recv() => self.handle_event(fleet, event)?,
                Some(executor) = self.connections.recv() => {
                    self.executors.insert(executor);
                    fleet.handle.registered(executor)?;
                }
                () = tokio::time::sleep_until(end) => return Ok(()),
            }
        }
    }
}

// Paused time is virtual: when all tasks are idle, the clock jumps to the next timer.
#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn main() -> Result<(), Box<dyn Error>> {
    let pod =
        serde_json::json!({"spec": {"containers": [{"name": "worker", "image": "worker:1"}]}});
    let cluster = FakeCluster::new(World::new(WorldConfig::default()), "toy");
    let mut fleet = Fleet::builder("toy")
        .group("workers", 5, PodTemplate::from_value(pod)?)
        .start(Arc::new(cluster.clone()))?;

    // Each pod runs a worker that connects to the engine and keeps running until the pod
    // terminates.
    let (connect, connections) = mpsc::unbounded_channel();
    tokio::spawn(cluster.clone().play(move |executor| {
        let connect = connect.clone();
        async move {
            let _ = connect.send(executor);
            pending().await
        }
    }));
    let mut engine = Engine {
        connections,
        executors: BTreeSet::new(),
        losses: 0,
    };
    engine.run_for(&mut fleet, Duration::from_secs(60)).await?;
    assert_eq!(engine.executors.len(), 5);

    println!("executor 1-1 runs out of memory");
    cluster
        .world(|world| world.kill_container("toy-exec-1-1", 137, Some("OOMKilled")))
        .map_err(|refused| refused.message)?;
    engine.run_for(&mut fleet, Duration::from_secs(60)).await?;
    assert_eq!((engine.executors.len(), engine.losses), (5, 1));

    println!("a node is lost");
    let node = cluster.world(|world| {
        let pod = world.pod("toy-exec-1-2")?;
        let node = pod.spec.node_name.clone()?;
        world.lose_node(&node);
        Some(node)
    });
    assert!(node.is_some());
    engine
        .run_for(&mut fleet, Duration::from_secs(3600))
        .await?;
    assert_eq!(engine.executors.len(), 5);
    assert!(engine.losses >= 2);
    assert!(fleet.handle.status().borrow().at_target);

    fleet.handle.shutdown(Shutdown::Drain)?;
    engine.run_for(&mut fleet, Duration::from_secs(600)).await?;
    fleet.finished().await?;
    assert_eq!(cluster.world(|world| world.pods().count()), 0);
    println!("{} executors lost in total, no pods remain", engine.losses);
    Ok(())
}
