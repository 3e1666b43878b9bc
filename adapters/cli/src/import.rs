//! `evenkeel import`: the input and output of the importers.

use crate::{
    args::ImportArgs,
    exit::{CliError, Exit},
    print, stdio,
};
use evenkeel_import::ImportError;
use std::{
    fs::{OpenOptions, Permissions},
    io::{self, Write},
    os::unix::fs::{OpenOptionsExt, PermissionsExt},
    path::Path,
};

/// Runs `evenkeel import`: writes the fleet file, then prints the warnings and the items that were
/// not carried over.
pub fn import(args: &ImportArgs) -> Result<Exit, CliError> {
    let (name, text) = (stdio::input_name(&args.file), stdio::read_text(&args.file)?);
    let generated = match args.resource {
        true => evenkeel_import::import_as_resource(&text, &name)?,
        false => evenkeel_import::import(&text, &name)?,
    };
    let result = write_output(&generated.text, args)?;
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

/// Writes the text to the output file, or to standard output if there is none or it is `-`.
fn write_output(text: &str, args: &ImportArgs) -> Result<Exit, CliError> {
    let Some(path) = args
        .output
        .as_deref()
        .filter(|path| *path != Path::new("-"))
    else {
        return Ok(print::text(text));
    };
    let mut options = OpenOptions::new();
    // Make the file private, because the imported input may contain passwords.
    let options = options.write(true).create(true).truncate(true).mode(0o600);
    let file = options.create_new(!args.force).open(path);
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
