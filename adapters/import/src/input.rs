//! Tracks which fields of an input document an importer has handled.
//!
//! Importers never see the document itself, only [`Field`]s of it. A field is handled once it is
//! read, declared unneeded or declared unsupported. [`read`] reports every other field, so an
//! importer cannot drop one by omission.

use super::placeholders;
use evenkeel::template::{FieldPath, path::Step};
use serde_json::Value;
use std::{cell::RefCell, collections::BTreeSet};

/// The parts of an input that are not in the fleet file, each with the reason.
#[derive(Debug, Default)]
pub struct Omissions {
    /// The items that could not be carried over. Any of them makes the exit status 1.
    pub unsupported: Vec<(String, String)>,
    /// The items that need no equivalent.
    pub unneeded: Vec<(String, String)>,
}

impl Omissions {
    /// Records an item that could not be carried over.
    pub fn add_unsupported(&mut self, item: &str, reason: &str) {
        push_unique(&mut self.unsupported, item, reason);
    }

    /// Records an item that needs no equivalent.
    pub fn add_unneeded(&mut self, item: &str, reason: &str) {
        push_unique(&mut self.unneeded, item, reason);
    }

    /// Adds the items of `other`, with `prefix` before each.
    pub fn extend(&mut self, other: &Self, prefix: &str) {
        for (item, reason) in &other.unsupported {
            self.add_unsupported(&format!("{prefix}{item}"), reason);
        }
        for (item, reason) in &other.unneeded {
            self.add_unneeded(&format!("{prefix}{item}"), reason);
        }
    }
}

fn push_unique(list: &mut Vec<(String, String)>, item: &str, reason: &str) {
    let entry = (item.to_owned(), reason.to_owned());
    if !list.contains(&entry) {
        list.push(entry);
    }
}

/// Runs `importer` on a document. Returns its result, and the fields that it did not carry over.
pub fn read<T>(document: &Value, importer: impl FnOnce(&Field<'_>) -> T) -> (T, Omissions) {
    let ledger = RefCell::default();
    let result = importer(&Field {
        ledger: &ledger,
        path: FieldPath::default(),
        value: document,
    });
    let mut ledger = ledger.into_inner();
    ledger.report_unhandled(&FieldPath::default(), document);
    (result, ledger.omissions)
}

#[derive(Default)]
struct Ledger {
    /// The fields that are handled, including everything in them.
    handled: BTreeSet<FieldPath>,
    /// The maps and lists that the importer looked into.
    opened: BTreeSet<FieldPath>,
    /// The fields that the importer asked for, whether or not the input has them.
    known: BTreeSet<FieldPath>,
    omissions: Omissions,
}

impl Ledger {
    fn report_unhandled(&mut self, path: &FieldPath, value: &Value) {
        if value.is_null() || self.handled.contains(path) {
            return;
        }
        match value {
            Value::Object(map) if self.opened.contains(path) => {
                for (key, value) in map {
                    self.report_unhandled(&path.then(key.as_str()), value);
                }
            }
            Value::Array(list) if self.opened.contains(path) => {
                for (index, value) in list.iter().enumerate() {
                    self.report_unhandled(&path.then(index), value);
                }
            }
            _ => {
                let reason = match (self.known.contains(path), self.similar_key(path)) {
                    (true, _) => describe_unexpected(value),
                    (false, Some(key)) => format!("unknown field; did you mean {key}?"),
                    (false, None) => "unknown or unsupported field".to_owned(),
                };
                self.omissions.add_unsupported(&path.to_string(), &reason);
            }
        }
    }

    /// Returns a known sibling of the field with almost the same name.
    fn similar_key(&self, path: &FieldPath) -> Option<&str> {
        let (Step::Key(key), parent) = path.0.split_last()? else {
            return None;
        };
        let siblings = self
            .known
            .iter()
            .filter_map(|known| match known.0.split_last()? {
                (Step::Key(name), other) if other == parent => Some(name.as_str()),
                _ => None,
            });
        let siblings = siblings.filter(|name| name.len().abs_diff(key.len()) <= 8);
        let distances = siblings.map(|name| (strsim::osa_distance(name, key), name));
        let (distance, name) = distances.min()?;
        (distance <= 2 && distance * 3 <= key.len()).then_some(name)
    }
}

/// Explains why the value of a known field was not read.
fn describe_unexpected(value: &Value) -> String {
    placeholders::describe(value).unwrap_or_else(|| "unexpected value; check its type".to_owned())
}

/// A field of the input, which may be absent. A null value counts as absent.
///
/// The typed accessors handle the field only if it has that type, so that a value of another type
/// is reported instead of being replaced by a default.
#[derive(Clone)]
pub struct Field<'a> {
    ledger: &'a RefCell<Ledger>,
    path: FieldPath,
    value: &'a Value,
}

impl<'a> Field<'a> {
    fn child(&self, step: impl Into<Step>, value: &'a Value) -> Self {
        let path = self.path.then(step);
        self.ledger.borrow_mut().known.insert(path.clone());
        let ledger = self.ledger;
        Self {
            ledger,
            path,
            value,
        }
    }

