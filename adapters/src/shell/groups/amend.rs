//! What was written down for a fleet is written anew while it runs: what has changed there holds, and all else stays as it was
//! said since.

use crate::shell::{
    Handle,
    groups::GroupSpec,
    handle::{AddError, Closed},
    message::Message,
    wanted::Wanted,
};
use crate::{lock::lock, merge::merge, template::Template};
use evenkeel_core::{
    Config, Group, Span,
    config::GroupConfig,
    input::{DesiredChange, GroupWish},
};

/// What was said anew, where that is another than before; else what holds now.
fn newer<T: PartialEq>(before: &T, after: T, now: T) -> T {
    if *before == after { now } else { after }
}

impl Handle {
    /// Applies the difference between two versions of a group. What they have in common stays as it is now, such as a target that
    /// was set in between. A missing group is added.
    ///
    /// # Errors
    /// The fleet has ended, or there can't be such a group.
    pub fn amend_group(
        &self,
        group: impl Into<Group>,
        before: &GroupSpec,
        after: GroupSpec,
    ) -> Result<(), AddError> {
        let (group, mut wanted) = (group.into(), lock(&self.wanted));
        let spec = match wanted.wishes.get(&group) {
            Some(wish) => merged(&wanted, &group, wish, before, after),
            None => after,
        };
        self.put_group(&mut wanted, group, spec, DesiredChange::default())
    }

    /// Changes the fleet's settings, without those of its groups, which [`set_group`](Self::set_group) changes, and without those that
    /// can't change while it runs ([`Config::for_running`]).
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn configure(&self, config: Config) -> Result<(), Closed> {
        let mut wanted = lock(&self.wanted);
        let now = &mut wanted.requests_mut().config;
        let mut config = config.for_running(now);
        config.groups.clone_from(&now.groups);
        now.clone_from(&config);
        for (group, knobs) in &mut config.groups {
            *knobs = wanted.rolls.knobs(group, knobs.clone());
        }
        self.send(Message::Config(Box::new(config)))?;
        // The controller decides by it with what it hears next.
        self.change(&mut wanted, DesiredChange::default())
    }

    /// Changes the main container of groups that are added by the control API; None: their template says it.
    pub fn set_main_container(&self, name: Option<String>) {
        lock(&self.wanted).main_container = name;
    }
}

fn merged(
    wanted: &Wanted,
    group: &Group,
    wish: &GroupWish,
    before: &GroupSpec,
    after: GroupSpec,
) -> GroupSpec {
    let requests = &wanted.requests;
    let now = requests.templates.get(wish.template);
    let own = template(&before.template, after.template.clone(), now);
    GroupSpec {
        fallbacks: fallbacks(wanted, group, before, &after, &own),
        template: own,
        target: after.target.filter(|_| before.target != after.target),
        maximum: newer(&before.maximum, after.maximum, wish.maximum),
        knobs: knobs(&before.knobs, after.knobs, requests.config.group(group)),
        claim_path: newer(
            &before.claim_path,
            after.claim_path,
            requests.claim_paths.get(group).cloned(),
        ),
    }
}

/// The template of now, with what differs between the others.
pub(in crate::shell) fn template(
    before: &Template,
    after: Template,
    now: Option<&Template>,
) -> Template {
    let Some(now) = now.filter(|now| now.hash() != before.hash()) else {
        return after;
    };
    if before.hash() == after.hash() {
        return now.clone();
    }
    match (before, &after, now) {
        (Template::Same(before), Template::Same(new), Template::Same(now)) => {
            now.merge_changes(before, new).map_or(after, Template::Same)
        }
        _ => after,
    }
}

fn knobs(before: &GroupConfig, after: GroupConfig, now: &GroupConfig) -> GroupConfig {
    let [old, new, said] =
        [before, &after, now].map(|knobs| serde_json::to_value(knobs).unwrap_or_default());
    let merged = serde_json::from_value(merge(&old, &new, &said));
    GroupConfig {
        // Those of the spec are put in their place.
        fallbacks: now.fallbacks.clone(),
        ..merged.unwrap_or(after)
    }
}

/// NEXT: where both say the same, the group keeps those that it has. Else each is merged as its own template is; one that is new
/// differs from that as it was said to.
fn fallbacks(
    wanted: &Wanted,
    group: &Group,
    before: &GroupSpec,
    after: &GroupSpec,
    own: &Template,
) -> Vec<(Span, Template)> {
    let now = wanted.fallbacks(group);
    let said = |spec: &GroupSpec| -> Vec<(Span, u64)> {
        let all = spec.fallbacks.iter();
        all.map(|(after, template)| (*after, template.hash()))
            .collect()
    };
    if said(before) == said(after) {
        return now;
    }
    let merged = |(nth, (span, new)): (usize, &(Span, Template))| {
        let new = new.clone();
        match before.fallbacks.get(nth).zip(now.get(nth)) {
            Some(((old_span, old), (now_span, now))) => (
                newer(old_span, *span, *now_span),
                template(old, new, Some(now)),
            ),
            None => (*span, template(&after.template, new, Some(own))),
        }
    };
    after.fallbacks.iter().enumerate().map(merged).collect()
}
