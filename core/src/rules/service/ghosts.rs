//! SERVICE: drains the ghosts (SEE-3) of a service, whose workers may fetch their own tasks.
//!
//! Such a ghost is an orphan only until its ID is free. It then gets a record that is draining from
//! the start, so that it is probed, answered and deleted like any chosen worker.

use crate::{
    config::Config,
    input::Phase,
    observed::PodView,
    output::{Cause, Why},
    plan::Finding,
    snapshot::{Executor, Lifecycle, Reducer},
    types::ExecutorId,
};

/// Returns whether `view` shows a ghost that must be drained before it is deleted.
pub(crate) fn needs_drain(config: &Config, view: &PodView) -> bool {
    let group = view.labels.group.as_ref();
    group.is_some_and(|group| config.drains_ghosts(group))
        && view.deleting.is_none()
        && !matches!(view.phase, Phase::Succeeded | Phase::Failed)
}

impl Reducer<'_> {
    /// Replaces an observed ghost with the record of a draining worker.
    pub(crate) fn drain_ghost(&mut self, id: ExecutorId) {
        let view = self.remove_orphan(id).and_then(|orphan| orphan.view);
        let Some((view, group)) = view
            .as_deref()
            .and_then(|it| Some((it, it.labels.group.as_ref()?)))
        else {
            return;
        };
        // END-1: the executor with this ID has ended, so nothing is reported or counted again.
        let mut ghost = Executor {
            lifecycle: Lifecycle::released(Why::Shrink2, Cause::Shrunk, true),
            started_reported: true,
            end_counted: true,
            early_end_counted: true,
            ..Executor::new(
                self.groups.shared_key(group),
                view.labels.template.unwrap_or(0),
            )
        };
        ghost.extra_mut().worker.service.is_ghost = true;
        self.compare_template(&mut ghost);
        self.add(id, ghost);
        self.apply_view(id, view);
        self.findings.raise(Finding::GhostPod(view.name.clone()));
    }
}
