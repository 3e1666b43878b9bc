//! The settings of a Spark application, and the outcome of importing each.

use super::{properties::Setting, table};
use serde_json::Value;
use std::{cell::RefCell, collections::BTreeMap};

/// All settings, with the last value of each key.
#[derive(Debug, Default)]
pub struct Conf {
    settings: BTreeMap<String, Setting>,
    /// The outcomes recorded so far, by key.
    outcomes: RefCell<BTreeMap<String, Outcome>>,
    /// The pod template, if it was given inline instead of in a file.
    pub template: Option<Value>,
}

/// Deprecated names of settings, each with its current name. Spark accepts both.
const DEPRECATED: [(&str, &str); 3] = [
    (
        "spark.yarn.executor.memoryOverhead",
        "spark.executor.memoryOverhead",
    ),
    (
        "spark.yarn.max.executor.failures",
        "spark.executor.maxNumFailures",
    ),
    (
        "spark.yarn.executor.failuresValidityInterval",
        "spark.executor.failuresValidityInterval",
    ),
];

/// An error for input that cannot be imported, such as a setting that Spark would reject.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ImportError(pub(crate) String);

impl Conf {
    /// Collects the settings. A later setting overrides an earlier one with the same key.
    pub fn new(settings: impl IntoIterator<Item = Setting>) -> Self {
        let keyed = settings
            .into_iter()
            .map(|setting| (setting.key.clone(), setting));
        let mut settings: BTreeMap<_, _> = keyed.collect();
        for (deprecated, key) in DEPRECATED {
            if !settings.contains_key(key)
                && let Some(setting) = settings.remove(deprecated)
            {
                settings.insert(key.to_owned(), setting);
            }
        }
        Self {
            settings,
            ..Self::default()
        }
    }

    /// Returns the value of a key with its `${…}` references resolved, and marks the key as carried
    /// over. An unresolvable reference marks it as unsupported and yields `None`.
    pub fn get(&self, key: &str) -> Option<String> {
        debug_assert!(
            table::row(key).is_some_and(table::Row::is_carried),
            "{key} is not in the table"
        );
        let setting = self.settings.get(key)?;
        let mut outcomes = self.outcomes.borrow_mut();
        outcomes.entry(key.to_owned()).or_insert(Outcome::Carried);
        drop(outcomes);
        match self.resolve(&setting.value, 0) {
            Ok(value) => Some(value),
            Err(name) => {
                let problem = match is_spark_reference(&name) {
                    true => "is only known where Spark runs;",
                    false => "is an unfilled placeholder; replace it, or",
                };
                let reason = format!("${{{name}}} {problem} set the value with --set {key}=VALUE");
                self.mark_unsupported(key, &reason);
                None
            }
        }
    }

    /// Like [`Self::get`], but returns a value with an unresolvable reference as it was written.
    pub fn get_or_unresolved(&self, key: &str) -> Option<String> {
        let written = || Some(self.settings.get(key)?.value.clone());
        self.get(key).or_else(written)
    }

