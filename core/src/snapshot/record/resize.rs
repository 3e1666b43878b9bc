//! SIZE: decides when an executor's memory limit is raised in place.

use super::{Executor, Extra, Write, WriteKind};
use crate::config::Config;

impl Executor {
    /// SIZE: returns the new memory limit in bytes if the executor needs a resize.
    pub fn resize_due(&self, config: &Config) -> Option<u64> {
        let resize = config.group(&self.group).resize?;
        let extra = self.extra.as_deref().filter(|extra| !extra.no_resize)?;
        let memory = extra.memory.filter(|memory| !memory.infeasible)?;
        let used = u128::try_from(*extra.metrics.get(Extra::MEMORY)?).ok()?;
        let limit = u128::from(memory.limit);
        if !self.is_running() || self.is_leaving() {
            return None;
        }
        if used * 100 <= limit * u128::from(resize.threshold) {
            return None;
        }
        let new_limit = limit * (100 + u128::from(resize.percent)) / 100;
        let new_limit = u64::try_from(new_limit).unwrap_or(u64::MAX);
        let new_limit = new_limit.min(resize.max.unwrap_or(u64::MAX));
        (new_limit > memory.asked.max(memory.limit)).then_some(new_limit)
    }

    /// SIZE: cancels the retry of a resize that is no longer needed.
    pub fn cancel_unneeded_resize(&mut self, config: &Config) {
        if let Write::Retry { kind, .. } = self.write
            && kind == WriteKind::Resize
            && self.resize_due(config).is_none()
        {
            self.write = Write::None;
        }
    }
}
