//! The templates of all groups, indexed by group and by hash.

use super::{Extras, PodContext, PodTemplate};
use evenkeel_core::{ExecutorId, Group};
use std::{collections::BTreeMap, fmt, sync::Arc};

/// The template of a group: either shared by all its executors, or computed per executor.
#[derive(Clone)]
pub enum Template {
    /// One template, shared by all executors.
    Same(PodTemplate),
    /// A template per executor. The function must be deterministic, because a create may be
    /// retried.
    PerExecutor(Arc<dyn Fn(&ExecutorId) -> PodTemplate + Send + Sync>),
}

impl Template {
    /// Creates a template from a function of the executor's id.
    pub fn per_executor(make: impl Fn(&ExecutorId) -> PodTemplate + Send + Sync + 'static) -> Self {
        Self::PerExecutor(Arc::new(make))
    }

    /// Returns the pod template for `executor`.
    #[must_use]
    pub fn of(&self, executor: ExecutorId) -> PodTemplate {
        match self {
            Self::Same(template) => template.clone(),
            Self::PerExecutor(make) => make(&executor),
        }
    }

    /// Returns this template with `mark` in an annotation. This changes the hash, so existing
    /// executors are replaced.
    #[must_use]
    pub fn with_rollout_marker(&self, mark: &str) -> Self {
        match self {
            Self::Same(template) => Self::Same(template.with_rollout_marker(mark)),
            Self::PerExecutor(make) => {
                let (make, mark) = (make.clone(), mark.to_owned());
                Self::per_executor(move |executor| make(executor).with_rollout_marker(&mark))
            }
        }
    }

    /// Returns the hash that identifies the template. For a function, this is the hash of its
    /// result for executor 1-1, so it is stable across processes.
    #[must_use]
    pub fn hash(&self) -> u64 {
        self.of(ExecutorId::new(1, 1)).hash()
    }
}

impl From<PodTemplate> for Template {
    fn from(template: PodTemplate) -> Self {
        Self::Same(template)
    }
}

impl<F: Fn(&ExecutorId) -> PodTemplate + Send + Sync + 'static> From<F> for Template {
    fn from(make: F) -> Self {
        Self::per_executor(make)
    }
}

impl fmt::Debug for Template {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Template({:016x})", self.hash())
    }
}

/// Maximum number of templates kept per group. This exceeds what a group can use at once: its
/// current template, its fallbacks, and those of creates in flight.
const MAX_TEMPLATES_PER_GROUP: usize = 100;

/// The templates of a fleet: each group's newest, and older ones that retried creates may still
/// need.
#[derive(Clone, Debug, Default)]
pub struct Templates {
    newest: BTreeMap<Group, u64>,
    /// All templates, by hash and group. Templates with the same hash may differ in their security
    /// context.
    all: BTreeMap<(u64, Group), Template>,
    /// Each group's template hashes, least recently inserted first.
    insertion_order: BTreeMap<Group, Vec<u64>>,
    /// Whether to use the variant for the `restricted` Pod Security Standard where a template has
    /// one.
    restricted: bool,
}

impl Templates {
    /// Creates an empty collection.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns whether any template runs its pods as the service account `name`.
    #[doc(hidden)]
    pub fn use_service_account(&self, name: &str) -> bool {
        self.all.values().any(|template| {
            let template = template.of(ExecutorId::new(1, 1));
            let spec = &template.value()["spec"];
            let field = |key: &str| spec[key].as_str().filter(|name| !name.is_empty());
            let account = field("serviceAccountName").or_else(|| field("serviceAccount"));
            account.unwrap_or("default") == name
        })
    }

    /// Sets the group's newest template, and returns its hash.
    pub fn insert(&mut self, group: impl Into<Group>, template: impl Into<Template>) -> u64 {
        let group = group.into();
        let hash = self.also(group.clone(), template);
        self.newest.insert(group, hash);
        hash
    }

    /// Adds a template to the group without making it the newest, such as a fallback (NEXT), and
    /// returns its hash.
    pub fn also(&mut self, group: impl Into<Group>, template: impl Into<Template>) -> u64 {
        let (group, template) = (group.into(), template.into());
        let hash = template.hash();
        self.all.insert((hash, group.clone()), template);
        self.evict_oldest(group, hash);
        hash
    }

    /// Adds all templates of `other`. Its newest templates become the newest of their groups.
    #[doc(hidden)]
    pub fn merge(&mut self, mut other: Self) {
        self.newest.append(&mut other.newest);
        self.all.append(&mut other.all);
        self.restricted |= other.restricted;
        for (group, hashes) in other.insertion_order {
            let order = self.insertion_order.entry(group).or_default();
            order.retain(|hash| !hashes.contains(hash));
            order.extend(hashes);
        }
    }

