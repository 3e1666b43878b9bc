//! Builds the body of a hire request from the command's arguments.

use super::Args;
use crate::{exit::CliError, stdio};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Map, Value, json};
use std::{
    collections::BTreeMap,
    env,
    ffi::OsString,
    fs::{self, File},
    io::{self, Read},
    path::{Component, Path},
    time::Duration,
};

/// Maximum total size of files and standard input. A request has at most 256 KiB, and base64 adds a
/// third.
const MAX_CONTENT_BYTES: u64 = 180 << 10;
/// Maximum size of a script that is sent unasked. Any executor may receive it, and one that puts it
/// into its environment is subject to Linux's limit of 128 KiB per variable.
const MAX_SCRIPT_BYTES: u64 = 90 << 10;
/// The variable that carries the payload as JSON.
const PAYLOAD_VARIABLE: &str = "EVENKEEL_JOB";

/// The executor that the pool has assigned to this request.
pub struct Held {
    pub executor: String,
    pub receipt: String,
    /// The position after the output that has been written.
    pub cursor: Option<String>,
}

/// A request for one executor.
pub struct Request {
    /// The fields that describe the job.
    basic: Value,
    /// The same on every connection, so that the request keeps its place in the queue.
    id: String,
    versions: BTreeMap<String, String>,
    /// Instructions for the executor, which `dask_evenkeel.job.prepare` describes.
    payload: Map<String, Value>,
    /// The file name of the script in the payload.
    script_name: Option<OsString>,
    /// This process's directory and variables, once the pool is known to be the user's own.
    pub caller: Option<Value>,
}

impl Request {
    pub fn new(args: &Args, stderr_marker: Option<&str>) -> Result<Self, CliError> {
        let mut payload = contents(args)?;
        payload.extend(stderr_marker.map(|marker| ("stderr_marker".to_owned(), marker.into())));
        let env = variables(&args.env)?;
        let script = script(args).filter(|_| payload.contains_key("script"));
        Ok(Self {
            script_name: script.and_then(|path| Some(Path::new(path).file_name()?.to_owned())),
            basic: json!({"group": args.group, "args": args.args, "env": env, "log": true}),
            id: super::unique_id(),
            versions: versions(&args.require)?,
            payload,
            caller: None,
        })
    }

    /// Returns whether the job cannot run on an executor that ignores the payload.
    pub fn needs_payload(&self) -> bool {
        self.payload.contains_key("files") || self.payload.contains_key("stdin")
    }

    /// Returns whether a file of the executor is the copy of one that this request has sent.
    pub fn has_sent(&self, path: &Path) -> bool {
        let files = self.payload.get("files").and_then(Value::as_object);
        let mut files = files.into_iter().flat_map(Map::keys);
        files.any(|name| path.ends_with(name))
            || self
                .script_name
                .as_ref()
                .is_some_and(|name| path.ends_with(name))
    }

    /// Returns the body for a connection. `timeout` is the remaining time to wait for an executor.
    pub fn body(&self, held: Option<&Held>, timeout: Option<Duration>) -> Value {
        let mut body = self.basic.clone();
        body["id"] = json!(self.id);
        body["versions"] = json!(self.versions);
        if !self.payload.is_empty() {
            body["env"][PAYLOAD_VARIABLE] = json!(json!(self.payload).to_string());
        }
        if let Some(caller) = &self.caller {
            body["caller"] = caller.clone();
        }
        if let Some(timeout) = timeout {
            body["timeout_ms"] = json!(u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX));
        }
        if let Some(held) = held {
            body["count"] = json!(0);
            body["keep"] = json!([held.receipt]);
            if let Some(cursor) = &held.cursor {
                body["cursors"] = json!({&held.executor: cursor});
            }
        }
        body
    }
}

fn variables(args: &[String]) -> Result<BTreeMap<&str, String>, CliError> {
    let variables = args.iter().map(|arg| match arg.split_once('=') {
        Some((name, value)) => Ok((name, value.to_owned())),
        None => match env::var(arg) {
            Ok(value) => Ok((arg.as_str(), value)),
            Err(error) => Err(format!("--env {arg}: {error}").into()),
        },
    });
    variables.collect()
}

fn versions(args: &[String]) -> Result<BTreeMap<String, String>, CliError> {
    let versions = args.iter().map(|arg| match arg.split_once('=') {
        Some((name, version)) => Ok((name.to_owned(), version.to_owned())),
        None => Err(format!("--require {arg}: expected NAME=VERSION").into()),
    });
    versions.collect()
}

/// Returns the argument that names the script, if the job is one.
fn script(args: &Args) -> Option<&String> {
    args.args.iter().find(|arg| *arg != "-u")
}

/// Returns the part of the payload that carries the files, standard input and the script.
fn contents(args: &Args) -> Result<Map<String, Value>, CliError> {
    let mut remaining = MAX_CONTENT_BYTES;
    let mut encode = |source: &mut dyn Read| {
        let mut bytes = Vec::new();
        let size = source.take(remaining + 1).read_to_end(&mut bytes)?;
        remaining = remaining.checked_sub(size as u64).ok_or_else(|| {
            let limit = MAX_CONTENT_BYTES >> 10;
            io::Error::other(format!("files and input exceed {limit} KiB in all"))
        })?;
        io::Result::Ok(Value::from(STANDARD.encode(bytes)))
    };
    let (mut payload, mut files) = (Map::new(), Map::new());
    for path in &args.file {
        let content = File::open(path).and_then(|mut file| encode(&mut file));
        let content = content.map_err(|error| format!("--file {}: {error}", path.display()))?;
        let name = remote_name(path);
        if files.insert(name.clone(), content).is_some() {
            return Err(format!("--file: more than one file is named {name}").into());
        }
    }
    if args.stdin {
        if args.token_file.as_deref().is_some_and(stdio::is_dash) {
            return Err("--stdin cannot be combined with --token-file -".into());
        }
        let input = encode(&mut io::stdin()).map_err(|error| format!("--stdin: {error}"))?;
        payload.insert("stdin".to_owned(), input);
    }
    // The script may be one that only the executor has, so a failure to read it is not an error.
    if let Some(script) = script(args)
        && script.ends_with(".py")
        && !files.contains_key(script)
        && fs::metadata(script).is_ok_and(|file| file.is_file() && file.len() <= MAX_SCRIPT_BYTES)
        && let Ok(content) = File::open(script).and_then(|mut file| encode(&mut file))
    {
        payload.insert("script".to_owned(), content);
    }
    if !files.is_empty() {
        payload.insert("files".to_owned(), files.into());
    }
    Ok(payload)
}

/// Returns a file's path in the job's directory: the same path if it is below the current
/// directory, otherwise the file name.
fn remote_name(path: &Path) -> String {
    let is_below = |part| matches!(part, Component::Normal(_) | Component::CurDir);
    let name = match path.components().all(is_below) {
        true => path.strip_prefix(".").unwrap_or(path).as_os_str(),
        false => path.file_name().unwrap_or_default(),
    };
    name.to_string_lossy().into_owned()
}
