//! `evenkeel config`: describes one or all of the keys of a fleet file.

use crate::{
    args::{ConfigArgs, ConfigFormat},
    exit::{CliError, Exit},
    print,
};
use evenkeel::file::keys::{self, Key};

/// Prints the description of the requested key, or of all keys.
pub fn config(args: &ConfigArgs) -> Result<Exit, CliError> {
    match &args.key {
        None => Ok(print_all(args.format)),
        Some(name) => print_key(name, args.format),
    }
}

fn print_all(format: ConfigFormat) -> Exit {
    let all: Vec<&Key> = keys::listed().collect();
    print::text(&match format {
        ConfigFormat::Text => keys::text(&all),
        ConfigFormat::Yaml => keys::skeleton(),
        ConfigFormat::Json => pretty_json(&all),
        ConfigFormat::Markdown => keys::markdown(),
    })
}

/// Prints one key and the keys nested in it. A short name may match several keys.
fn print_key(name: &str, format: ConfigFormat) -> Result<Exit, CliError> {
    let found = keys::find(name);
    if found.is_empty() {
        let similar = keys::nearest(name);
        let similar: Vec<_> = similar.iter().map(|key| key.path).collect();
        let hint = match similar.as_slice() {
            [] => "run `evenkeel config` to list all keys".to_owned(),
            similar => format!("did you mean {}?", similar.join(" or ")),
        };
        return Err(format!("unknown key {name:?}; {hint}").into());
    }
    let text = match format {
        ConfigFormat::Text => keys::text(&found),
        ConfigFormat::Json => pretty_json(&found),
        ConfigFormat::Yaml | ConfigFormat::Markdown => {
            let reason = "omit KEY, or use --format text or json";
            return Err(
                format!("--format yaml and markdown always print all keys; {reason}").into(),
            );
        }
    };
    Ok(print::text(&text))
}

fn pretty_json(keys: &[&Key]) -> String {
    format!("{:#}\n", keys::json(keys))
}
