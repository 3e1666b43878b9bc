//! The wrapper that docs/library/backend.md shows.

use evenkeel::{
    core::observed::Outcome,
    port::{Cluster, Request, Wrapper, async_trait},
};
use std::sync::Arc;

pub struct Logged(pub Arc<dyn Cluster>);

#[async_trait]
impl Wrapper for Logged {
    fn inner(&self) -> &dyn Cluster {
        &*self.0
    }

    async fn submit(&self, request: Request) -> Outcome {
        let outcome = self.0.submit(request).await;
        println!("{outcome:?}");
        outcome
    }
}
