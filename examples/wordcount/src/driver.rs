//! The driver: it runs a fleet of workers, and has them count the parts of the files.

use crate::{
    Cli, ClusterKind,
    wire::{receive_async, send_async},
    work::{Counts, Part},
};
use evenkeel::{
    Autoscaler, Cluster, Event, Events, ExecutorId, Fleet, KubeCluster, KubeOptions, Notice,
    PodTemplate, ProcessCluster, Shutdown, Workers,
};
use futures::{StreamExt, stream::FuturesUnordered};
use std::{error::Error, io, sync::Arc, time::Duration};
use tokio::{
    net::{TcpListener, TcpStream},
    time::timeout,
};

const FLEET: &str = "wordcount";
const WORKERS: &str = "workers";
/// Maximum time for a worker to count one part before it is considered hung.
const PART_TIMEOUT: Duration = Duration::from_secs(60);

struct Worker {
    id: ExecutorId,
    stream: TcpStream,
}

pub(crate) async fn run(cli: &Cli) -> Result<(), Box<dyn Error>> {
    let parts = Part::split(&cli.files)?;
    let in_cluster = std::env::var("POD_IP").ok();
    let listen_ip = in_cluster.as_deref().unwrap_or("127.0.0.1");
    let listener = TcpListener::bind((listen_ip, 0)).await?;
    // The process adapter's state, which a later driver would need to adopt the workers. This
    // driver deletes its workers and then removes the directory.
    let state = std::env::temp_dir().join(format!("{FLEET}-{}", std::process::id()));
    let cluster: Arc<dyn Cluster> = match cli.cluster {
        ClusterKind::Process => Arc::new(ProcessCluster::open(&state, FLEET)?),
        ClusterKind::Kube => Arc::new(KubeCluster::connect(&KubeOptions::default(), FLEET).await?),
    };
    let mut fleet = Fleet::builder(FLEET)
        .group(WORKERS, 0, template(cli)?)
        .url(listener.local_addr()?.to_string())
        .start(cluster)?;
    let workers = Workers::new(&mut fleet);
    workers.autoscale(WORKERS, Autoscaler::new(1).at_most(cli.workers));
    let (handle, events, ended) = fleet.split();
    let log = tokio::spawn(log(events));
    let counts = tokio::select! {
        counts = count_all(&workers, &parts) => counts,
        error = accept(listener, &workers) => Err(error.into()),
    };
    handle.shutdown(Shutdown::Delete)?;
    ended.await?;
    log.await?;
    if cli.cluster == ClusterKind::Process {
        std::fs::remove_dir_all(state)?;
    }
    Ok(counts?.write(io::BufWriter::new(io::stdout().lock()))?)
}

fn template(cli: &Cli) -> Result<PodTemplate, Box<dyn Error>> {
    let program = match cli.cluster {
        ClusterKind::Process => std::env::current_exe()?.display().to_string(),
        ClusterKind::Kube => "/wordcount".to_owned(),
    };
    let image = cli.image.as_deref().unwrap_or("none");
    Ok(PodTemplate::from_command(
        image,
        [program.as_str(), "worker"],
    )?)
}

async fn log(mut events: Events) {
    while let Some(event) = events.recv().await {
        if !matches!(
            event,
            Event::Notice(Notice::Started { .. } | Notice::Drain { .. })
        ) {
            eprintln!("{event}");
        }
    }
}

/// Adds each worker that connects, until the listener fails.
async fn accept(listener: TcpListener, workers: &Workers<Worker>) -> io::Error {
    loop {
        let mut stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => return error,
        };
        let workers = workers.clone();
        tokio::spawn(async move {
            if let Ok(id) = receive_async(&mut stream).await
                && let Ok(id) = String::from_utf8_lossy(&id).parse()
            {
                workers.add(id, Worker { id, stream });
            }
        });
    }
}

async fn count_all(workers: &Workers<Worker>, parts: &[Part]) -> Result<Counts, Box<dyn Error>> {
    let mut tasks = FuturesUnordered::new();
    for part in parts {
        tasks.push(workers.run(async move |worker| count(worker, part).await));
    }
    // A part may be counted twice, but each task has only one result.
    let mut counts = Counts::default();
    while let Some(result) = tasks.next().await {
        counts.add(&result??);
    }
    Ok(counts)
}

/// The outer error is the connection's, so the part goes to another worker. The inner error is the
/// file's, which no other worker could avoid.
async fn count(worker: &mut Worker, part: &Part) -> io::Result<io::Result<Vec<u8>>> {
    let text = match part.read() {
        Ok(text) => text,
        Err(error) => return Ok(Err(error)),
    };
    let exchange = async {
        send_async(&mut worker.stream, &text).await?;
        receive_async(&mut worker.stream).await
    };
    let counts = timeout(PART_TIMEOUT, exchange).await;
    let counts = counts.unwrap_or_else(|elapsed| Err(elapsed.into()));
    counts
        .inspect_err(|_| eprintln!("{} did not finish", worker.id))
        .map(Ok)
}
