//! Connections are reset between live processes, and the driver's machine goes silent.

use crate::kit::{secs, serve, template};
use evenkeel_testing::{Fault, Simulation, reached, shared};
use std::cell::{Cell, RefCell};
use tokio::sync::oneshot;

#[test]
fn worker_with_channels_learns_of_a_reset() {
    Simulation::new()
        .driver(|cluster| async { assert_eq!(serve(cluster, template(), 60).await, []) })
        .worker(|pod| async move {
            pod.connection_reset().await;
            reached("the worker has seen the reset");
            pod.terminated().await;
        })
        .inject(secs(30), Fault::ConnectionReset)
        .sometimes("the worker has seen the reset")
        .check(0..2);
}

#[test]
fn channels_of_a_silent_driver_close_only_at_its_restart() {
    #[derive(Default)]
    struct Channel(RefCell<Option<oneshot::Receiver<()>>>);
    let drivers_at_close = |fault| {
        let summary = Simulation::new()
            .driver(|cluster| async {
                let (_sender, receiver) = oneshot::channel();
                shared::<Channel>().0.replace(Some(receiver));
                shared::<Cell<u32>>().update(|count| count + 1);
                serve(cluster, template(), 60).await;
            })
            .worker(|pod| async move {
                if let Some(receiver) = shared::<Channel>().0.take() {
                    receiver.await.unwrap_err();
                    reached(&shared::<Cell<u32>>().get().to_string());
                }
                pod.terminated().await;
            })
            .inject(secs(30), fault)
            .check(0..4);
        ["1", "2"].map(|count| summary.reached(count))
    };
    assert_eq!(drivers_at_close(Fault::DriverMachineLoss), [0, 4]);
    assert!(drivers_at_close(Fault::DriverCrash)[0] > 0);
}

#[cfg(feature = "turmoil")]
mod sockets {
    use super::*;
    use evenkeel_testing::turmoil::net::{TcpListener, TcpStream};
    use tokio::{
        io::{AsyncReadExt as _, AsyncWriteExt as _},
        time::timeout,
    };

    /// Records how a read ends. After 200 silent seconds, it writes, and reads again.
    async fn observe(mut stream: TcpStream, name: &str) {
        if let Ok(result) = timeout(secs(200), stream.read(&mut [0])).await {
            reached(&format!("{name}: {:?}", result.map_err(|it| it.kind())));
            return assert_eq!(stream.read(&mut [0]).await.unwrap(), 0);
        }
        stream.write_all(b"x").await.unwrap();
        let result = stream.read(&mut [0]).await.map_err(|it| it.kind());
        reached(&format!("{name}, after a write: {result:?}"));
    }

    fn connected(fault: Fault) -> Simulation {
        Simulation::new()
            .turmoil(|_| {})
            .driver(|cluster| async {
                let listener = TcpListener::bind("0.0.0.0:7000").await.unwrap();
                tokio::spawn(
                    async move { observe(listener.accept().await.unwrap().0, "driver").await },
                );
                serve(cluster, template(), 250).await;
            })
            .worker(|pod| async move {
                observe(TcpStream::connect("driver:7000").await.unwrap(), "worker").await;
                pod.terminated().await;
            })
            .inject(secs(30), fault)
            .max_latency(secs(1) / 4)
    }

    #[test]
    fn reset_reaches_both_ends_once() {
        connected(Fault::ConnectionReset)
            .sometimes("driver: Err(ConnectionReset)")
            .sometimes("worker: Err(ConnectionReset)")
            .check(0..1);
    }

    #[test]
    fn connection_to_a_lost_driver_stays_half_open_until_a_write() {
        let summary = connected(Fault::DriverMachineLoss).check(0..3);
        assert_eq!(
            summary.reached("worker, after a write: Err(ConnectionReset)"),
            3
        );
    }
}
