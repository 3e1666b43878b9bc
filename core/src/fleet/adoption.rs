//! LIVE-3: keeps a controller from adopting pods that the garbage collector is about to delete.
//!
//! The first list after an acquisition waits until the owners of its pods have been checked. If one
//! is gone, its pods are deleted, and the list is repeated. Each step has a limit, after which the
//! controller gets the list as it is.

use super::{
    command::{Command, CommandId, Outbox, Write},
    owner::port::{OwnerReference, Request, Response},
};
use crate::{
    observed::{Input, Listing, Outcome},
    output::Output,
    types::{RequestId, Uid},
};
use std::collections::{BTreeMap, BTreeSet};

const MAX_CONCURRENT_DELETES: usize = 32;
/// A delete fails if its pod has changed since the list, so it may need several rounds.
const MAX_ROUNDS: u8 = 4;

#[derive(Clone, Debug, Default)]
pub(super) struct Adoption {
    /// The controller's open list request.
    request: Option<(RequestId, Output)>,
    rounds: u8,
    /// The list whose owners are being checked.
    held: Option<Input>,
    /// The checks in flight, each with the deletes of its owner's pods.
    checks: BTreeMap<CommandId, Vec<Write>>,
    due: Vec<Write>,
    deletes: BTreeSet<CommandId>,
    /// Whether a delete has been sent in this round.
    has_deleted: bool,
}

impl Adoption {
    pub fn on_output(&mut self, output: &Output) {
        match output {
            Output::List { request, .. } => {
                *self = Self::default();
                self.request = Some((*request, output.clone()));
            }
            Output::Close { request } if self.is_open(*request) => *self = Self::default(),
            _ => {}
        }
    }

    fn is_open(&self, request: RequestId) -> bool {
        self.request.as_ref().is_some_and(|it| it.0 == request)
    }

    /// Passes on a list from which the controller would adopt executors, or holds it.
    pub fn on_list(&mut self, input: Input, owner: Option<&OwnerReference>, outbox: &mut Outbox) {
        if !matches!(&input, Input::Listed { request, .. } if self.is_open(*request)) {
            return outbox.inputs.push_back(input);
        }
        if let Input::Listed {
            outcome: Ok(listing),
            ..
        } = &input
            && self.rounds < MAX_ROUNDS
        {
            let others = listing.owners.iter();
            for (other, pods) in others.filter(|it| Some(it.0) != owner && may_check(it.0, owner)) {
                let deletes = deletes_of(listing, pods);
                if !deletes.is_empty() {
                    let check = outbox.request(Request::Exists(other.clone()));
                    self.checks.insert(check, deletes);
                }
            }
        }
        (self.held, self.has_deleted) = (Some(input), false);
        self.advance(outbox);
    }

    pub fn on_response(&mut self, id: CommandId, response: &Response, outbox: &mut Outbox) {
        if let Some(deletes) = self.checks.remove(&id) {
            if *response == Response::Exists(false) {
                self.due.extend(deletes);
            }
            self.advance(outbox);
        }
    }

    pub fn on_outcome(&mut self, id: CommandId, outcome: &Outcome, outbox: &mut Outbox) {
        if self.deletes.remove(&id) {
            if let Outcome::Refused(_) | Outcome::Unclear(_) = outcome {
                self.due.clear();
            }
            self.has_deleted = true;
            self.advance(outbox);
        }
    }

    fn advance(&mut self, outbox: &mut Outbox) {
        while self.deletes.len() < MAX_CONCURRENT_DELETES
            && let Some(delete) = self.due.pop()
        {
            self.deletes.insert(outbox.write(delete));
        }
        if !self.checks.is_empty() || !self.deletes.is_empty() {
            return;
        }
        match (self.held.take(), &self.request) {
            (Some(_), Some((_, list))) if self.has_deleted => {
                self.rounds += 1;
                outbox.push(Command::Output(list.clone()));
            }
            (held, _) => outbox.inputs.extend(held),
        }
    }
}

/// Returns whether `other` is certainly in the fleet's namespace, so that its absence there shows
/// that it is gone. Drivers choose Leases and pods as owners.
fn may_check(other: &OwnerReference, owner: Option<&OwnerReference>) -> bool {
    let is_predecessor = |it: &OwnerReference| {
        (&it.api_version, &it.kind, &it.name) == (&other.api_version, &other.kind, &other.name)
    };
    matches!(
        (&*other.api_version, &*other.kind),
        ("v1", "Pod") | ("coordination.k8s.io/v1", "Lease")
    ) || owner.is_some_and(is_predecessor)
}

fn deletes_of(listing: &Listing, uids: &BTreeSet<Uid>) -> Vec<Write> {
    let pods = listing.pods.iter().filter(|pod| uids.contains(&pod.uid));
    let deletes = pods.filter(|pod| pod.deleting.is_none()).filter_map(|pod| {
        Some(Write::Collect {
            executor: pod.executor_id()?,
            uid: pod.uid.clone(),
            revision: pod.revision,
        })
    });
    deletes.collect()
}
