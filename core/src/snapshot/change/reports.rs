//! Passes reports from the engine and from the cluster to the rules that use them.

use crate::{
    config::{EngineMode, RollPolicy},
    input::EngineReport,
    observed::ClusterMetric,
    rules::spot::Disruption,
    snapshot::{Extra, Reducer},
    types::{ExecutorId, Name},
};
use std::mem::discriminant;

/// Maximum number of metrics buffered for an executor whose pod has not been observed yet.
const MAX_EARLY_METRICS: usize = 100;

impl Reducer<'_> {
    pub(crate) fn apply_cluster_metric(&mut self, id: ExecutorId, metric: ClusterMetric) {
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
            ClusterMetric::LogInUse(is_in_use) => self.set_log_in_use(id, is_in_use),
            ClusterMetric::DiskLimit(bytes) => {
                if self.config.group(&executor.group).more_disk.is_some() {
                    self.change(id, |_, executor| {
                        executor.extra_mut().disk_limit = Some(bytes);
                    });
                }
            }
        }
    }

    pub(crate) fn apply_report(&mut self, report: &EngineReport) {
        if self.apply_worker_report(report) {
            return;
        }
        match report {
            // With `engine: none`, registrations are ignored and running takes their place
            // (SHRINK-2).
            EngineReport::Registered(_) if self.config.engine == EngineMode::None => {}
            EngineReport::Registered(id) => self.apply_registration(*id),
            EngineReport::Idle { executor, keep } => {
                self.set_idle(*executor, Some(*keep));
            }
            EngineReport::Busy(id) => self.set_idle(*id, None),
            EngineReport::Disrupted {
                executor: id,
                reason,
                deadline,
            } => {
                let kind = Disruption::from_cause(reason);
                if let Some(early) = self.early.get_mut(id) {
                    early.disrupted = Some((kind, *deadline));
                }
                self.change(*id, |reducer, executor| {
                    reducer.disrupt(executor, kind, *deadline)
                });
                self.withdraw_if_refused(*id);
            }
            EngineReport::Metric {
                executor,
                name,
                value,
            } => self.apply_metric(*executor, name, *value),
            EngineReport::Drained(id) => {
                self.change(*id, |_, executor| executor.lifecycle.finish_drain());
            }
        }
    }

    /// Applies a metric that the engine reported. The value is stored only if a rule uses it.
    pub(crate) fn apply_metric(&mut self, id: ExecutorId, name: &Name, value: i64) {
        let Some(executor) = self.executors.get(&id) else {
            // Buffer the metric: whether it is needed depends on the group, which is not known yet.
            if let Some(early) = self.early.get_mut(&id)
                && (early.metrics.len() < MAX_EARLY_METRICS || early.metrics.contains_key(name))
            {
                early.metrics.insert(name.clone(), value);
            }
            return;
        };
        let group = self.config.group(&executor.group);
        if &**name == Extra::OOM_KILLS && group.more_memory_for_all {
            return self.apply_oom_kills(id, name, value);
        }
        let policy = match &group.roll.policy {
            RollPolicy::Highest(metric) | RollPolicy::Outlier(metric) => Some(metric),
            RollPolicy::LowestId | RollPolicy::Oldest => None,
        };
        let tasks = &**name == Extra::TASKS && group.roll.min_tasks > 0;
        let memory = &**name == Extra::MEMORY && group.resize.is_some();
        if policy == Some(name) || tasks || memory {
            self.change(id, |reducer, executor| {
                executor.extra_mut().metrics.insert(name.clone(), value);
                executor.update_resize_retry(reducer.config);
            });
        }
    }
}
