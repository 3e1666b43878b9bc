//! Builds the line with the job of a hired executor.

use super::{Hire, as_line, invalid};
use crate::problem::Problem;
use axum::body::Bytes;
use evenkeel_port::environment::is_reserved;
use serde::Deserialize;
use serde_json::json;
use std::{collections::BTreeMap, path::Path};

/// The working directory and the variables of a client on the pool's own machine. They are ignored
/// unless the client has full access and the executors are local processes.
#[derive(Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub(in super::super) struct Caller {
    /// An absolute path, in which the executors run.
    dir: String,
    /// The variables that executors inherit, except for Evenkeel's own. The group's `env` and the
    /// request's `env` override them.
    #[serde(default)]
    env: BTreeMap<String, String>,
}

/// Builds the line. `group_variables` are the names in the group's `env`. Rejects arguments and
/// variables that cannot be passed to a process.
pub(super) fn launch_spec(hire: &Hire, group_variables: &[String]) -> Result<Bytes, Problem> {
    let inherited = hire.caller.iter().flat_map(|caller| &caller.env);
    let inherited =
        inherited.filter(|(name, _)| !is_reserved(name) && !group_variables.contains(name));
    let env = BTreeMap::from_iter(inherited.chain(&hire.env));
    let dir = hire.caller.as_ref().map(|caller| &caller.dir);
    let is_valid_name = |name: &&String| !name.is_empty() && !name.contains(['=', '\0']);
    let mut texts = hire.args.iter().chain(env.values().copied());
    let reason = if !env.keys().all(is_valid_name) {
        "env: variable names must not be empty or contain = or NUL"
    } else if texts.any(|text| text.contains('\0')) {
        "args and env must not contain NUL characters"
    } else if dir.is_some_and(|dir| !Path::new(dir).is_absolute() || dir.contains('\0')) {
        "caller.dir: expected an absolute path"
    } else {
        let mut line = json!({"args": hire.args, "env": env});
        if let Some(dir) = dir {
            line["dir"] = json!(dir);
        }
        return Ok(as_line(&line));
    };
    Err(invalid(reason))
}
