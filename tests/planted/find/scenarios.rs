//! Checks that a bug that breaks a rule fails a scenario that names the rule.

use crate::ROOT;
use evenkeel_planted::{bugs::Bug, switch};
use evenkeel_sim::check;
use std::{fs, path::Path};

/// Returns whether the scenario's `about` line mentions `rule`.
fn mentions_rule(text: &str, rule: &str) -> bool {
    let about = text.lines().find_map(|line| line.strip_prefix("about:"));
    let mut words = about
        .unwrap_or_default()
        .split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    words.any(|word| word == rule)
}

/// Finds a scenario that fails with `bug` enabled.
pub fn find(bug: &Bug) -> Result<String, String> {
    let rule = &bug.spec.rule;
    let mut tried = 0;
    for file in check::find_files(&[Path::new(ROOT).join("tests/scenarios")])? {
        let text = fs::read_to_string(&file).map_err(|error| error.to_string())?;
        if !mentions_rule(&text, rule) {
            continue;
        }
        tried += 1;
        let result = switch::with_bug_on_thread(bug, || check::run_file(&file));
        if result.is_ok_and(|result| result.failed.is_some()) {
            let name = file.file_name().unwrap_or_default().to_string_lossy();
            return Ok(format!("{name} fails"));
        }
    }
    Err(format!(
        "none of the {tried} scenarios that name {rule} fails"
    ))
}
