//! Helpers for clusters that run a pod's command without Kubernetes: reading the fields that they
//! support, finding the others, and expanding variables.

use super::FieldPath;
use serde_json::{Map, Value};

/// Removes and returns the value at `path`.
pub fn take_field(from: &mut Value, path: &[&str]) -> Value {
    let Some((key, rest)) = path.split_first() else {
        return from.take();
    };
    if from.is_null() {
        *from = Map::new().into();
    }
    let map = from.as_object_mut();
    map.map_or(Value::Null, |map| {
        take_field(map.entry(*key).or_insert(Value::Null), rest)
    })
}

/// Returns the fields of the pod's spec that [`take_field`] has left in `remaining`.
pub fn unused_spec_fields(pod: &Value, remaining: &Value) -> Vec<FieldPath> {
    let (path, mut found) = (FieldPath::default().then("spec"), Vec::new());
    collect_unused(&pod["spec"], &remaining["spec"], &path, &mut found);
    found
}

fn collect_unused(
    original: &Value,
    remaining: &Value,
    path: &FieldPath,
    found: &mut Vec<FieldPath>,
) {
    let empty_values = [Value::Null, Map::new().into(), Vec::<Value>::new().into()];
    match original {
        _ if empty_values.contains(remaining) => {}
        _ if original == remaining => found.push(path.clone()),
        Value::Object(map) => {
            for (key, original) in map {
                collect_unused(original, &remaining[key], &path.then(&**key), found);
            }
        }
        _ => {
            for (index, original) in original.as_array().into_iter().flatten().enumerate() {
                collect_unused(original, &remaining[index], &path.then(index), found);
            }
        }
    }
}

/// Expands `$(NAME)` as Kubernetes does. `$$` becomes `$`, and references to undefined variables
/// are left unchanged.
pub fn expand<'a>(text: &str, lookup: impl Fn(&str) -> Option<&'a [u8]>) -> Vec<u8> {
    expand_forms(text, &[("$(", ')')], lookup)
}

/// Like [`expand`], but also expands `${NAME}`. This is for the values of variables, which no shell
/// expands later.
pub fn expand_value<'a>(text: &str, lookup: impl Fn(&str) -> Option<&'a [u8]>) -> Vec<u8> {
    expand_forms(text, &[("$(", ')'), ("${", '}')], lookup)
}

/// Each of `forms` is the text before and after a variable's name.
fn expand_forms<'a>(
    text: &str,
    forms: &[(&str, char)],
    lookup: impl Fn(&str) -> Option<&'a [u8]>,
) -> Vec<u8> {
    let mut expanded = Vec::new();
    let mut rest = text;
    while let Some(at) = rest.find('$') {
        expanded.extend(rest[..at].bytes());
        rest = &rest[at..];
        let mut forms = forms.iter();
        let variable = forms.find_map(|(open, close)| rest.strip_prefix(open)?.split_once(*close));
        if let Some(after) = rest.strip_prefix("$$") {
            expanded.push(b'$');
            rest = after;
        } else if let Some((value, after)) =
            variable.and_then(|(name, after)| Some((lookup(name)?, after)))
        {
            expanded.extend(value);
            rest = after;
        } else {
            expanded.push(b'$');
            rest = &rest[1..];
        }
    }
    expanded.extend(rest.bytes());
    expanded
}
