//! `evenkeel import` and `evenkeel import-spark`: the input and output of the importers.

use crate::{
    args::{ImportArgs, OutputArgs, SparkArgs},
    exit::{CliError, Exit},
    print, stdio,
};
use evenkeel_import::{Generated, ImportError};
use std::{
    fs::{OpenOptions, Permissions},
    io::{self, Write},
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
    path::Path,
};

/// Runs `evenkeel import`.
pub fn import(args: &ImportArgs) -> Result<Exit, CliError> {
    let (name, text) = read(&args.file)?;
    let generated = match args.resource {
        true => evenkeel_import::import_as_resource(&text, &name, &args.set),
        false => evenkeel_import::import(&text, &name, &args.set),
    };
    finish(&generated?, &args.to)
}

/// Runs `evenkeel import-spark`.
pub fn import_spark(args: &SparkArgs) -> Result<Exit, CliError> {
    // clap requires either a file or `--keys`.
    let Some(path) = args.conf.as_ref().filter(|_| !args.keys) else {
        return write_output(&evenkeel_import::spark_keys_table(), &args.to);
    };
    let (name, text) = read(path)?;
    let generated = evenkeel_import::import_spark(&text, &name, &args.set, args.keep_ramp)?;
    finish(&generated, &args.to)
}

/// Writes the fleet file, then prints the warnings and the items that were not carried over.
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
    fn from(error: ImportError) -> Self {
        error.to_string().into()
    }
}

/// Reads a file, or standard input for `-`. Returns its display name and its text.
fn read(path: &Path) -> Result<(String, String), CliError> {
    Ok((stdio::input_name(path), stdio::read_text(path)?))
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
