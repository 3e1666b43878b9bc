//! A client that runs a query and prints the result.

use crate::Outcome;
use crate::tables::{self, Tables};
use ballista_core::extension::SessionStateExt;
use datafusion::{execution::SessionState, prelude::SessionContext};
use std::{future::pending, net::SocketAddr, time::Duration};
use tokio::{net::TcpStream, time::sleep};

/// Runs the queries on a scheduler that is starting. Without any, it never returns.
pub(crate) async fn run_all(queries: &[String], scheduler: SocketAddr, tables: &Tables) -> Outcome {
    if queries.is_empty() {
        return pending().await;
    }
    while TcpStream::connect(scheduler).await.is_err() {
        sleep(Duration::from_millis(10)).await;
    }
    for sql in queries {
        run(sql, Some(scheduler), tables).await?;
    }
    Ok(())
}

/// Runs the query on the given scheduler, or in this process if `scheduler` is `None`.
pub(crate) async fn run(sql: &str, scheduler: Option<SocketAddr>, tables: &Tables) -> Outcome {
    let state =
        scheduler.map(|address| SessionState::new_ballista_state(format!("http://{address}")));
    let state = state.transpose()?;
    let context = state.map_or_else(SessionContext::new, SessionContext::new_with_state);
    tables::add_to(&context, tables).await?;
    let query = context.sql(sql).await?;
    // Results stay on the executors until they are fetched. Retry the query in case an executor is
    // lost during the fetch.
    for _ in 0..3 {
        if query.clone().show().await.is_ok() {
            return Ok(());
        }
    }
    Ok(query.show().await?)
}