    /// Returns the value and the key of the first of these keys that is set.
    pub fn first<const N: usize>(&self, keys: [&'static str; N]) -> Option<(String, &'static str)> {
        let mut keys = keys.into_iter();
        keys.find_map(|key| Some((self.get(key)?, key)))
    }

    /// Returns the value of a key, parsed with `read`.
    pub fn read<T>(
        &self,
        key: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<Option<T>, ImportError> {
        let value = self.get(key).map(|text| read(&text));
        value
            .transpose()
            .map_err(|message| self.invalid(key, &message))
    }

    /// Returns the keys that are set, in sorted order.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.settings.keys().map(String::as_str)
    }

    /// Returns the full key, the suffix and the value of each setting whose key starts with
    /// `prefix`.
    pub fn with_prefix(&self, prefix: &str) -> Vec<(String, String, String)> {
        let entry = |key: &String| {
            let suffix = key.strip_prefix(prefix)?.to_owned();
            Some((key.clone(), suffix, self.get(key)?))
        };
        self.settings.keys().filter_map(entry).collect()
    }

    /// Records that a setting cannot be carried over.
    pub fn mark_unsupported(&self, key: &str, reason: &str) {
        let unsupported = Outcome::Unsupported(reason.to_owned());
        self.outcomes
            .borrow_mut()
            .insert(key.to_owned(), unsupported);
    }

    /// Records that a setting needs no equivalent in this fleet file.
    pub fn mark_unneeded(&self, key: &str, reason: &str) {
        let unneeded = Outcome::Unneeded(reason.to_owned());
        self.outcomes.borrow_mut().insert(key.to_owned(), unneeded);
    }

    /// Returns all settings as canonical text that does not depend on their order.
    pub fn text(&self) -> String {
        let line = |(key, setting): (&String, &Setting)| format!("{key}={}\n", setting.value);
        self.settings.iter().map(line).collect()
    }

    /// Returns an error for a setting that Spark would reject.
    pub fn invalid(&self, key: &str, message: &str) -> ImportError {
        match self.settings.get(key) {
            Some(setting) => ImportError(format!("{}: {key}: {message}", setting.origin)),
            None => ImportError(format!("{key}: {message}")),
        }
    }

    /// Returns the outcome of each setting. Call this after the fleet file has been generated.
    pub fn outcomes(&self) -> Vec<(&str, Outcome)> {
        let outcomes = self.outcomes.borrow();
        let outcome = |key: &String| {
            outcomes
                .get(key)
                .cloned()
                .unwrap_or_else(|| default_outcome(key))
        };
        let keys = self.settings.keys();
        keys.map(|key| (key.as_str(), outcome(key))).collect()
    }

    /// Replaces each `${key}` with the value of that key. Fails with the name of a reference that
    /// cannot be resolved.
    fn resolve(&self, value: &str, depth: u8) -> Result<String, String> {
        let Some((before, rest)) = value.split_once("${") else {
            return Ok(value.to_owned());
        };
        let Some((name, after)) = rest.split_once('}') else {
            return Ok(value.to_owned());
        };
        let setting = self.settings.get(name).filter(|_| depth < 8);
        let setting = setting.ok_or_else(|| name.to_owned())?;
        let middle = self.resolve(&setting.value, depth + 1)?;
        Ok(format!("{before}{middle}{}", self.resolve(after, depth)?))
    }
}

/// Returns whether Spark resolves `${name}`, as it does `${spark.app.id}` and `${env:HOME}`, but not
/// a shell's `${IMAGE}` or `${IMAGE:-default}`.
fn is_spark_reference(name: &str) -> bool {
    name.starts_with("spark.") || name.contains(':') && !name.contains(":-")
}

/// Returns the outcome of a setting that the import never read.
fn default_outcome(key: &str) -> Outcome {
    if let Some(suggestion) = table::suggest(key) {
        return Outcome::Unsupported(format!(
            "unknown key, which Spark also ignores; did you mean {suggestion}?"
        ));
    }
    let row = table::row(key);
    let note = row.map_or("", |row| row.note).replace('`', "");
    match row.map(|row| row.mapping) {
        Some(table::Mapping::Carried(_)) => {
            Outcome::Unneeded("has no effect with the other settings".to_owned())
        }
        Some(table::Mapping::Unneeded) => Outcome::Unneeded(note),
        Some(table::Mapping::Unsupported) => Outcome::Unsupported(note),
        None => Outcome::Unneeded("not a Spark key; Spark also ignores it".to_owned()),
    }
}

/// The outcome of importing a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The setting is in the fleet file.
    Carried,
    /// The setting needs no equivalent, for the given reason.
    Unneeded(String),
    /// The setting could not be carried over, for the given reason.
    Unsupported(String),
}
