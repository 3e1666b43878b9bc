//! END-3, LIVE-1: buffers the engine's reports about executors that register before their pods are
//! observed.

use crate::{
    observed::ClusterMetric,
    plan::Finding,
    rules::{see::ListBounds, spot::Disruption},
    snapshot::{DeferredRequest, Idle, Reducer},
    types::{ExecutorId, Name, Time},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Maximum number of buffered registrations. This exceeds the size of any real fleet, so further
/// ones are refused as bogus.
const MAX_EARLY_REGISTRATIONS: usize = 1 << 17;

impl Reducer<'_> {
    /// Buffers the registration of an executor that is otherwise unknown.
    pub(crate) fn put_early(&mut self, id: ExecutorId) {
        if self.early.len() >= MAX_EARLY_REGISTRATIONS {
            self.refused.insert(id);
            return;
        }
        if !self.early.contains_key(&id) {
            let at = self.now;
            let early = EarlyRegistration {
                at,
                ..EarlyRegistration::default()
            };
            self.early.insert(id, early);
            self.index.early.insert((at, id));
        }
    }

    /// Removes and returns the buffered registration for `id`.
    pub(crate) fn take_early(&mut self, id: ExecutorId) -> Option<EarlyRegistration> {
        let early = self.early.remove(&id)?;
        self.index.early.remove(&(early.at, id));
        Some(early)
    }

    /// Applies the buffered reports and requests to an executor whose pod has now been observed.
    pub(crate) fn apply_early(&mut self, id: ExecutorId, early: EarlyRegistration) {
        for (name, value) in &early.metrics {
            // Snapshots in older flight records buffer the cluster's values among the metrics.
            match ClusterMetric::decode(name, *value) {
                Some(metric) => self.apply_cluster_metric(id, metric),
                None => self.apply_metric(id, name, *value),
            }
        }
        for metric in early.cluster_metrics {
            self.apply_cluster_metric(id, metric);
        }
        if let Some((kind, until)) = early.disrupted {
            self.change(id, |reducer, executor| {
                reducer.disrupt(executor, kind, until);
            });
        }
        match early.deferred {
            Some(DeferredRequest::Release(rule, cause)) => self.release(id, rule, cause),
            Some(DeferredRequest::Delete(rule, cause)) => self.mark_for_deletion(id, rule, cause),
            None => {}
        }
    }

    /// Resolves the buffered registrations that a list did not match. Their IDs were never issued,
    /// or their executors are missing once the timeout has passed (END-3).
    pub(crate) fn resolve_early(&mut self, bounds: ListBounds) {
        if bounds.first {
            // These registrations arrived before the incarnation was known. IDs of this or a later
            // incarnation cannot have been issued yet.
            let from = ExecutorId::new(self.leadership.incarnation, 0);
            let unknown = self.early.range(from..).map(|(id, _)| *id);
            for id in unknown.collect::<Vec<_>>() {
                self.take_early(id);
                self.refused.insert(id);
                self.findings.raise(Finding::UnknownExecutor(id));
            }
        }
        if !self.leadership.synced {
            return;
        }
        let tolerance = self.config.ending.missing_tolerance;
        let oldest = self.index.early.iter();
        let missing = oldest.take_while(|(at, _)| at.after(tolerance) <= bounds.started);
        for (_, id) in missing.copied().collect::<Vec<_>>() {
            self.take_early(id);
            self.ended_adopted.insert(id);
            self.missing.insert(id);
        }
    }
}

/// An executor that is known only from its registration. The engine's reports and requests for it
/// are buffered here until its pod is observed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct EarlyRegistration {
    /// When the executor registered.
    pub at: Time,
    pub idle: Option<Idle>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_busy: bool,
    pub disrupted: Option<(Disruption, Option<Time>)>,
    pub metrics: BTreeMap<Name, i64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cluster_metrics: Vec<ClusterMetric>,
    /// A release or kill that the engine has requested.
    #[serde(rename = "then")]
    pub deferred: Option<DeferredRequest>,
}
