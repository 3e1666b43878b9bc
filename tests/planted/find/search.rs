//! Detects bugs by random search: seeds are tried until an invariant on the ground truth is
//! violated. A panic does not count, because it says nothing about the invariant checkers.

use crate::ROOT;
use evenkeel_planted::{bugs::Bug, switch};
use evenkeel_sim::{
    generate::{self, Mix, Size},
    search::play,
    test_case::TestCase,
};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::Mutex,
};

/// The random search for planted bugs.
pub struct Search {
    /// The seed that detects each bug, by bug name.
    seeds: Mutex<BTreeMap<String, u64>>,
    /// Maximum number of test cases to search for a new seed, or `None` to use only the stored
    /// seeds.
    search_limit: Option<u64>,
}

fn path() -> PathBuf {
    PathBuf::from(ROOT).join("tests/mutants.json")
}

/// Returns the test case size for a seed: nine in ten are small, and the rest are medium.
fn size(seed: u64) -> Size {
    match seed % 10 {
        9 => Size::Middle,
        _ => Size::Small,
    }
}

fn generate_case(bug: &Bug, seed: u64) -> TestCase {
    // Only its own fault mix has self-reporting workers.
    let mix = match &*bug.spec.rule {
        "WORK" | "SERVICE" | "MOVE" => Mix::Workers,
        _ => Mix::Swarm,
    };
    generate::test_case(seed, Some(size(seed)), &mix)
}

/// Returns the first `max` seeds with the small test cases first, because a medium one takes as
/// long as a dozen small ones.
fn small_first(max: u64) -> Vec<u64> {
    let mut seeds: Vec<u64> = (0..max).collect();
    seeds.sort_by_key(|seed| size(*seed) != Size::Small);
    seeds
}

impl Search {
    pub fn new(search_limit: Option<u64>) -> Result<Self, String> {
        let with_path = |error: &dyn std::fmt::Display| format!("tests/mutants.json: {error}");
        let text = fs::read_to_string(path()).map_err(|error| with_path(&error))?;
        let mut file: Value = serde_json::from_str(&text).map_err(|error| with_path(&error))?;
        let seeds =
            serde_json::from_value(file["seeds"].take()).map_err(|error| with_path(&error))?;
        Ok(Self {
            seeds: Mutex::new(seeds),
            search_limit,
        })
    }

    /// Searches for `bug`, and describes the violated invariant and the seed.
    pub fn find(&self, bug: &Bug, expected: &str) -> Result<String, String> {
        let known = {
            let mut seeds = self.seeds.lock().map_err(|error| error.to_string())?;
            match self.search_limit {
                Some(_) => seeds.remove(&bug.name),
                None => seeds.get(&bug.name).copied(),
            }
        };
        let seeds = match (self.search_limit, known) {
            (Some(max), _) => small_first(max),
            (None, Some(seed)) => vec![seed],
            (None, None) => {
                return Err(
                    "no seed is stored for this bug; search for one with --search".to_owned(),
                );
            }
        };
        let (tried, mut panics) = (seeds.len(), 0_u64);
        for seed in seeds {
            let case = generate_case(bug, seed);
            let run =
                switch::with_bug_on_thread(bug, || catch_unwind(AssertUnwindSafe(|| play(&case))));
            let Ok(run) = run else {
                panics += 1;
                continue;
            };
            let Some(violation) = run.violation else {
                continue;
            };
            if let Some(without) = play(&case).violation {
                if self.search_limit.is_some() {
                    continue;
                }
                return Err(format!("seed {seed} also fails without the bug: {without}"));
            }
            let mut seeds = self.seeds.lock().map_err(|error| error.to_string())?;
            seeds.insert(bug.name.clone(), seed);
            let other = match violation.invariant == expected {
                true => String::new(),
                false => format!(", not {expected}"),
            };
            return Ok(format!("seed {seed} breaks {}{other}", violation.invariant));
        }
        Err(format!(
            "no violation in {tried} seeds, {panics} of which panicked"
        ))
    }

    /// Saves the seeds that were found.
    pub fn write(&self) -> Result<(), String> {
        if self.search_limit.is_none() {
            return Ok(());
        }
        let seeds = self.seeds.lock().map_err(|error| error.to_string())?;
        let text = serde_json::to_string_pretty(&json!({ "seeds": *seeds }))
            .map_err(|error| error.to_string())?;
        fs::write(path(), text + "\n").map_err(|error| error.to_string())
    }
}
