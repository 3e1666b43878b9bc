//! The validation of a [`Config`], which the fleet builder and fleet files share.

use crate::{
    Config, Group, Span,
    config::{EngineMode, GroupConfig, IdlePolicy, LeaseConfig, Ramp, RollPolicy, Shrink},
    input::Shutdown,
};
use std::fmt;

/// An invalid value in a [`Config`]. `Display` names the field, the problem and the remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    group: Option<Group>,
    field: String,
    key: String,
    message: String,
    is_fatal: bool,
}

impl ConfigError {
    /// Returns whether no fleet can work with the value. Otherwise the value contradicts another
    /// one, disables its feature, or is outside the supported range.
    #[must_use]
    pub fn is_fatal(&self) -> bool {
        self.is_fatal
    }

    /// Returns the fleet file's dotted key, relative to `config` or to the group, and the message.
    #[doc(hidden)]
    #[must_use]
    pub fn into_key_and_message(self) -> (String, String) {
        (self.key, self.message)
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.group {
            Some(group) => write!(f, "group {group}: {}: {}", self.field, self.message),
            None => write!(f, "config.{}: {}", self.field, self.message),
        }
    }
}

impl std::error::Error for ConfigError {}

impl Config {
    /// Checks this config and those of its groups, as the same values in a fleet file are checked.
    ///
    /// # Errors
    /// Returns the first [fatal](ConfigError::is_fatal) error, or else the first error.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let errors = self.errors().into_iter();
        errors
            .min_by_key(|error| !error.is_fatal)
            .map_or(Ok(()), Err)
    }

    /// Returns all errors of this config and its groups.
    #[doc(hidden)]
    #[must_use]
    pub fn errors(&self) -> Vec<ConfigError> {
        let mut errors = self.fleet_errors();
        for (name, group) in &self.groups {
            errors.extend(self.group_errors(Some(name), group));
        }
        for mut error in self.group_errors(None, &self.other_groups) {
            error.field.insert_str(0, "other_groups.");
            errors.push(error);
        }
        errors
    }

    /// Returns the errors of the settings that apply to the whole fleet.
    #[doc(hidden)]
    #[must_use]
    pub fn fleet_errors(&self) -> Vec<ConfigError> {
        let mut checker = Checker::default();
        checker.fleet_durations(self);
        checker.fleet_counts(self);
        checker.lease(self.living.lease_duration);
        checker.fleet_conflicts(self);
        checker.errors
    }

    /// Returns the errors that `group` would have in this fleet.
    #[doc(hidden)]
    #[must_use]
    pub fn group_errors(&self, name: Option<&Group>, group: &GroupConfig) -> Vec<ConfigError> {
        let mut checker = Checker {
            group: name.cloned(),
            errors: Vec::new(),
        };
        checker.group_durations(group);
        if self.engine == EngineMode::None {
            checker.group_without_engine(group);
        }
        checker.group_conflicts(group);
        checker.group_resources(group);
        checker.group_limits(group, self);
        checker.errors
    }
}

/// The fields whose key in a fleet file has another name. For the fleet's other fields, the key is
/// the path without its first segment. For a group's other fields, it is the whole path.
const RENAMED: [(&str, &str); 15] = [
    ("growing.avoid_nodes.after", "avoid_nodes.failures"),
    ("growing.avoid_nodes.lasts", "avoid_nodes.duration"),
    ("growing.avoid_nodes.most", "avoid_nodes.max_nodes"),
    ("growing.avoid_nodes.within", "avoid_nodes.window"),
    ("growing.image_pull_patience", "container_error_timeout"),
    ("growing.max_in_flight", "max_concurrent_creates"),
    ("growing.ramp.every", "ramp.fixed.every"),
    ("growing.ramp.size", "ramp.fixed.size"),
    ("seeing.watch_silence", "watch_idle_timeout"),
    ("minimum.within", "minimum_timeout"),
    ("more_disk.percent", "more_disk.factor"),
    ("more_memory.percent", "more_memory.factor"),
    ("roll.at_once", "roll.max_surge"),
    ("self_reporting.report_timeout", "report_timeout"),
    ("shrink", "scale_down"),
];

fn key_of(field: &str) -> &str {
    if let Some((_, key)) = RENAMED.iter().find(|(name, _)| *name == field) {
        return key;
    }
    match field.split_once('.') {
        Some((
            "seeing" | "growing" | "shrinking" | "ending" | "failing" | "living" | "costs",
            key,
        )) => key,
        _ => field,
    }
}

/// Whether a fleet can run despite an error. A fleet file rejects both kinds. The builder only warns
/// about the second, because released programs may run with such values.
#[derive(Clone, Copy, PartialEq)]
enum Severity {
    Fatal,
    Tolerable,
}
use Severity::{Fatal, Tolerable};

