//! LIVE-3: follows an owner that is deleted or recreated, and restores references to it.
//!
//! The owner can be recreated under the same name, for example by deleting a Deployment and applying
//! it again. It then has a new UID, and the garbage collector deletes every object that references
//! the old one. Pods and claims can also lose their reference, as in a restore from a backup.

use super::port::{LifetimeError, OwnerReference, Request, Response};
use crate::{
    fleet::command::{Command, CommandId, Outbox, Warning},
    input::Failure,
    plan::Problem,
    types::{Span, Time},
};

/// The minimum interval between reads of the owner.
const READ_INTERVAL: Span = Span::seconds(10);

#[derive(Clone, Debug, Default)]
pub(super) struct CurrentOwner {
    pub reference: Option<OwnerReference>,
    pub is_missing: bool,
    repair: Repair,
    /// Why the last repair failed, until one succeeds.
    failure: Option<Failure>,
    /// Whether the references that an earlier version wrote have been corrected.
    is_corrected: bool,
    /// The request in flight that corrects them.
    correction: Option<CommandId>,
    needs_read: bool,
    read: Option<CommandId>,
    next_read_at: Time,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Repair {
    #[default]
    NotNeeded,
    /// The repair starts once the owner has been read again. A reference to an owner that no longer
    /// exists would make the garbage collector delete the executors.
    Due,
    Running(CommandId),
    /// Another object without an owner was seen since the repair began.
    Outdated(CommandId),
    /// The repair is retried after the next list.
    Failed,
}

impl CurrentOwner {
    pub fn set(&mut self, owner: Option<OwnerReference>, outbox: &mut Outbox) {
        if self.reference != owner {
            outbox.push(Command::SetOwner(owner.clone()));
            (self.reference, self.is_missing, self.read) = (owner, false, None);
        }
    }

    pub fn on_ownerless(&mut self) {
        self.repair = match self.repair {
            Repair::NotNeeded => Repair::Due,
            Repair::Running(id) => Repair::Outdated(id),
            repair => repair,
        };
    }

    /// Another client has deleted an executor. It may be the garbage collector.
    pub fn on_foreign_delete(&mut self, now: Time) {
        self.needs_read |= self.read.is_none() && self.next_read_at <= now;
    }

    /// Handles a list that a controller that acts has applied.
    pub fn on_list(&mut self, has_pods: bool, outbox: &mut Outbox) {
        if self.repair == Repair::Failed {
            self.repair = Repair::Due;
        }
        if let Some(owner) = self.reference.as_ref().filter(|it| !it.may_be_controller())
            && has_pods
            && !std::mem::replace(&mut self.is_corrected, true)
        {
            self.correction = Some(outbox.request(Request::Repair(owner.clone())));
        }
    }

    pub fn wake_at(&self, is_acting: bool) -> Option<Time> {
        let is_due = self.needs_read || self.is_missing || self.repair == Repair::Due;
        (is_due && is_acting && self.reference.is_some() && self.read.is_none())
            .then_some(self.next_read_at)
    }

    pub fn run(&mut self, now: Time, is_acting: bool, outbox: &mut Outbox) {
        if let Some(owner) = &self.reference
            && self.wake_at(is_acting).is_some_and(|at| at <= now)
        {
            self.read = Some(outbox.request(Request::ReadOwner(owner.clone())));
            (self.needs_read, self.next_read_at) = (false, now.after(READ_INTERVAL));
        }
    }

    pub fn on_response(
        &mut self,
        id: CommandId,
        response: &Response,
        is_acting: bool,
        outbox: &mut Outbox,
    ) {
        if self.read.take_if(|it| *it == id).is_some() {
            self.on_read(response, is_acting, outbox);
        } else if self.correction.take_if(|it| *it == id).is_some() {
            self.is_corrected &= *response == Response::Done;
        } else if [Repair::Running(id), Repair::Outdated(id)].contains(&self.repair) {
            let is_outdated = self.repair == Repair::Outdated(id);
            match response {
                Response::Done => {
                    self.repair = if is_outdated {
                        Repair::Due
                    } else {
                        Repair::NotNeeded
                    };
                    self.failure = None;
                }
                _ if !is_acting => self.repair = Repair::Due,
                _ => self.on_repair_failed(response, outbox),
            }
        }
    }

    fn on_read(&mut self, response: &Response, is_acting: bool, outbox: &mut Outbox) {
        match (response, self.reference.clone()) {
            (Response::Owner(Some(owner)), known) => {
                if Some(owner) != known.as_ref() {
                    outbox.warn(Warning::OwnerRecreated(owner.clone()));
                    self.set(Some(owner.clone()), outbox);
                    self.is_corrected = false;
                }
                self.is_missing = false;
                if self.repair == Repair::Due && is_acting {
                    self.repair = Repair::Running(outbox.request(Request::Repair(owner.clone())));
                }
            }
            (Response::Owner(None), Some(known)) if !self.is_missing => {
                self.is_missing = true;
                outbox.warn(Warning::OwnerMissing(known));
            }
            (Response::Failed(_), _) if self.repair == Repair::Due && is_acting => {
                self.on_repair_failed(response, outbox);
            }
            _ => {}
        }
    }

    fn on_repair_failed(&mut self, response: &Response, outbox: &mut Outbox) {
        let why = match response.clone().into_error() {
            LifetimeError::Failed(why) => why,
            LifetimeError::Refused(_) => Failure::Forbidden,
        };
        self.repair = Repair::Failed;
        if self.failure.replace(why.clone()).as_ref() != Some(&why) {
            outbox.warn(Warning::OwnerNotSet(why));
        }
    }

    pub fn missing(&self) -> Option<&OwnerReference> {
        self.reference.as_ref().filter(|_| self.is_missing)
    }

    pub fn problems(&self) -> impl Iterator<Item = Problem> {
        let missing = self.missing().map(|owner| Problem::OwnerMissing {
            kind: owner.kind.as_str().into(),
            name: owner.name.as_str().into(),
        });
        let not_set = self.failure.clone().map(|why| Problem::OwnerNotSet { why });
        missing.into_iter().chain(not_set)
    }
}
