//! The capability of a cluster to provide logs and explanations.

use async_trait::async_trait;
use evenkeel_api::waits::PendingReason;
use evenkeel_core::{Uid, input::Failure, observed::Error};
use futures_util::stream::{self, BoxStream, StreamExt as _};
use std::{collections::BTreeMap, io};

/// What a [`Cluster`](crate::Cluster) knows besides the state of its pods. Each method's default
/// reports nothing.
#[async_trait]
pub trait Inspect: Send + Sync {
    /// Returns why a pod is not running, according to its cached status, without sending a request.
    /// The result stays available for a while after the pod is gone.
    fn waits_for(&self, _pod: &str) -> Option<PendingReason> {
        None
    }

    /// Returns why a pod is not running, according to its Events. Sends one request. Called for
    /// pods that have been stuck for a while and whose status gives no reason.
    ///
    /// Ignore the Events of earlier pods with the same name. Names repeat when a fleet is deleted
    /// and started again, and Events outlive their pods.
    ///
    /// # Errors
    /// The request failed or was forbidden.
    async fn reason_from_events(
        &self,
        _pod: &str,
        _uid: &Uid,
    ) -> Result<Option<PendingReason>, Failure> {
        Ok(None)
    }

    /// Returns a node's zone if the fleet's pods reveal it, without sending a request.
    fn zone_of(&self, _node: &str) -> Option<String> {
        None
    }

    /// Describes what prevents this driver from acquiring the Lease, if the Lease itself doesn't
    /// show it.
    fn lease_blocker(&self) -> Option<String> {
        None
    }

    /// Returns the current errors of a cluster whose executors are jobs, without sending a request.
    /// The fleet then reports these instead of the errors in responses.
    fn job_errors(&self) -> Option<JobErrors> {
        None
    }

    /// Streams an executor's output. The default implementation returns the lines of
    /// [`log_tail`](Self::log_tail), and cannot follow.
    ///
    /// # Errors
    /// The log does not exist (yet), or the cluster cannot provide it.
    async fn log(&self, pod: &str, options: LogParams) -> Result<LogText, LogError> {
        let Some(text) = self.log_tail(pod).await else {
            return Err(LogError::None("no output is available".to_owned()));
        };
        if options.follow {
            return Err(LogError::NotFollowed);
        }
        let lines: Vec<&str> = text.lines().collect();
        let max_lines = options.tail.map_or(usize::MAX, |tail| {
            usize::try_from(tail).unwrap_or(usize::MAX)
        });
        let last = &lines[lines.len().saturating_sub(max_lines)..];
        let last: String = last.iter().map(|line| format!("{line}\n")).collect();
        Ok(stream::iter([Ok(last.into_bytes())]).boxed())
    }

    /// Returns the last lines of an executor's output, if they are available without a request.
    async fn log_tail(&self, _pod: &str) -> Option<String> {
        None
    }

    /// Returns the files that a pool's terminated executor has left in its private directory, which
    /// is deleted with it. The list may be cut off.
    fn discarded_files(&self, _pod: &str) -> Vec<String> {
        Vec::new()
    }

    /// Returns the number of requests sent so far, by Kubernetes verb (`create`, `delete`, `get`,
    /// `list`, `patch`, `update`, `watch`).
    fn calls(&self) -> BTreeMap<&'static str, u64> {
        BTreeMap::new()
    }
}

/// Reports nothing.
impl Inspect for () {}

/// The operations of a back end that currently fail.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobErrors {
    /// The error of listing the jobs.
    pub list: Option<Error>,
    /// The error of starting a job.
    pub start: Option<Error>,
    /// The error of stopping a job.
    pub stop: Option<Error>,
}

/// A stream of an executor's output. Chunks may end in the middle of a line or a character. An
/// empty chunk means that output may have been lost at that point, for example by rotation.
pub type LogText = BoxStream<'static, io::Result<Vec<u8>>>;

/// Options for reading an executor's output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogParams {
    /// Whether to keep streaming new output until the executor exits.
    pub follow: bool,
    /// The number of most recent lines to start with. `None` starts with all retained output.
    pub tail: Option<u64>,
}

/// Why an executor's log is unavailable.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LogError {
    /// The pod does not exist.
    #[error("its pod no longer exists, so its log is gone")]
    Gone,
    /// No log exists at the moment, for the given reason.
    #[error("{0}")]
    None(String),
    /// The cluster failed to provide the log, for the given reason.
    #[error("its log can't be read: {0}")]
    Failed(String),
    /// The log exists, but [`LogParams::follow`] is not supported.
    #[error("its log can't be followed")]
    NotFollowed,
}