#[derive(Default)]
struct Checker {
    group: Option<Group>,
    errors: Vec<ConfigError>,
}

impl Checker {
    fn error(&mut self, severity: Severity, field: &str, message: impl Into<String>) {
        self.errors.push(ConfigError {
            group: self.group.clone(),
            field: field.to_owned(),
            key: key_of(field).to_owned(),
            message: message.into(),
            is_fatal: severity == Fatal,
        });
    }

    fn nonzero(&mut self, severity: Severity, field: &str, value: Option<Span>, consequence: &str) {
        if value == Some(Span(0)) {
            self.error(severity, field, format!("0 would {consequence}"));
        }
    }

    fn at_least_one(&mut self, severity: Severity, field: &str, value: Option<u32>) {
        if value == Some(0) {
            self.error(severity, field, "0 is not allowed; use 1 or more");
        }
    }

    fn at_most(&mut self, field: &str, value: Span, (key, limit): (&str, Span), consequence: &str) {
        if value > limit {
            let message =
                format!("{value} exceeds {key} ({limit}){consequence}; lower it or raise {key}");
            self.error(Tolerable, field, message);
        }
    }

    fn fleet_durations(&mut self, config: &Config) {
        let (growing, failing, seeing) = (&config.growing, &config.failing, &config.seeing);
        self.nonzero(
            Fatal,
            "growing.request_timeout",
            Some(growing.request_timeout),
            "time out every request immediately; use a value such as 30s",
        );
        self.nonzero(
            Fatal,
            "ending.stuck_after",
            Some(config.ending.stuck_after),
            "relist pods continuously; use a value such as 5m",
        );
        self.nonzero(
            Tolerable,
            "failing.failure_window",
            failing.failure_window,
            "expire every failure immediately; use a value such as 1h, or raise max_failures",
        );
        self.nonzero(
            Tolerable,
            "costs.max_idle",
            config.costs.max_idle,
            "remove all executors as soon as they are idle; use a value such as 30m, or never",
        );
        self.nonzero(
            Fatal,
            "growing.start_timeout",
            growing.start_timeout,
            "time out every pod immediately; use a value such as 10m, or never",
        );
        let if_registering = match config.engine {
            EngineMode::Registering => Fatal,
            EngineMode::None => Tolerable,
        };
        self.nonzero(
            if_registering,
            "growing.register_timeout",
            growing.register_timeout,
            "time out every executor immediately; use a value such as 10m, or never",
        );
        self.nonzero(
            Tolerable,
            "failing.backoff_window",
            Some(failing.backoff_window),
            "expire every failure immediately; use a value such as 10m",
        );
        self.nonzero(
            Tolerable,
            "failing.backoff_first",
            Some(failing.backoff_first),
            "retry without any delay; use a value such as 30s",
        );
        self.nonzero(
            Tolerable,
            "shrinking.max_deletes.every",
            config.shrinking.max_deletes.map(|budget| budget.every),
            "disable the limit; use a value such as 1m, or max_deletes: none",
        );
        if let Some(avoid) = growing.avoid_nodes {
            let consequence =
                "never exclude a node; use a value such as 10m, or avoid_nodes: never";
            self.nonzero(
                Tolerable,
                "growing.avoid_nodes.within",
                Some(avoid.within),
                consequence,
            );
            self.nonzero(
                Tolerable,
                "growing.avoid_nodes.lasts",
                Some(avoid.lasts),
                consequence,
            );
        }
        self.nonzero(
            Tolerable,
            "failing.quota_retry",
            Some(failing.quota_retry),
            "retry an exceeded quota without any delay; use a value such as 10s",
        );
        self.nonzero(
            Fatal,
            "seeing.watch_silence",
            Some(seeing.watch_silence),
            "restart the watch continuously; use a value such as 90s",
        );
        self.nonzero(
            Fatal,
            "seeing.relist_every",
            seeing.relist_every,
            "relist pods continuously; use a value such as 5m, or never",
        );
        if let Ramp::Fixed { every, .. } = growing.ramp {
            let consequence = "disable the rate limit; use a value such as 1s, or ramp: adaptive";
            self.nonzero(Tolerable, "growing.ramp.every", Some(every), consequence);
        }
    }

