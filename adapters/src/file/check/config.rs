//! Checks for conflicts between the keys of `config`.

use super::{
    super::{
        config::{ConfigKeys, RampKey},
        values::Duration,
    },
    Diagnostics, config,
};
use crate::defaults;
use evenkeel_core::{
    Span,
    config::{EngineMode, Failing, TooMany},
};

/// Checks the keys of `config` against each other. A contradiction is an error. A key that is set
/// but has no effect because of another key produces a warning.
pub(super) fn check_conflicts(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    check_lease_keys(keys, diagnostics);
    check_watch_keys(keys, diagnostics);
    check_scale_up_keys(keys, diagnostics);
    check_failure_keys(keys, diagnostics);
    check_engine_keys(keys, diagnostics);
}

/// Reports an error if the `value` of `key` exceeds the `limit` set by `limit_key`. `consequence`
/// is appended to the explanation.
fn check_not_greater(
    key: &str,
    value: Span,
    limit_key: &str,
    limit: Span,
    consequence: &str,
    diagnostics: &mut Diagnostics,
) {
    if value > limit {
        let (value, limit) = (Duration(value), Duration(limit));
        diagnostics.error(
            config(key),
            format!("{value} is more than {limit_key}, which is {limit}{consequence}; lower the one or raise the other"),
        );
    }
}

fn check_lease_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let lease = keys.lease_duration;
    if lease.0 < Span::seconds(5) || !lease.0.0.is_multiple_of(1000) {
        diagnostics.error(config("lease_duration"), format!(
            "{lease} is no time for a lease, which is of whole seconds, at least 5s; write 15s, say"
        ));
    } else if lease.0 > Span::seconds(86_400) {
        diagnostics.error(config("lease_duration"), format!(
            "{lease} is too long: nobody could take over for that time; write 15s, say, and no more than 24h"
        ));
    } else if !keys.lease && lease.0 != defaults::config().living.lease_duration {
        diagnostics.warn(
            config("lease_duration"),
            "this does nothing with lease: off",
        );
    }
}

fn check_watch_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let idle_timeout = keys.watch_silence;
    if idle_timeout.0 > Span(0) && idle_timeout.0 < Span::seconds(75) {
        diagnostics.warn(config("watch_idle_timeout"), format!(
            "{idle_timeout} is under 75s: servers say something once a minute only, so that a good watch will be replaced now and then"
        ));
    }
    if let Some(every) = keys.relist_every.0.filter(|every| *every < idle_timeout.0) {
        diagnostics.warn(config("relist_every"), format!(
            "{} is less than watch_idle_timeout, which is {idle_timeout}: the whole fleet is listed more often than a watch is doubted; raise the one or lower the other",
            Duration(every)
        ));
    }
    if keys.request_timeout.0 > keys.stuck_after.0 {
        diagnostics.warn(config("request_timeout"), format!(
            "{} is more than stuck_after, which is {}: a request that may yet be answered will count as stuck; lower the one or raise the other",
            keys.request_timeout, keys.stuck_after
        ));
    }
}

