//! What an engine has said that it wants, kept so that a part of it can be said anew. The controller hears of a change later, on
//! another thread: a template is here before it is wished for.

use crate::shell::{RequestMaker, rolls::Rolls};
use crate::template::{
    CLAIM_PATH, ClaimPathError, PodTemplate, Template, Templates, names::is_label_value,
};
use evenkeel_core::{
    ExecutorId, Group, Span,
    config::{Fallback, GroupConfig},
    input::{DesiredChange, GroupWish, Shutdown},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

pub(in crate::shell) struct DesiredState {
    /// What is wanted of each group, as it was said last.
    pub groups: BTreeMap<Group, GroupWish>,
    /// What its executors are made with, as it was said last. The fleet's task shares it while it makes a request, so that a template's
    /// function runs without the lock.
    pub requests: Arc<RequestMaker>,
    /// The main container in every group (SEE-1), where the fleet says so.
    pub main_container: Option<String>,
    /// What of it was rolled since.
    pub rolls: Rolls,
    /// The groups of which something was said before the start. That holds whenever they come.
    pub initial_groups: BTreeSet<Group>,
    /// The fleet's end; the harshest that was said.
    pub shutdown: Option<Shutdown>,
    /// That is since nobody had work.
    pub idled_out: bool,
    /// How it is to end where somebody ends it and does not say that.
    pub default_shutdown: Option<Shutdown>,
}

/// Why there can't be such a group.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GroupError {
    /// Its name does not do.
    #[error(
        "{0:?} is no group name: it must be a label value (at most 63 of a-z, A-Z, 0-9, -, _ and ., with a letter or digit at both ends)"
    )]
    Name(String),
    /// Its pods can't mount their claims where they should.
    #[error("group {0}: claims.path: {1}")]
    ClaimPath(Group, #[source] ClaimPathError),
}

impl DesiredState {
    /// Nothing yet of a fleet whose executors are made so.
    pub fn new(requests: RequestMaker) -> Self {
        Self {
            groups: BTreeMap::new(),
            requests: Arc::new(requests),
            main_container: None,
            rolls: Rolls::default(),
            initial_groups: BTreeSet::new(),
            shutdown: None,
            idled_out: false,
            default_shutdown: None,
        }
    }

    pub fn requests_mut(&mut self) -> &mut RequestMaker {
        Arc::make_mut(&mut self.requests)
    }

    /// The store, once it has that template with the mark of the group's roll.
    fn register_rolled(&mut self, group: &Group, template: &Template) -> &mut Templates {
        let rolled = self.rolls.rolled_template(group, template.clone());
        let templates = &mut self.requests_mut().templates;
        templates.also(group.clone(), rolled);
        templates
    }

    /// The group is made from this template, or from the same with the mark of its roll; its hash.
    pub fn add_template(&mut self, group: &Group, template: Template) -> u64 {
        let templates = self.register_rolled(group, &template);
        templates.insert(group.clone(), template)
    }

    /// What a group may be made from beside its template; there before the knobs that name it.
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

    /// All that is said of groups by now is from before the start.
    pub fn record_initial_groups(&mut self) {
        let requests = &self.requests;
        let templates = requests.templates.groups().map(|(group, _)| group);
        let configured = requests.config.groups.keys();
        let all = templates
            .chain(configured)
            .chain(requests.claim_paths.keys());
        self.initial_groups = all.cloned().collect();
    }

    pub fn apply(&mut self, change: &DesiredChange) {
        if let Some(whole) = &change.whole {
            self.groups.clone_from(whole);
        }
        self.shutdown = self.shutdown.max(change.shutdown);
        self.groups.extend(change.groups.clone());
        self.groups
            .retain(|group, _| !change.remove.contains(group));
        self.rolls.retain_groups(&self.groups);
    }

    /// Whether there can be a group of that name with that template and these knobs.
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

    /// What the group's executors are made from.
    pub fn template(&self, group: &Group) -> Option<&Template> {
        let desired_group = self.groups.get(group)?;
        self.requests.templates.get(desired_group.template)
    }

    /// What else they may be made from, and when (NEXT).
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
}

impl RequestMaker {
    /// Keeps what those groups are made with, and no others.
    pub(in crate::shell) fn retain_groups(&mut self, is_kept: impl Fn(&Group) -> bool) {
        self.templates.retain_groups(&is_kept);
        self.config.groups.retain(|group, _| is_kept(group));
        self.claim_paths.retain(|group, _| is_kept(group));
    }

    /// Whether there can be a group of that name with that template and the knobs that it has.
    pub(in crate::shell) fn validate(
        &self,
        group: &Group,
        template: &Template,
    ) -> Result<(), GroupError> {
        let path = self.claim_paths.get(group).map(String::as_str);
        DesiredState::validate(group, template, self.config.group(group), path)
    }

    /// The group has these knobs from now on, and finds its claims there.
    pub(in crate::shell) fn configure(
        &mut self,
        group: Group,
        config: GroupConfig,
        path: Option<String>,
    ) {
        match path {
            Some(path) => drop(self.claim_paths.insert(group.clone(), path)),
            None => drop(self.claim_paths.remove(&group)),
        }
        self.config.groups.insert(group, config);
    }
}
