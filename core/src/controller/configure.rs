//! Knobs that change while the fleet runs.

use super::Controller;
use crate::{
    config::{Config, GroupConfig},
    types::Group,
};
use std::collections::BTreeMap;

impl Controller {
    /// From now on these groups have these knobs. Decides nothing by itself: the next input does, so one is to follow at
    /// once. A flight record has the knobs with that input.
    pub fn configure(&mut self, groups: &BTreeMap<Group, GroupConfig>) {
        if groups.is_empty() {
            return;
        }
        let mut config = self.config.clone();
        config.groups.extend(groups.clone());
        self.reconfigure(config);
    }

    /// From now on these are all knobs, but for those that hold as long as a controller lives
    /// ([`Config::for_running`]). As [`Self::configure`], it decides nothing by itself.
    pub fn reconfigure(&mut self, config: Config) {
        let config = config.for_running(&self.config);
        // CLAIM: those that an earlier incarnation left were not looked for.
        if config.uses_claims() && !self.config.uses_claims() {
            self.restart_list();
        }
        self.snapshot.reconfigure(&self.config, &config);
        self.config = config;
    }
}