fn check_scale_up_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let growing = defaults::config().growing;
    let (default_error_timeout, default_pull) =
        (growing.image_pull_patience, growing.image_pull_timeout);
    let (start, error_timeout) = (keys.start_timeout.0, keys.image_pull_patience.0);
    match (start, error_timeout) {
        (Some(start), Some(_)) if error_timeout == default_error_timeout && error_timeout > Some(start) => {
            diagnostics.warn(config("start_timeout"), format!(
                "{} is less than container_error_timeout, which is {}: an image that can't be pulled is given up as start_timeout; lower the other too, or raise this one",
                Duration(start),
                Duration(error_timeout.unwrap_or(start))
            ));
        }
        (Some(start), Some(error_timeout)) => {
            let consequence = ", and so would never be reached";
            check_not_greater("container_error_timeout", error_timeout, "start_timeout", start, consequence, diagnostics);
        }
        (None, None) => diagnostics.warn(
            config("container_error_timeout"),
            "with never, and start_timeout: never, a pod whose image can't be pulled is waited for for ever; write a time for one of them",
        ),
        _ => {}
    }
    let pull = keys.image_pull_timeout.0;
    if pull != default_pull && start.is_none() {
        diagnostics.warn(
            config("image_pull_timeout"),
            "this does nothing with start_timeout: never, which holds for pulls too",
        );
    } else if let (Some(pull), Some(start)) = (pull, start)
        && Some(pull) != default_pull
        && pull < start
    {
        diagnostics.warn(config("image_pull_timeout"), format!(
            "{} is less than start_timeout, which is {}: the longer one counts; raise this one or lower the other",
            Duration(pull),
            Duration(start)
        ));
    }
    let protection = keys.pending_protection;
    let is_set = protection.0 != defaults::config().shrinking.pending_protection;
    if let Some(start) = start.filter(|start| is_set && *start < protection.0) {
        diagnostics.warn(config("pending_protection"), format!(
            "{protection} is more than start_timeout, which is {}: what is slow to start is given up before a lower target may take it; lower the one or raise the other",
            Duration(start)
        ));
    }
    for (key, limit) in [
        ("max_pending", keys.max_pending),
        ("max_executors", keys.max_executors),
    ] {
        if limit.0 == Some(0) {
            diagnostics.warn(
                config(key),
                "with 0 nothing is ever created; leave it out for no bound",
            );
        }
    }
    match (keys.max_pending.0, keys.max_executors.0) {
        (Some(pending), Some(executors)) if pending > executors => diagnostics.warn(
            config("max_pending"),
            format!("{pending} is more than max_executors, which is {executors}, and so is never reached; lower it, or leave it out"),
        ),
        (Some(pending), _) if pending > 0 && start.is_none() => diagnostics.warn(
            config("start_timeout"),
            format!("with never, and max_pending: {pending}, pods that never start hold its places for ever; write a time, 10m, say"),
        ),
        _ => {}
    }
    if let RampKey::Fixed(ramp) = keys.ramp
        && ramp.size > keys.max_in_flight
    {
        let path = config("ramp").then("fixed").then("size");
        diagnostics.warn(path, format!(
            "{} is more than max_concurrent_creates, which is {}: so many are never under way at once; lower the one or raise the other",
            ramp.size, keys.max_in_flight
        ));
    }
}

fn check_failure_keys(keys: &ConfigKeys, diagnostics: &mut Diagnostics) {
    let (first, max) = (keys.quota_retry.0, keys.quota_retry_max.0);
    check_not_greater(
        "quota_retry",
        first,
        "quota_retry_max",
        max,
        "",
        diagnostics,
    );
    let (first, max) = (keys.backoff_first.0, keys.backoff_max.0);
    check_not_greater("backoff_first", first, "backoff_max", max, "", diagnostics);
    let Failing { backoff_after, .. } = defaults::config().failing;
    if let Some(max) = keys.max_failures
        && keys.on_max_failures == TooMany::Halt
        && u64::from(keys.backoff_after) > max.saturating_add(1)
        && keys.backoff_after != backoff_after
    {
        diagnostics.warn(config("backoff_after"), format!(
            "{} is more than the {max} that max_failures allows: the fleet is halted before a group backs off; lower the one or raise the other",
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
            "where nobody registers",
        ),
        (
            "drain_timeout",
            keys.drain_timeout.0 != default_config.shrinking.drain_timeout,
            "where a drain is a delete",
        ),
        (
            "missing_pod_timeout",
            keys.missing_tolerance.0 != default_config.ending.missing_tolerance,
            "where nobody registers",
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
                    format!("this does nothing with engine: none, {reason}"),
                );
            }
        }
        EngineMode::Registering if keys.healthy_after.0 != default_config.failing.healthy_after => {
            diagnostics.warn(
                config("healthy_after"),
                "this does nothing with engine: registering, where an executor that registers has started well",
            );
        }
        EngineMode::Registering => {}
    }
}
