//! The specs and the desired state of a fleet's groups.

pub(crate) mod amend;
pub(crate) mod desired;
pub(crate) mod plan;
pub(crate) mod request;
pub(crate) mod rolls;
pub(crate) mod saved_targets;
pub(crate) mod targets;

use evenkeel_core::{Span, config::GroupConfig};
use evenkeel_port::template::Template;

/// The template of a group and the settings to change with it, for
/// [`Handle::set_group`](crate::Handle::set_group). The group keeps every setting that the spec does
/// not name.
#[derive(Clone, Debug)]
pub struct GroupSpec {
    #[doc(hidden)]
    pub template: Template,
    #[doc(hidden)]
    pub target: Option<u64>,
    #[doc(hidden)]
    pub maximum: Option<Option<u64>>,
    #[doc(hidden)]
    pub config: Option<GroupConfig>,
    #[doc(hidden)]
    pub claim_path: Option<String>,
    #[doc(hidden)]
    pub fallbacks: Option<Vec<(Span, Template)>>,
}

impl GroupSpec {
    /// Creates a spec for a group whose executors use `template`.
    pub fn new(template: impl Into<Template>) -> Self {
        Self {
            template: template.into(),
            target: None,
            maximum: None,
            config: None,
            claim_path: None,
            fallbacks: None,
        }
    }

    /// Sets the desired number of executors. By default, an existing group keeps its target and a
    /// new group has a target of 0.
    #[must_use]
    pub fn target(mut self, target: u64) -> Self {
        self.target = Some(target);
        self
    }

    /// Sets the highest target you expect. It determines the default `max_failures`.
    #[must_use]
    pub fn maximum(mut self, maximum: Option<u64>) -> Self {
        self.maximum = Some(maximum);
        self
    }

    /// Replaces the group's whole config, except for its fallbacks. Start from
    /// [`defaults::group`](evenkeel_core::defaults::group).
    #[must_use]
    pub fn config(mut self, config: GroupConfig) -> Self {
        self.config = Some(config);
        self
    }

    /// Adds a fallback template. New executors use it once an executor of the previous template has
    /// been unscheduled for `after`, or when executors are repeatedly preempted. Fallbacks are
    /// tried in the order they were added, and replace those that the group has.
    #[must_use]
    pub fn fallback(mut self, after: impl Into<Span>, template: impl Into<Template>) -> Self {
        let fallbacks = self.fallbacks.get_or_insert_default();
        fallbacks.push((after.into(), template.into()));
        self
    }

    /// Removes the group's fallbacks. By default, it keeps them, and each differs from a new template
    /// as it differed from the previous one.
    #[must_use]
    pub fn without_fallbacks(mut self) -> Self {
        self.fallbacks = Some(Vec::new());
        self
    }

    /// Sets the absolute path at which the main container mounts its persistent volume claim.
    /// Defaults to `/data`.
    #[must_use]
    pub fn claim_path(mut self, path: impl Into<String>) -> Self {
        self.claim_path = Some(path.into());
        self
    }
}
