//! S9: every created pod has the fleet's labels and exactly the intended owner.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::{api::labels, core::output::Action};
use evenkeel_api::operator::is_fleet_owner;

/// Checks invariant S9.
#[derive(Clone, Debug, Default)]
pub struct LabelsAndOwner;

impl Invariant for LabelsAndOwner {
    fn name(&self) -> &'static str {
        "S9"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::ObjectCreated]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let Fact::ObjectCreated {
            action:
                Action::Create {
                    executor,
                    group,
                    template,
                    ..
                },
            metadata,
            owner,
        } = fact
        else {
            return Ok(());
        };
        let label = |key: &str| metadata.labels.get(key).map(|value| &**value);
        let expected = [
            (labels::FLEET, (*ground_truth.fleet).to_owned()),
            (labels::GROUP, (**group).to_owned()),
            (labels::EXECUTOR, executor.to_string()),
            (labels::TEMPLATE, labels::template_value(*template)),
        ];
        for (key, value) in expected {
            if label(key) != Some(&value) {
                return violated(format!(
                    "executor {executor} was created with a wrong value for label {key}: {:?}",
                    label(key)
                ));
            }
        }
        let owners: Vec<&str> = metadata
            .owner_references
            .iter()
            // W7 checks the owners of a Fleet's pods.
            .filter(|owner| !is_fleet_owner(owner, &ground_truth.fleet))
            .map(|owner| &*owner.uid)
            .filter(|uid| *uid != super::SECOND_OWNER)
            .collect();
        if owners != owner.iter().copied().collect::<Vec<_>>() {
            return violated(format!(
                "executor {executor} was created with owners {owners:?}; expected {owner:?}"
            ));
        }
        Ok(())
    }
}
