//! The set of active findings: anomalies that are reported to the engine and the operator.

use crate::{
    plan::Finding,
    types::{ExecutorId, Name},
};
use im::{OrdSet, ordset::DiffItem};
use serde::{Deserialize, Serialize};
use std::mem::discriminant;

/// Maximum number of findings kept for each variant that other clients can trigger without limit.
/// They last until the next list, and a sample is as informative as all of them.
const MAX_PER_VARIANT: usize = 100;

/// Returns the smallest value of the finding's variant, or `None` if that variant needs no limit.
fn min_of_limited_variant(finding: &Finding) -> Option<Finding> {
    let name = || Name::from("");
    match finding {
        Finding::MalformedPod(_) => Some(Finding::MalformedPod(name())),
        Finding::UnknownExecutor(_) => Some(Finding::UnknownExecutor(ExecutorId::new(0, 0))),
        Finding::NameTaken(_) => Some(Finding::NameTaken(name())),
        Finding::IllegalState(_) => Some(Finding::IllegalState(name())),
        Finding::Undecodable(_) => Some(Finding::Undecodable(name())),
        _ => None,
    }
}

/// A set of findings that stays pointer-identical when an existing finding is raised or an absent
/// one is cleared. Finding the changes to report therefore costs time proportional to the changes,
/// not to the size of the set.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Findings(OrdSet<Finding>);

impl Findings {
    pub fn raise(&mut self, finding: Finding) {
        if !self.0.contains(&finding) && !self.is_variant_full(&finding) {
            self.0.insert(finding);
        }
    }

    /// Returns whether the finding's variant has reached [`MAX_PER_VARIANT`].
    fn is_variant_full(&self, finding: &Finding) -> bool {
        if self.0.len() < MAX_PER_VARIANT {
            return false;
        }
        min_of_limited_variant(finding).is_some_and(|first| {
            let same_variant = self.0.range(first..);
            let same_variant =
                same_variant.take_while(|other| discriminant(*other) == discriminant(finding));
            same_variant.take(MAX_PER_VARIANT).count() == MAX_PER_VARIANT
        })
    }

    pub fn clear(&mut self, finding: &Finding) {
        if self.0.contains(finding) {
            self.0.remove(finding);
        }
    }

    /// Raises the finding if `found`, and clears it otherwise.
    pub fn set(&mut self, finding: Finding, found: bool) {
        match found {
            true => self.raise(finding),
            false => self.clear(&finding),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn iter(&self) -> impl Iterator<Item = &Finding> {
        self.0.iter()
    }

    /// Returns all findings, for the status.
    pub fn all(&self) -> &OrdSet<Finding> {
        &self.0
    }

    /// Returns the findings that were raised and those that were cleared since `reported`, each in
    /// sorted order.
    pub fn changes_since(&self, reported: &Self) -> (Vec<Finding>, Vec<Finding>) {
        let (mut raised, mut cleared) = (Vec::new(), Vec::new());
        if self.0.ptr_eq(&reported.0) {
            return (raised, cleared);
        }
        for change in reported.0.diff(&self.0) {
            match change {
                DiffItem::Add(finding) => raised.push(finding.clone()),
                DiffItem::Remove(finding) => cleared.push(finding.clone()),
            }
        }
        (raised, cleared)
    }
}

impl Extend<Finding> for Findings {
    fn extend<T: IntoIterator<Item = Finding>>(&mut self, findings: T) {
        for finding in findings {
            self.raise(finding);
        }
    }
}
