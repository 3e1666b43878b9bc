//! Of a random mix of tasks on a random fleet, only the one poisonous task fails.

use evenkeel::{
    Autoscaler, Cluster, ExecutorId, Fleet, PodTemplate, Shutdown, TaskErrorKind, Workers,
};
use evenkeel_testing::{Pod, Simulation, reached, seed, shared};
use fastrand::Rng;
use futures::{
    StreamExt,
    future::{join_all, pending},
    stream::FuturesUnordered,
};
use std::{
    error::Error,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{sleep, timeout},
};

type BoxError = Box<dyn Error + Send + Sync>;
type Request = (Duration, Option<Poison>, oneshot::Sender<()>);
type Connection = mpsc::UnboundedSender<Request>;

/// The driver's address.
#[derive(Default)]
struct Address(Mutex<Option<mpsc::UnboundedSender<(ExecutorId, Connection)>>>);

/// The effect of a task on its whole executor.
#[derive(Clone, Copy, Debug)]
enum Poison {
    Exit(u8),
    Hang,
}

/// Runs any number of requests at a time. It never reconnects, as with gRPC.
async fn worker(pod: Pod) -> i32 {
    let (connection, mut requests) = mpsc::unbounded_channel::<Request>();
    let address = shared::<Address>().0.lock().expect("no panic").clone();
    let greeting = (pod.id(), connection);
    drop(address.map(move |driver| driver.send(greeting)));
    let mut running = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            () = pod.terminated() => return 0,
            Some((poison, reply)) = running.next() => match poison {
                Some(Poison::Exit(code)) => return code.into(),
                Some(Poison::Hang) => return pending().await,
                None => _ = oneshot::Sender::send(reply, ()),
            },
            Some((duration, poison, reply)) = requests.recv() => running.push(async move {
                sleep(duration).await;
                (poison, reply)
            }),
        }
    }
}

async fn driver(cluster: Arc<dyn Cluster>) -> Result<(), BoxError> {
    let mut rng = Rng::with_seed(seed());
    let (executors, slots) = (rng.u64(1..=5), rng.u16(1..=6));
    let (is_shared, is_scaled) = (rng.bool(), rng.bool());
    let (address, mut connections) = mpsc::unbounded_channel();
    *shared::<Address>().0.lock().expect("no panic") = Some(address);
    let target = if is_scaled { 0 } else { executors };
    let mut fleet = Fleet::builder(cluster.fleet())
        .group("workers", target, PodTemplate::from_image("worker:1")?)
        .start(cluster)?;
    let workers = Workers::<Connection>::new(&mut fleet);
    if is_scaled {
        workers.autoscale("workers", Autoscaler::new(slots.into()).at_most(executors));
    }
    let registry = workers.clone();
    tokio::spawn(async move {
        while let Some((id, connection)) = connections.recv().await {
            match is_shared {
                true => registry.add_shared(id, slots, connection),
                false => (0..slots).for_each(|it| registry.add_slot(id, it, connection.clone())),
            }
        }
    });

    let workers = workers.max_attempts([1, 2, 5, 5][rng.usize(..4)]);
    let (tasks, spread) = (rng.usize(2..40), [0, 60_000][rng.usize(..2)]);
    let culprit = rng.usize(..tasks);
    let poison = [Poison::Exit(1), Poison::Exit(0), Poison::Hang][rng.usize(..3)];
    let results = join_all((0..tasks).map(|number| {
        let arrival = Duration::from_millis(rng.u64(..=spread));
        let duration = Duration::from_millis(rng.u64(..30_000) >> rng.u32(..6));
        let poison = (number == culprit).then_some(poison);
        let task = workers.run(async move |executor| {
            let (reply, response) = oneshot::channel();
            executor.send((duration, poison, reply))?;
            Ok::<_, BoxError>(timeout(Duration::from_secs(40), response).await??)
        });
        async move {
            sleep(arrival).await;
            task.await
        }
    }));
    for (number, result) in results.await.into_iter().enumerate() {
        match result {
            Ok(()) => assert_ne!(number, culprit),
            Err(error) => {
                assert_eq!(
                    number, culprit,
                    "{poison:?} has failed a sound task: {error}"
                );
                assert_eq!(error.kind, TaskErrorKind::AttemptsExhausted, "{error}");
                reached("the poisonous task fails");
            }
        }
    }
    fleet.handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}

#[test]
fn only_the_poisonous_task_fails() {
    let simulation = Simulation::new().driver(driver).worker(worker).faults([]);
    let simulation = simulation.sometimes("the poisonous task fails");
    println!("{}", simulation.check(super::seeds()));
}
