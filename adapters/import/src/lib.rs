//! Generates a fleet file from another tool's description of executors. The format is detected
//! from the content.
//!
//! This crate implements `evenkeel import`, and is not a stable API.

mod apache;
mod content;
mod dask;
mod document;
mod input;
mod kinds;
mod manifest;
mod name;
mod placeholders;
mod pods;
mod ray;
mod resource;
mod template;
mod workloads;

pub use document::Document;

use evenkeel::file;
use evenkeel_api::waits::one_line;
use serde_json::Value;

/// An error for input that cannot be imported.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ImportError(String);

/// A generated fleet file, and the input that it does not cover.
#[derive(Debug)]
#[non_exhaustive]
pub struct Generated {
    /// The file, as YAML.
    pub text: String,
    /// Warnings about likely mistakes.
    pub warnings: Vec<String>,
    /// The items that could not be carried over, each with the reason.
    pub unsupported: Vec<(String, String)>,
}

impl Generated {
    /// Validates the generated text, so that an invalid fleet file is never written, and
    /// reports the placeholders and the mistakes in its pod templates.
    fn new(
        mut text: String,
        name: &str,
        mut unsupported: Vec<(String, String)>,
    ) -> Result<Self, ImportError> {
        let file = file::parse(&text, name).map_err(|error| {
            // Name the input that the invalid value came from, using the comment on its line.
            let line = error.at.and_then(|at| usize::try_from(at.line).ok());
            let line = line.and_then(|line| text.lines().nth(line.saturating_sub(1)));
            let from = line.and_then(|line| line.split_once("  # "));
            let from = from.map_or(String::new(), |(_, from)| format!(" (from {from})"));
            let (field, message) = (error.field, error.what);
            ImportError(format!(
                "{name}: cannot generate a valid fleet file: {field}{from}: {message}"
            ))
        })?;
        let placeholders = placeholders::find(&file::from_yaml(&text, name).unwrap_or_default());
        append_comments(&mut text, "To fill in:", &placeholders);
        unsupported.extend(placeholders);
        let warnings = file.warnings.iter();
        let pod_warnings =
            warnings.filter(|warning| warning.field.to_string().contains(".template"));
        let (mistakes, warnings): (Vec<_>, Vec<_>) = pod_warnings
            // A placeholder in a numeric field is already reported.
            .filter(|warning| {
                let field = warning.field.to_string();
                unsupported.iter().all(|(other, _)| *other != field)
            })
            .partition(|warning| warning.is_pod_mistake());
        let [mistakes, warnings] = [mistakes, warnings].map(|warnings| -> Vec<_> {
            let warnings = warnings.into_iter();
            warnings
                .map(|warning| (warning.field.to_string(), warning.what.clone()))
                .collect()
        });
        append_comments(&mut text, "To correct:", &mistakes);
        unsupported.extend(mistakes);
        let warnings = warnings.iter();
        let warnings = warnings.map(|(field, message)| format!("{field}: {message}"));
        Ok(Self {
            warnings: warnings.collect(),
            text,
            unsupported,
        })
    }

    /// Puts the warnings about the input before those about the generated file.
    fn with_input_warnings(mut self, warnings: Vec<String>) -> Self {
        self.warnings.splice(..0, warnings);
        self
    }
}

/// Generates a fleet file from `text`, whose format is detected. `name` identifies the input in
/// messages.
///
/// # Errors
/// The format is not recognized, or the input does not describe a valid fleet.
pub fn import(text: &str, name: &str) -> Result<Generated, ImportError> {
    let mut warnings = Vec::new();
    let generated = generate(text, name, &mut warnings)?;
    Ok(generated.with_input_warnings(warnings))
}

/// Like [`import`], but generates a Fleet resource for the operator.
///
/// # Errors
/// [`import`] fails, or the fleet cannot be expressed as a resource.
pub fn import_as_resource(text: &str, name: &str) -> Result<Generated, ImportError> {
    let mut warnings = Vec::new();
    let generated = generate(text, name, &mut warnings)?;
    let generated = resource::convert(generated, &documents(text, name).unwrap_or_default(), name)?;
    Ok(generated.with_input_warnings(warnings))
}

/// Returns the objects of a Kubernetes manifest, including the items of a `List`.
///
/// # Errors
/// The text is not valid YAML or JSON.
pub fn documents(text: &str, name: &str) -> Result<Vec<Value>, file::FileError> {
    let documents = manifest::parse(text, name, &mut Vec::new())?;
    Ok(content::unwrap_lists(
        documents,
        &mut input::Omissions::default(),
    ))
}

fn generate(text: &str, name: &str, warnings: &mut Vec<String>) -> Result<Generated, ImportError> {
    let (objects, rest) = content::parse(text, name, warnings)?;
    pods::generate(&objects, &rest, name)
}

/// Returns the items of a JSON array, or nothing if the value is not an array.
fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Appends a titled list of items and reasons to the file as YAML comments.
fn append_comments(text: &mut String, title: &str, keys: &[(String, String)]) {
    if keys.is_empty() {
        return;
    }
    text.push_str(&format!("\n# {title}\n"));
    for (key, reason) in keys {
        text.push_str(&format!("#   {}: {}\n", one_line(key), one_line(reason)));
    }
}
