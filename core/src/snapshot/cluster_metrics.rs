//! SHRINK-2, GROW-6, MORE: applies the values that the shell observes in the cluster for an
//! executor.

use super::Reducer;
use crate::{observed::ClusterMetric, types::ExecutorId};
use std::mem::discriminant;

impl Reducer<'_> {
    pub(super) fn apply_cluster_metric(&mut self, id: ExecutorId, metric: ClusterMetric) {
        let Some(executor) = self.executors.get(&id) else {
            // Buffer the latest value of each kind until the executor's pod is observed.
            if let Some(early) = self.early.get_mut(&id) {
                let buffered = &mut early.cluster_metrics;
                buffered.retain(|other| discriminant(other) != discriminant(&metric));
                buffered.push(metric);
            }
            return;
        };
        match metric {
            ClusterMetric::Zone(zone) => {
                if let Some(node) = executor.node.clone() {
                    let now = self.now;
                    self.nodes.set_zone(now, &node, zone.0);
                }
            }
            ClusterMetric::Pulling(pulling) => {
                self.change(id, |reducer, executor| {
                    executor.set_pulling(reducer.now, pulling);
                });
            }
            ClusterMetric::DiskLimit(bytes) => {
                if self.config.group(&executor.group).more_disk.is_some() {
                    self.change(id, |_, executor| {
                        executor.with_extra(|extra| extra.disk_limit = Some(bytes));
                    });
                }
            }
        }
    }
}
