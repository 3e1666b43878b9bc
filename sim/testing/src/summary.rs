//! Counts the seeds, faults and situations of a successful check.

use crate::{Fault, record::Record};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt};

/// The coverage of a successful check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    seeds: u64,
    faults: BTreeMap<Fault, u64>,
    reached: BTreeMap<String, u64>,
}

impl Summary {
    /// Returns the number of seeds that ran.
    #[must_use]
    pub fn seeds(&self) -> u64 {
        self.seeds
    }

    /// Returns how many faults of this kind were injected. A fault does not count if it had no
    /// victim, such as a crash while no worker was running.
    #[must_use]
    pub fn injected(&self, fault: Fault) -> u64 {
        self.faults.get(&fault).copied().unwrap_or(0)
    }

    /// Returns the number of seeds that [reached](crate::reached) this situation.
    #[must_use]
    pub fn reached(&self, situation: &str) -> u64 {
        self.reached.get(situation).copied().unwrap_or(0)
    }

    pub(crate) fn add(&mut self, record: &Record) {
        self.seeds += 1;
        for situation in &record.reached {
            *self.reached.entry(situation.clone()).or_default() += 1;
        }
        for fault in record.faults.iter().filter_map(|(fault, _)| *fault) {
            *self.faults.entry(fault).or_default() += 1;
        }
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = if self.seeds == 1 { "" } else { "s" };
        write!(f, "{} seed{plural} passed", self.seeds)?;
        let mut faults = self.faults.iter();
        faults.try_for_each(|(fault, count)| write!(f, ", {count} × {fault:?}"))?;
        let mut reached = self.reached.iter();
        reached.try_for_each(|(situation, seeds)| write!(f, "\n{seeds} reached {situation:?}"))
    }
}
