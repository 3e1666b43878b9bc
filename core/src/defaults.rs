//! The default values of all settings. This is the only place that defines them.
//!
//! docs/reference/config.md describes each key. Most fields here are named after their key or its older name;
//! the last table on that page maps between the two.

use crate::{
    Config, Span,
    config::{
        AvoidNodes, Costs, EngineMode, FailureConfig, FailurePolicy, GroupConfig, LeaseConfig,
        Ramp, Replace, Roll, RollPolicy, ScaleDownConfig, ScaleUpConfig, Shrink, TerminationConfig,
        WatchConfig,
    },
};
use std::collections::BTreeMap;

/// How long an executor must be idle by default before a lower target removes it.
pub const IDLE_TIMEOUT: Span = Span::seconds(60);

impl Default for Config {
    fn default() -> Self {
        config()
    }
}

impl Default for GroupConfig {
    fn default() -> Self {
        group()
    }
}

/// Returns the default config of a fleet whose executors register with an engine.
#[must_use]
pub fn config() -> Config {
    Config {
        rules_version: Config::RULES_VERSION,
        seed: 0,
        jitter: true,
        engine: EngineMode::Registering,
        seeing: WatchConfig {
            watch_silence: Span::seconds(90),
            relist_every: Some(Span::seconds(300)),
            check_all_containers: false,
        },
        growing: ScaleUpConfig {
            ramp: Ramp::Governed,
            max_in_flight: 128,
            request_timeout: Span::seconds(30),
            api_retry_max: Span::seconds(60),
            max_pending: None,
            max_pending_counts_queued: false,
            max_executors: None,
            start_timeout: Some(Span::seconds(600)),
            image_pull_timeout: Some(Span::seconds(3600)),
            register_timeout: Some(Span::seconds(600)),
            image_pull_patience: Some(Span::seconds(120)),
            tolerate_invalid_images: false,
            avoid_nodes: Some(avoid_nodes()),
            avoided_node_timeout: Some(Span::seconds(5)),
            application_exit_codes: Vec::new(),
        },
        shrinking: ScaleDownConfig {
            pending_protection: Span::seconds(60),
            protect_busy: false,
            drain_timeout: Span::AUTO,
            max_deletes: None,
            suspicious_loss: Some(50),
        },
        ending: TerminationConfig {
            keep_finished: false,
            stuck_after: Span::seconds(300),
            overdue_after: Span::seconds(60),
            missing_tolerance: Span::seconds(30),
        },
        failing: FailureConfig {
            max_failures: None,
            on_max_failures: FailurePolicy::Auto,
            failure_window: Some(Span::seconds(3600)),
            healthy_after: Span::seconds(10),
            backoff_after: 2,
            backoff_window: Span::seconds(600),
            backoff_first: Span::seconds(30),
            backoff_max: Span::seconds(300),
            short_life: Some(Span::seconds(60)),
            quota_retry: Span::seconds(10),
            quota_retry_max: Span::seconds(120),
            rejection_retries: Some(10),
        },
        living: LeaseConfig {
            lease_duration: Span::seconds(15),
        },
        costs: Costs::default(),
        groups: BTreeMap::new(),
        other_groups: group(),
    }
}

/// Returns the default [`AvoidNodes`] config.
#[must_use]
pub fn avoid_nodes() -> AvoidNodes {
    AvoidNodes {
        after: 3,
        within: Span::seconds(600),
        lasts: Span::seconds(1800),
        most: 3,
    }
}

/// Returns the default config of a group.
#[must_use]
pub fn group() -> GroupConfig {
    GroupConfig {
        max_pending: None,
        replace: Replace::AtOnce,
        shrink: Shrink::Idle {
            timeout: IDLE_TIMEOUT,
        },
        auto_idle_timeout: false,
        consolidate: false,
        before_loss: true,
        roll: Roll {
            every: None,
            at_once: 1,
            max_unavailable: 0,
            wait_for_ready: true,
            progress_timeout: Some(Span::seconds(600)),
            policy: RollPolicy::Oldest,
            min_tasks: 0,
            on_change: true,
        },
        claims: None,
        claim_labels: BTreeMap::new(),
        keep_unusable_claims: false,
        resize: None,
        fallbacks: Vec::new(),
        replace_fallbacks: false,
        fallbacks_when_queued: false,
        fallbacks_urgent_after: None,
        minimum: None,
        more_memory: None,
        more_memory_for_all: false,
        more_memory_timeout: Some(Span::seconds(300)),
        more_memory_steps: Vec::new(),
        more_disk: None,
        price: None,
        pool: false,
        pool_size: None,
        max_hire: None,
        self_reporting: None,
    }
}
