//! Builds the controller's config from the keys of a scenario.

use super::file::{ExplicitKeys, ScenarioFile};
use evenkeel::{
    core::{Config, Group, Span, service::Service},
    file::{ConfigKeys, GroupKeys},
};
use std::collections::BTreeMap;

/// Placeholder template hash for groups, since scenarios do not define pod templates.
pub const TEMPLATE: u64 = 0x5ca1_ab1e_0ddb_a115;

/// The current configuration keys: those at the top of the file, or those of the latest `config` or
/// `groups` step.
pub struct Settings<'a> {
    pub config: &'a ConfigKeys,
    pub groups: &'a BTreeMap<Group, GroupKeys>,
    service: Option<Service>,
    has_relist_timer: bool,
    has_watch_timer: bool,
}

impl<'a> Settings<'a> {
    pub fn new(file: &'a ScenarioFile, explicit_keys: &ExplicitKeys) -> Self {
        let is_set = |key: &str| explicit_keys.config.contains_key(key);
        Self {
            config: &file.config,
            groups: &file.groups,
            service: file.service,
            has_relist_timer: is_set("relist_every"),
            has_watch_timer: is_set("watch_silence") || is_set("watch_idle_timeout"),
        }
    }

    /// Returns whether a timer can trigger list or watch requests.
    pub fn has_timers(&self) -> bool {
        self.has_relist_timer || self.has_watch_timer
    }

    /// Builds the config. Jitter is disabled, as are the relist and watch timers unless the
    /// top-level `config` sets them.
    pub fn resolve(&self) -> Config {
        let mut config = self.config.config(self.groups, 0);
        config.jitter = false;
        if !self.has_relist_timer {
            config.seeing.relist_every = None;
        }
        if !self.has_watch_timer {
            config.seeing.watch_silence = Span(u64::MAX / 4);
        }
        for (group, keys) in self.groups {
            if let Some(group_config) = config.groups.get_mut(group) {
                group_config.fallbacks = keys.fallbacks_of(TEMPLATE + 1..);
                if let Some(workers) = &mut group_config.self_reporting {
                    workers.service = self.service.map(|mut service| {
                        service.previous_template = Some(TEMPLATE);
                        service
                    });
                }
            }
        }
        config
    }
}