    fn open_if(&self, has_expected_type: bool) {
        if has_expected_type {
            self.ledger.borrow_mut().opened.insert(self.path.clone());
        }
    }

    fn handle<T>(&self, value: Option<T>) -> Option<T> {
        if value.is_some() {
            self.ledger.borrow_mut().handled.insert(self.path.clone());
        }
        value
    }

    /// Returns an entry of this map.
    pub fn get(&self, key: &str) -> Self {
        self.open_if(self.value.is_object());
        self.child(key, &self.value[key])
    }

    /// Returns the field at a dotted path, such as `spec.replicas`.
    pub fn at(&self, keys: &str) -> Self {
        keys.split('.').fold(self.clone(), |map, key| map.get(key))
    }

    /// Returns the entries of this map. Each must still be handled.
    pub fn entries(&self) -> Vec<(&'a str, Self)> {
        self.open_if(self.value.is_object());
        let entries = self.value.as_object().into_iter().flatten();
        entries
            .map(|(key, value)| (key.as_str(), self.child(key.as_str(), value)))
            .collect()
    }

    /// Returns the items of this list. Each must still be handled.
    pub fn items(&self) -> Vec<Self> {
        self.open_if(self.value.is_array());
        let items = self.value.as_array().into_iter().flatten().enumerate();
        items.map(|(index, item)| self.child(index, item)).collect()
    }

    /// Returns the value without handling the field.
    pub fn peek(&self) -> &'a Value {
        self.value
    }

    pub fn is_present(&self) -> bool {
        !self.value.is_null()
    }

    /// Returns whether this field, or one that contains it, is handled.
    pub fn is_handled(&self) -> bool {
        let handled = &self.ledger.borrow().handled;
        let steps = &self.path.0;
        (0..=steps.len()).any(|len| handled.contains(&FieldPath(steps[..len].to_vec())))
    }

    /// Returns the whole value. The caller must put all of it into the fleet file.
    pub fn copy(&self) -> &'a Value {
        self.handle(Some(()));
        self.value
    }

    pub fn str(&self) -> Option<&'a str> {
        self.handle(self.value.as_str())
    }

    pub fn u64(&self) -> Option<u64> {
        self.handle(self.value.as_u64())
    }

    pub fn bool(&self) -> Option<bool> {
        self.handle(self.value.as_bool())
    }

    /// Returns a scalar as text, or a list of scalars as comma-separated text.
    pub fn text(&self) -> Option<String> {
        self.handle(to_text(self.value))
    }

    /// Returns the entries of a map of scalars as text.
    pub fn text_entries(&self) -> Vec<(&'a str, String)> {
        let entries = self.entries().into_iter();
        entries
            .filter_map(|(key, value)| Some((key, value.text()?)))
            .collect()
    }

    /// Handles the field without a mention. For fields that only identify the format or object.
    pub fn skip(&self) {
        self.handle(Some(()));
    }

    /// Records that the field, if present and not yet handled, needs no equivalent.
    pub fn unneeded(&self, reason: &str) {
        if self.is_present() && !self.is_handled() {
            self.skip();
            let omissions = &mut self.ledger.borrow_mut().omissions;
            omissions.add_unneeded(&self.path.to_string(), reason);
        }
    }

    /// Calls [`Self::unneeded`] for each of the space-separated keys of this map.
    pub fn unneeded_keys(&self, keys: &str, reason: &str) {
        for key in keys.split_whitespace() {
            self.get(key).unneeded(reason);
        }
    }

    /// Records that the field, if present, cannot be carried over.
    pub fn unsupported(&self, reason: &str) {
        if self.is_present() {
            self.report(reason);
        }
    }

    /// Records that the field cannot be carried over, even if it is absent and has a default.
    pub fn report(&self, reason: &str) {
        self.skip();
        self.report_item(&self.path.to_string(), reason);
    }

    /// Reports a number of pods that is not a whole number, with the target that is used instead.
    pub fn report_invalid_count(&self, target: u64) {
        if self.value.as_u64().is_none() {
            let problem = describe_unexpected(self.value);
            self.unsupported(&format!("{problem} (using a target of {target} instead)"));
        }
    }

    /// Records that something other than a field cannot be carried over.
    pub fn report_item(&self, item: &str, reason: &str) {
        let omissions = &mut self.ledger.borrow_mut().omissions;
        omissions.add_unsupported(item, reason);
    }
}

/// Formats a scalar as text, or a list of scalars as comma-separated text.
pub fn to_text(value: &Value) -> Option<String> {
    match value {
        Value::Null | Value::Object(_) => None,
        Value::String(text) => Some(text.clone()),
        Value::Array(items) => {
            let items: Option<Vec<_>> = items.iter().map(to_text).collect();
            Some(items?.join(","))
        }
        scalar => Some(scalar.to_string()),
    }
}
