//! `evenkeel import`: a fleet file from a file of another tool that describes executors. What it is, is told by what stands in it.

mod content;
mod emr;
mod pods;
mod spark_application;
mod submit;

use crate::{
    args::{ImportArgs, OutputArgs, SparkArgs},
    exit::{CliError, Exit},
    print,
    spark::{self, ImportError, Setting},
};
use content::Content;
use evenkeel::{api::waits::one_line, file};
use serde_json::Value;
use std::{
    fs::{OpenOptions, Permissions},
    io::{self, Read, Write},
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
    path::Path,
};

/// A fleet file, and what is not in it.
pub struct Generated {
    pub text: String,
    /// What is probably not meant.
    pub warnings: Vec<String>,
    /// What could not be carried over, and why.
    pub unsupported: Vec<(String, String)>,
}

impl Generated {
    /// What nobody could run is not made.
    pub fn new(
        text: String,
        name: &str,
        unsupported: Vec<(String, String)>,
    ) -> Result<Self, ImportError> {
        let file = file::parse(&text, name).map_err(|error| {
            // Said of what the faulty value is from.
            let line = error.at.and_then(|at| usize::try_from(at.line).ok());
            let line = line.and_then(|line| text.lines().nth(line.saturating_sub(1)));
            let from = line.and_then(|line| line.split_once("  # "));
            let from = from.map_or(String::new(), |(_, from)| format!(" (from {from})"));
            let (field, message) = (error.field, error.what);
            ImportError(format!(
                "{name}: no good fleet file can be made of this: {field}{from}: {message}"
            ))
        })?;
        let warnings = file.warnings.iter();
        let pod_warnings =
            warnings.filter(|warning| warning.field.to_string().contains(".template"));
        let warnings = pod_warnings.map(|warning| format!("{}: {}", warning.field, warning.what));
        Ok(Self {
            warnings: warnings.collect(),
            text,
            unsupported,
        })
    }
}

/// What is known of a Spark application, wherever that was written.
#[derive(Debug, Default)]
pub struct Application {
    pub settings: Vec<Setting>,
    /// The pod template that the settings go over.
    pub template: Option<Value>,
    /// What the settings don't say and could not be carried over, and why.
    pub unsupported: Vec<(String, String)>,
    /// What needs no counterpart, and why.
    pub unneeded: Vec<(String, String)>,
}

impl Application {
    /// That was set at that place.
    pub fn set(&mut self, key: &str, value: &str, origin: &str) {
        self.settings.push(Setting::new(key, value, origin));
    }

    /// That could not be carried over.
    pub fn mark_unsupported(&mut self, item: &str, reason: &str) {
        self.unsupported.push((item.to_owned(), reason.to_owned()));
    }

    /// That needs no counterpart.
    pub fn mark_unneeded(&mut self, item: &str, reason: &str) {
        self.unneeded.push((item.to_owned(), reason.to_owned()));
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

/// `evenkeel import`.
pub fn import(args: &ImportArgs) -> Result<Exit, CliError> {
    let (name, text) = read(&args.file)?;
    let generated = match content::detect(&text, &name)? {
        Content::Spark(application) => spark::generate(application, &args.set, &name, false),
        Content::Pods(_) if !args.set.is_empty() => Err(ImportError(format!(
            "{name}: --set is for the settings of Spark, and there are none in this file"
        ))),
        Content::Pods(objects) => pods::generate(&objects, &name),
        // Settings may all be on the command line.
        Content::Unrecognized(settings, _) if settings.is_empty() && !args.set.is_empty() => {
            spark::generate(Application::default(), &args.set, &name, false)
        }
        Content::Unrecognized(_, error) => Err(error),
    };
    finish(&generated?, &args.to)
}

/// `evenkeel import-spark`.
pub fn import_spark(args: &SparkArgs) -> Result<Exit, CliError> {
    // Without a file there is --keys.
    let Some(path) = args.conf.as_ref().filter(|_| !args.keys) else {
        return write_output(&spark::keys_table(), &args.to);
    };
    let (name, text) = read(path)?;
    let application = match content::detect(&text, &name)? {
        Content::Spark(application) => application,
        // What Spark needs may all be on the command line.
        Content::Unrecognized(settings, _) if !args.set.is_empty() => settings.into(),
        Content::Unrecognized(_, error) => return Err(error.into()),
        Content::Pods(objects) => {
            let kind = objects.first().map_or("", |object| object.kind.as_str());
            let message = "and has no settings of Spark; use evenkeel import";
            return Err(ImportError(format!("{name}: this is a {kind}, {message}")).into());
        }
    };
    let generated = spark::generate(application, &args.set, &name, args.keep_ramp)?;
    finish(&generated, &args.to)
}

/// Writes what was made, and says what is not in it.
fn finish(generated: &Generated, output: &OutputArgs) -> Result<Exit, CliError> {
    let result = write_output(&generated.text, output)?;
    for warning in &generated.warnings {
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

/// The name and the text of a file, or of standard input.
fn read(path: &Path) -> Result<(String, String), CliError> {
    if path == Path::new("-") {
        let name = "standard input";
        let mut bytes = Vec::new();
        let read = io::stdin().read_to_end(&mut bytes);
        read.map_err(|error| format!("{name} can't be read: {error}"))?;
        return Ok((name.to_owned(), file::decoded(bytes, name)?));
    }
    Ok((path.display().to_string(), file::text(path)?))
}

/// To the file that was named, or to standard output.
fn write_output(text: &str, output: &OutputArgs) -> Result<Exit, CliError> {
    let Some(path) = &output.output else {
        return Ok(print::text(text));
    };
    let mut options = OpenOptions::new();
    // What was imported may have had passwords in it.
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
            "it is there already; name another file, or add --force".to_owned()
        }
        Err(error) => format!("it can't be written: {error}"),
    };
    Err(format!("{}: {message}", path.display()).into())
}

/// The items of a list; of what is none, nothing.
pub fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// The entries of a map; of what is none, nothing.
pub fn entries(map: &Value) -> impl Iterator<Item = (&String, &Value)> {
    map.as_object().into_iter().flatten()
}

/// A list of what is not in a file, as comments at its end.
pub fn append_comments(text: &mut String, title: &str, keys: &[(String, String)]) {
    if keys.is_empty() {
        return;
    }
    text.push_str(&format!("\n# {title}\n"));
    for (key, reason) in keys {
        text.push_str(&format!("#   {}: {}\n", one_line(key), one_line(reason)));
    }
}