    fn fleet_counts(&mut self, config: &Config) {
        let (growing, shrinking) = (&config.growing, &config.shrinking);
        self.at_least_one(Fatal, "growing.max_in_flight", Some(growing.max_in_flight));
        if let Ramp::Fixed { size, .. } = growing.ramp {
            self.at_least_one(Fatal, "growing.ramp.size", Some(size));
        }
        if let Some(avoid) = growing.avoid_nodes {
            self.at_least_one(Tolerable, "growing.avoid_nodes.after", Some(avoid.after));
            self.at_least_one(Tolerable, "growing.avoid_nodes.most", Some(avoid.most));
        }
        let deletes = shrinking.max_deletes.map(|budget| budget.size);
        self.at_least_one(Tolerable, "shrinking.max_deletes.size", deletes);
        let failures = Some(config.failing.backoff_after);
        self.at_least_one(Tolerable, "failing.backoff_after", failures);
        if let Some(percent @ (0 | 101..)) = shrinking.suspicious_loss {
            let message = format!("{percent} is not a percentage from 1 to 100");
            self.error(Tolerable, "shrinking.suspicious_loss", message);
        }
    }

    fn lease(&mut self, lease: Span) {
        let problem = if lease < Span::seconds(5) || !lease.0.is_multiple_of(1000) {
            "is not a valid lease duration: it must be whole seconds and at least 5s; use a value \
             such as 15s"
        } else if lease > Span::seconds(86_400) {
            "is too long: it would delay a takeover by that long; use at most 24h, such as 15s"
        } else {
            return;
        };
        // No action starts within the margin.
        let severity = if lease <= LeaseConfig::MARGIN {
            Fatal
        } else {
            Tolerable
        };
        self.error(
            severity,
            "living.lease_duration",
            format!("{lease} {problem}"),
        );
    }

    fn fleet_conflicts(&mut self, config: &Config) {
        let (growing, failing) = (&config.growing, &config.failing);
        let delay = growing.api_retry_max;
        if delay < Span::seconds(1) {
            let message = format!("{delay} is less than the first retry delay; use at least 1s");
            self.error(Tolerable, "growing.api_retry_max", message);
        }
        if let (Some(start), Some(timeout)) = (growing.start_timeout, growing.image_pull_patience)
            && Some(timeout) != Config::default().growing.image_pull_patience
        {
            let (limit, consequence) = (("start_timeout", start), ", so it would never be reached");
            self.at_most("growing.image_pull_patience", timeout, limit, consequence);
        }
        let limit = ("quota_retry_max", failing.quota_retry_max);
        self.at_most("failing.quota_retry", failing.quota_retry, limit, "");
        let limit = ("backoff_max", failing.backoff_max);
        self.at_most("failing.backoff_first", failing.backoff_first, limit, "");
        if config.costs.max_idle.is_some()
            && config.costs.on_max_idle == IdlePolicy::End(Shutdown::Leave)
        {
            let message = "shutdown conflicts with shutdown: leave, because idle executors would \
                           keep running without a driver to remove them; use suspend";
            self.error(Tolerable, "costs.on_max_idle", message);
        }
    }

    fn group_durations(&mut self, group: &GroupConfig) {
        self.nonzero(
            Fatal,
            "roll.every",
            group.roll.every,
            "replace executors continuously; use a value such as 1h, or never",
        );
        self.nonzero(
            Tolerable,
            "roll.progress_timeout",
            group.roll.progress_timeout,
            "report every rollout as stalled; use a value such as 10m, or never",
        );
        self.nonzero(
            Tolerable,
            "max_hire",
            group.max_hire,
            "end every hire immediately; use a value such as 8h, or never",
        );
        self.nonzero(
            Tolerable,
            "self_reporting.report_timeout",
            group.self_reporting.map(|config| config.report_timeout),
            "count every worker as busy; use a value such as 30s",
        );
        self.nonzero(
            Tolerable,
            "more_memory_timeout",
            group.more_memory_timeout,
            "give up a larger executor before it can get a node; use a value such as 5m, or never",
        );
        for (index, fallback) in group.fallbacks.iter().enumerate() {
            self.nonzero(
                Tolerable,
                &format!("fallbacks.{index}.after"),
                Some(fallback.after),
                "skip the previous template immediately; use a value such as 5m",
            );
        }
        self.nonzero(
            Tolerable,
            "fallbacks_urgent_after",
            group.fallbacks_urgent_after,
            "give up a pod before it can get a node; use a value such as 15s, or never",
        );
        self.nonzero(
            Fatal,
            "minimum.within",
            group.minimum.map(|gang| gang.within),
            "abort every start immediately; use a value such as 10m",
        );
    }

