//! S34: a pool's finished pod without a claim stays for 20 seconds, unless the fleet is ending.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    Span, Time, Uid,
    input::Phase,
    observed::Input,
    output::{Action, Why},
};
use std::collections::BTreeMap;

const RETENTION: Span = Span::seconds(20);

/// Checks invariant S34.
#[derive(Clone, Debug, Default)]
pub struct RetainedPods {
    finished_at: BTreeMap<Uid, Time>,
    is_ending: bool,
}

impl Invariant for RetainedPods {
    fn name(&self) -> &'static str {
        "S34"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[
            FactKind::PodChanged,
            FactKind::Input,
            FactKind::RequestArrived,
        ]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let (config, now) = (&ground_truth.config, ground_truth.now);
        match fact {
            Fact::Input {
                input: Input::Desired(change),
                ..
            } => self.is_ending |= change.shutdown.is_some(),
            Fact::PodChanged { view, gone, .. } => {
                let group = view.labels.group.as_ref().map(|it| config.group(it));
                let is_retained = group.is_some_and(|it| it.pool && it.claims.is_none());
                if *gone {
                    self.finished_at.remove(&view.uid);
                } else if is_retained && matches!(view.phase, Phase::Failed | Phase::Succeeded) {
                    self.finished_at.entry(view.uid.clone()).or_insert(now);
                }
            }
            Fact::RequestArrived {
                action:
                    Action::Delete {
                        executor,
                        uid: Some(uid),
                        ..
                    },
                rule: Why::End2,
                ..
            } if !self.is_ending
                && config.costs.max_idle.is_none()
                && (self.finished_at.get(uid)).is_some_and(|at| now.since(*at) < RETENTION) =>
            {
                return violated(format!(
                    "the finished pod of executor {executor} was not retained"
                ));
            }
            _ => {}
        }
        Ok(())
    }
}
