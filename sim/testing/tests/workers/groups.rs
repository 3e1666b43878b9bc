//! An engine on `Workers`, with two groups and several slots, returns right results under all faults.

use evenkeel::{Autoscaler, Cluster, ExecutorId, Fleet, PodTemplate, Shutdown, Workers};
use evenkeel_testing::{Pod, Simulation, shared};
use futures::future::{join_all, try_join_all};
use std::{
    error::Error,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{sleep, timeout},
};

const SLOTS: u16 = 2;

type BoxError = Box<dyn Error + Send + Sync>;
type Connection = mpsc::UnboundedSender<(u64, oneshot::Sender<u64>)>;

/// The address of the current driver.
#[derive(Default)]
struct Address(Mutex<Option<mpsc::UnboundedSender<(ExecutorId, u16, Connection)>>>);

/// An executor in the group `square` squares a number, and one in `double` doubles it.
async fn worker(pod: Pod) {
    let serve = async |slot| loop {
        let (connection, mut tasks) = mpsc::unbounded_channel();
        let address = shared::<Address>().0.lock().expect("no panic").clone();
        let greeting = (pod.id(), slot, connection);
        drop(address.map(move |driver| driver.send(greeting)));
        let group = pod.group();
        let work = async move {
            while let Some((number, reply)) = tasks.recv().await {
                sleep(Duration::from_secs(2)).await;
                let _ = reply.send(number * if group == "square" { number } else { 2 });
            }
        };
        tokio::select! {
            biased;
            () = pod.connection_reset() => {}
            () = work => {}
        }
        sleep(Duration::from_secs(1)).await;
    };
    join_all((0..SLOTS).map(serve)).await;
}

async fn call(workers: Workers<Connection>, number: u64) -> Result<u64, BoxError> {
    let result = workers.run(async |executor| {
        let (reply, response) = oneshot::channel();
        executor.send((number, reply))?;
        Ok::<_, BoxError>(timeout(Duration::from_secs(60), response).await??)
    });
    Ok(result.await?)
}

async fn driver(cluster: Arc<dyn Cluster>) -> Result<(), BoxError> {
    let (address, mut connections) = mpsc::unbounded_channel();
    *shared::<Address>().0.lock().expect("no panic") = Some(address);
    let mut fleet = Fleet::builder(cluster.fleet())
        .group("square", 0, PodTemplate::from_image("worker:1")?)
        .group("double", 1, PodTemplate::from_image("worker:1")?)
        .start(cluster)?;
    let workers = Workers::new(&mut fleet);
    workers.autoscale("square", Autoscaler::new(SLOTS.into()).at_most(3));
    let registry = workers.clone();
    tokio::spawn(async move {
        while let Some((id, slot, connection)) = connections.recv().await {
            registry.add_slot(id, slot, connection);
        }
    });
    let results = try_join_all((1..=20).map(async |number| {
        let square = call(workers.group("square"), number).await?;
        // This task is canceled, sometimes after it has started.
        let _ = timeout(Duration::from_secs(1), call(workers.group("double"), 0)).await;
        call(workers.group("double"), square).await
    }));
    assert_eq!(results.await?.into_iter().sum::<u64>(), 5740);
    fleet.handle.shutdown(Shutdown::Drain)?;
    Ok(fleet.finished().await?)
}

#[test]
fn results_are_right_under_all_faults() {
    let simulation = Simulation::new().driver(driver).worker(worker);
    println!("{}", simulation.check(super::seeds()));
}