    /// Marks the hash `inserted` as the most recent, and evicts the group's oldest template if it
    /// has too many. This bounds memory when a template changes often.
    fn evict_oldest(&mut self, group: Group, inserted: u64) {
        let newest = self.newest.get(&group);
        let all = self.insertion_order.entry(group.clone()).or_default();
        all.retain(|hash| *hash != inserted);
        all.push(inserted);
        if all.len() > MAX_TEMPLATES_PER_GROUP
            && let Some(oldest) = all.iter().position(|hash| newest != Some(hash))
        {
            let oldest = all.remove(oldest);
            self.all.remove(&(oldest, group));
        }
    }

    /// Removes all templates but those with these hashes.
    #[doc(hidden)]
    pub fn retain(&mut self, hashes: &[u64]) {
        self.all.retain(|(hash, _), _| hashes.contains(hash));
        for order in self.insertion_order.values_mut() {
            order.retain(|hash| hashes.contains(hash));
        }
    }

    /// Removes a group's templates.
    #[doc(hidden)]
    pub fn remove_group(&mut self, group: &Group) {
        self.newest.remove(group);
        for hash in self.insertion_order.remove(group).unwrap_or_default() {
            self.all.remove(&(hash, group.clone()));
        }
    }

    /// Returns the hash of the group's newest template.
    #[must_use]
    pub fn newest(&self, group: &str) -> Option<u64> {
        self.newest.get(group).copied()
    }

    /// Returns a template with the given hash.
    #[must_use]
    pub fn get(&self, hash: u64) -> Option<&Template> {
        let mut same = self.all.range((hash, Group::from(""))..);
        let ((found_hash, _), template) = same.next()?;
        (*found_hash == hash).then_some(template)
    }

    /// Returns the template with the given hash, preferring the group's own to another group's.
    #[doc(hidden)]
    pub fn get_for_group(&self, group: &Group, hash: u64) -> Option<&Template> {
        let own = self.all.get(&(hash, group.clone()));
        own.or_else(|| self.get(hash))
    }

    /// Returns `true` if pods are created from the `restricted` variant where one exists.
    #[doc(hidden)]
    pub fn are_restricted(&self) -> bool {
        self.restricted
    }

    /// Returns `true` if the template for `executor` has a `restricted` variant.
    #[doc(hidden)]
    pub fn can_restrict(&self, group: &Group, hash: u64, executor: ExecutorId) -> bool {
        let template = self.get_for_group(group, hash);
        template.is_some_and(|template| template.of(executor).where_restricted().is_some())
    }

    /// Sets whether pods are created from the `restricted` variant where one exists.
    #[doc(hidden)]
    pub fn set_restricted(&mut self, restricted: bool) {
        self.restricted = restricted;
    }

    /// Iterates over the groups, each with the hash of its newest template.
    pub fn groups(&self) -> impl Iterator<Item = (&Group, u64)> {
        self.newest.iter().map(|(group, hash)| (group, *hash))
    }

    /// Returns the pod manifest for `executor` from the template with the given hash, or `None` if
    /// there is no such template.
    #[must_use]
    pub fn manifest(
        &mut self,
        context: &PodContext,
        hash: u64,
        executor: ExecutorId,
    ) -> Option<String> {
        self.manifest_with_extras(context, hash, executor, &Extras::default())
    }

