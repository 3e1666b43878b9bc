//! Follows the assessments of a fleet and its groups, for metrics and the published status.

use super::{Assessment, Condition, Fact, assess, fleet, group};
use crate::{
    controller::Controller,
    plan::Status,
    types::{Group, Span, Time},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// How long the assessment of a group that is not healthy may be reused.
const MAX_AGE: Span = Span::seconds(1);
/// The largest group whose executors are visited after each of its changes.
const SMALL_GROUP: u64 = 32;

/// The assessments of [`Verdicts::of`](super::Verdicts::of), at a cost that follows the changes.
///
/// The assessment of a group that is not healthy may be up to a second old. Every other one is current.
#[derive(Clone, Debug, Default)]
pub struct Tracker {
    status: Arc<Status>,
    restrictions: Vec<Condition>,
    /// The assessment that each group's own conditions imply, unless it has none.
    unhealthy: BTreeMap<Group, Assessment>,
    /// The number of those groups with each assessment.
    counts: Vec<(Assessment, usize)>,
    refreshed_at: Option<Time>,
    /// The groups whose assessments may have changed since they were last taken.
    changed: BTreeSet<Group>,
}

impl Tracker {
    /// Returns whether the next update reassesses every group that is not healthy.
    #[must_use]
    pub fn is_due(&self, now: Time) -> bool {
        self.refreshed_at.is_none_or(|at| now.since(at) >= MAX_AGE)
    }

    /// Makes the next update do so.
    pub fn expire(&mut self) {
        self.refreshed_at = None;
    }

    /// Catches up with the controller, and returns the fleet's assessment.
    pub fn update(&mut self, controller: &Controller, facts: &[Fact], now: Time) -> Assessment {
        let (status, restrictions) = (controller.status(), fleet::restrictions(controller));
        let mut groups = BTreeSet::new();
        if restrictions != self.restrictions {
            self.changed.extend(status.groups.keys().cloned());
            self.restrictions = restrictions;
            groups.extend(status.groups.keys().cloned());
        }
        if self.is_due(now) {
            self.refreshed_at = Some(now);
            groups.extend(self.unhealthy.keys().cloned());
            groups.extend(facts.iter().filter_map(|fact| match fact {
                Fact::PoolWait { group, .. } => Some(group.clone()),
                _ => None,
            }));
        }
        if !Arc::ptr_eq(status, &self.status) {
            for (name, before, current) in status.changes_since(&self.status) {
                let can_wait = before.zip(current).is_some_and(|(before, current)| {
                    current.by_class.values().sum::<u64>() > SMALL_GROUP
                        && !current.reasons.is_empty()
                        && current.reasons.keys().eq(before.reasons.keys())
                });
                if !can_wait || !self.unhealthy.contains_key(name) {
                    groups.insert(name.clone());
                }
                if before.is_none() || current.is_none() {
                    self.changed.insert(name.clone());
                }
            }
            self.status = status.clone();
        }
        for name in groups {
            let own = group::conditions(controller, &name, &self.restrictions, facts, now);
            self.set(name, (!own.is_empty()).then(|| assess(&own)));
        }
        let own = assess(&self.restrictions).and(assess(&fleet::problems(controller, facts)));
        self.counts.iter().fold(own, |all, (it, _)| all.and(*it))
    }

    fn set(&mut self, name: Group, assessment: Option<Assessment>) {
        let before = match assessment {
            Some(assessment) => self.unhealthy.insert(name.clone(), assessment),
            None => self.unhealthy.remove(&name),
        };
        if before == assessment {
            return;
        }
        self.changed.insert(name);
        if let Some(new) = assessment.filter(|new| self.counts.iter().all(|(it, _)| it != new)) {
            self.counts.push((new, 0));
        }
        self.counts.retain_mut(|(it, count)| {
            *count += usize::from(assessment == Some(*it));
            *count -= usize::from(before == Some(*it));
            *count > 0
        });
    }

    /// Takes the groups whose assessments may have changed. A group that is gone has none.
    pub fn take_changes(&mut self) -> impl Iterator<Item = (Group, Option<Assessment>)> {
        let restricted = assess(&self.restrictions);
        let (groups, unhealthy) = (&self.status.groups, &self.unhealthy);
        (std::mem::take(&mut self.changed).into_iter()).map(move |name| {
            let own = unhealthy
                .get(&name)
                .map_or(restricted, |it| restricted.and(*it));
            let assessment = groups.contains_key(&name).then_some(own);
            (name, assessment)
        })
    }
}
