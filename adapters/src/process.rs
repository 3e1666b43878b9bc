//! A cluster that runs each pod as a process on the local machine.
//!
//! An in-memory API store handles revisions, watches, preconditions and graceful deletion.
//! This module acts as the node: it runs each pod's single container as a real process, without
//! shell interpretation of its command, and writes its output to a file. The process inherits this
//! program's directory and variables, except for Evenkeel's own. If it fails, its log stays for an
//! hour.
//!
//! To stop a pod, it sends `SIGTERM` to the main process. If that process neither handles nor
//! ignores the signal, as with a plain shell script, its children receive it too. Once all signaled
//! processes have exited or the grace period has expired, `SIGKILL` kills the rest. Signals and the
//! memory limit apply to all descendants, including those that change their process group or
//! session, or daemonize. On systems other than Linux, signals reach only the process group.
//!
//! A resource shortage on the machine does not count as an executor failure. If there is no disk
//! space, or no more files or processes are allowed, the pod stays pending like an unschedulable
//! one and starts as soon as it can.
//!
//! If the driver is killed, its processes keep running for 2 minutes, and a watchdog then stops
//! them. The driver keeps its state in a directory, from which the fleet's next driver adopts them
//! in the meantime. A second driver that starts while the first is running waits for the lease.
//!
//! Adoption, the watchdog and memory limits require Linux's `/proc`. Without it, as on macOS, a driver does not
//! take over a directory until the processes of its predecessor have exited. That check relies on
//! the directory, so don't delete it while they run.
//!
//! ```no_run
//! use evenkeel::{Fleet, PodTemplate, process::ProcessCluster};
//! use std::{path::Path, sync::Arc};
//!
//! # async fn start(template: PodTemplate) -> Result<(), Box<dyn std::error::Error>> {
//! let cluster = ProcessCluster::open(Path::new("/var/lib/demo"), "demo")?;
//! let fleet = Fleet::builder("demo").group("workers", 3, template).start(Arc::new(cluster))?;
//! fleet.handle.wait_until_ready().await?;
//! # Ok(())
//! # }
//! ```

pub use evenkeel_process::ProcessCluster;
