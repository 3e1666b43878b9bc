//! Remembers the credentials that each worker has last accepted.
//!
//! A variable from a Secret keeps its value until its container restarts, so a worker may accept only
//! a value that the Secret no longer has. The values are kept only in memory.

use super::Probe;
use evenkeel_core::ExecutorId;
use std::collections::BTreeMap;

/// Maximum number of other workers' credentials that are tried on a worker that has accepted none.
const MAX_GUESSES: usize = 2;

/// The values of a probe's credentials, by the lowercase name of their header.
type Values = BTreeMap<String, String>;

#[derive(Default)]
pub(crate) struct Accepted(BTreeMap<ExecutorId, Values>);

/// The credentials to try on one worker, besides the current ones.
pub(crate) struct Candidates {
    own: Option<Values>,
    /// The worker may have started before a rotation, and listen only after it.
    others: Vec<Values>,
}

impl Accepted {
    pub fn record(&mut self, id: ExecutorId, probe: &Probe) {
        let headers = probe.http_headers.iter().filter(|it| it.is_secret());
        let values = headers.filter_map(|it| Some((it.name.to_lowercase(), it.value.clone()?)));
        let values: Values = values.collect();
        if !values.is_empty() {
            self.0.insert(id, values);
        }
    }

    pub fn retain(&mut self, exists: impl Fn(ExecutorId) -> bool) {
        self.0.retain(|id, _| exists(*id));
    }

    pub fn candidates(&self, id: ExecutorId) -> Candidates {
        let (own, mut others) = (self.0.get(&id).cloned(), Vec::new());
        for values in self.0.values().rev().take_while(|_| own.is_none()) {
            if others.len() < MAX_GUESSES && !others.contains(values) {
                others.push(values.clone());
            }
        }
        Candidates { own, others }
    }
}

impl Candidates {
    /// Returns the distinct variants of `probe` in the order in which to try them. `is_current` says
    /// whether its Secrets could be read.
    pub fn variants(self, probe: &Probe, is_current: bool) -> Vec<Probe> {
        let with = |values: Values| {
            let mut probe = probe.clone();
            for header in probe.http_headers.iter_mut().filter(|it| it.is_secret()) {
                if let Some(value) = values.get(&header.name.to_lowercase()) {
                    header.value = Some(value.clone());
                }
            }
            probe
        };
        let mut variants: Vec<_> = self.own.map(with).into_iter().collect();
        let guesses = [Values::new()].into_iter().chain(self.others);
        for variant in guesses.filter(|_| is_current).map(with) {
            if !variants.contains(&variant) {
                variants.push(variant);
            }
        }
        variants
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn probe(token: &str) -> Probe {
        let headers = json!([{"name": "X-Token", "value": token}]);
        Probe::parse(&json!({"port": 80, "httpHeaders": headers}), &Value::Null).expect("valid")
    }

    #[test]
    fn worker_gets_its_accepted_value_first_and_a_new_worker_the_current_one() {
        let [old, new] = ["1-1", "1-2"].map(|id| id.parse::<ExecutorId>().expect("an id"));
        let mut accepted = Accepted::default();
        accepted.record(old, &probe("a"));
        let tried =
            |id, current, is_read| accepted.candidates(id).variants(&probe(current), is_read);
        assert_eq!(tried(old, "a", true), [probe("a")]);
        assert_eq!(tried(old, "b", true), [probe("a"), probe("b")]);
        assert_eq!(tried(new, "b", true), [probe("b"), probe("a")]);
        assert_eq!(tried(old, "", false), [probe("a")]);
        assert_eq!(tried(new, "", false), []);
    }
}
