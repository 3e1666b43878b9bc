//! A client that runs a query and prints the result.

use crate::{Outcome, tables};
use ballista_core::extension::SessionStateExt;
use datafusion::{execution::SessionState, prelude::SessionContext};
use std::{net::SocketAddr, path::Path};

/// Runs the query on the given scheduler, or in this process if `scheduler` is `None`.
pub(crate) async fn run(sql: &str, scheduler: Option<SocketAddr>, folder: &Path) -> Outcome {
    let state =
        scheduler.map(|address| SessionState::new_ballista_state(format!("http://{address}")));
    let state = state.transpose()?;
    let context = state.map_or_else(SessionContext::new, SessionContext::new_with_state);
    tables::add_to(&context, &folder.join("tables")).await?;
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
