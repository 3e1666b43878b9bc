//! The driver: it runs a fleet of workers, assigns work to them, and reassigns the work of any
//! worker that dies.

use crate::{
    Cli, ClusterKind,
    wire::{receive_async, send_async},
    work::{Part, Work},
};
use evenkeel::{
    Autoscaler, Cluster, Event, ExecutorId, Fleet, Handle, KubeCluster, KubeOptions, Notice,
    PodTemplate, ProcessCluster, Shutdown,
};
use std::{
    collections::BTreeSet,
    error::Error,
    io,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::Notify,
};

const FLEET: &str = "wordcount";
const WORKERS: &str = "workers";
/// Maximum time for a worker to count one part before it is considered hung.
const PART_TIMEOUT: Duration = Duration::from_secs(60);

struct Driver {
    work: Mutex<Work>,
    /// Workers that must exit after their current part.
    draining: Mutex<BTreeSet<ExecutorId>>,
    /// Signaled when work becomes available, all work is done, or a worker must exit.
    changed: Notify,
    handle: Handle,
    autoscaler: Mutex<Autoscaler>,
    /// The fatal error that stops the driver, if any.
    fatal_error: Mutex<Option<String>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(crate) async fn run(cli: &Cli) -> Result<(), Box<dyn Error>> {
    let work = Work::from_files(&cli.files)?;
    let in_cluster = std::env::var("POD_IP").ok();
    let listen_ip = in_cluster.as_deref().unwrap_or("127.0.0.1");
    let listener = TcpListener::bind((listen_ip, 0)).await?;
    // The process adapter's state, which a later driver would need to adopt the workers. This
    // driver deletes its workers and then removes the directory.
    let state = std::env::temp_dir().join(format!("{FLEET}-{}", std::process::id()));
    let mut owner = None;
    let cluster: Arc<dyn Cluster> = match cli.cluster {
        ClusterKind::Process => Arc::new(ProcessCluster::open(&state, FLEET)?),
        ClusterKind::Kube => {
            let cluster = KubeCluster::connect(&KubeOptions::default(), FLEET).await?;
            // Kubernetes deletes the workers along with the driver's pod (LIVE-3).
            owner = cluster.own_pod().await?;
            Arc::new(cluster)
        }
    };
    let mut fleet = Fleet::builder(FLEET)
        .group(WORKERS, 0, template(cli)?)
        .scale_down_idle(Duration::from_secs(1))
        .on_drop(Shutdown::Delete)
        .url(listener.local_addr()?.to_string())
        .owner(owner)
        .start(cluster)?;
    let driver = Arc::new(Driver {
        work: Mutex::new(work),
        draining: Mutex::default(),
        changed: Notify::new(),
        handle: fleet.handle.clone(),
        autoscaler: Mutex::new(Autoscaler::new(1).at_most(cli.workers)),
        fatal_error: Mutex::default(),
    });
    driver.scale()?;
    while lock(&driver.work).remaining > 0 && lock(&driver.fatal_error).is_none() {
        tokio::select! {
            accepted = listener.accept() => {
                let (worker, _) = accepted?;
                tokio::spawn(driver.clone().serve(worker));
            }
            event = fleet.events.recv() => match event {
                Some(Event::Notice(notice)) => driver.on_notice(&notice),
                Some(warning) => eprintln!("{warning}"),
                None => break,
            },
            () = driver.changed.notified() => {}
        }
    }
    fleet.handle.shutdown(Shutdown::Delete)?;
    fleet.finished().await?;
    if cli.cluster == ClusterKind::Process {
        std::fs::remove_dir_all(state)?;
    }
    if let Some(fatal_error) = lock(&driver.fatal_error).take() {
        return Err(fatal_error.into());
    }
    let work = lock(&driver.work);
    Ok(work.write(io::BufWriter::new(io::stdout().lock()))?)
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

impl Driver {
    /// Scales the fleet to one worker per remaining part, up to the maximum.
    fn scale(&self) -> Result<(), Box<dyn Error>> {
        let load = lock(&self.work).load();
        let target = lock(&self.autoscaler).target(self.handle.now(), load);
        Ok(self.handle.scale(WORKERS, target)?)
    }

    fn on_notice(&self, notice: &Notice) {
        match notice {
            Notice::Drain { executor, .. } | Notice::Refuse { executor } => {
                lock(&self.draining).insert(*executor);
                self.changed.notify_waiters();
            }
            Notice::Lost { .. } => eprintln!("{notice}"),
            Notice::Halted => *lock(&self.fatal_error) = Some(notice.to_string()),
            _ => {}
        }
    }

    /// Sends parts to a worker one at a time. A part that the worker does not finish is queued
    /// again.
    async fn serve(self: Arc<Self>, mut worker: TcpStream) {
        let Ok(name) = receive_async(&mut worker).await else {
            return;
        };
        let Ok(id) = String::from_utf8_lossy(&name).parse::<ExecutorId>() else {
            return;
        };
        // Reports only fail once the fleet has stopped, so their errors can be ignored.
        let _ = self.handle.registered(id);
        while let Some(part) = self.next_part(id).await {
            let text = match part.read() {
                Ok(text) => text,
                Err(error) => {
                    *lock(&self.fatal_error) = Some(error.to_string());
                    break;
                }
            };
            let counted = tokio::time::timeout(PART_TIMEOUT, count(&text, &mut worker)).await;
            let Ok(Ok(counts)) = counted else {
                eprintln!("{id} did not finish");
                lock(&self.work).todo.push_front(part);
                self.changed.notify_waiters();
                let _ = self.handle.failed(id, "the worker did not finish its part");
                return;
            };
            lock(&self.work).complete_part(&counts);
            let _ = self.scale();
        }
        self.changed.notify_one();
        let _ = self.handle.drained(id);
    }

    /// Waits for the worker's next part. Returns `None` if all work is done or the worker must
    /// exit.
    async fn next_part(&self, id: ExecutorId) -> Option<Part> {
        loop {
            let changed = self.changed.notified();
            tokio::pin!(changed);
            changed.as_mut().enable();
            if lock(&self.draining).contains(&id) {
                return None;
            }
            {
                let mut work = lock(&self.work);
                if work.remaining == 0 {
                    return None;
                }
                if let Some(part) = work.todo.pop_front() {
                    let _ = self.handle.busy(id);
                    return Some(part);
                }
            }
            let _ = self.handle.idle(id, 0);
            changed.await;
        }
    }
}

async fn count(text: &[u8], worker: &mut TcpStream) -> io::Result<Vec<u8>> {
    send_async(worker, text).await?;
    receive_async(worker).await
}
