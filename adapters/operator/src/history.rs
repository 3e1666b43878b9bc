//! The earlier specs that a Fleet still needs. They are kept in its status, so that they survive the
//! operator.

use super::{probe, resource::FleetResource, settings::Spec, status::Status};
use evenkeel_core::operator::Workers;
use serde_json::Value;

/// Two specs as JSON, without `replicas` and credentials. An empty text means that there is none.
#[derive(Clone, Debug, Default)]
pub(super) struct History {
    /// The last valid spec, which keeps running while the current one is invalid.
    pub accepted: String,
    /// The spec before the current rollout, whose template replaces lost outdated workers.
    pub previous: String,
}

fn parse(spec: &str) -> Value {
    serde_json::from_str(spec).unwrap_or_default()
}

impl History {
    pub fn of(status: &Status) -> Self {
        Self {
            accepted: status.accepted_spec.clone(),
            previous: status.previous_spec.clone(),
        }
    }

    /// Returns the template of the last valid spec, or `null`.
    pub fn template(&self) -> Value {
        let mut spec = parse(&self.accepted);
        spec.get_mut("template")
            .map(Value::take)
            .unwrap_or_default()
    }

    /// Returns whether `spec` has the template of the last valid spec.
    pub fn has_template_of(&self, spec: &Value) -> bool {
        self.template() == spec["template"]
    }

    /// Records a valid spec.
    pub fn accept(&mut self, spec: &Value, workers: Workers) {
        let is_new_template = !self.has_template_of(spec);
        let mut spec = spec.clone();
        if let Some(fields) = spec.as_object_mut() {
            fields.remove("replicas");
        }
        probe::remove_credentials(&mut spec);
        let outgoing = std::mem::replace(&mut self.accepted, spec.to_string());
        if !is_new_template {
            return;
        }
        if matches!(workers, Workers::None | Workers::Earlier)
            || parse(&self.previous)["template"] == spec["template"]
        {
            self.previous.clear();
        } else if workers == Workers::MostlyOutgoing || self.previous.is_empty() {
            self.previous = outgoing;
        }
    }

    /// Returns the last valid spec with the Fleet's current `replicas`. An administrator can still turn
    /// `surviveDrains` off.
    pub fn last_valid(&self, fleet: &FleetResource) -> Option<Spec> {
        let mut spec: Value = serde_json::from_str(&self.accepted).ok()?;
        spec.as_object_mut()?
            .insert("replicas".into(), fleet.replicas().into());
        let mut spec = Spec::parse(&fleet.metadata, &spec).ok()?;
        if let Some(probe) = &mut spec.probe {
            probe.restore_credentials(&parse(fleet.spec.0.get())["probe"]);
        }
        spec.survives_drains &= !fleet.allows_evictions();
        Some(spec)
    }

    pub fn previous_spec(&self, fleet: &FleetResource) -> Option<Spec> {
        Spec::parse(&fleet.metadata, &serde_json::from_str(&self.previous).ok()?).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn previous_spec_is_the_last_one_that_worked() {
        let mut history = History::default();
        for (template, workers, previous) in [
            ("a", Workers::None, json!(null)),
            ("b", Workers::MostlyOutgoing, json!("a")),
            // Neither an edit of another field nor a second bad release displaces it.
            ("b", Workers::MostlyOutgoing, json!("a")),
            ("c", Workers::Other, json!("a")),
            ("d", Workers::MostlyOutgoing, json!("c")),
            // A rollback.
            ("c", Workers::Other, json!(null)),
            ("e", Workers::Other, json!("c")),
            ("f", Workers::None, json!(null)),
            ("g", Workers::Earlier, json!(null)),
        ] {
            history.accept(&json!({"replicas": 3, "template": template}), workers);
            assert_eq!(parse(&history.accepted), json!({"template": template}));
            assert_eq!(parse(&history.previous)["template"], previous, "{template}");
        }
    }
}
