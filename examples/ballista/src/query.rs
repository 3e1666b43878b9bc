//! A client: it has a query executed, and prints the rows.

use crate::{Outcome, tables};
use ballista_core::extension::SessionStateExt;
use datafusion::{execution::SessionState, prelude::SessionContext};
use std::{net::SocketAddr, path::Path};

/// By that scheduler; None: in this process.
pub(crate) async fn run(sql: &str, scheduler: Option<SocketAddr>, folder: &Path) -> Outcome {
    let state = scheduler.map(|at| SessionState::new_ballista_state(format!("http://{at}")));
    let state = state.transpose()?;
    let context = state.map_or_else(SessionContext::new, SessionContext::new_with_state);
    tables::add_to(&context, &folder.join("tables")).await?;
    let query = context.sql(sql).await?;
    // Rows are on executors until they are fetched. Where one is lost just then, they are made
    // again.
    for _ in 0..3 {
        if query.clone().show().await.is_ok() {
            return Ok(());
        }
    }
    Ok(query.show().await?)
}
