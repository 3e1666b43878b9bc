//! LIVE-2: decides whether the targets that another driver saved are restored.
//!
//! Deleting the executors' owner ends a fleet. So targets that were saved under another owner are
//! restored only if the next list shows that executors have outlived it.

use super::{
    command::{Command, Outbox},
    owner::port::OwnerReference,
};
use crate::{
    input::Phase,
    observed::{Input, PodView},
};

#[derive(Clone, Debug, Default)]
pub(super) struct InheritedTargets {
    /// The owner of the targets that are neither restored nor discarded yet.
    undecided: Option<Option<String>>,
    /// The input that waits for the restored targets.
    held: Option<Input>,
}

impl InheritedTargets {
    pub fn on_found(&mut self, owner: Option<String>) {
        self.undecided = Some(owner);
    }

    /// Passes on the acquisition of the lease. The controller needs the targets before the
    /// checkpoint. Otherwise they would look like a change, which resumes an idle fleet (COST).
    pub fn on_acquired(
        &mut self,
        input: Input,
        owner: Option<&OwnerReference>,
        outbox: &mut Outbox,
    ) {
        let is_same = |saved: &mut Option<String>| {
            saved.is_none() || saved.as_ref() == owner.map(|it| &it.uid)
        };
        match self.undecided.take_if(is_same) {
            Some(_) => self.restore_before(input, outbox),
            None => outbox.inputs.push_back(input),
        }
    }

    /// Returns a list if the controller may get it now. It needs the targets before it acts.
    pub fn on_list(&mut self, input: Input, outbox: &mut Outbox) -> Option<Input> {
        let is_alive = |pod: &PodView| {
            pod.deleting.is_none() && !matches!(pod.phase, Phase::Succeeded | Phase::Failed)
        };
        if let Input::Listed {
            outcome: Ok(listing),
            ..
        } = &input
            && self.undecided.take().is_some()
        {
            if listing.pods.iter().any(is_alive) {
                self.restore_before(input, outbox);
                return None;
            }
            outbox.push(Command::DiscardTargets);
        }
        Some(input)
    }

    fn restore_before(&mut self, input: Input, outbox: &mut Outbox) {
        outbox.inputs.extend(self.held.replace(input));
        outbox.push(Command::RestoreTargets);
    }

    pub fn on_restored(&mut self, outbox: &mut Outbox) {
        outbox.inputs.extend(self.held.take());
    }
}
