//! Runs a standard Ballista scheduler and a fleet of executors that scales with its tasks.

use crate::executor::{MEMORY, TASKS};
use crate::{Outcome, address::host, executors::Executors, repair::has_stale_result};
use ballista_core::serde::protobuf::scheduler_grpc_server::SchedulerGrpc;
use ballista_core::serde::protobuf::{ExecutorStoppedParams, task_status::Status};
use ballista_core::{config::TaskSchedulingPolicy, extension::*, utils::default_session_builder};
use ballista_scheduler::{
    cluster::{BallistaCluster, memory::InMemoryClusterState},
    config::SchedulerConfig,
    scheduler_process::{create_scheduler, start_grpc_service},
    scheduler_server::SchedulerServer,
    state::execution_stage::ExecutionStage,
};
use datafusion_proto::protobuf::{LogicalPlanNode, PhysicalPlanNode};
use evenkeel::{
    Autoscaler, Cluster, Event, ExecutorId, Fleet, KubeCluster, KubeOptions, Load, Needed, Notice,
    PodTemplate, ProcessCluster, Shutdown, api::labels,
};
use serde_json::json;
use std::{net::SocketAddr, path::Path, pin::pin, sync::Arc, time::Duration};
use tokio::signal::unix::{SignalKind, signal};

const FLEET: &str = "ballista";
const EXECUTORS: &str = "executors";
/// How long an idle executor is kept. This is also how long a client has to fetch its results.
const IDLE: Duration = Duration::from_secs(10);

type Scheduler = SchedulerServer<LogicalPlanNode, PhysicalPlanNode>;

/// Serves clients until Ctrl-C, or until `client` returns.
pub(crate) async fn run(
    address: SocketAddr,
    folder: &Path,
    max_executors: u64,
    image: Option<String>,
    client: impl Future<Output = Outcome>,
) -> Outcome {
    let (cluster, program): (Arc<dyn Cluster>, _) = match image {
        None => {
            let cluster = ProcessCluster::open(&folder.join("executors"), FLEET)?;
            (Arc::new(cluster), std::env::current_exe()?)
        }
        Some(_) => {
            let cluster = KubeCluster::connect(&KubeOptions::default(), FLEET).await?;
            (Arc::new(cluster), "/ballista".into())
        }
    };
    let image = image.as_deref().unwrap_or("none");
    let container = json!({
        "name": "executor", "image": image, "command": [program, "executor"],
        "resources": {"requests": {"cpu": "500m", "memory": MEMORY}, "limits": {"memory": MEMORY}},
    });
    let template = PodTemplate::from_value(json!({
        // A process writes shuffle files to its own working directory, which is deleted with it.
        "metadata": {"annotations": {labels::OWN_FOLDER: "true"}},
        "spec": {"containers": [container]},
    }))?;
    let (fleet, mut events, ended) = Fleet::builder(FLEET)
        .group(EXECUTORS, 0, template)
        .scale_down_idle(IDLE)
        .url(address.to_string())
        .start(cluster)?
        .split();

    let config = Arc::new(SchedulerConfig {
        external_host: host(address.ip()),
        bind_port: address.port(),
        scheduling_policy: TaskSchedulingPolicy::PushStaged,
        // A stage restarts when its input files are lost, which should not fail the query.
        stage_max_failures: 100,
        // Jobs must outlast the longest backoff (5 minutes) and start timeout (10 minutes).
        no_executors_grace_period_seconds: 20 * 60,
        // With the adaptive planner of Ballista 55, a job with a restarted stage never finishes.
        override_session_builder: Some(Arc::new(|config| {
            default_session_builder(config.with_ballista_adaptive_query_planner(false))
        })),
        ..SchedulerConfig::default()
    });
    let jobs = BallistaCluster::new_from_config(&config).await?.job_state();
    let executors = Executors {
        inner: InMemoryClusterState::default(),
        fleet: fleet.clone(),
        bound: Default::default(),
        task_ids: Default::default(),
    };
    let ballista = BallistaCluster::new(Arc::new(executors), jobs);
    let scheduler: Scheduler = create_scheduler(ballista, config).await?;
    let mut service = tokio::spawn(start_grpc_service(address, scheduler.clone()));

    let autoscaler = Autoscaler::new(TASKS).at_most(max_executors);
    // A new executor takes about a second to start its first task.
    let mut autoscaler = autoscaler.start_up(Duration::from_secs(1)).idle(IDLE);
    let mut tick = tokio::time::interval(Duration::from_millis(200));
    // Unlike a new `ctrl_c()` in each iteration, this also sees a signal during another branch.
    let mut interrupts = signal(SignalKind::interrupt())?;
    let (mut client, mut outcome) = (pin!(client), None);
    loop {
        tokio::select! {
            _ = tick.tick() => {
                cancel_jobs_with_stale_results(&scheduler).await?;
                let (load, needed) = current_load(&scheduler).await;
                // If the fleet has stopped, the next branch handles that.
                let _ = autoscaler.follow(&fleet, EXECUTORS, load, &needed).await;
            }
            event = events.recv() => match event {
                Some(Event::Notice(notice)) => handle_notice(notice, &scheduler).await?,
                Some(warning) => eprintln!("{warning}"),
                None => return ended.await.map(|()| outcome.unwrap_or(Ok(())))?,
            },
            served = &mut service => return Ok(served??),
            result = &mut client, if outcome.is_none() => {
                outcome = Some(result);
                fleet.shutdown(Shutdown::Delete)?;
            }
            _ = interrupts.recv() => fleet.shutdown(Shutdown::Delete)?,
        }
    }
}

