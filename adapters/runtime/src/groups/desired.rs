//! The runtime's copy of the desired state, kept so that the engine can update part of it. The
//! controller receives each change later, on another thread, so a template is stored here before
//! any change that refers to it is sent.

use super::{
    request::RequestMaker,
    rolls::Rolls,
    saved_targets::SavedTargets,
    targets::{TargetOrigins, TargetsStamp},
};
use crate::error::{GroupError, RunError};
use evenkeel_core::{
    ExecutorId, Group, Span, Status,
    config::{Fallback, GroupConfig},
    fleet::{LifetimePolicy, OwnerChoice},
    input::{DesiredChange, DesiredGroup, Shutdown},
};
use evenkeel_port::template::{
    CLAIM_PATH, PodTemplate, Template, Templates, names::is_label_value,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    sync::Arc,
};

pub(crate) struct DesiredState {
    /// The latest target and template of each group.
    pub groups: BTreeMap<Group, DesiredGroup>,
    /// The groups in `groups` that are pools (POOL).
    pub pools: BTreeSet<Group>,
    /// The status that [`Self::is_reflected_in`] has last seen.
    checked_status: Arc<Status>,
    /// The groups in `groups` whose targets may differ from those in that status.
    unchecked: BTreeSet<Group>,
    /// The latest templates and config used to create executors. The fleet's task clones the `Arc`
    /// while it builds a request, so that template functions run without the lock held.
    pub requests: Arc<RequestMaker>,
    /// The name of the main container in every group (SEE-1), if the fleet sets one.
    pub main_container: Option<String>,
    /// Rollouts triggered for these groups.
    pub rolls: Rolls,
    /// Where the groups' targets came from.
    pub origins: TargetOrigins,
    /// Groups configured before the fleet started. Their config is always kept, so it applies
    /// whenever they are added.
    pub initial_groups: BTreeSet<Group>,
    /// The most forceful shutdown mode requested so far.
    pub shutdown: Option<Shutdown>,
    /// Whether the shutdown was triggered because all executors were idle for `max_idle`.
    pub idled_out: bool,
    /// The mode to use when a shutdown request does not specify one.
    pub default_shutdown: Option<Shutdown>,
    /// Whether the controller knows of a report that an executor is busy or idle.
    pub reports_tasks: bool,
    /// The mode in which a dropped fleet shuts down, if the engine has chosen one.
    pub on_drop: Option<Shutdown>,
    /// Whether the engine has chosen the owner in `requests`, or that there is none.
    pub has_explicit_owner: bool,
    /// Whether the engine has stopped waiting for the shutdown, so that a drop does not wait either.
    pub is_abandoned: bool,
    /// Why the fleet could not start.
    pub failure: Option<RunError>,
    /// The verdict with which the fleet has ended.
    pub last_verdict: Option<crate::verdict::VerdictView>,
}

impl DesiredState {
    /// Creates a desired state with no groups.
    pub fn new(requests: RequestMaker) -> Self {
        Self {
            groups: BTreeMap::new(),
            pools: BTreeSet::new(),
            checked_status: Arc::default(),
            unchecked: BTreeSet::new(),
            requests: Arc::new(requests),
            main_container: None,
            rolls: Rolls::default(),
            origins: TargetOrigins::default(),
            initial_groups: BTreeSet::new(),
            shutdown: None,
            idled_out: false,
            default_shutdown: None,
            reports_tasks: false,
            on_drop: None,
            has_explicit_owner: false,
            is_abandoned: false,
            failure: None,
            last_verdict: None,
        }
    }

    /// Returns the engine's choices about the executors' lifetime (LIVE-3).
    pub fn policy(&self) -> LifetimePolicy {
        LifetimePolicy {
            owner: match self.has_explicit_owner {
                true => OwnerChoice::Explicit(self.requests.owner.clone()),
                false => OwnerChoice::Default,
            },
            default_shutdown: self.default_shutdown,
            on_drop: self.on_drop,
        }
    }

    pub fn requests_mut(&mut self) -> &mut RequestMaker {
        Arc::make_mut(&mut self.requests)
    }

    /// Registers `template` with the marker of the group's rollout, if any, and returns the
    /// template store.
    fn register_rolled(&mut self, group: &Group, template: &Template) -> &mut Templates {
        let rolled = self.rolls.rolled_template(group, template.clone());
        let templates = &mut self.requests_mut().templates;
        templates.also(group.clone(), rolled);
        templates
    }

    /// Makes `template` the group's primary template and returns its hash. Also registers its
    /// rolled variant, if any.
    pub fn add_template(&mut self, group: &Group, template: Template) -> u64 {
        let templates = self.register_rolled(group, &template);
        templates.insert(group.clone(), template)
    }

    /// Registers a group's fallback templates. They must be registered before the config that
    /// refers to them is sent.
    pub fn add_fallbacks(
        &mut self,
        group: &Group,
        fallbacks: Vec<(Span, Template)>,
    ) -> Vec<Fallback> {
        let added = fallbacks.into_iter().map(|(after, template)| Fallback {
            template: self
                .register_rolled(group, &template)
                .also(group.clone(), template),
            after,
        });
        added.collect()
    }

