//! SERVICE: decides which chosen workers are deleted at once, because SIGTERM is their drain request.
//!
//! That is a property of a template. A release may add the signal handler and the grace period that
//! it needs, and the workers of earlier releases have neither.

use std::collections::BTreeSet;

/// The declaration in one version of a Fleet's spec.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Declared {
    /// The hash of the template.
    pub template: u64,
    /// Whether the workers finish their tasks on SIGTERM.
    pub drains_on_sigterm: bool,
}

/// Applies a spec to the `templates` that are drained by SIGTERM. An edit that changes the declaration
/// but not the template applies to all workers, and any other edit only to those of the new template.
/// Returns whether the templates of the existing workers have to be added.
pub(super) fn apply(
    templates: &mut BTreeSet<u64>,
    before: Option<Declared>,
    after: Declared,
) -> bool {
    let is_for_all =
        before.is_some_and(|before| before.template == after.template && before != after);
    if is_for_all {
        templates.clear();
    }
    match after.drains_on_sigterm {
        true => templates.insert(after.template),
        false => templates.remove(&after.template),
    };
    is_for_all && after.drains_on_sigterm
}
