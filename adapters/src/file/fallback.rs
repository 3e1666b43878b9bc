//! NEXT: the keys of a group that say on which nodes it runs, and what it runs on where there are none.

use super::{
    check::Diagnostic,
    group::{GroupKeys, ResourceKeys},
    values::Duration,
};
use crate::template::{FieldPath, PodTemplate, TemplateProblem};
use evenkeel_core::{
    Span,
    config::{Fallback, Minimum},
};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// Another template for the group's executors: the group's own, but for what is given. New keys come with new versions: to
/// build one by hand, begin with [`Default`].
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map, as {after: 5m, node_selector: {capacity: on-demand}}"
)]
pub struct FallbackKeys {
    /// It is used once an executor of the template before it has had no node for so long. 5m; not 0.
    pub after: Duration,
    /// Labels that its nodes must have, beside those of the group's template. null takes one away.
    pub node_selector: BTreeMap<String, Option<String>>,
    /// Tolerations, beside those of the group's template.
    pub tolerations: Vec<Value>,
    /// What its main container needs, in place of what the group's says.
    pub resources: ResourceKeys,
    /// A PodTemplateSpec, in place of the group's template.
    pub template: Option<Value>,
}

impl Default for FallbackKeys {
    fn default() -> Self {
        Self {
            after: Duration(Span::seconds(300)),
            node_selector: BTreeMap::new(),
            tolerations: Vec::new(),
            resources: ResourceKeys::default(),
            template: None,
        }
    }
}

impl GroupKeys {
    /// The default of `minimum_timeout`.
    pub const MINIMUM_TIMEOUT: Span = Span::seconds(600);

    pub(super) fn core_minimum(&self) -> Option<Minimum> {
        let timeout = self.minimum_timeout;
        self.minimum.map(|executors| Minimum {
            executors,
            within: timeout.map_or(Self::MINIMUM_TIMEOUT, |span| span.0),
        })
    }

    /// The group's fallbacks, where their templates have these hashes.
    #[must_use]
    pub fn fallbacks_of(&self, templates: impl IntoIterator<Item = u64>) -> Vec<Fallback> {
        let fallbacks = self.fallbacks.iter().zip(templates);
        let fallback = |(keys, template): (&FallbackKeys, u64)| Fallback {
            template,
            after: keys.after.0,
        };
        fallbacks.map(fallback).collect()
    }

    /// The templates of the group's fallbacks, beside its own. `finish` does what is done to each template of the fleet.
    pub(super) fn fallback_templates(
        &self,
        base: &PodTemplate,
        path: &FieldPath,
        finish: impl Fn(PodTemplate) -> Result<PodTemplate, Diagnostic>,
    ) -> Result<Vec<PodTemplate>, Diagnostic> {
        let mut templates: Vec<PodTemplate> = Vec::new();
        for (index, keys) in self.fallbacks.iter().enumerate() {
            let template_path = path.then("template");
            let path = path.then("fallbacks").then(index);
            let (template_path, template) = match &keys.template {
                None => (template_path, base.clone()),
                Some(value) => {
                    let template_path = path.then("template");
                    let template = PodTemplate::from_value(value.clone()).map_err(|error| {
                        let field = error.field.below(&template_path);
                        (field, error.problem.to_string())
                    })?;
                    (template_path, finish(template)?)
                }
            };
            let template = template
                .with_parts(
                    &keys.node_selector,
                    &keys.tolerations,
                    &keys.resources.to_short_resources(),
                )
                .and_then(|template| keys.resources.apply_cpu_limit(template))
                .map_err(|error| match error.problem {
                    // That is so without this fallback's keys.
                    TemplateProblem::NotAMap => {
                        (error.field.below(&template_path), error.problem.to_string())
                    }
                    _ => (path.clone(), error.to_string()),
                })?;
            let duplicate = {
                let mut earlier = [base].into_iter().chain(&templates);
                earlier.position(|other| other.hash() == template.hash())
            };
            if let Some(duplicate) = duplicate {
                let duplicate = match duplicate {
                    0 => "the group's own template".to_owned(),
                    index => format!("fallbacks[{}]", index - 1),
                };
                return Err((
                    path,
                    format!(
                        "this is the same as {duplicate}, and would find no place either; write what is different, as node_selector: {{capacity: on-demand}}"
                    ),
                ));
            }
            templates.push(template);
        }
        Ok(templates)
    }
}
