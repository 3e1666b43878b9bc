//! SPOT: drains or deletes an executor that is about to be lost. The runtime implements
//! `protect_busy`.

use crate::{
    observed::PodView,
    output::{Cause, Why},
    snapshot::{Executor, Lifecycle, Reducer, Scope},
    types::{Span, Time},
};
use serde::{Deserialize, Serialize};

/// SPOT: the reason why an executor is about to be lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Disruption {
    Preempted,
    Evicted,
    NodeLost,
}

impl Disruption {
    pub fn cause(self) -> Cause {
        match self {
            Self::Preempted => Cause::Preempted,
            Self::Evicted => Cause::Evicted,
            Self::NodeLost => Cause::NodeLost,
        }
    }

    pub fn from_cause(cause: &Cause) -> Self {
        match cause {
            Cause::Evicted => Self::Evicted,
            Cause::NodeLost => Self::NodeLost,
            _ => Self::Preempted,
        }
    }
}

impl Executor {
    /// Returns the earliest time at which the cluster is known to end the executor.
    pub fn ends_by(&self) -> Option<Time> {
        self.extra.as_deref()?.ends_by
    }

    /// Records when the grace period ends, if the pod is being deleted or is about to be.
    pub fn observe_grace_period(&mut self, now: Time, view: &PodView) {
        if let Some(grace) = view.deleting.or(view.disruption_grace) {
            self.record_end(now.after(Span::seconds(grace.into())));
        }
    }

    /// Records that the cluster ends the executor by `at`, if a drain notice may still need that.
    fn record_end(&mut self, at: Time) {
        let may_be_drained =
            !self.lifecycle.is_deleted() || self.lifecycle.has_conditional_delete();
        if may_be_drained && self.ends_by().is_none_or(|known| at < known) {
            self.extra_mut().ends_by = Some(at);
        }
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// SPOT: handles a warning that the executor is about to be lost. It is drained immediately, or
    /// deleted if it is neither registered nor running.
    pub(crate) fn disrupt(
        &mut self,
        executor: &mut Executor,
        kind: Disruption,
        until: Option<Time>,
    ) {
        if executor.has_ended() {
            return;
        }
        if let Some(until) = until {
            executor.record_end(until);
        }
        let kind = *executor.disruption.get_or_insert(kind);
        self.count_disruption(executor);
        if !matches!(executor.lifecycle, Lifecycle::Wanted) {
            return;
        }
        let drains = executor.drains_on_release(self.config, Why::Spot);
        executor.lifecycle = Lifecycle::released(Why::Spot, kind.cause(), drains);
        if let Lifecycle::Draining {
            until: deadline, ..
        } = &mut executor.lifecycle
        {
            *deadline = until.map(Into::into);
        }
    }
}
