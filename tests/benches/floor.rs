//! What the machine allows: the same updates on a map of std with counters per class, in place.

use super::fleet::Stage;
use evenkeel::core::ExecutorId;
use std::collections::BTreeMap;

/// The least that a fleet's keeper must do.
#[derive(Default)]
pub struct Floor {
    executors: BTreeMap<ExecutorId, Record>,
    by_class: [u64; 3],
}

/// 32 bytes: a stage, and room for a revision and a UID.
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
