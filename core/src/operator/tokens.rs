//! SERVICE: decides which workers to replace, because the Secrets with their tokens are missing.

use crate::{
    Snapshot,
    types::{ExecutorId, Span, Time},
};
use std::collections::BTreeMap;

/// How long a kubelet may miss a Secret before its pod is replaced.
const MISSING_TIMEOUT: Span = Span::seconds(30);

/// Since when the kubelets have missed the Secrets of one fleet's pods.
#[derive(Clone, Debug, Default)]
pub struct MissingTokens(BTreeMap<ExecutorId, Time>);

impl MissingTokens {
    /// Returns the workers to replace, because they cannot start without their Secrets.
    pub fn stranded(&mut self, now: Time, snapshot: &Snapshot) -> Vec<ExecutorId> {
        let missing = snapshot.executors().filter(|(_, worker)| {
            let pod = worker.worker_pod();
            worker.counts() && pod.is_some_and(|it| it.token_digest.is_some() && it.lacks_token)
        });
        let since = |id| self.0.get(&id).copied().unwrap_or(now);
        self.0 = missing.map(|(id, _)| (id, since(id))).collect();
        let overdue = self
            .0
            .iter()
            .filter(|(_, at)| now >= at.after(MISSING_TIMEOUT));
        overdue.map(|(id, _)| *id).collect()
    }
}
