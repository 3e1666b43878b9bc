//! The fleet files that the benchmark runs.

use crate::Size;
use serde_json::{Map, Value, json};

/// A fleet on the fake cluster, whose groups are named `g0`, `g1` and so on.
pub struct Workload {
    pub targets: Vec<u32>,
    pub random: fastrand::Rng,
}

impl Workload {
    pub fn one_group(size: Size) -> Self {
        let (targets, random) = (vec![size.executors], fastrand::Rng::with_seed(size.seed));
        Self { targets, random }
    }

    /// Returns a fleet whose groups have one to three executors.
    pub fn many_groups(size: Size) -> Self {
        let mut random = fastrand::Rng::with_seed(size.seed);
        let targets = (0..size.groups).map(|_| random.u32(1..=3)).collect();
        Self { targets, random }
    }

    pub fn executors(&self) -> u32 {
        self.targets.iter().sum()
    }

    /// Returns the ID of one of the executors that the fleet starts with.
    pub fn any_executor(&mut self) -> String {
        format!("1-{}", self.random.u32(1..=self.executors()))
    }

    /// Returns the name and the initial target of a group.
    pub fn any_group(&mut self) -> (String, u32) {
        let index = self.random.usize(..self.targets.len());
        (format!("g{index}"), self.targets[index])
    }

    pub fn file(&self) -> Value {
        let group = |(index, target): (usize, &u32)| {
            let roll = json!({"max_surge": target.div_ceil(4)});
            let group = json!({"target": target, "image": "worker:1", "roll": roll});
            (format!("g{index}"), group)
        };
        json!({
            "fleet": "growth",
            "cluster": "fake",
            "shutdown": "leave",
            "config": {"engine": "none", "healthy_after": "100ms"},
            "groups": Map::from_iter(self.targets.iter().enumerate().map(group)),
            "simulation": {"nodes": 10, "node_pods": 100_000, "schedule": "1ms", "start": "50ms", "stop": "50ms"},
        })
    }
}
