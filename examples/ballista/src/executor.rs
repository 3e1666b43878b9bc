//! Runs a standard Ballista executor with the id that Evenkeel assigned.

use crate::{Outcome, address::host};
use ballista_core::config::TaskSchedulingPolicy;
use ballista_executor::executor_process::{ExecutorProcessConfig, start_executor_process};
use std::{
    env,
    net::{SocketAddr, TcpListener, TcpStream},
    sync::Arc,
};

/// The number of tasks that an executor runs concurrently.
pub(crate) const TASKS: u64 = 2;
/// The memory request and limit of an executor, in bytes.
pub(crate) const MEMORY: u64 = 1 << 30;

pub(crate) async fn run() -> Outcome {
    let required_env = |name| env::var(name).map_err(|_| format!("{name} is not set"));
    let scheduler: SocketAddr = required_env("EVENKEEL_URL")?.parse()?;
    // Listen on the local address that routes to the scheduler, which peers can reach too.
    let local_ip = TcpStream::connect(scheduler)?.local_addr()?.ip();
    let free_port =
        || Ok::<_, std::io::Error>(TcpListener::bind((local_ip, 0))?.local_addr()?.port());
    let config = ExecutorProcessConfig {
        executor_id: required_env("EVENKEEL_EXECUTOR_ID")?,
        bind_host: host(local_ip),
        external_host: Some(host(local_ip)),
        port: free_port()?,
        grpc_port: free_port()?,
        scheduler_host: host(scheduler.ip()),
        scheduler_port: scheduler.port(),
        vcores: usize::try_from(TASKS)?,
        // Tasks spill to disk above this. The rest is for memory that the pool does not track.
        memory_pool_size: Some(MEMORY / 2),
        task_scheduling_policy: TaskSchedulingPolicy::PushStaged,
        work_dir: Some(env::current_dir()?.display().to_string()),
        // The executor exits after five consecutive heartbeats fail.
        executor_heartbeat_interval_seconds: 5,
        ..ExecutorProcessConfig::default()
    };
    Ok(start_executor_process(Arc::new(config)).await?)
}
