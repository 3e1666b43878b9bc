//! Runs the driver and the executors under all faults of a simulated cluster, with pipes in place of
//! TCP. `SHUFFLE_SEEDS` sets the number of seeds.

#[path = "../src/driver.rs"]
mod driver;

use evenkeel_testing::{Pod, Simulation, shared};
use futures::{FutureExt, StreamExt, future::BoxFuture, stream};
use shuffle::{BoxError, Listener, Socket};
use std::{collections::BTreeMap, env, io, sync::Mutex};
use tokio::sync::mpsc;

/// The listener at each address.
#[derive(Default)]
struct Network(Mutex<BTreeMap<String, mpsc::UnboundedSender<Socket>>>);

fn listen(address: &str) -> Listener {
    let (sender, mut receiver) = mpsc::unbounded_channel();
    let network = shared::<Network>();
    network.0.lock().unwrap().insert(address.into(), sender);
    Listener {
        address: address.into(),
        sockets: stream::poll_fn(move |cx| receiver.poll_recv(cx)).boxed(),
    }
}

fn connect(address: String) -> BoxFuture<'static, io::Result<Socket>> {
    let (near, far) = tokio::io::duplex(1 << 16);
    let listener = shared::<Network>().0.lock().unwrap().get(&address).cloned();
    let accepted = listener.and_then(|listener| listener.send(Socket::new(far)).ok());
    let socket = accepted.map(|()| Socket::new(near));
    async { socket.ok_or(io::ErrorKind::ConnectionRefused.into()) }.boxed()
}

async fn executor(pod: Pod) {
    let url = pod.env("EVENKEEL_URL").unwrap();
    tokio::select! {
        biased;
        () = pod.terminated() => {}
        () = shuffle::serve(pod.id(), url, listen(pod.name()), connect) => {}
    }
}

#[test]
fn results_are_right_under_all_faults() {
    let seeds = env::var("SHUFFLE_SEEDS").map_or(10, |seeds| seeds.parse().unwrap());
    let simulation = Simulation::new().worker(executor).driver(async |cluster| {
        let squares: u64 = (0..6000).map(|number| number * number).sum();
        let results = driver::run(cluster, listen("driver:7000")).await?;
        assert_eq!(results, [squares, 2 * squares]);
        Ok::<_, BoxError>(())
    });
    println!("{}", simulation.check(0..seeds));
}
