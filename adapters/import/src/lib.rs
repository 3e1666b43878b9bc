//! Generates a fleet file from another tool's description of executors. The format is detected
//! from the content.
//!
//! This crate implements `evenkeel import`, and is not a stable API.

mod apache;
mod content;
mod dask;
mod emr;
mod input;
mod kinds;
mod kubeflow;
mod manifest;
mod placeholders;
mod pods;
mod ray;
mod resource;
mod spark;
mod submit;
mod template;
mod workloads;

pub use spark::{ImportError, document::Document, keys_table as spark_keys_table};

use content::Content;
use evenkeel::file;
use evenkeel_api::waits::one_line;
use evenkeel_port::template::object;
use input::Omissions;
use serde_json::Value;
use spark::Setting;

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

/// A Spark application, independent of the format that it was read from.
#[derive(Debug, Default)]
pub(crate) struct Application {
    pub settings: Vec<Setting>,
    /// The pod template, which the settings override.
    pub template: Option<Value>,
    /// The items other than settings that are not carried over.
    pub omissions: Omissions,
}

impl Application {
    /// Adds a setting. `origin` says where it was set.
    pub fn set(&mut self, key: &str, value: &str, origin: &str) {
        self.settings.push(Setting::new(key, value, origin));
    }
}

impl From<Vec<Setting>> for Application {
    fn from(settings: Vec<Setting>) -> Self {
        Self {
            settings,
            ..Self::default()
        }
    }
}

/// Generates a fleet file from `text`, whose format is detected. `name` identifies the input in
/// messages, and `set` overrides its Spark settings.
///
/// # Errors
/// The format is not recognized, or the input does not describe a valid fleet.
pub fn import(text: &str, name: &str, set: &[(String, String)]) -> Result<Generated, ImportError> {
    let mut warnings = Vec::new();
    let generated = generate(text, name, set, &mut warnings)?;
    Ok(generated.with_input_warnings(warnings))
}

/// Like [`import`], but generates a Fleet resource for the operator.
///
/// # Errors
/// [`import`] fails, or the fleet cannot be expressed as a resource.
pub fn import_as_resource(
    text: &str,
    name: &str,
    set: &[(String, String)],
) -> Result<Generated, ImportError> {
    let mut warnings = Vec::new();
    let generated = generate(text, name, set, &mut warnings)?;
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

/// Like [`import`], but accepts only Spark applications. With `keep_ramp`, the fleet creates
/// executors in Spark's fixed batches.
///
/// # Errors
/// The input is not a Spark application, or does not describe a valid fleet.
pub fn import_spark(
    text: &str,
    name: &str,
    set: &[(String, String)],
    keep_ramp: bool,
) -> Result<Generated, ImportError> {
    let mut warnings = Vec::new();
    let application = match content::detect(text, name, &mut warnings)? {
        Content::Spark(application) => application,
        // All Spark settings may come from the command line.
        Content::Unrecognized(settings, _) if !set.is_empty() => settings.into(),
        Content::Unrecognized(_, error) => return Err(error),
        Content::Pods(objects, _) => {
            let kind = objects.first().map_or("", |object| object.kind.as_str());
            let message = "not a Spark application; use `evenkeel import`";
            return Err(ImportError(format!("{name}: this is a {kind}, {message}")));
        }
    };
    let generated = spark::generate(application, set, name, keep_ramp)?;
    Ok(generated.with_input_warnings(warnings))
}

fn generate(
    text: &str,
    name: &str,
    set: &[(String, String)],
    warnings: &mut Vec<String>,
) -> Result<Generated, ImportError> {
    match content::detect(text, name, warnings)? {
        Content::Spark(application) => spark::generate(application, set, name, false),
        Content::Pods(..) if !set.is_empty() => Err(ImportError(format!(
            "{name}: --set only applies to Spark settings, and this file has none"
        ))),
        Content::Pods(objects, rest) => pods::generate(&objects, &rest, name),
        // All settings may come from the command line.
        Content::Unrecognized(settings, _) if settings.is_empty() && !set.is_empty() => {
            spark::generate(Application::default(), set, name, false)
        }
        Content::Unrecognized(_, error) => Err(error),
    }
}

/// Returns the items of a JSON array, or nothing if the value is not an array.
fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Parses a pod template file. Returns its document, and the fields that are not part of a template.
fn parse_template_file(text: &str, name: &str) -> Result<(Value, Vec<String>), String> {
    let documents = manifest::parse(text, name, &mut Vec::new());
    let mut documents = documents.map_err(|error| error.to_string())?;
    if documents.len() > 1 {
        return Err(format!(
            "{name} contains several YAML documents; expected one Pod"
        ));
    }
    let document = documents.pop().unwrap_or_default();
    let ((), omissions) = input::read(&document, |root| match object::kind_of(&document) {
        None | Some("Pod") => {
            template::mark_copied(root);
            kinds::finish_object(root);
        }
        Some(_) => root.skip(),
    });
    let unknown = omissions.unsupported.into_iter().map(|(field, _)| field);
    Ok((document, unknown.collect()))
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
