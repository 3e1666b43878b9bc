//! Parses other tools' YAML as `kubectl` does: unquoted `yes`, `no`, `on` and `off` are booleans,
//! `0400` is octal, and the last value of a repeated key wins. Fleet files follow stricter rules.

use evenkeel::file::{self, FileError};
use serde::{
    Deserialize, Deserializer,
    de::{Error, MapAccess, SeqAccess, Visitor},
};
use serde_json::{Map, Value};
use serde_saphyr::{Budget, DuplicateKeyPolicy, Options, Spanned};
use std::fmt;

/// The maximum nesting depth, which keeps the parser from overflowing the stack.
const MAX_DEPTH: usize = 64;

/// Returns the non-empty documents in `text`, and adds a warning for each repeated key.
pub fn parse(text: &str, name: &str, warnings: &mut Vec<String>) -> Result<Vec<Value>, FileError> {
    // The parser for fleet files has better error messages, and repairs pasted Unicode spaces.
    let strict = file::documents::<Value>(text, name);
    let Ok(nodes) = serde_saphyr::from_multiple_with_options::<Node>(text, options()) else {
        return strict;
    };
    for (line, key) in nodes.iter().flat_map(|node| &node.repeated_keys) {
        warnings.push(format!(
            "{name}:{line}: duplicate key {key}; using the last value, as kubectl does"
        ));
    }
    let values = nodes.into_iter().map(|node| node.value);
    let Ok(mut documents) = strict else {
        return Ok(values.collect());
    };
    for (document, value) in documents.iter_mut().zip(values) {
        retype_scalars(document, &value);
    }
    Ok(documents)
}

fn options() -> Options {
    let mut budget = Budget::default();
    budget.max_depth = MAX_DEPTH;
    budget.flow_nesting_limit = MAX_DEPTH;
    budget.max_buffered_comment_events = usize::MAX;
    budget.enforce_alias_anchor_ratio = false;
    serde_saphyr::options! {
        budget: Some(budget),
        with_snippet: false,
        duplicate_keys: DuplicateKeyPolicy::PassThrough,
        legacy_octal_numbers: true,
    }
}

/// Replaces each string in `value` that is a boolean or a number in `typed`.
fn retype_scalars(value: &mut Value, typed: &Value) {
    match value {
        Value::String(_) if typed.is_boolean() || typed.is_number() => *value = typed.clone(),
        Value::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                retype_scalars(item, &typed[index]);
            }
        }
        Value::Object(map) => {
            for (key, item) in map {
                retype_scalars(item, &typed[key.as_str()]);
            }
        }
        _ => {}
    }
}

/// A value, and the line and name of each key that is repeated in it.
#[derive(Default)]
struct Node {
    value: Value,
    repeated_keys: Vec<(u64, String)>,
}

impl Node {
    fn scalar<E>(value: impl Into<Value>) -> Result<Self, E> {
        Ok(Self {
            value: value.into(),
            repeated_keys: Vec::new(),
        })
    }
}

impl<'de> Deserialize<'de> for Node {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(NodeVisitor)
    }
}

struct NodeVisitor;

impl<'de> Visitor<'de> for NodeVisitor {
    type Value = Node;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_unit<E: Error>(self) -> Result<Node, E> {
        Ok(Node::default())
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Node, E> {
        Node::scalar(value)
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<Node, E> {
        Node::scalar(value)
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<Node, E> {
        Node::scalar(value)
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<Node, E> {
        Node::scalar(value)
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<Node, E> {
        Node::scalar(value)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Node, A::Error> {
        let (mut items, mut repeated_keys) = (Vec::new(), Vec::new());
        while let Some(item) = list.next_element::<Node>()? {
            items.push(item.value);
            repeated_keys.extend(item.repeated_keys);
        }
        Ok(Node {
            value: items.into(),
            repeated_keys,
        })
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Node, A::Error> {
        let (mut entries, mut repeated_keys) = (Map::new(), Vec::new());
        while let Some((key, item)) = map.next_entry::<Spanned<String>, Node>()? {
            if entries.insert(key.value.clone(), item.value).is_some() {
                repeated_keys.push((key.referenced.line(), key.value));
            }
            repeated_keys.extend(item.repeated_keys);
        }
        Ok(Node {
            value: entries.into(),
            repeated_keys,
        })
    }
}
