//! Dead nodes, hangs and cut links close no connection, and lost workers may keep running.

use crate::kit::{secs, serve, template};
use evenkeel::{Cluster, Event, ExecutorId, Fleet, Notice, Shutdown, fake::World};
use evenkeel_testing::{Fault, Simulation, reached, shared};
use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    error::Error,
    sync::Arc,
};
use tokio::{
    sync::oneshot,
    time::{Instant, sleep, timeout_at},
};

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// Runs one task of a minute, and notices a failure only if the worker's channel closes.
fn without_timeout(fault: Fault) -> Simulation {
    #[derive(Default)]
    struct Task(RefCell<Option<oneshot::Sender<()>>>);
    Simulation::new()
        .driver(|cluster| async {
            let (task, done) = oneshot::channel();
            shared::<Task>().0.replace(Some(task));
            let outcome = async { reached(done.await.map_or("closed", |()| "done")) };
            tokio::select! {
                () = outcome => {}
                _ = serve(cluster, template(), 3600) => {}
            }
        })
        .worker(|pod| async move {
            let task = shared::<Task>().0.take();
            sleep(secs(60)).await;
            task.map(|task| task.send(()));
            pod.terminated().await;
        })
        .inject(secs(30), fault)
        .time_limit(secs(600))
        .max_latency(secs(1))
}

#[test]
fn only_a_crash_closes_a_channel() {
    let summary = without_timeout(Fault::WorkerCrash).check(0..4);
    assert_eq!(summary.reached("closed"), 4);
    let summary = without_timeout(Fault::Partition).check(0..4);
    assert_eq!(summary.reached("done"), 4);
    for (fault, description) in [(Fault::NodeLoss, "is lost"), (Fault::WorkerHang, "forever")] {
        let failure = without_timeout(fault).try_check(0..20).unwrap_err();
        assert!(failure.message().contains("did not finish"), "{failure}");
        assert!(failure.faults()[0].contains(description), "{failure}");
    }
}

#[derive(Default)]
struct Lost(RefCell<BTreeSet<ExecutorId>>);

/// Keeps two executors for ten minutes, and records their losses.
async fn record_losses(cluster: Arc<dyn Cluster>) -> Result {
    let builder = Fleet::builder(cluster.fleet()).group("a", 2, template());
    let (mut fleet, end) = (builder.start(cluster)?, Instant::now() + secs(600));
    while let Ok(Some(event)) = timeout_at(end, fleet.events.recv()).await {
        match event {
            Event::Notice(Notice::Started { executor, .. }) => fleet.handle.registered(executor)?,
            Event::Notice(Notice::Lost { executor, .. }) => {
                shared::<Lost>().0.borrow_mut().insert(executor);
            }
            _ => {}
        }
    }
    fleet.handle.shutdown(Shutdown::Delete)?;
    Ok(fleet.finished().await?)
}

#[test]
fn lost_worker_runs_until_its_kubelet_returns() {
    let summary = Simulation::new()
        .driver(record_losses)
        .worker(|pod| async move {
            let mut has_outlived_loss = false;
            while !pod.is_terminating() {
                has_outlived_loss |= shared::<Lost>().0.borrow().contains(&pod.id());
                sleep(secs(1)).await;
            }
            if has_outlived_loss {
                reached("a lost worker runs until SIGTERM");
            }
        })
        .inject(secs(30), Fault::NodeUnreachable)
        .max_latency(secs(1))
        .check(0..12);
    let count = summary.reached("a lost worker runs until SIGTERM");
    assert!((1..12).contains(&count), "{count}");
}

#[test]
fn worker_continues_when_its_node_returns() {
    let on_all_nodes = |change: fn(&mut World, &str) -> bool| {
        move |world: &mut World| {
            for node in Vec::from_iter(world.nodes().keys().cloned()) {
                change(world, &node);
            }
        }
    };
    Simulation::new()
        .driver(|cluster| async { assert_eq!(serve(cluster, template(), 60).await, []) })
        .worker(|pod| async move {
            assert!(!shared::<Cell<bool>>().replace(true), "it started twice");
            while !pod.is_terminating() {
                let start = Instant::now();
                sleep(secs(1)).await;
                if start.elapsed() >= secs(10) {
                    reached("the worker was frozen");
                }
            }
        })
        .inject_with(secs(30), "off", on_all_nodes(World::silence_node))
        .inject_with(secs(40), "on", on_all_nodes(World::return_node))
        .sometimes("the worker was frozen")
        .check(0..2);
}

