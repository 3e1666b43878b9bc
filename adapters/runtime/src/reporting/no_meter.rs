//! Takes the place of `meter` without the feature `metrics`.

use evenkeel_core::{Group, Name, Status, output::Notice, plan::Assessment};
use std::{collections::BTreeMap, sync::Arc};

pub(crate) struct Meter;

impl Meter {
    pub(crate) fn new(_: &Name, _: Option<String>) -> Self {
        Self
    }

    pub(crate) fn notice(&self, _: &Notice) {}

    pub(crate) fn record_status(&mut self, _: &Arc<Status>) {}

    pub(crate) fn record_groups(&mut self, _: impl Iterator<Item = (Group, Option<Assessment>)>) {}

    pub(crate) fn record_requests(&mut self, _: BTreeMap<&'static str, u64>) {}

    pub(crate) fn reset_gauges(&mut self) {}
}
