//! Checks that tests/faults.md lists 100 numbered faults, names only existing fault kinds, and has
//! a scenario or an explanation for each fault.

use evenkeel_sim::{check, test_case::Kind};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
}

/// Returns the fault numbers in a scenario's `about` line, as in `faults 11, 45 and 67`.
fn referenced_faults(text: &str) -> Vec<usize> {
    let about = text.lines().find_map(|line| line.strip_prefix("about:"));
    let about = about.unwrap_or_default().to_lowercase();
    let numbers = |rest: &str| -> Vec<usize> {
        let rest = rest.strip_prefix('s').unwrap_or(rest);
        let words = rest.split([' ', ',']);
        let words = words.filter(|word| !word.is_empty() && *word != "and");
        let numbers = words.map_while(|word| word.trim_end_matches(['.', ';', ':']).parse().ok());
        numbers.collect()
    };
    about.split("fault").skip(1).flat_map(numbers).collect()
}

#[test]
fn fault_list_is_complete_and_covered() {
    let text = fs::read_to_string(root().join("tests/faults.md"))
        .expect("tests/faults.md should be readable");
    let items = text.lines().filter_map(|line| line.split_once(". "));
    let faults: Vec<(usize, &str)> = items
        .filter_map(|(number, fault)| Some((number.parse().ok()?, fault)))
        .collect();
    let numbers: Vec<usize> = faults.iter().map(|(number, _)| *number).collect();
    assert_eq!(
        numbers,
        (1..=100).collect::<Vec<_>>(),
        "faults should be numbered 1 to 100 in order"
    );
    let scenarios: [PathBuf; 1] = [root().join("tests/scenarios")];
    let scenarios = check::find_files(&scenarios).expect("directory should contain scenarios");
    let scenarios = scenarios.iter().map(fs::read_to_string);
    let covered: BTreeSet<usize> = scenarios
        .flat_map(|text| referenced_faults(&text.expect("scenario should be readable")))
        .collect();
    assert!(
        covered.iter().all(|number| numbers.contains(number)),
        "{covered:?}"
    );
    for (number, fault) in faults {
        for kind in fault.split('`').skip(1).step_by(2) {
            let known = Kind::ALL.iter().any(|known| known.name() == kind);
            assert!(known, "fault {number}: unknown fault kind {kind:?}");
        }
        assert!(
            covered.contains(&number) || text.contains(&format!("**{number}**")),
            "fault {number}: no scenario covers it, and tests/faults.md does not explain why"
        );
    }
}