#[test]
fn driver_crashes_at_notices_and_reports() {
    #[derive(Default)]
    struct Starts(Cell<u32>);
    let simulation = Simulation::new()
        .driver(|cluster| async {
            let starts = shared::<Starts>();
            assert_eq!(starts.0.replace(1), 0, "the driver has restarted");
            serve(cluster, template(), 20).await;
        })
        .faults([Fault::DriverCrash])
        .fault_period(secs(1))
        .max_latency(secs(1));
    let mut missing = vec!["before the notice", "after the notice", "engine reports"];
    for seed in 0..200 {
        if let Err(failure) = simulation.try_check([seed]) {
            missing.retain(|moment| !failure.faults()[0].contains(moment));
        }
        if missing.is_empty() {
            return;
        }
    }
    panic!("no crash came {missing:?}");
}

#[cfg(feature = "turmoil")]
mod sockets {
    use super::*;
    use evenkeel_testing::turmoil::net::{TcpListener, TcpStream};
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        time::timeout,
    };

    /// Sends consecutive numbers, checks those that arrive, and records what happens to the stream.
    async fn exchange(stream: TcpStream, name: &'static str) {
        let (mut reader, mut writer) = stream.into_split();
        tokio::spawn(async move {
            for number in 0.. {
                sleep(secs(1)).await;
                writer.write_u32(number).await?;
            }
            std::io::Result::Ok(())
        });
        let mut expected = 0;
        loop {
            match timeout(secs(4), reader.read_u32()).await {
                Ok(Ok(number)) => {
                    assert_eq!(number, expected);
                    expected += 1;
                    shared::<Silent>().0.borrow_mut().remove(name);
                }
                Ok(Err(_)) => return shared::<Cell<bool>>().set(true),
                Err(_) => drop(shared::<Silent>().0.borrow_mut().insert(name)),
            }
        }
    }

    /// The ends of the first connection that receive nothing.
    #[derive(Default)]
    struct Silent(RefCell<BTreeSet<&'static str>>);

    fn connected(fault: Fault) -> Simulation {
        let observe = async || {
            let state = || match shared::<Cell<bool>>().get() {
                true => "closed".to_owned(),
                false => format!("{:?}", shared::<Silent>().0.borrow()),
            };
            sleep(secs(35)).await;
            reached(&format!("first {}", state()));
            sleep(secs(330)).await;
            reached(&format!("then {}", state()));
        };
        Simulation::new()
            .turmoil(|_| {})
            .driver(move |cluster| async move {
                let listener = TcpListener::bind("0.0.0.0:7000").await.unwrap();
                tokio::spawn(async move {
                    exchange(listener.accept().await.unwrap().0, "driver").await;
                });
                tokio::join!(serve(cluster, template(), 370), observe());
            })
            .worker(|pod| async move {
                if pod.id().sequence == 1 {
                    let stream = TcpStream::connect("driver:7000").await.unwrap();
                    tokio::spawn(exchange(stream, "worker"));
                }
                pod.terminated().await;
            })
            .inject(secs(30), fault)
            .max_latency(secs(1) / 4)
    }

    #[test]
    fn cut_delays_one_direction_or_both_and_loses_nothing() {
        let summary = connected(Fault::Partition).check(0..16);
        for silent in [r#"{"driver"}"#, r#"{"worker"}"#, r#"{"driver", "worker"}"#] {
            let count = summary.reached(&format!("first {silent}"));
            assert!(count > 0, "{summary:?}");
        }
        assert_eq!(summary.reached("then {}"), 16);
    }

    #[test]
    fn dead_node_never_answers_or_closes() {
        let summary = connected(Fault::NodeLoss).check(0..3);
        assert_eq!(summary.reached(r#"then {"driver"}"#), 3);
        let summary = connected(Fault::WorkerCrash).check(0..3);
        assert_eq!(summary.reached("first closed"), 3);
    }
}
