//! Runs two jobs with a rollout in between, and prints their results. The executors are local
//! processes or, if the variable `POD_IP` has the driver's address, pods of the images `shuffle:1`
//! and `shuffle:2`. Those must have this program at the same path as the driver's image.

mod driver;

use evenkeel::{KubeCluster, KubeOptions, ProcessCluster};
use futures::{FutureExt, StreamExt, future::BoxFuture, stream};
use shuffle::{BoxError, Listener, Socket};
use std::{env, fs, io, net::IpAddr, process, sync::Arc};
use tokio::{
    net::{TcpListener, TcpStream, UdpSocket},
    signal::unix::{SignalKind, signal},
};

const FLEET: &str = "shuffle";

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), BoxError> {
    if env::args().nth(1).is_some_and(|role| role == "executor") {
        return executor().await;
    }
    let [first, second] = if let Ok(ip) = env::var("POD_IP") {
        let cluster = KubeCluster::connect(&KubeOptions::default(), FLEET).await?;
        driver::run(Arc::new(cluster), listen(ip.parse()?).await?).await?
    } else {
        let state = env::temp_dir().join(format!("{FLEET}-{}", process::id()));
        let cluster = ProcessCluster::open(&state, FLEET)?;
        let results = driver::run(Arc::new(cluster), listen([127, 0, 0, 1].into()).await?).await?;
        fs::remove_dir_all(state)?;
        results
    };
    println!("results: {first} {second}");
    Ok(())
}

async fn executor() -> Result<(), BoxError> {
    let mut terminated = signal(SignalKind::terminate())?;
    let id = env::var("EVENKEEL_EXECUTOR_ID")?.parse()?;
    let url = env::var("EVENKEEL_URL")?;
    // Other executors reach this one on the interface that leads to the driver.
    let route = UdpSocket::bind("0.0.0.0:0").await?;
    route.connect(&url).await?;
    let listener = listen(route.local_addr()?.ip()).await?;
    tokio::select! {
        () = shuffle::serve(id, &url, listener, connect) => {}
        _ = terminated.recv() => {}
    }
    Ok(())
}

async fn listen(ip: IpAddr) -> io::Result<Listener> {
    let listener = TcpListener::bind((ip, 0)).await?;
    let address = listener.local_addr()?.to_string();
    let accepted = stream::poll_fn(move |cx| listener.poll_accept(cx).map(Some));
    let sockets = accepted.filter_map(|result| async { Some(Socket::new(result.ok()?.0)) });
    let sockets = sockets.boxed();
    Ok(Listener { address, sockets })
}

fn connect(address: String) -> BoxFuture<'static, io::Result<Socket>> {
    async { Ok(Socket::new(TcpStream::connect(address).await?)) }.boxed()
}
