//! Config changes while the fleet is running.

use super::Controller;
use crate::{
    config::{Config, GroupConfig},
    types::Group,
};
use std::collections::BTreeMap;

impl Controller {
    /// Sets the config of the given groups. This makes no decisions by itself, so call
    /// [`Self::handle`] immediately afterward. A flight record stores the new config together with
    /// that input.
    pub fn configure(&mut self, groups: &BTreeMap<Group, GroupConfig>) {
        if groups.is_empty() {
            return;
        }
        let mut config = self.config.clone();
        config.groups.extend(groups.clone());
        self.reconfigure(config);
    }

    /// Replaces the whole config, except for the settings that are fixed for a controller's
    /// lifetime ([`Config::for_running`]). Like [`Self::configure`], this makes no decisions until
    /// the next input.
    pub fn reconfigure(&mut self, config: Config) {
        let config = config.for_running(&self.config);
        // CLAIM: lists have not included claims so far, so relist to find those left by earlier
        // incarnations.
        if config.uses_claims() && !self.config.uses_claims() {
            self.restart_list();
        }
        self.snapshot.reconfigure(&self.config, &config);
        self.config = config;
    }
}