    /// Like [`manifest`](Self::manifest), with `extras` applied.
    #[doc(hidden)]
    pub fn manifest_with_extras(
        &self,
        context: &PodContext,
        hash: u64,
        executor: ExecutorId,
        extras: &Extras,
    ) -> Option<String> {
        let template = self.get_for_group(&context.group, hash)?.of(executor);
        let restricted = template.where_restricted().filter(|_| self.restricted);
        let template = restricted.unwrap_or(template);
        Some(template.render_manifest(context, hash, executor, extras))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::template::ShortTemplate;
    use evenkeel_api::pod::Pod;
    use serde_json::json;

    fn template(image: &str) -> PodTemplate {
        PodTemplate::from_value(json!({"spec": {"containers": [{"name": "a", "image": image}]}}))
            .expect("the template should be valid")
    }

    #[test]
    fn only_recent_templates_are_kept() {
        let mut templates = Templates::new();
        let fallback = template("fallback");
        let mut hashes = Vec::new();
        for version in 0..300 {
            hashes.push(templates.insert("a", template(&format!("a:{version}"))));
            templates.also("a", fallback.clone());
        }
        assert_eq!(templates.all.len(), MAX_TEMPLATES_PER_GROUP);
        assert!(templates.get(fallback.hash()).is_some());
        assert!(
            hashes[250..]
                .iter()
                .all(|hash| templates.get(*hash).is_some())
        );
        templates.remove_group(&"a".into());
        assert!(templates.insertion_order.is_empty() && templates.all.is_empty());
    }

    fn pod(templates: &mut Templates, hash: u64, sequence: u32) -> Option<Pod> {
        let context = PodContext {
            fleet: "demo".into(),
            group: "small".into(),
            owner: None,
            url: None,
            claim: None,
        };
        let text = templates.manifest(&context, hash, ExecutorId::new(1, sequence))?;
        Some(serde_json::from_str(&text).expect("JSON"))
    }

    #[test]
    fn an_older_template_is_still_found() {
        let mut templates = Templates::new();
        let old = templates.insert("small", template("one"));
        let new = templates.insert("small", template("two"));
        assert_eq!(templates.newest("small"), Some(new));
        let mut image = |hash| {
            pod(&mut templates, hash, 1)?.spec.containers[0]
                .image
                .clone()
        };
        assert_eq!(image(old).as_deref(), Some("one"));
        assert_eq!(image(new).as_deref(), Some("two"));
        assert_eq!(image(old ^ new), None);
    }

    #[test]
    fn per_executor_templates_share_one_hash() {
        let mut templates = Templates::new();
        let hash = templates.insert("small", |id: &ExecutorId| template(&format!("worker:{id}")));
        let pods = [1, 2].map(|sequence| pod(&mut templates, hash, sequence).expect("a template"));
        let images = pods
            .each_ref()
            .map(|pod| pod.spec.containers[0].image.as_deref());
        assert_eq!(images, [Some("worker:1-1"), Some("worker:1-2")]);
        let label = |pod: &Pod| pod.metadata.labels[evenkeel_api::labels::TEMPLATE].clone();
        assert_eq!(label(&pods[0]), format!("{hash:016x}"));
        assert_eq!(label(&pods[1]), label(&pods[0]));
    }

    fn short() -> ShortTemplate {
        ShortTemplate {
            image: "worker:1".to_owned(),
            ..ShortTemplate::default()
        }
    }

    /// Returns `true` if the manifest of the group's executor 1-1 has a security context.
    fn has_security_context(templates: &mut Templates, group: &str) -> bool {
        let context = PodContext {
            fleet: "demo".into(),
            group: group.into(),
            owner: None,
            url: None,
            claim: None,
        };
        let hash = templates
            .newest(group)
            .expect("the group should have a template");
        let text = templates.manifest(&context, hash, ExecutorId::new(1, 1));
        text.expect("a template").contains("runAsNonRoot")
    }

    #[test]
    fn groups_keep_their_own_variant_of_a_shared_hash() {
        let mut templates = Templates::new();
        let ordinary = templates.insert("ordinary", short().ordinary().expect("good"));
        let first = PodTemplate::try_from(&short()).expect("good");
        assert_eq!(templates.insert("first", first.clone()), ordinary);
        assert!(
            !has_security_context(&mut templates, "ordinary")
                && has_security_context(&mut templates, "first")
        );
        // A template that replaces another with the same hash takes effect immediately.
        templates.insert("ordinary", first);
        assert!(has_security_context(&mut templates, "ordinary"));
        assert!(templates.get(ordinary).is_some());
        assert!(templates.get(ordinary ^ 1).is_none());
        assert!(templates.get(ordinary + 1).is_none() && templates.get(ordinary - 1).is_none());
    }

    #[test]
    fn restricted_mode_applies_to_templates_with_a_restricted_variant() {
        let mut templates = Templates::new();
        let same = templates.insert("same", short().ordinary().expect("good"));
        templates.insert("each", |_: &ExecutorId| short().ordinary().expect("good"));
        let custom = templates.insert("theirs", template("worker:1"));
        let groups = ["same", "each", "theirs"];
        let all =
            |templates: &mut Templates| groups.map(|group| has_security_context(templates, group));
        assert_eq!(all(&mut templates), [false; 3]);
        let one = ExecutorId::new(1, 1);
        assert!(!templates.can_restrict(&"theirs".into(), custom, one));
        assert!(templates.can_restrict(&"same".into(), same, one));
        templates.set_restricted(true);
        assert_eq!(all(&mut templates), [true, true, false]);
        templates.set_restricted(false);
        assert_eq!(all(&mut templates), [false; 3]);
    }
}
