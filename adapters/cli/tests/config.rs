//! `evenkeel config`, and docs/reference/config.md, which it generates.

use crate::kit::{assert_contains, file, run_with_input};
use serde_json::Value;
use std::fs;

fn config(args: &[&str]) -> (i32, String, String) {
    run_with_input(&[&["config"], args].concat(), "")
}

#[test]
fn every_key_has_its_rule_default_and_meaning() {
    let (status, out, err) = config(&[]);
    assert_eq!((status, err.as_str()), (0, ""));
    let expected = "config.max_concurrent_creates   GROW-4\n    a whole number, at least 1; default: 128\n    Maximum creates";
    assert!(out.contains(expected), "{out}");
    let (_, json, _) = config(&["--format", "json"]);
    let keys: Vec<Value> = serde_json::from_str(&json).expect("an array");
    assert!(keys.len() > 80);
    let key = |path: &str| {
        let mut matching = keys.iter().filter(|key| key["name"] == path);
        matching.next().unwrap_or_else(|| panic!("no {path}"))
    };
    assert_eq!(key("config.lease_duration")["default"], "15s");
    assert_eq!(key("groups.NAME.claims.size")["required"], true);
    assert_eq!(out.matches("    ").count(), 2 * keys.len());
}

#[test]
fn shows_one_key_or_suggests_the_closest() {
    let (status, out, _) = config(&["backoff_first"]);
    assert_eq!(status, 0);
    assert!(out.starts_with("config.backoff_first   FAIL-2\n"), "{out}");
    assert_eq!(out.lines().count(), 3);
    let (status, out, _) = config(&["groups.small.roll", "--format", "json"]);
    assert_eq!((status, out.matches("\"name\"").count()), (0, 9));
    let (status, out, err) = config(&["config.max_failure"]);
    let expected = "error: unknown key \"config.max_failure\"; did you mean config.max_failures";
    assert_eq!((status, out.as_str()), (2, ""));
    assert!(
        err.starts_with(expected) && err.lines().count() == 1,
        "{err}"
    );
    let (status, _, err) = config(&["qqqqqqqqqqqqqqqq"]);
    assert_eq!(status, 2);
    assert_contains(&err, "run `evenkeel config` to list all keys");
    assert_eq!(config(&["max_failures", "--format", "yaml"]).0, 2);
}

#[test]
fn starter_fleet_file_is_valid() {
    let (_, yaml, _) = config(&["--format", "yaml"]);
    let dir = tempfile::tempdir().expect("a directory");
    let path = file(&dir, "fleet.yaml", &yaml);
    let (status, _, err) = run_with_input(&["validate", &path], "");
    assert_eq!((status, err.as_str()), (0, ""));
}

#[test]
fn config_page_is_up_to_date() {
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../docs/reference/config.md"
    );
    let page = fs::read_to_string(path).unwrap_or_default();
    let (_, generated, _) = config(&["--format", "markdown"]);
    let command =
        "cargo run -p evenkeel-cli -- config --format markdown > docs/reference/config.md";
    assert!(
        page == generated,
        "docs/reference/config.md is out of date; regenerate it with:\n  {command}"
    );
}
