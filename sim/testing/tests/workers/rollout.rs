//! An engine with long tasks and default settings finishes a job under all faults, during a rollout.
//! Its executors exit on SIGTERM, so every disruption costs the attempts of their tasks.

use evenkeel::{Autoscaler, Cluster, ExecutorId, Fleet, GroupSpec, PodTemplate, Shutdown, Workers};
use evenkeel_testing::{Pod, Simulation, shared};
use futures::future::{join_all, try_join, try_join_all};
use std::{
    error::Error,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{sleep, timeout},
};

const SLOTS: u16 = 3;
const TASKS: u64 = 30;

type BoxError = Box<dyn Error + Send + Sync>;
type Connection = mpsc::UnboundedSender<(u64, oneshot::Sender<u64>)>;

/// The address of the current driver.
#[derive(Default)]
struct Address(Mutex<Option<mpsc::UnboundedSender<(ExecutorId, u16, Connection)>>>);

async fn worker(pod: Pod) {
    let serve = async |slot| loop {
        let (connection, mut tasks) = mpsc::unbounded_channel();
        let address = shared::<Address>().0.lock().expect("no panic").clone();
        let greeting = (pod.id(), slot, connection);
        drop(address.map(move |driver| driver.send(greeting)));
        while let Some((number, mut reply)) = tasks.recv().await {
            let duration = Duration::from_secs(6 + number % 9);
            if timeout(duration, reply.closed()).await.is_err() {
                let _ = reply.send(number + 1);
            }
        }
        sleep(Duration::from_secs(1)).await;
    };
    tokio::select! {
        biased;
        () = pod.terminated() => {}
        _ = join_all((0..SLOTS).map(serve)) => {}
    }
}

async fn driver(cluster: Arc<dyn Cluster>) -> Result<(), BoxError> {
    let (address, mut connections) = mpsc::unbounded_channel();
    *shared::<Address>().0.lock().expect("no panic") = Some(address);
    let mut fleet = Fleet::builder(cluster.fleet())
        .group("workers", 0, PodTemplate::from_image("worker:1")?)
        .start(cluster)?;
    let workers = Workers::<Connection>::new(&mut fleet);
    workers.autoscale("workers", Autoscaler::new(SLOTS.into()).at_most(3));
    let registry = workers.clone();
    tokio::spawn(async move {
        while let Some((id, slot, connection)) = connections.recv().await {
            registry.add_slot(id, slot, connection);
        }
    });
    let job = try_join_all((0..TASKS).map(async |number| {
        let task = workers.run(async |executor| {
            let (reply, response) = oneshot::channel();
            executor.send((number, reply))?;
            Ok::<_, BoxError>(timeout(Duration::from_secs(60), response).await??)
        });
        Ok::<_, BoxError>(task.await?)
    }));
    let rollout = async {
        sleep(Duration::from_secs(15)).await;
        let spec = GroupSpec::new(PodTemplate::from_image("worker:2")?);
        Ok(fleet.handle.set_group("workers", spec)?)
    };
    let (results, _) = try_join(job, rollout).await?;
    assert_eq!(results, Vec::from_iter(1..=TASKS));
    assert_eq!((workers.load().running, workers.load().waiting), (0, 0));
    fleet.handle.shutdown(Shutdown::Drain)?;
    Ok(fleet.finished().await?)
}

#[test]
fn default_attempts_suffice_under_all_faults() {
    let simulation = Simulation::new().driver(driver).worker(worker);
    println!("{}", simulation.check(super::seeds()));
}