/// Cancels the jobs that `Executors` no longer gives tasks. The client then repeats its query.
async fn cancel_jobs_with_stale_results(scheduler: &Scheduler) -> Outcome {
    for (id, job) in scheduler.state.task_manager.get_running_job_cache().iter() {
        let is_stale = has_stale_result(&*job.execution_graph.read().await);
        if is_stale {
            eprintln!("canceling job {id}, because a part of its result is lost");
            scheduler.cancel_job(id.clone()).await?;
        }
    }
    Ok(())
}

/// Returns the current task load and the executors that running jobs still need.
async fn current_load(scheduler: &Scheduler) -> (Load, Needed) {
    let (mut load, mut needed) = (Load::default(), Needed::new());
    let jobs = scheduler.state.task_manager.get_running_job_cache();
    for job in jobs.values() {
        let job = job.execution_graph.read().await;
        load.waiting += job.available_tasks() as u64;
        let stages = job.stages().values();
        for task in stages.filter_map(ExecutionStage::task_infos).flatten() {
            let executor = match &task.task_status {
                Status::Running(status) => {
                    load.running += u64::from(task.vcores_consumed);
                    &status.executor_id
                }
                // Other executors may read this task's shuffle files until the job finishes.
                Status::Successful(status) => {
                    load.done += 1;
                    load.took.0 += task.end_exec_time.saturating_sub(task.start_exec_time) as u64;
                    &status.executor_id
                }
                Status::Failed(_) => continue,
            };
            needed.extend(executor.parse::<ExecutorId>());
        }
    }
    (load, needed)
}

/// Prints what the running jobs lose with an executor.
async fn log_lost_work(scheduler: &Scheduler, executor: &str) {
    let (mut running, mut finished) = (0, 0);
    for job in scheduler
        .state
        .task_manager
        .get_running_job_cache()
        .values()
    {
        let job = job.execution_graph.read().await;
        let stages = job.stages().values();
        for task in stages.filter_map(ExecutionStage::task_infos).flatten() {
            match &task.task_status {
                Status::Running(status) if status.executor_id == executor => running += 1,
                Status::Successful(status) if status.executor_id == executor => finished += 1,
                _ => {}
            }
        }
    }
    if running > 0 {
        eprintln!("  it had running tasks: {running}");
    }
    if finished > 0 {
        eprintln!("  it had the shuffle files of finished tasks: {finished}");
    }
}

async fn handle_notice(notice: Notice, scheduler: &Scheduler) -> Outcome {
    match notice {
        Notice::Started { executor, .. } => eprintln!("started {executor}"),
        Notice::Lost {
            executor,
            cause,
            evidence,
        } => {
            eprintln!("lost {executor}: {cause}");
            if let Some(message) = &evidence.message {
                eprintln!("  {message}");
            }
            log_lost_work(scheduler, &executor.to_string()).await;
            let lost = tonic::Request::new(ExecutorStoppedParams {
                executor_id: executor.to_string(),
                reason: cause.name().to_owned(),
            });
            // Ballista reschedules the executor's unfinished tasks and recomputes its lost output.
            scheduler.executor_stopped(lost).await?;
        }
        Notice::Halted => return Err("too many executors have failed".into()),
        _ => {}
    }
    Ok(())
}
