//! SEE-1: each pod's class, the first that fits.

use crate::{
    config::Config,
    input::{ContainerView, Phase, PodView},
    plan::Class,
    types::{ExecutorId, Group},
};

/// Whose a pod is, by its labels and name.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Ownership<'a> {
    /// An executor's.
    Ours { id: ExecutorId, group: &'a Group },
    /// It has our labels, and nonsense in them: never touched.
    Malformed,
}

/// Whose that pod is. What is foreign never gets here: listings and watches select by the fleet's label.
pub(crate) fn ownership<'a>(fleet: &str, view: &'a PodView) -> Ownership<'a> {
    let labels = &view.labels;
    // An id is written in one way only: its label ends its pod's name.
    let label = labels.executor.as_deref();
    let label = label.filter(|text| id_suffix(fleet, &view.name) == Some(text));
    let id = label.and_then(|text| text.parse::<ExecutorId>().ok());
    match (id, &labels.group) {
        (Some(id), Some(group)) if !group.is_empty() => Ownership::Ours { id, group },
        _ => Ownership::Malformed,
    }
}

/// The id that a pod's name gives: all that is left of one that lost its labels.
pub(crate) fn id_by_name(fleet: &str, name: &str) -> Option<ExecutorId> {
    id_suffix(fleet, name)?.parse().ok()
}

/// What stands for the id in the name of a pod of that fleet (GROW-3).
fn id_suffix<'a>(fleet: &str, name: &'a str) -> Option<&'a str> {
    name.strip_prefix(fleet)?.strip_prefix("-exec-")
}

/// SEE-4: what left the view like this lost our label, and goes on: it is neither being deleted, nor finished, nor kept.
pub(crate) fn lost_label(config: &Config, view: &PodView) -> bool {
    let finished = matches!(class(config, view), Class::Failed | Class::Succeeded);
    view.deleting.is_none() && !finished && !view.labels.finished
}

/// The class of a pod of ours.
pub(crate) fn class(config: &Config, view: &PodView) -> Class {
    match (finished(config, view), view.phase) {
        (Some(class), _) => class,
        (None, _) if view.deleting.is_some() => Class::Terminating,
        (None, Phase::Running) => Class::Running,
        (None, Phase::Pending) => Class::Pending,
        (None, Phase::Unknown | Phase::Succeeded | Phase::Failed) => Class::Unknown,
    }
}

/// Failed or succeeded, where its containers have finished, or the main one has.
fn finished(config: &Config, view: &PodView) -> Option<Class> {
    // In its grace period it goes when the main container has ended, whatever the others did.
    let main_ended = matches!(view.main, Some(ContainerView::Terminated { .. }));
    if config.seeing.check_all_containers
        && view.sidecar_failed
        && (view.deleting.is_none() || main_ended)
    {
        return Some(Class::Failed);
    }
    match (view.phase, &view.main) {
        (Phase::Failed, _) => Some(Class::Failed),
        (Phase::Succeeded, _) => Some(Class::Succeeded),
        (Phase::Running, Some(ContainerView::Terminated { exit_code: 0, .. })) => {
            Some(Class::Succeeded)
        }
        (Phase::Running, Some(ContainerView::Terminated { .. })) => Some(Class::Failed),
        (Phase::Running | Phase::Pending | Phase::Unknown, _) => None,
    }
}
