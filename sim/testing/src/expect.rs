//! What the processes of a run tell the test: the situations that they have reached, and the
//! driver's result.

use crate::shared;
use std::{any::Any, cell::RefCell, collections::BTreeSet, fmt::Debug};

/// Longer descriptions of a result are cut off.
pub(crate) const MAX_RESULT_CHARS: usize = 2000;

/// Records that this run has reached a situation, for [`Simulation::sometimes`](crate::Simulation::sometimes).
///
/// # Panics
/// Panics if it is not called from a simulated driver or worker.
pub fn reached(situation: &str) {
    Observed::change(|it| it.reached.insert(situation.to_owned()));
}

#[derive(Default)]
pub(crate) struct Observed {
    pub reached: BTreeSet<String>,
    pub result: Option<DriverResult>,
}

impl Observed {
    /// Changes what the current run has observed.
    pub fn change<R>(change: impl FnOnce(&mut Self) -> R) -> R {
        change(&mut shared::<RefCell<Self>>().borrow_mut())
    }

    pub fn take() -> Self {
        Self::change(std::mem::take)
    }
}

/// A driver's result of any type.
pub(crate) struct DriverResult(Box<dyn Comparable>);

trait Comparable: Any + Debug + Send + Sync {
    fn equals(&self, other: &dyn Any) -> bool;
}

impl<T: Any + Debug + PartialEq + Send + Sync> Comparable for T {
    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }
}

impl DriverResult {
    pub fn new(value: impl Any + Debug + PartialEq + Send + Sync) -> Self {
        Self(Box::new(value))
    }

    /// Describes how this result differs from that of the run without faults, if it does.
    pub fn difference(&self, expected: Option<&Self>) -> Option<String> {
        let Some(expected) = expected else {
            return Some("the driver has no result in the run without faults".to_owned());
        };
        (!(*self.0).equals(&*expected.0)).then(|| {
            let [actual, expected] = [self, expected].map(|it| format!("{:?}", it.0));
            format!(
                "the faults changed the driver's result\n  with them:    \
                 {actual:.MAX_RESULT_CHARS$}\n  without them: {expected:.MAX_RESULT_CHARS$}"
            )
        })
    }
}
