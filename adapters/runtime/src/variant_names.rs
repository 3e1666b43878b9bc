//! The names that enum variants have in JSON, which the status and the metrics also use.

use evenkeel_core::input::Failure;
use serde::Serialize;
use serde_json::Value;

/// Returns the name that an enum variant has in JSON.
pub fn variant_name(value: &impl Serialize) -> String {
    match to_json(value) {
        Value::String(name) => name,
        Value::Object(map) => map.into_iter().next().unwrap_or_default().0,
        other => other.to_string(),
    }
}

/// Returns the name that a kind of failure has in JSON, such as `timed_out`.
pub(crate) fn error_name(failure: &Failure) -> String {
    snake_case(&variant_name(failure))
}

pub(crate) fn to_json(value: &impl Serialize) -> Value {
    serde_json::to_value(value).expect("the value should serialize to JSON")
}

/// Converts a variant name to snake case, such as `MarkFinished` to `mark_finished`.
pub(crate) fn snake_case(variant: &str) -> String {
    let mut snake = String::new();
    for c in variant.chars() {
        if c.is_ascii_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.push(c.to_ascii_lowercase());
    }
    snake
}
