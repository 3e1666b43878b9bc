//! What is not as it should be.

use crate::{
    plan::Finding,
    types::{ExecutorId, Name},
};
use im::{OrdSet, ordset::DiffItem};
use serde::{Deserialize, Serialize};
use std::mem::discriminant;

/// So many are kept of each sort that anybody can bring about without end, until a listing clears them: a few tell as much as all.
const MAX_PER_VARIANT: usize = 100;

/// The first there can be of its sort, where that may come without end.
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

/// Findings that stay the very same set when one is raised that they have, or cleared that they lack: whether there is
/// anything new to tell costs what has changed, however many there are.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Findings(OrdSet<Finding>);

impl Findings {
    pub fn raise(&mut self, finding: Finding) {
        if !self.0.contains(&finding) && !self.is_variant_full(&finding) {
            self.0.insert(finding);
        }
    }

    /// Whether one more of its sort tells nothing new.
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

    /// Whether that is found from now on.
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

    /// All of them, to be shown.
    pub fn all(&self) -> &OrdSet<Finding> {
        &self.0
    }

    /// What is found now and was not in `told`, and what was and is no more; each in order.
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
