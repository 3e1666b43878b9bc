//! Translates the end of a hired executor into this command's exit status.

use crate::{
    client::api::Api,
    exit::{CliError, Exit},
};
use http::Method;
use serde_json::{Value, json};
use std::env;

/// Derives the exit status from the executor's `lost` notice. A job that succeeded counts as failed
/// if some of its output was lost, or if the pool cut it short.
pub fn exit_like_executor(lost: &Value, is_output_complete: bool) -> Result<Exit, CliError> {
    let executor = lost["executor"].as_str().unwrap_or_default();
    let cause = &lost["cause"];
    let detailed = cause.as_object().and_then(|cause| cause.keys().next());
    let cause = cause.as_str().or(detailed.map(String::as_str));
    let code = lost["evidence"]["exit_code"].as_u64();
    let mut code = code.and_then(|code| u8::try_from(code).ok()).unwrap_or(1);
    if code == 0 && (!is_output_complete || lost["reason"].is_string()) {
        code = 1;
    }
    let exit = Exit::Code(code);
    let cause = match cause.unwrap_or("unknown") {
        "completed" | "app_failed" if is_output_complete => return Ok(exit),
        "completed" | "app_failed" => {
            let reason = format!("pool executor {executor} has exited, but output was lost");
            return Err(CliError(exit, reason));
        }
        "oom_killed" => "out of memory".to_owned(),
        // Any other cause is a disruption, not a failure of the job.
        cause => {
            let is_known_reason = matches!(cause, "preempted" | "node_lost");
            report_disruption(if is_known_reason { cause } else { "evicted" }, Some(0));
            cause.replace('_', " ")
        }
    };
    let cause = lost["message"].as_str().unwrap_or(&cause);
    let reason = format!("pool executor {executor} terminated: {cause}");
    Err(CliError(exit, reason))
}

/// Reports a disruption if this process is itself an executor of a local fleet. That fleet then
/// drains it and does not count its exit as a failure (SPOT).
pub fn report_disruption(reason: &str, within_ms: Option<u64>) {
    if let (Ok(fleet), Ok(id)) = (env::var("EVENKEEL_FLEET"), env::var("EVENKEEL_EXECUTOR_ID"))
        && let Ok(api) = Api::resolve(Some(&fleet), None)
    {
        let body = json!({"reason": reason, "within_ms": within_ms});
        // Best effort: if the report is lost, the fleet still sees this process exit.
        let _ = api.send_json(Method::POST, &format!("executors/{id}/disrupted"), &body);
    }
}
