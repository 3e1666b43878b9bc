//! `evenkeel import`: generates a fleet file from another tool's description of executors. The
//! format is detected from the content.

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
mod submit;
mod template;
mod workloads;

use crate::{
    args::{ImportArgs, OutputArgs, SparkArgs},
    exit::{CliError, Exit},
    print,
    spark::{self, ImportError, Setting},
};
use content::Content;
use evenkeel::{api::waits::one_line, file, template::object};
use input::Omissions;
use serde_json::Value;
use std::{
    fs::{OpenOptions, Permissions},
    io::{self, Read, Write},
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
    path::Path,
};

/// A generated fleet file, and the input that it does not cover.
pub struct Generated {
    pub text: String,
    /// Warnings about likely mistakes.
    pub warnings: Vec<String>,
    /// The items that could not be carried over, each with the reason.
    pub unsupported: Vec<(String, String)>,
}

impl Generated {
    /// Validates the generated text, so that an invalid fleet file is never written, and
    /// reports the placeholders and the mistakes in its pod templates.
    pub fn new(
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
}

/// A Spark application, independent of the format that it was read from.
#[derive(Debug, Default)]
pub struct Application {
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

/// Runs `evenkeel import`.
pub fn import(args: &ImportArgs) -> Result<Exit, CliError> {
    let (name, text) = read(&args.file)?;
    let mut warnings = Vec::new();
    let generated = match content::detect(&text, &name, &mut warnings)? {
        Content::Spark(application) => spark::generate(application, &args.set, &name, false),
        Content::Pods(..) if !args.set.is_empty() => Err(ImportError(format!(
            "{name}: --set only applies to Spark settings, and this file has none"
        ))),
        Content::Pods(objects, rest) => pods::generate(&objects, &rest, &name),
        // All settings may come from the command line.
        Content::Unrecognized(settings, _) if settings.is_empty() && !args.set.is_empty() => {
            spark::generate(Application::default(), &args.set, &name, false)
        }
        Content::Unrecognized(_, error) => Err(error),
    };
    let generated = match args.resource {
        true => resource::convert(generated?, &name)?,
        false => generated?,
    };
    finish(&generated, &warnings, &args.to)
}

/// Runs `evenkeel import-spark`.
pub fn import_spark(args: &SparkArgs) -> Result<Exit, CliError> {
    // clap requires either a file or `--keys`.
    let Some(path) = args.conf.as_ref().filter(|_| !args.keys) else {
        return write_output(&spark::keys_table(), &args.to);
    };
    let (name, text) = read(path)?;
    let mut warnings = Vec::new();
    let application = match content::detect(&text, &name, &mut warnings)? {
        Content::Spark(application) => application,
        // All Spark settings may come from the command line.
        Content::Unrecognized(settings, _) if !args.set.is_empty() => settings.into(),
        Content::Unrecognized(_, error) => return Err(error.into()),
        Content::Pods(objects, _) => {
            let kind = objects.first().map_or("", |object| object.kind.as_str());
            let message = "not a Spark application; use `evenkeel import`";
            return Err(ImportError(format!("{name}: this is a {kind}, {message}")).into());
        }
    };
    let generated = spark::generate(application, &args.set, &name, args.keep_ramp)?;
    finish(&generated, &warnings, &args.to)
}

/// Writes the fleet file, then prints the warnings and the items that were not carried over.
fn finish(
    generated: &Generated,
    input_warnings: &[String],
    output: &OutputArgs,
) -> Result<Exit, CliError> {
    let result = write_output(&generated.text, output)?;
    for warning in input_warnings.iter().chain(&generated.warnings) {
        print::warning(warning);
    }
    for (key, reason) in &generated.unsupported {
        print::info(&format!("not carried over: {key}: {reason}"));
    }
    Ok(match result {
        Exit::Success if !generated.unsupported.is_empty() => Exit::Failed,
        result => result,
    })
}

impl From<ImportError> for CliError {
    fn from(ImportError(message): ImportError) -> Self {
        message.into()
    }
}

/// Reads a file, or standard input for `-`. Returns its display name and its text.
fn read(path: &Path) -> Result<(String, String), CliError> {
    if path == Path::new("-") {
        let name = "standard input";
        let mut bytes = Vec::new();
        let read = io::stdin().read_to_end(&mut bytes);
        read.map_err(|error| format!("cannot read {name}: {error}"))?;
        return Ok((name.to_owned(), file::decoded(bytes, name)?));
    }
    Ok((path.display().to_string(), file::text(path)?))
}

/// Writes the text to the output file, or to standard output if there is none or it is `-`.
fn write_output(text: &str, output: &OutputArgs) -> Result<Exit, CliError> {
    let Some(path) = output
        .output
        .as_deref()
        .filter(|path| *path != Path::new("-"))
    else {
        return Ok(print::text(text));
    };
    let mut options = OpenOptions::new();
    // Make the file private, because the imported input may contain passwords.
    let options = options.write(true).create(true).truncate(true).mode(0o600);
    let file = options.create_new(!output.force).open(path);
    let result = file.and_then(|mut file| {
        if file.metadata()?.is_file() {
            file.set_permissions(Permissions::from_mode(0o600))?;
        }
        file.write_all(text.as_bytes())
    });
    let message = match result {
        Ok(()) => return Ok(Exit::Success),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            "the file already exists; choose another file or pass --force".to_owned()
        }
        Err(error) => format!("cannot write the file: {error}"),
    };
    Err(format!("{}: {message}", path.display()).into())
}

/// Returns the items of a JSON array, or nothing if the value is not an array.
pub fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Parses a pod template file. Returns its document, and the fields that are not part of a template.
pub fn parse_template_file(text: &str, name: &str) -> Result<(Value, Vec<String>), String> {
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
pub fn append_comments(text: &mut String, title: &str, keys: &[(String, String)]) {
    if keys.is_empty() {
        return;
    }
    text.push_str(&format!("\n# {title}\n"));
    for (key, reason) in keys {
        text.push_str(&format!("#   {}: {}\n", one_line(key), one_line(reason)));
    }
}
