//! SIZE: decides when an executor's memory limit is raised in place.

use super::{Executor, Extra, Write, WriteKind};
use crate::{config::Config, types::Time};
use serde::{Deserialize, Serialize};

/// The backoff of a failed resize, kept while the executor needs no resize.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct ResizeBackoff {
    at: Time,
    tries: u8,
}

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

    /// SIZE: suspends the retry of a resize that is no longer needed, and resumes it when one is
    /// needed again. Otherwise, memory use that hovers around the threshold would bypass the backoff.
    pub fn update_resize_retry(&mut self, config: &Config) {
        let suspended = self.extra.as_deref().and_then(|extra| extra.resize_backoff);
        match (&self.write, suspended) {
            (
                &Write::Retry {
                    kind, at, tries, ..
                },
                _,
            ) if kind == WriteKind::Resize && self.resize_due(config).is_none() => {
                self.write = Write::None;
                self.with_extra(|extra| extra.resize_backoff = Some(ResizeBackoff { at, tries }));
            }
            (Write::None, Some(ResizeBackoff { at, tries }))
                if self.resize_due(config).is_some() =>
            {
                self.write = Write::Retry {
                    kind: WriteKind::Resize,
                    at,
                    tries,
                    unclear: false,
                };
                self.with_extra(|extra| extra.resize_backoff = None);
            }
            _ => {}
        }
    }
}