    /// Rejects the settings that need an engine's reports.
    fn group_without_engine(&mut self, group: &GroupConfig) {
        if group.pool {
            let message = "conflicts with config.engine: none, because pool executors must \
                           register; remove config.engine";
            self.error(Tolerable, "pool", message);
        } else if group.self_reporting.is_some() {
            let message = "conflicts with config.engine: none, which ignores all reports; remove \
                           config.engine";
            self.error(Tolerable, "self_reporting", message);
        } else if matches!(group.shrink, Shrink::Idle { timeout } if timeout != crate::defaults::IDLE_TIMEOUT)
        {
            let message = "conflicts with config.engine: none, because no engine reports idle \
                           executors; remove the key, since lowering the target is enough";
            self.error(Tolerable, "idle_timeout", message);
        }
        let conflict = "requires metrics, which are not reported with config.engine: none";
        if matches!(
            group.roll.policy,
            RollPolicy::Highest(_) | RollPolicy::Outlier(_)
        ) {
            let message = format!("this policy {conflict}; use oldest or lowest_id");
            self.error(Tolerable, "roll.policy", message);
        }
        if group.roll.min_tasks > 0 {
            let message = format!("this key {conflict}; remove it");
            self.error(Tolerable, "roll.min_tasks", message);
        }
        if group.resize.is_some() {
            let message =
                format!("this key {conflict}; remove it or set config.engine: registering");
            self.error(Tolerable, "resize", message);
        }
    }

    fn group_conflicts(&mut self, group: &GroupConfig) {
        if group.roll.at_once == 0 && group.roll.max_unavailable == 0 {
            let message = "0 is not allowed; use 1 or more, or set max_unavailable";
            self.error(Tolerable, "roll.at_once", message);
        } else if group.roll.at_once == 0 && group.replace_fallbacks {
            let message =
                "0 conflicts with replace_fallbacks, which needs an extra executor; use 1 or more";
            self.error(Tolerable, "roll.at_once", message);
        }
        if group
            .claims
            .as_ref()
            .is_some_and(|claims| claims.wait && !claims.reuse)
        {
            let message = "true conflicts with reuse: false, because no claim would ever become \
                           free; remove one of the two keys";
            self.error(Tolerable, "claims.wait", message);
        }
        match group.pool_size {
            Some(_) if !group.pool => self.error(Tolerable, "pool_size", "requires pool: true"),
            Some(size) if size.max < size.waiting => {
                let message = format!("{} is less than waiting ({})", size.max, size.waiting);
                self.error(Tolerable, "pool_size.max", message);
            }
            _ => {}
        }
        if group.pool && group.self_reporting.is_some() {
            let message = "conflicts with pool, because the pool reports on its executors; remove \
                           one of them";
            self.error(Tolerable, "self_reporting", message);
        }
    }

    fn group_resources(&mut self, group: &GroupConfig) {
        if let Some(resize) = group.resize {
            self.at_least_one(Tolerable, "resize.percent", Some(resize.percent));
            self.at_least_one(Tolerable, "resize.threshold", Some(resize.threshold));
            if resize.threshold > 99 {
                let message = format!(
                    "{} can never be exceeded, because the executor runs out of memory first; use \
                     a percentage from 1 to 99, such as 90",
                    resize.threshold
                );
                self.error(Tolerable, "resize.threshold", message);
            }
        }
        for (field, increase) in [
            ("more_memory.percent", group.more_memory),
            ("more_disk.percent", group.more_disk),
        ] {
            if increase.is_some_and(|increase| increase.percent <= 100) {
                self.error(
                    Tolerable,
                    field,
                    "would not raise the limit; use more than 100",
                );
            }
        }
        let steps = &group.more_memory_steps;
        if let Some(increase) = group.more_memory
            && steps.iter().any(|step| step.memory > increase.max)
        {
            let message = "has a step above more_memory.max; lower the step or raise the maximum";
            self.error(Tolerable, "more_memory_steps", message);
        }
        for (field, is_set) in [
            ("more_memory_for_all", group.more_memory_for_all),
            ("more_memory_steps", !steps.is_empty()),
        ] {
            if is_set && group.more_memory.is_none() {
                let message = "requires more_memory; set it to a map such as {max: 16Gi}";
                self.error(Tolerable, field, message);
            }
        }
    }

    /// Compares a group's limits with the fleet's.
    fn group_limits(&mut self, group: &GroupConfig, config: &Config) {
        if let (Some(own), Some(limit)) = (group.max_pending, config.growing.max_pending)
            && own > limit
        {
            let message = format!(
                "{own} exceeds config.max_pending ({limit}); lower it or raise config.max_pending"
            );
            self.error(Tolerable, "max_pending", message);
        }
        if let (Some(gang), Some(limit)) = (group.minimum, config.growing.max_executors)
            && gang.executors > limit
        {
            let message = format!(
                "{} exceeds config.max_executors ({limit}), so the group would restart forever \
                 without reaching it; lower it or raise config.max_executors",
                gang.executors
            );
            self.error(Tolerable, "minimum", message);
        }
    }
}
