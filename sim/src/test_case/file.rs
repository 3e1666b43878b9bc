//! Reads and writes test case files: human-readable YAML with one event per line.

use super::{Cluster, FORMAT, GroupSpec, Happening, TestCase};
use crate::engine::EngineBehavior;
use evenkeel::{
    core::{Config, Group, Span, Time, input::Shutdown},
    defaults,
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, fmt::Write, path::Path};

/// The invariant violation that a test case file is expected to reproduce.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct ExpectedViolation {
    /// Id of the violated invariant, such as `S1`.
    pub invariant: String,
    /// Simulation time of the violation.
    pub at: Time,
    /// Description of the violation.
    pub what: String,
}

/// Error returned when a test case file cannot be read or parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ParseError(String);

/// Contents of a test case file. `config` only contains the values that differ from the defaults.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
struct File {
    format: u32,
    seed: u64,
    #[serde(default)]
    verdict: Option<ExpectedViolation>,
    lease: bool,
    owner: bool,
    lasts: Span,
    #[serde(default)]
    config: Value,
    cluster: Cluster,
    groups: BTreeMap<Group, GroupSpec>,
    engine: EngineBehavior,
    #[serde(default)]
    ends: Option<Shutdown>,
    #[serde(default)]
    ends_at: Option<Time>,
    #[serde(default)]
    absurd: bool,
    #[serde(default)]
    happenings: Vec<Happening>,
}

impl TestCase {
    /// Reads the test case at `path`, along with its expected violation if the file records one.
    ///
    /// # Errors
    /// Fails if the file cannot be read or is not a valid test case. The error names the file, the
    /// location and the problem.
    pub fn read(path: &Path) -> Result<(Self, Option<ExpectedViolation>), ParseError> {
        let text = evenkeel_file::text(path).map_err(|error| ParseError(error.to_string()))?;
        Self::parse(&text)
            .map_err(|ParseError(reason)| ParseError(format!("{}: {reason}", path.display())))
    }

    /// Parses a test case from YAML, along with its expected violation if the text records one.
    ///
    /// # Errors
    /// Fails if the text is not a valid test case.
    pub fn parse(text: &str) -> Result<(Self, Option<ExpectedViolation>), ParseError> {
        let head: Value =
            serde_saphyr::from_str(text).map_err(|error| ParseError(first_line(&error)))?;
        match head.get("format").and_then(Value::as_u64) {
            Some(format) if format == u64::from(FORMAT) => {}
            Some(format) => {
                return Err(ParseError(format!(
                    "format: unsupported version {format}; this release reads version {FORMAT}"
                )));
            }
            None => {
                return Err(ParseError(
                    "format: missing; expected a test case file written by `evenkeel-sim search`"
                        .to_owned(),
                ));
            }
        }
        let file: File =
            serde_saphyr::from_str(text).map_err(|error| ParseError(first_line(&error)))?;
        debug_assert_eq!(file.format, FORMAT);
        let mut merged = default_config();
        if !file.config.is_null() {
            merge(&mut merged, file.config);
        }
        let config: Config = serde_json::from_value(merged)
            .map_err(|error| ParseError(format!("config: {error}")))?;
        let case = Self {
            seed: file.seed,
            config,
            lease: file.lease,
            owner: file.owner,
            cluster: file.cluster,
            groups: file.groups,
            engine: file.engine,
            lasts: file.lasts,
            happenings: file.happenings,
            ends: file.ends,
            ends_at: file.ends_at,
            absurd: file.absurd,
        };
        Ok((case, file.verdict))
    }

    /// Serializes the test case to YAML, with its expected violation and with `timeline` appended
    /// as comments.
    #[must_use]
    pub fn write(&self, expected: Option<&ExpectedViolation>, timeline: &[String]) -> String {
        let mut text =
            String::from("# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE\n");
        let mut line = |key: &str, value: &Value| {
            // JSON is valid YAML, and it keeps each value on one line.
            let _ = writeln!(text, "{key}: {value}");
        };
        line("format", &json!(FORMAT));
        if let Some(expected) = expected {
            line("verdict", &json!(expected));
        }
        line("seed", &json!(self.seed));
        line("lasts", &json!(self.lasts));
        line("lease", &json!(self.lease));
        line("owner", &json!(self.owner));
        line(
            "config",
            &difference(&default_config(), &as_value(&self.config)).unwrap_or(json!({})),
        );
        line("cluster", &json!(self.cluster));
        line("groups", &json!(self.groups));
        line("engine", &json!(self.engine));
        if let Some(shutdown) = self.ends {
            line("ends", &json!(shutdown));
        }
        if let Some(at) = self.ends_at {
            line("ends-at", &json!(at));
        }
        if self.absurd {
            line("absurd", &json!(true));
        }
        if self.happenings.is_empty() {
            text.push_str("happenings: []\n");
        } else {
            text.push_str("happenings:\n");
        }
        for happening in &self.happenings {
            let _ = writeln!(text, "  - {}", json!(happening));
        }
        if !timeline.is_empty() {
            text.push_str("# Timeline, in milliseconds of simulation time:\n");
        }
        for line in timeline {
            let _ = writeln!(text, "#   {}", line.replace('\n', " "));
        }
        text
    }
}

/// Returns the first line of a YAML parse error.
pub(crate) fn first_line(error: &serde_saphyr::Error) -> String {
    let text = error.to_string();
    text.lines().next().unwrap_or_default().to_owned()
}

/// Returns the default config, which test case files store their differences from.
fn default_config() -> Value {
    as_value(&defaults::config())
}

fn as_value(config: &Config) -> Value {
    serde_json::to_value(config).unwrap_or_default()
}

/// Returns the parts of `to` that differ from `from`, or `None` if there are none.
fn difference(from: &Value, to: &Value) -> Option<Value> {
    match (from, to) {
        (Value::Object(from), Value::Object(to)) => {
            let differing: Map<String, Value> = to
                .iter()
                .filter_map(|(key, value)| {
                    let before = from.get(key).unwrap_or(&Value::Null);
                    Some((key.clone(), difference(before, value)?))
                })
                .collect();
            (!differing.is_empty()).then_some(Value::Object(differing))
        }
        _ => (from != to).then(|| to.clone()),
    }
}

/// Applies the result of [`difference`] to the value that it was computed from.
fn merge(merged: &mut Value, difference: Value) {
    match (merged, difference) {
        (Value::Object(merged), Value::Object(difference)) => {
            for (key, value) in difference {
                merge(merged.entry(key).or_insert(Value::Null), value);
            }
        }
        (merged, difference) => *merged = difference,
    }
}
