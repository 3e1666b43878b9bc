//! Checks for conflicts between the keys of `config`.

use super::{
    super::{
        config::{ConfigKeys, RampKey},
        values::Duration,
    },
    Diagnostics, config,
};
use evenkeel_core::{
    Span,
    config::{EngineMode, FailureConfig, FailurePolicy},
    defaults,
};

/// Warns about keys of `config` that have no effect, or an unexpected one, because of another key.
pub(super) fn check_conflicts(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    check_lease_keys(keys, diagnostics);
    check_watch_keys(keys, diagnostics);
    check_scale_up_keys(keys, diagnostics);
    check_failure_keys(keys, diagnostics);
    check_engine_keys(keys, diagnostics);
}

fn check_lease_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let lease = keys.lease_duration;
    if !keys.lease && lease.0 != defaults::config().living.lease_duration {
        diagnostics.warn(config("lease_duration"), "has no effect with lease: off");
    }
}

fn check_watch_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let idle_timeout = keys.watch_idle_timeout;
    if idle_timeout.0 > Span(0) && idle_timeout.0 < Span::seconds(75) {
        diagnostics.warn(
            config("watch_idle_timeout"),
            format!(
                "{idle_timeout} is less than 75s: the API server sends a bookmark only once a \
             minute, so healthy watches will sometimes be restarted"
            ),
        );
    }
    // Frequent relists are a deliberate choice, but a raised timeout is meant to have an effect.
    let is_raised = idle_timeout.0 > defaults::config().seeing.watch_silence;
    if let Some(every) = keys
        .relist_every
        .0
        .filter(|every| is_raised && *every < idle_timeout.0)
    {
        diagnostics.warn(
            config("relist_every"),
            format!(
                "{} is less than watch_idle_timeout ({idle_timeout}), so all pods are relisted \
             before an idle watch times out; raise it or lower watch_idle_timeout",
                Duration(every)
            ),
        );
    }
    if keys.request_timeout.0 > keys.stuck_after.0 {
        diagnostics.warn(config("request_timeout"), format!(
            "{} exceeds stuck_after ({}), so a request can be reported as stuck before it times \
             out; lower it or raise stuck_after",
            keys.request_timeout, keys.stuck_after
        ));
    }
}

fn check_scale_up_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let growing = defaults::config().growing;
    let (default_error_timeout, default_pull) =
        (growing.image_pull_patience, growing.image_pull_timeout);
    let (start, error_timeout) = (keys.start_timeout.0, keys.container_error_timeout.0);
    match (start, error_timeout) {
        (Some(start), Some(_))
            if error_timeout == default_error_timeout && error_timeout > Some(start) =>
        {
            diagnostics.warn(config("start_timeout"), format!(
                "{} is less than container_error_timeout ({}), so image pull errors are reported \
                 as start_timeout; raise it or lower container_error_timeout",
                Duration(start),
                Duration(error_timeout.unwrap_or(start))
            ));
        }
        (None, None) => diagnostics.warn(
            config("container_error_timeout"),
            "both this key and start_timeout are never, so a pod whose image cannot be pulled \
             stays pending forever; set one of them to a duration",
        ),
        _ => {}
    }
    let pull = keys.image_pull_timeout.0;
    if pull != default_pull && start.is_none() {
        diagnostics.warn(
            config("image_pull_timeout"),
            "has no effect with start_timeout: never, which also applies to image pulls",
        );
    } else if let (Some(pull), Some(start)) = (pull, start)
        && Some(pull) != default_pull
        && pull < start
    {
        diagnostics.warn(
            config("image_pull_timeout"),
            format!(
                "{} is less than start_timeout ({}), and the longer timeout applies; raise it or \
             lower start_timeout",
                Duration(pull),
                Duration(start)
            ),
        );
    }
    let protection = keys.pending_protection;
    let is_set = protection.0 != defaults::config().shrinking.pending_protection;
    if let Some(start) = start.filter(|start| is_set && *start < protection.0) {
        diagnostics.warn(
            config("pending_protection"),
            format!(
                "{protection} exceeds start_timeout ({}), so a slow pod times out before a \
             scale-down may delete it; lower it or raise start_timeout",
                Duration(start)
            ),
        );
    }
    for (key, limit) in [
        ("max_pending", keys.max_pending),
        ("max_executors", keys.max_executors),
    ] {
        if limit.0 == Some(0) {
            diagnostics.warn(
                config(key),
                "0 prevents all executors from being created; remove the key for no limit",
            );
        }
    }
    match (keys.max_pending.0, keys.max_executors.0) {
        (Some(pending), Some(executors)) if pending > executors => diagnostics.warn(
            config("max_pending"),
            format!(
                "{pending} exceeds max_executors ({executors}), so it is never reached; lower it \
                 or remove the key"
            ),
        ),
        (Some(pending), _) if pending > 0 && start.is_none() => diagnostics.warn(
            config("start_timeout"),
            format!(
                "with never, pods that do not start count against max_pending ({pending}) \
                 forever; use a duration such as 10m"
            ),
        ),
        _ => {}
    }
    if let RampKey::Fixed(ramp) = keys.ramp
        && ramp.size > keys.max_concurrent_creates
    {
        let path = config("ramp").then("fixed").then("size");
        diagnostics.warn(path, format!(
            "{} exceeds max_concurrent_creates ({}), so that many creates are never in flight at \
             once; lower it or raise max_concurrent_creates",
            ramp.size, keys.max_concurrent_creates
        ));
    }
}

fn check_failure_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let FailureConfig { backoff_after, .. } = defaults::config().failing;
    if let Some(max) = keys.max_failures
        && keys.on_max_failures != FailurePolicy::BackOff
        && u64::from(keys.backoff_after) > max.saturating_add(1)
        && keys.backoff_after != backoff_after
    {
        diagnostics.warn(config("backoff_after"), format!(
            "{} exceeds max_failures ({max}), so the fleet halts before a group backs off; lower \
             it or raise max_failures",
            keys.backoff_after
        ));
    }
}

/// Warns about keys that are set but have no effect in the configured `engine` mode.
fn check_engine_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let default_config = defaults::config();
    let unused_without_engine = [
        (
            "register_timeout",
            keys.register_timeout.0 != default_config.growing.register_timeout,
            "because executors do not register",
        ),
        (
            "drain_timeout",
            keys.drain_timeout.0 != default_config.shrinking.drain_timeout,
            "because executors are deleted without a drain",
        ),
        (
            "missing_pod_timeout",
            keys.missing_pod_timeout.0 != default_config.ending.missing_tolerance,
            "because executors do not register",
        ),
    ];
    match keys.engine {
        EngineMode::None => {
            for (key, _, reason) in unused_without_engine
                .into_iter()
                .filter(|(_, is_set, _)| *is_set)
            {
                diagnostics.warn(
                    config(key),
                    format!("has no effect with engine: none, {reason}"),
                );
            }
        }
        EngineMode::Registering if keys.healthy_after.0 != default_config.failing.healthy_after => {
            diagnostics.warn(
                config("healthy_after"),
                "has no effect with engine: registering, because an executor counts as healthy \
                 once it registers",
            );
        }
        EngineMode::Registering => {}
    }
}
