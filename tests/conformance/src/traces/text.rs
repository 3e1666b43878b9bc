//! A readable JSON formatter: values that fit on one line stay on one line, and the most
//! informative fields come first.

use serde_json::{Map, Value};

const WIDTH: usize = 130;

/// Fields that come before others, in this order.
const FIRST: [&str; 18] = [
    "about", "own_node", "pod", "script", "steps", "events", "gone", "node", "deleting", "asks",
    "type", "name", "phase", "status", "ready", "state", "reason", "message",
];

/// Formats `value` as JSON.
#[must_use]
pub fn text(value: &Value) -> String {
    let mut text = String::new();
    write(&mut text, value, 0, 0);
    text.push('\n');
    text
}

fn fields(object: &Map<String, Value>) -> Vec<(&String, &Value)> {
    let mut fields: Vec<_> = object.iter().collect();
    let rank = |key: &str| FIRST.iter().position(|first| *first == key);
    fields.sort_by_key(|(key, _)| (rank(key).unwrap_or(FIRST.len()), *key));
    fields
}

fn single_line(value: &Value) -> String {
    match value {
        Value::Object(object) => {
            let field = |(key, value): (&String, &Value)| {
                format!("{}: {}", Value::from(&**key), single_line(value))
            };
            let fields: Vec<_> = fields(object).into_iter().map(field).collect();
            format!("{{{}}}", fields.join(", "))
        }
        Value::Array(items) => {
            let items: Vec<_> = items.iter().map(single_line).collect();
            format!("[{}]", items.join(", "))
        }
        plain => plain.to_string(),
    }
}

/// Writes `value` on a line that is indented by `depth` levels and already has `before` characters
/// after the indentation.
fn write(text: &mut String, value: &Value, depth: usize, before: usize) {
    let line = single_line(value);
    let fits = depth > 0 && 2 * depth + before + line.len() <= WIDTH;
    let (inner, outer) = ("  ".repeat(depth + 1), "  ".repeat(depth));
    let separator = |nth: usize| if nth == 0 { "\n" } else { ",\n" };
    match value {
        Value::Object(object) if !fits && !object.is_empty() => {
            text.push('{');
            for (nth, (key, value)) in fields(object).into_iter().enumerate() {
                let key = Value::from(&**key).to_string();
                text.push_str(&format!("{}{inner}{key}: ", separator(nth)));
                write(text, value, depth + 1, key.len() + 2);
            }
            text.push_str(&format!("\n{outer}}}"));
        }
        Value::Array(items) if !fits && !items.is_empty() => {
            text.push('[');
            for (nth, item) in items.iter().enumerate() {
                text.push_str(&format!("{}{inner}", separator(nth)));
                write(text, item, depth + 1, 0);
            }
            text.push_str(&format!("\n{outer}]"));
        }
        _ => text.push_str(&line),
    }
}
