//! S24: a claim that one executor of a pool has run with never goes to another executor, which a
//! different user may hire. That also holds after a crash, when nothing shows who was hired.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{ExecutorId, Group, Name, Output, input::Phase, output::Action};
use std::collections::BTreeMap;

/// Checks invariant S24.
#[derive(Clone, Debug, Default)]
pub struct PrivatePoolClaims {
    /// The executor that has run with each claim.
    used_by: BTreeMap<Name, ExecutorId>,
}

impl Invariant for PrivatePoolClaims {
    fn name(&self) -> &'static str {
        "S24"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::PodChanged, FactKind::Output]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let is_pool = |group: &Group| ground_truth.config.group(group).pool;
        match fact {
            Fact::PodChanged {
                executor: Some(executor),
                view,
                ..
            } if view.phase == Phase::Running
                && view.labels.group.as_ref().is_some_and(is_pool) =>
            {
                let claims = view.claims.iter();
                self.used_by
                    .extend(claims.map(|claim| (claim.clone(), *executor)));
            }
            Fact::Output {
                output:
                    Output::Execute {
                        action:
                            Action::Create {
                                executor, claims, ..
                            },
                        ..
                    },
                ..
            } => {
                for claim in claims {
                    if let Some(earlier) = self.used_by.get(claim).filter(|id| *id != executor) {
                        return violated(format!(
                            "executor {executor} gets claim {claim}, with which executor {earlier} \
                             of a pool has run"
                        ));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}
