//! The format that the test cases of all simulations share: YAML with one field or event per line,
//! followed by the run's timeline as comments.

use crate::invariants::Violation;
use evenkeel::core::Time;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Map, Value, json};
use std::{fmt::Write, path::Path};

/// Version of the test case file format that this release reads and writes.
pub const FORMAT: u32 = 1;

/// The target of a file that names none, which is the main simulation.
pub(crate) const MAIN_TARGET: &str = "controller";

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

impl From<&Violation> for ExpectedViolation {
    fn from(violation: &Violation) -> Self {
        Self {
            invariant: violation.invariant.to_owned(),
            at: violation.at,
            what: violation.what.clone(),
        }
    }
}

/// Error returned when a test case file cannot be read or parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ParseError(pub String);

/// Reads the file at `path`, and passes its text to `parse`.
///
/// # Errors
/// Fails if the file cannot be read or parsed. The error names the file.
pub fn read<T>(
    path: &Path,
    parse: impl FnOnce(&str) -> Result<T, ParseError>,
) -> Result<T, ParseError> {
    let text = evenkeel_file::text(path).map_err(|error| ParseError(error.to_string()))?;
    parse(&text).map_err(|ParseError(reason)| ParseError(format!("{}: {reason}", path.display())))
}

pub(crate) fn from_yaml<T: DeserializeOwned>(text: &str) -> Result<T, ParseError> {
    serde_saphyr::from_str(text).map_err(|error| ParseError(first_line(&error)))
}

/// Returns the first line of a YAML parse error.
pub(crate) fn first_line(error: &serde_saphyr::Error) -> String {
    let text = error.to_string();
    text.lines().next().unwrap_or_default().to_owned()
}

/// Returns the name of the simulation that runs the test case in `text`.
///
/// # Errors
/// Fails if the text is not a test case file that this release reads.
pub fn target(text: &str) -> Result<String, ParseError> {
    Ok(match fields(text)?.remove("target") {
        Some(Value::String(target)) => target,
        Some(other) => other.to_string(),
        None => MAIN_TARGET.to_owned(),
    })
}

pub(crate) fn check_target(expected: &str, text: &str) -> Result<(), ParseError> {
    match target(text)? {
        found if found == expected => Ok(()),
        found => Err(ParseError(format!(
            "target: expected {expected}, found {found}"
        ))),
    }
}

/// Parses the file of a test case that [`serialize`] has written.
#[cfg(feature = "backend")]
pub(crate) fn deserialize<T: DeserializeOwned>(
    target: &str,
    text: &str,
) -> Result<(T, Option<ExpectedViolation>), ParseError> {
    check_target(target, text)?;
    let mut fields = fields(text)?;
    fields.remove("target");
    let invalid = |error: serde_json::Error| ParseError(error.to_string());
    let expected = fields.remove("verdict").unwrap_or_default();
    let expected = serde_json::from_value(expected).map_err(invalid)?;
    let case = serde_json::from_value(fields.into()).map_err(invalid)?;
    Ok((case, expected))
}

/// Returns the file of a test case for the simulation `target`. The events come last.
#[cfg(feature = "backend")]
pub(crate) fn serialize(
    target: &str,
    case: &impl Serialize,
    expected: Option<&ExpectedViolation>,
    timeline: &[String],
) -> String {
    let case = json!(case);
    let mut fields = vec![("target", json!(target))];
    let own = case.as_object().into_iter().flatten();
    fields.extend(own.map(|(key, value)| (key.as_str(), value.clone())));
    fields.sort_by_key(|(_, value)| value.is_array());
    write(expected, fields, timeline)
}

/// Checks the version of a file's format, and returns its other fields.
fn fields(text: &str) -> Result<Map<String, Value>, ParseError> {
    let mut fields = match from_yaml(text)? {
        Value::Object(fields) => fields,
        _ => Map::new(),
    };
    match fields.remove("format").as_ref().and_then(Value::as_u64) {
        Some(format) if format == u64::from(FORMAT) => Ok(fields),
        Some(format) => Err(ParseError(format!(
            "format: unsupported version {format}; this release reads version {FORMAT}"
        ))),
        None => Err(ParseError(
            "format: missing; expected a test case file written by `evenkeel-sim search`"
                .to_owned(),
        )),
    }
}

/// Returns the text of a file. Each item of a field that is a list gets its own line.
pub(crate) fn write<'a>(
    expected: Option<&ExpectedViolation>,
    fields: impl IntoIterator<Item = (&'a str, Value)>,
    timeline: &[String],
) -> String {
    let mut text = format!(
        "# A test case for evenkeel-sim. Run it with: evenkeel-sim replay FILE\nformat: {FORMAT}\n"
    );
    let verdict = expected.map(|expected| ("verdict", json!(expected)));
    // JSON is valid YAML, and it keeps each value on one line.
    for (key, value) in verdict.into_iter().chain(fields) {
        match value.as_array().filter(|items| !items.is_empty()) {
            Some(items) => {
                let _ = writeln!(text, "{key}:");
                text.extend(items.iter().map(|item| format!("  - {item}\n")));
            }
            None => drop(writeln!(text, "{key}: {value}")),
        }
    }
    if !timeline.is_empty() {
        text.push_str("# Timeline, in milliseconds of simulation time:\n");
    }
    for line in timeline {
        let _ = writeln!(text, "#   {}", line.replace('\n', " "));
    }
    text
}

/// Stores a fleet's config as its differences from the defaults, for `#[serde(with)]`.
pub(crate) mod config {
    use evenkeel::{core::Config, defaults};
    use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};
    use serde_json::{Map, Value, json};

    pub fn serialize<S: Serializer>(config: &Config, serializer: S) -> Result<S::Ok, S::Error> {
        let difference = difference(&json!(defaults::config()), &json!(config));
        difference.unwrap_or(json!({})).serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Config, D::Error> {
        let (mut merged, difference) =
            (json!(defaults::config()), Value::deserialize(deserializer)?);
        if !difference.is_null() {
            merge(&mut merged, difference);
        }
        serde_json::from_value(merged).map_err(|error| D::Error::custom(format!("config: {error}")))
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
}
