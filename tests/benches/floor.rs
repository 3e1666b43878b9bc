//! A lower bound for the benchmarks: the same updates applied in place to a std map with per-class
//! counters.

use super::fleet::Stage;
use evenkeel::core::ExecutorId;
use std::collections::BTreeMap;

/// The minimal bookkeeping that any fleet manager must do.
#[derive(Default)]
pub struct Floor {
    executors: BTreeMap<ExecutorId, Record>,
    by_class: [u64; 3],
}

/// A 32-byte record: a stage, plus space for a revision and a UID.
pub struct Record {
    stage: Stage,
    _rest: [u64; 3],
}

impl Record {
    pub fn new(stage: Stage) -> Self {
        let _rest = [0; 3];
        Self { stage, _rest }
    }
}

impl Floor {
    pub fn update(&mut self, executor: ExecutorId, record: Record) {
        self.by_class[record.stage as usize] += 1;
        if let Some(before) = self.executors.insert(executor, record) {
            self.by_class[before.stage as usize] -= 1;
        }
    }
}