    /// Records the groups configured so far as `initial_groups`. Called when the fleet starts.
    pub fn record_initial_groups(&mut self) {
        let requests = &self.requests;
        let templates = requests.templates.groups().map(|(group, _)| group);
        let configured = requests.config.groups.keys();
        let all = templates
            .chain(configured)
            .chain(requests.claim_paths.keys());
        self.initial_groups = all.cloned().collect();
        for group in Vec::from_iter(self.groups.keys().cloned()) {
            self.on_group_changed(&group);
        }
    }

    pub fn apply(&mut self, change: &DesiredChange) {
        let replaced = (change.whole.clone()).map(|whole| mem::replace(&mut self.groups, whole));
        self.shutdown = self.shutdown.max(change.shutdown);
        self.groups.extend(change.groups.clone());
        for group in &change.remove {
            self.groups.remove(group);
        }
        let specs = replaced.iter().chain(&change.whole).chain([&change.groups]);
        for group in specs.flat_map(BTreeMap::keys).chain(&change.remove) {
            self.on_group_changed(group);
        }
    }

    /// Updates what follows from a group's entry in `groups`.
    fn on_group_changed(&mut self, group: &Group) {
        let target = self.groups.get(group).map(|spec| spec.target);
        self.origins.set_target(group, target);
        if target.is_none() {
            self.rolls.remove_group(group);
        }
        let is_pool = target.is_some() && self.requests.config.group(group).pool;
        for (set, is_member) in [
            (&mut self.pools, is_pool),
            (&mut self.unchecked, target.is_some()),
        ] {
            match is_member {
                true => set.insert(group.clone()),
                false => set.remove(group),
            };
        }
    }

    /// Returns whether `status` has the latest targets. It lags slightly behind them.
    pub fn is_reflected_in(&mut self, status: &Arc<Status>) -> bool {
        let earlier = mem::replace(&mut self.checked_status, status.clone());
        let changed = status.changes_since(&earlier);
        (self.unchecked).extend(changed.map(|(group, ..)| group.clone()));
        self.unchecked.retain(|group| {
            let shown = status.groups.get(group).map_or(0, |it| it.target);
            self.groups.get(group).is_some_and(|it| it.target != shown)
        });
        self.unchecked.is_empty()
    }

    /// Validates a group's name and, if the group uses claims, its claim mount path.
    pub fn validate(
        group: &Group,
        template: &Template,
        config: &GroupConfig,
        claim_path: Option<&str>,
    ) -> Result<(), GroupError> {
        if group.is_empty() || !is_label_value(group) {
            return Err(GroupError::Name(group.to_string()));
        }
        if config.claims.is_some() {
            let pod: PodTemplate = template.of(ExecutorId::new(1, 1));
            pod.check_claim_path(claim_path.unwrap_or(CLAIM_PATH))
                .map_err(|error| GroupError::ClaimPath(group.clone(), error))?;
        }
        Ok(())
    }

    /// Returns the group's primary template.
    pub fn template(&self, group: &Group) -> Option<&Template> {
        let desired_group = self.groups.get(group)?;
        self.requests.templates.get(desired_group.template)
    }

    /// Returns the group's fallback templates, each with the delay after which it is used (NEXT).
    pub fn fallbacks(&self, group: &Group) -> Vec<(Span, Template)> {
        let fallbacks = self.requests.config.group(group).fallbacks.iter();
        let known = fallbacks.filter_map(|fallback| {
            let template = self
                .requests
                .templates
                .get_for_group(group, fallback.template)?;
            Some((fallback.after, template.clone()))
        });
        known.collect()
    }

    /// Identifies [`Self::targets_to_save`], at a cost that does not depend on their number.
    pub fn targets_stamp(&self) -> TargetsStamp {
        self.origins.stamp(self.owner_uid(), self.shutdown)
    }

    /// See [`TargetOrigins::targets_to_save`].
    pub fn targets_to_save(&mut self) -> Option<Arc<SavedTargets>> {
        self.origins
            .targets_to_save(self.owner_uid(), self.shutdown)
    }

    fn owner_uid(&self) -> Option<String> {
        self.requests.owner.as_ref().map(|owner| owner.uid.clone())
    }
}

impl RequestMaker {
    /// Drops a group's templates, config and claim path.
    pub(crate) fn remove_group(&mut self, group: &Group) {
        self.templates.remove_group(group);
        self.config.groups.remove(group);
        self.claim_paths.remove(group);
    }

    /// Validates a group's name and `template` against the group's current config.
    pub(crate) fn validate(&self, group: &Group, template: &Template) -> Result<(), GroupError> {
        let path = self.claim_paths.get(group).map(String::as_str);
        DesiredState::validate(group, template, self.config.group(group), path)
    }

    /// Sets the group's config and claim mount path.
    pub(crate) fn configure(&mut self, group: Group, config: GroupConfig, path: Option<String>) {
        match path {
            Some(path) => drop(self.claim_paths.insert(group.clone(), path)),
            None => drop(self.claim_paths.remove(&group)),
        }
        self.config.groups.insert(group, config);
    }
}
