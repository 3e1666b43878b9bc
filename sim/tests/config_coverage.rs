//! Checks that generated test cases vary every config option of the core. The search cannot find
//! bugs in an option that is never set.

use evenkeel_sim::generate::{self, Mix, Size};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, HashSet};

/// Options that only the runtime uses, so they do not affect the core's decisions.
const SHELL_ONLY_OPTIONS: [&str; 1] = ["shrinking.protect_busy"];

/// The values that test cases assign to each option of one config section.
#[derive(Default)]
struct Section {
    count: usize,
    options: BTreeMap<String, (usize, HashSet<String>)>,
}

impl Section {
    fn add(&mut self, options: &Map<String, Value>) {
        self.count += 1;
        for (option, value) in options {
            let (count, values) = self.options.entry(option.clone()).or_default();
            *count += 1;
            values.insert(value.to_string());
        }
    }

    /// Returns the options that have the same value in all test cases. An option that is sometimes
    /// absent does vary, because some are serialized only when set.
    fn never_varied(&self) -> impl Iterator<Item = &str> {
        let is_constant =
            |(count, values): &(usize, HashSet<String>)| *count == self.count && values.len() < 2;
        let options = self.options.iter().filter(move |(_, set)| is_constant(set));
        options.map(|(option, _)| option.as_str())
    }
}

#[test]
fn generated_cases_vary_every_config_option() {
    let mut sections = BTreeMap::<String, Section>::new();
    // The rarest options are set in about one test case in 200.
    for seed in 0..2000 {
        let case = generate::test_case(seed, Some(Size::Small), &Mix::Swarm);
        let config = serde_json::to_value(&case.config).expect("config should serialize");
        for (name, options) in config.as_object().expect("config should be a JSON object") {
            let Some(options) = options.as_object() else {
                continue;
            };
            let section = sections.entry(name.clone()).or_default();
            if name == "groups" {
                let groups = options.values().filter_map(Value::as_object);
                groups.for_each(|options| section.add(options));
            } else {
                section.add(options);
            }
        }
    }
    let total: usize = sections.values().map(|section| section.options.len()).sum();
    assert!(total > 30, "only {total} config options found");
    let unvaried = sections.iter().flat_map(|(name, section)| {
        let options = section.never_varied();
        options.map(move |option| format!("{name}.{option}"))
    });
    let unvaried: Vec<_> = unvaried
        .filter(|option| !SHELL_ONLY_OPTIONS.contains(&option.as_str()))
        .collect();
    assert!(
        unvaried.is_empty(),
        "no test case varies {unvaried:?}; generate values for them in sim/src/generate/config.rs"
    );
}
