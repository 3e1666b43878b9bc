//! The driver's side of the protocol.

use crate::{BoxError, Listener, Socket};
use evenkeel::{ExecutorId, Held};
use futures::StreamExt;
use std::time::Duration;

/// How long a task may take before its executor is assumed to hang.
const TASK_TIMEOUT: Duration = Duration::from_secs(90);

/// The connection to an executor.
pub struct Connection(Socket);

/// The location of a map task's output.
pub struct Output {
    /// The part of the input.
    pub part: usize,
    address: String,
}

/// The response to a reduce task.
pub enum Reduced {
    /// The task has succeeded.
    Sum {
        /// The task's partition.
        partition: usize,
        /// The sum of that partition over all outputs.
        sum: u64,
    },
    /// A mapper has not delivered its output, for example because it hangs.
    FetchFailed {
        /// The part of that output.
        part: usize,
    },
}

impl Listener {
    /// Calls `add` for each executor that connects and sends its id.
    pub async fn accept(self, add: impl Fn(ExecutorId, Connection)) {
        let add = &add;
        let greet = |mut socket: Socket| async move {
            if let Ok(Ok(id)) = socket.receive().await.map(|line| line.parse()) {
                add(id, Connection(socket));
            }
        };
        self.sockets.for_each_concurrent(None, greet).await;
    }
}

impl Connection {
    /// Computes the output of one part, which stays on the executor.
    ///
    /// # Errors
    /// Fails if the connection fails.
    pub async fn map(&mut self, job: u64, part: usize) -> Result<Output, BoxError> {
        let request = format!("map {job} {part}");
        let address = self.0.call(&request, TASK_TIMEOUT).await?;
        Ok(Output { part, address })
    }

    /// Adds up one partition of these outputs.
    ///
    /// # Errors
    /// Fails if the connection fails.
    pub async fn reduce(
        &mut self,
        job: u64,
        partition: usize,
        inputs: &[Held<Output>],
    ) -> Result<Reduced, BoxError> {
        let mut request = format!("reduce {job} {partition}");
        for input in inputs {
            request += &format!(" {}@{}", input.part, input.address);
        }
        let response = self.0.call(&request, TASK_TIMEOUT).await?;
        Ok(match response.strip_prefix("missing ") {
            Some(part) => Reduced::FetchFailed {
                part: part.parse()?,
            },
            None => Reduced::Sum {
                partition,
                sum: response.parse()?,
            },
        })
    }
}
