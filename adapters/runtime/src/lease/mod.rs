//! The state machine that acquires, renews and releases the fleet's Lease by compare-and-swap
//! (LIVE-1, LIVE-2). It performs no I/O: it returns requests, and the caller passes in the
//! responses.

pub(crate) mod checkpoint;
pub(crate) mod identity;
pub(crate) mod numbers;

use self::{
    checkpoint::{restore_checkpoint, save_checkpoint},
    identity::Identity,
    numbers::{Numbering, Numbers},
};
use super::groups::{rolls::Rolls, saved_targets::SavedTargets};
use evenkeel_core::{
    Span, Time,
    input::{Checkpoint, Failure, LeaseResult},
    observed::Input,
    output::LeaseOperation,
};
use evenkeel_port::{Lease, LeaseError, LeaseRequest, LeaseSpec};
use jiff::Timestamp;
use std::{collections::BTreeMap, sync::Arc};

/// Acquires, renews and releases one fleet's Lease on behalf of one holder.
#[derive(Clone, Debug)]
pub struct LeaseKeeper {
    identity: Identity,
    duration: Span,
    state: State,
    /// The Lease as this keeper last read or wrote it.
    last_known: Option<Lease>,
    /// Another holder's Lease, and the local time since which it has been unchanged.
    unchanged_since: Option<(Lease, Time)>,
    /// When another holder's Lease was last read.
    other_read_at: Time,
    /// Whether the last operation showed that another holder is alive.
    is_other_alive: bool,
    /// The executor numbering, if it is stored in the Lease.
    numbers: Option<Numbers>,
    /// The rollouts, if they are stored in the Lease.
    rolls: Option<Rolls>,
    /// The targets, if they are stored in the Lease.
    targets: Option<Arc<SavedTargets>>,
    /// Whether the Lease may outlive the fleet to preserve its checkpoint, because it is only a file.
    pub(super) is_local: bool,
}

/// Returns how long one operation on the Lease may take.
pub(crate) fn time_limit(config: &evenkeel_core::Config) -> std::time::Duration {
    let third = config.living.lease_duration.0 / 3;
    std::time::Duration::from_millis(third.min(config.growing.request_timeout.0))
}

/// Returns the result of a lease operation when leasing is disabled. No other process uses the
/// cluster, so every operation succeeds.
#[must_use]
pub fn always_ours(operation: &LeaseOperation) -> LeaseResult {
    match operation {
        LeaseOperation::Take => LeaseResult::Held {
            incarnation: 1,
            until: Time::NEVER,
            memory: Checkpoint::default(),
        },
        LeaseOperation::Renew { .. } => LeaseResult::Renewed { until: Time::NEVER },
        LeaseOperation::GiveUp | LeaseOperation::Remove => LeaseResult::Gone,
    }
}

/// Returns a human-readable description of the Lease's holder, or `None` if it appears to have no
/// live holder.
#[must_use]
pub fn keeper_of(lease: &Lease) -> Option<String> {
    let (spec, identity) = (&lease.spec, Identity::of_this_process(None));
    let holder = spec
        .holder
        .as_deref()
        .filter(|holder| !identity.knows_dead(holder))?;
    // Allow for clock skew: a lease that appears to have expired recently may still be held.
    let seconds_since_renewal = Timestamp::now().as_second() - spec.renewed?.as_second();
    (seconds_since_renewal < 4 * i64::from(spec.duration_s))
        .then(|| identity.describe_holder(holder))
}

/// The next step of a lease operation.
#[derive(Clone, Debug, PartialEq)]
pub enum LeaseStep {
    /// Send this request and pass the response to [`LeaseKeeper::answered`].
    Send(LeaseRequest),
    /// The operation has finished with this result.
    Done(LeaseResult),
}

#[derive(Clone, Debug)]
enum State {
    Idle,
    /// A read of the Lease is in flight for this operation.
    Reading(LeaseOperation),
    /// A write is in flight for this operation. Includes when it was sent, by the local clock and
    /// the wall clock.
    Writing(LeaseOperation, Time, Timestamp),
}

impl LeaseKeeper {
    /// Creates a keeper whose leases are valid for `duration`.
    #[must_use]
    pub fn new(identity: Identity, duration: Span) -> Self {
        Self {
            identity,
            duration,
            state: State::Idle,
            last_known: None,
            unchanged_since: None,
            other_read_at: Time(0),
            is_other_alive: false,
            numbers: None,
            rolls: None,
            targets: None,
            is_local: false,
        }
    }

    /// Also stores the executor numbering in the Lease.
    pub(super) fn with_numbers(mut self, numbers: Numbers) -> Self {
        self.numbers = Some(numbers);
        self
    }

    /// Sets the rollouts to store in subsequent writes.
    pub(super) fn set_rolls(&mut self, rolls: Rolls) {
        self.rolls = Some(rolls);
    }

    /// Returns the rollouts stored in the last known Lease.
    pub(super) fn rolls(&self) -> Rolls {
        self.last_known
            .as_ref()
            .map(Rolls::from_lease)
            .unwrap_or_default()
    }

    /// Sets the targets to store in subsequent writes. With `None`, the annotation is left as it is.
    pub(super) fn set_targets(&mut self, targets: Option<Arc<SavedTargets>>) {
        self.targets = targets;
    }

    /// Returns the targets stored in the last known Lease.
    pub(super) fn saved_targets(&self) -> Option<SavedTargets> {
        SavedTargets::read(&self.last_known.as_ref()?.spec)
    }

    /// Returns a human-readable description of the holder that this keeper is waiting for, or
    /// `None` if there is none or it is unknown.
    #[must_use]
    pub fn waits_for(&self) -> Option<String> {
        let (lease, _) = self.unchanged_since.as_ref()?;
        Some(self.identity.describe_holder(lease.spec.holder.as_deref()?))
    }

    /// Converts the result of the last operation to the controller's input.
    #[must_use]
    pub fn to_input(&self, result: LeaseResult) -> Input {
        match result {
            LeaseResult::HeldByOther if !self.is_other_alive => Input::LeaseUnchanged,
            result => Input::Lease(result),
        }
    }

    /// Starts a lease operation. `now` is the runtime's monotonic time. `wall` is the wall-clock
    /// time, which is written for other readers and never used for expiry.
    pub fn begin(&mut self, now: Time, wall: Timestamp, operation: LeaseOperation) -> LeaseStep {
        self.is_other_alive = false;
        let request = match (&operation, &self.last_known) {
            (LeaseOperation::Take, _) => return self.start_read(operation),
            (LeaseOperation::Renew { .. }, None) => return self.finish(LeaseResult::Lost),
            (LeaseOperation::GiveUp | LeaseOperation::Remove, None) => {
                return self.finish(LeaseResult::Gone);
            }
            (
                LeaseOperation::Renew {
                    incarnation,
                    memory,
                },
                Some(last_known),
            ) => self.renew_request(wall, last_known, *incarnation, memory.as_ref()),
            (LeaseOperation::GiveUp, Some(last_known)) => self.release_request(wall, last_known),
            (LeaseOperation::Remove, Some(last_known)) => self.remove_request(wall, last_known),
        };
        self.start_write(now, wall, operation, request)
    }

    /// Continues the operation with the response to the last request.
    pub fn answered(
        &mut self,
        now: Time,
        wall: Timestamp,
        response: Result<Option<Lease>, LeaseError>,
    ) -> LeaseStep {
        match (std::mem::replace(&mut self.state, State::Idle), response) {
            (State::Reading(operation), Err(LeaseError::Absent)) => {
                self.on_read(now, wall, operation, None)
            }
            (State::Reading(operation), Ok(found)) => self.on_read(now, wall, operation, found),
            (State::Writing(LeaseOperation::Take, sent_at, wall), Ok(Some(lease))) => {
                self.on_acquired(sent_at, wall, lease)
            }
            (State::Writing(LeaseOperation::Renew { .. }, sent_at, _), Ok(Some(lease))) => {
                self.record_written(lease);
                let until = sent_at.after(self.duration);
                self.finish(LeaseResult::Renewed { until })
            }
            // The Lease was deleted or released, so it has no holder.
            (State::Writing(..), Err(LeaseError::Absent))
            | (State::Writing(LeaseOperation::GiveUp | LeaseOperation::Remove, ..), Ok(_)) => {
                self.finish_without_lease(LeaseResult::Gone)
            }
            // The Lease is too large, including other clients' annotations. Holding it matters more
            // than the data in it, so retry without the checkpoint, and then without the rollouts
            // and the targets.
            (
                State::Writing(
                    LeaseOperation::Renew {
                        incarnation,
                        memory,
                    },
                    ..,
                ),
                Err(LeaseError::Failed(Failure::Server(413 | 422))),
            ) if memory.is_some() || self.rolls.is_some() => {
                if memory.is_none() {
                    self.rolls = None;
                    self.targets = self.targets.as_ref().map(|_| Arc::default());
                }
                let memory = None;
                let operation = LeaseOperation::Renew {
                    incarnation,
                    memory,
                };
                self.begin(now, wall, operation)
            }
            (
                State::Writing(operation @ (LeaseOperation::Take | LeaseOperation::GiveUp), ..),
                Err(LeaseError::Failed(Failure::Server(413 | 422))),
            ) if self.targets.is_some() => {
                self.targets = None;
                self.begin(now, wall, operation)
            }
            // The cluster withholds the Lease while a live process has locked it, so the last
            // holder that was seen is out of date.
            (State::Reading(_), Err(LeaseError::Conflict)) => {
                self.unchanged_since = None;
                self.is_other_alive = true;
                self.finish(LeaseResult::HeldByOther)
            }
            (
                State::Writing(LeaseOperation::Take, ..) | State::Idle,
                Err(LeaseError::Conflict | LeaseError::Absent),
            ) => self.finish(LeaseResult::HeldByOther),
            // The Lease has changed since it was read, possibly by one of our own writes whose
            // response was lost. Read it again.
            (State::Writing(operation, ..), Err(LeaseError::Conflict)) => {
                self.start_read(operation)
            }
            (_, Err(LeaseError::Failed(failure))) => self.finish(LeaseResult::Failed(failure)),
            (_, Ok(_)) => self.finish(LeaseResult::Failed(Failure::Undecodable)),
        }
    }

    fn start_read(&mut self, operation: LeaseOperation) -> LeaseStep {
        self.state = State::Reading(operation);
        LeaseStep::Send(LeaseRequest::Get)
    }

    fn start_write(
        &mut self,
        now: Time,
        wall: Timestamp,
        operation: LeaseOperation,
        request: LeaseRequest,
    ) -> LeaseStep {
        self.state = State::Writing(operation, now, wall);
        LeaseStep::Send(request)
    }

    fn finish(&mut self, result: LeaseResult) -> LeaseStep {
        self.state = State::Idle;
        LeaseStep::Done(result)
    }

    /// Finishes the operation and records that this keeper no longer holds the Lease.
    fn finish_without_lease(&mut self, result: LeaseResult) -> LeaseStep {
        self.last_known = None;
        self.finish(result)
    }

    /// Continues the operation after reading the Lease. Any write of ours that the read reveals
    /// belongs to an earlier operation.
    fn on_read(
        &mut self,
        now: Time,
        wall: Timestamp,
        operation: LeaseOperation,
        found: Option<Lease>,
    ) -> LeaseStep {
        match (operation, found) {
            (LeaseOperation::Take, None) => {
                self.last_known = None;
                let mut spec = self.spec(wall, 1, BTreeMap::new());
                self.write_targets(&mut spec);
                self.start_write(now, wall, LeaseOperation::Take, LeaseRequest::Create(spec))
            }
            (LeaseOperation::Take, Some(lease)) if !self.can_acquire(now, &lease) => {
                self.finish(LeaseResult::HeldByOther)
            }
            (LeaseOperation::Take, Some(lease)) => {
                let last = lease.spec.transitions;
                // If an earlier acquisition succeeded but its response was lost, no controller has
                // used that incarnation number, so reuse it.
                let is_unused = lease.spec.holder == Some(self.identity.to_string())
                    && self
                        .last_known
                        .as_ref()
                        .is_none_or(|lease| lease.spec.transitions < last);
                let transitions = last.saturating_add(u32::from(!is_unused));
                let mut spec = self.spec(wall, transitions, lease.spec.annotations.clone());
                // Carry the previous holder's targets over in the same write, so that they survive
                // a crash right after it.
                match SavedTargets::read(&lease.spec).filter(|_| self.targets.is_some()) {
                    Some(inherited) => inherited.write(&mut spec),
                    None => self.write_targets(&mut spec),
                }
                self.start_write(
                    now,
                    wall,
                    LeaseOperation::Take,
                    replace_request(&lease, spec),
                )
            }
            (operation, Some(lease)) if lease.spec.holder == Some(self.identity.to_string()) => {
                self.last_known = Some(lease);
                self.begin(now, wall, operation)
            }
            (LeaseOperation::Renew { .. }, Some(_)) => self.finish_without_lease(LeaseResult::Lost),
            _ => self.finish_without_lease(LeaseResult::Gone),
        }
    }

    /// Returns whether the Lease is free, ours, held by a dead process, or has been unchanged for
    /// its full duration by the local clock.
    fn can_acquire(&mut self, now: Time, lease: &Lease) -> bool {
        let Some(holder) = &lease.spec.holder else {
            return true;
        };
        if *holder == self.identity.to_string() || self.identity.knows_dead(holder) {
            return true;
        }
        let previous_read = std::mem::replace(&mut self.other_read_at, now);
        match &self.unchanged_since {
            Some((seen, since)) if seen == lease => {
                now.since(*since) >= self.duration_of(lease) && self.identity.may_succeed(holder)
            }
            seen => {
                // A change since a much earlier read says nothing about the present.
                self.is_other_alive = seen.is_some() && now.since(previous_read) < self.duration;
                self.unchanged_since = Some((lease.clone(), now));
                false
            }
        }
    }

    /// Returns how long `lease` is valid after each renewal. Prefers the duration written by the
    /// holder, whose config may differ from ours.
    fn duration_of(&self, lease: &Lease) -> Span {
        match lease.spec.duration_s {
            0 => self.duration,
            seconds => Span::seconds(seconds.into()),
        }
    }

    fn on_acquired(&mut self, sent_at: Time, wall: Timestamp, lease: Lease) -> LeaseStep {
        let memory = restore_checkpoint(&lease.spec.annotations, wall);
        let incarnation = lease.spec.transitions;
        self.record_written(lease);
        self.unchanged_since = None;
        self.finish(LeaseResult::Held {
            incarnation,
            until: sent_at.after(self.duration),
            memory,
        })
    }

    fn renew_request(
        &self,
        wall: Timestamp,
        last_known: &Lease,
        incarnation: u32,
        memory: Option<&Checkpoint>,
    ) -> LeaseRequest {
        let mut spec = LeaseSpec {
            renewed: Some(wall),
            transitions: incarnation,
            ..last_known.spec.clone()
        };
        if let Some(memory) = memory {
            save_checkpoint(&mut spec.annotations, memory, wall);
        }
        spec.annotations = self.with_numbering(incarnation, spec.annotations);
        self.write_rolls(&mut spec);
        self.write_targets(&mut spec);
        replace_request(last_known, spec)
    }

    /// Builds the write that releases the Lease on a clean shutdown. The next controller gets the
    /// next incarnation number and no failure history.
    fn release_request(&self, wall: Timestamp, last_known: &Lease) -> LeaseRequest {
        let mut spec = LeaseSpec {
            holder: None,
            renewed: Some(wall),
            ..last_known.spec.clone()
        };
        // Keep the per-group state and the removals, because the executors keep running, and a
        // suspension, so that no executors are created for a suspended fleet.
        let checkpoint = Checkpoint {
            failures: Vec::new(),
            halted: false,
            startup_failures: Vec::new(),
            backoffs: BTreeMap::new(),
            causes: Vec::new(),
            ..restore_checkpoint(&spec.annotations, wall)
        };
        save_checkpoint(&mut spec.annotations, &checkpoint, wall);
        if let Some(numbers) = &self.numbers {
            let mut numbering = Numbering::read(&spec.annotations);
            numbers.update_for_release(&mut numbering);
            numbering.write(&mut spec.annotations);
        }
        self.write_rolls(&mut spec);
        self.write_targets(&mut spec);
        replace_request(last_known, spec)
    }

    fn write_rolls(&self, spec: &mut LeaseSpec) {
        if let Some(rolls) = &self.rolls {
            rolls.write(&mut spec.annotations);
        }
    }

    fn write_targets(&self, spec: &mut LeaseSpec) {
        if let Some(targets) = &self.targets {
            targets.write(spec);
        }
    }

    /// Builds the request that deletes the Lease when the fleet ends. If executor numbers were
    /// used, or a local Lease has a checkpoint for the next run, the Lease is kept to preserve
    /// those, with no holder and the rest of its state reset.
    fn remove_request(&self, wall: Timestamp, last_known: &Lease) -> LeaseRequest {
        let numbering = Numbering::read(&last_known.spec.annotations);
        let numbers = self.numbers.as_ref();
        let numbering = numbers.and_then(|numbers| numbers.final_numbering(numbering));
        let memory = restore_checkpoint(&last_known.spec.annotations, wall).for_next_run();
        let is_kept = self.is_local && memory != Checkpoint::default();
        let Some(numbering) = numbering.or(is_kept.then(Numbering::default)) else {
            return LeaseRequest::Delete {
                uid: last_known.uid.clone(),
                revision: last_known.revision,
            };
        };
        let mut spec = LeaseSpec {
            holder: None,
            transitions: 0,
            acquired: None,
            renewed: Some(wall),
            ..last_known.spec.clone()
        };
        save_checkpoint(&mut spec.annotations, &memory, wall);
        Rolls::default().write(&mut spec.annotations);
        SavedTargets::default().write(&mut spec);
        numbering.write(&mut spec.annotations);
        replace_request(last_known, spec)
    }

    /// Returns `annotations` with the executor numbers reserved for `incarnation`.
    fn with_numbering(
        &self,
        incarnation: u32,
        mut annotations: BTreeMap<String, String>,
    ) -> BTreeMap<String, String> {
        if let Some(numbers) = &self.numbers {
            let mut numbering = Numbering::read(&annotations);
            numbers.update_for_renewal(incarnation, &mut numbering);
            numbering.write(&mut annotations);
        }
        annotations
    }

    /// Records a successfully written Lease. The executor numbers reserved in it can now be
    /// assigned.
    fn record_written(&mut self, lease: Lease) {
        if let Some(numbers) = &self.numbers {
            numbers.set_persisted(Numbering::read(&lease.spec.annotations));
        }
        self.last_known = Some(lease);
    }

    fn spec(
        &self,
        wall: Timestamp,
        transitions: u32,
        annotations: BTreeMap<String, String>,
    ) -> LeaseSpec {
        LeaseSpec {
            holder: Some(self.identity.to_string()),
            transitions,
            duration_s: u32::try_from(self.duration.0.div_ceil(1000)).unwrap_or(u32::MAX),
            acquired: Some(wall),
            renewed: Some(wall),
            annotations: self.with_numbering(transitions, annotations),
        }
    }
}

/// Builds a conditional write that replaces the spec of `lease`.
fn replace_request(lease: &Lease, spec: LeaseSpec) -> LeaseRequest {
    LeaseRequest::Replace {
        uid: lease.uid.clone(),
        revision: lease.revision,
        spec,
    }
}

#[cfg(test)]
mod tests {
    use super::{
        checkpoint::tests::{backoff, group_with_grant},
        *,
    };
    use evenkeel_core::{
        Revision, Uid,
        input::{GroupCheckpoint, Usage},
    };

    const LEASE_DURATION: Span = Span::seconds(15);

    fn wall(seconds: i64) -> Timestamp {
        Timestamp::from_second(1_900_000_000 + seconds).expect("timestamp is valid")
    }

    /// An in-memory API server that stores one Lease.
    #[derive(Default)]
    struct Store {
        lease: Option<Lease>,
        revision: u64,
    }

    impl Store {
        fn lease(&mut self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
            let matches = |lease: &Option<Lease>, uid: &Uid, revision: Revision| match lease {
                None => Err(LeaseError::Absent),
                Some(lease) if lease.uid != *uid || lease.revision != revision => {
                    Err(LeaseError::Conflict)
                }
                Some(_) => Ok(()),
            };
            let spec = match request {
                LeaseRequest::Get => return self.lease.clone().map(Some).ok_or(LeaseError::Absent),
                LeaseRequest::Create(_) if self.lease.is_some() => {
                    return Err(LeaseError::Conflict);
                }
                LeaseRequest::Create(spec) => spec,
                LeaseRequest::Replace {
                    uid,
                    revision,
                    spec,
                } => {
                    matches(&self.lease, &uid, revision)?;
                    spec
                }
                LeaseRequest::Delete { uid, revision } => {
                    matches(&self.lease, &uid, revision)?;
                    self.lease = None;
                    return Ok(None);
                }
            };
            self.revision += 1;
            let revision = Revision::new(self.revision).expect("revision is nonzero");
            self.lease = Some(Lease {
                uid: "u".into(),
                revision,
                spec,
            });
            Ok(self.lease.clone())
        }

        fn operation(
            &mut self,
            keeper: &mut LeaseKeeper,
            now: Time,
            operation: LeaseOperation,
        ) -> LeaseResult {
            let at = wall(i64::try_from(now.0 / 1000).expect("time fits in i64"));
            let mut step = keeper.begin(now, at, operation);
            loop {
                match step {
                    LeaseStep::Done(result) => return result,
                    LeaseStep::Send(request) => {
                        step = keeper.answered(now, at, self.lease(request))
                    }
                }
            }
        }
    }

    fn keeper() -> LeaseKeeper {
        LeaseKeeper::new(Identity::of_this_process(None), LEASE_DURATION)
    }

    fn renew(incarnation: u32) -> LeaseOperation {
        LeaseOperation::Renew {
            incarnation,
            memory: None,
        }
    }

    #[test]
    fn each_acquisition_increments_transitions() {
        let (mut store, mut first, mut second) = (Store::default(), keeper(), keeper());
        let held = store.operation(&mut first, Time(0), LeaseOperation::Take);
        assert!(matches!(
            held,
            LeaseResult::Held {
                incarnation: 1,
                until: Time(15_000),
                ..
            }
        ));
        assert_eq!(
            store.operation(&mut first, Time(1000), LeaseOperation::GiveUp),
            LeaseResult::Gone
        );
        let held = store.operation(&mut second, Time(2000), LeaseOperation::Take);
        assert!(matches!(held, LeaseResult::Held { incarnation: 2, .. }));
    }

    #[test]
    fn unrenewed_lease_is_taken_over_after_its_duration() {
        let (mut store, mut first, mut second) = (Store::default(), keeper(), keeper());
        store.operation(&mut first, Time(0), LeaseOperation::Take);
        assert_eq!(
            store.operation(&mut second, Time(100), LeaseOperation::Take),
            LeaseResult::HeldByOther
        );
        store.operation(&mut first, Time(5000), renew(1));
        for now_ms in [6_000, 15_100, 20_999] {
            assert_eq!(
                store.operation(&mut second, Time(now_ms), LeaseOperation::Take),
                LeaseResult::HeldByOther,
                "{now_ms}"
            );
        }
        let held = store.operation(&mut second, Time(21_000), LeaseOperation::Take);
        assert!(matches!(held, LeaseResult::Held { incarnation: 2, .. }));
        assert_eq!(
            store.operation(&mut first, Time(21_001), renew(1)),
            LeaseResult::Lost
        );
    }

    #[test]
    fn takeover_uses_the_holders_lease_duration() {
        for (theirs, ours) in [(60, 5), (5, 60)] {
            let keeper =
                |seconds| LeaseKeeper::new(Identity::of_this_process(None), Span::seconds(seconds));
            let (mut store, mut first, mut second) =
                (Store::default(), keeper(theirs), keeper(ours));
            store.operation(&mut first, Time(0), LeaseOperation::Take);
            for now_ms in [0, theirs * 1000 - 1] {
                let result = store.operation(&mut second, Time(now_ms), LeaseOperation::Take);
                assert_eq!(
                    result,
                    LeaseResult::HeldByOther,
                    "{theirs} s, after {now_ms} ms"
                );
            }
            let held = store.operation(&mut second, Time(theirs * 1000), LeaseOperation::Take);
            assert!(matches!(held, LeaseResult::Held { .. }), "{theirs} s");
        }
    }

    #[test]
    fn lease_without_duration_uses_our_duration() {
        let (mut store, mut first, mut second) = (Store::default(), keeper(), keeper());
        store.operation(&mut first, Time(0), LeaseOperation::Take);
        store
            .lease
            .as_mut()
            .expect("lease was acquired")
            .spec
            .duration_s = 0;
        for (at, is_acquired) in [(0, false), (14_999, false), (15_000, true)] {
            let result = store.operation(&mut second, Time(at), LeaseOperation::Take);
            assert_eq!(
                matches!(result, LeaseResult::Held { .. }),
                is_acquired,
                "{at}"
            );
        }
    }

    #[test]
    fn deleted_lease_is_reported_gone() {
        let (mut store, mut keeper) = (Store::default(), keeper());
        for operation in [renew(1), LeaseOperation::Take] {
            store.operation(&mut keeper, Time(0), LeaseOperation::Take);
            let mut step = keeper.begin(Time(0), wall(0), operation);
            if step == LeaseStep::Send(LeaseRequest::Get) {
                step = keeper.answered(Time(0), wall(0), Ok(store.lease.clone()));
            }
            assert!(matches!(
                step,
                LeaseStep::Send(LeaseRequest::Replace { .. })
            ));
            store.lease = None;
            let gone = keeper.answered(Time(0), wall(0), Err(LeaseError::Absent));
            assert_eq!(gone, LeaseStep::Done(LeaseResult::Gone));
        }
    }

    #[test]
    fn lost_renewal_response_does_not_lose_the_lease() {
        let (mut store, mut keeper) = (Store::default(), keeper());
        store.operation(&mut keeper, Time(0), LeaseOperation::Take);
        let LeaseStep::Send(request) = keeper.begin(Time(5000), wall(5), renew(1)) else {
            panic!("expected a request")
        };
        store.lease(request).expect("write succeeds");
        let lost = keeper.answered(
            Time(9000),
            wall(9),
            Err(LeaseError::Failed(Failure::TimedOut)),
        );
        assert_eq!(
            lost,
            LeaseStep::Done(LeaseResult::Failed(Failure::TimedOut))
        );
        let renewed = store.operation(&mut keeper, Time(10_000), renew(1));
        assert_eq!(
            renewed,
            LeaseResult::Renewed {
                until: Time(25_000)
            }
        );
    }

    /// LIVE-2: a new incarnation number would imply that another controller held the Lease in
    /// between.
    #[test]
    fn retried_acquisition_keeps_the_incarnation() {
        let (mut store, mut keeper) = (Store::default(), keeper());
        for incarnation in [1, 2] {
            let mut response = None;
            while response.is_none() {
                let mut step = keeper.begin(Time(0), wall(0), LeaseOperation::Take);
                while let LeaseStep::Send(request) = step {
                    let writes = request != LeaseRequest::Get;
                    response = Some(store.lease(request)).filter(|_| writes);
                    step = match &response {
                        None => keeper.answered(Time(0), wall(0), Ok(store.lease.clone())),
                        Some(_) => {
                            let lost = Err(LeaseError::Failed(Failure::TimedOut));
                            keeper.answered(Time(0), wall(0), lost)
                        }
                    };
                }
            }
            let held = store.operation(&mut keeper, Time(0), LeaseOperation::Take);
            let LeaseResult::Held {
                incarnation: acquired,
                ..
            } = held
            else {
                panic!("{held:?}")
            };
            assert_eq!(acquired, incarnation);
        }
    }

    #[test]
    fn a_higher_incarnation_is_written_back() {
        let (mut store, mut keeper) = (Store::default(), keeper());
        store.operation(&mut keeper, Time(0), LeaseOperation::Take);
        store.operation(&mut keeper, Time(1), renew(8));
        assert_eq!(
            store.lease.as_ref().map(|lease| lease.spec.transitions),
            Some(8)
        );
    }

    #[test]
    fn group_state_survives_a_clean_shutdown() {
        let (mut store, mut first, mut second) = (Store::default(), keeper(), keeper());
        store.operation(&mut first, Time(0), LeaseOperation::Take);
        let used = GroupCheckpoint {
            usage: Usage {
                used: 7_000,
                cost: 12,
            },
            ..group_with_grant(7)
        };
        let memory = Checkpoint {
            halted: true,
            groups: [("a".into(), used.clone())].into(),
            counted: Some(0),
            asleep: Some([("a".into(), 3)].into()),
            ..Checkpoint::default()
        };
        let operation = LeaseOperation::Renew {
            incarnation: 1,
            memory: Some(memory),
        };
        store.operation(&mut first, Time(5000), operation);
        store.operation(&mut first, Time(6000), LeaseOperation::GiveUp);
        let held = store.operation(&mut second, Time(20_000), LeaseOperation::Take);
        let LeaseResult::Held { memory, .. } = held else {
            panic!("{held:?}")
        };
        let expected = Checkpoint {
            groups: [("a".into(), used)].into(),
            counted: Some(15_000),
            asleep: Some([("a".into(), 3)].into()),
            ..Checkpoint::default()
        };
        assert_eq!(memory, expected);
    }

    #[test]
    fn restored_checkpoint_includes_elapsed_time() {
        let (mut store, mut first, mut second) = (Store::default(), keeper(), keeper());
        store.operation(&mut first, Time(0), LeaseOperation::Take);
        let group_memory = |rests| GroupCheckpoint {
            lacks: 1000,
            rests,
            ..group_with_grant(7)
        };
        let memory = Checkpoint {
            failures: vec![("a".into(), 4000)],
            halted: true,
            startup_failures: vec![("a".into(), 3000)],
            backoffs: [("a".into(), backoff(2000))].into(),
            groups: [("a".into(), group_memory(60_000))].into(),
            ..Checkpoint::default()
        };
        let operation = LeaseOperation::Renew {
            incarnation: 1,
            memory: Some(memory),
        };
        store.operation(&mut first, Time(5000), operation);
        store.operation(&mut second, Time(5000), LeaseOperation::Take);
        let held = store.operation(&mut second, Time(20_000), LeaseOperation::Take);
        let LeaseResult::Held { memory, .. } = held else {
            panic!("{held:?}")
        };
        assert_eq!(
            memory,
            Checkpoint {
                failures: vec![("a".into(), 19_000)],
                halted: true,
                startup_failures: vec![("a".into(), 18_000)],
                backoffs: [("a".into(), backoff(17_000))].into(),
                groups: [("a".into(), group_memory(45_000))].into(),
                ..Checkpoint::default()
            }
        );
    }

    #[test]
    fn oversized_lease_is_renewed_without_the_checkpoint() {
        let (mut store, mut keeper) = (Store::default(), keeper());
        store.operation(&mut keeper, Time(0), LeaseOperation::Take);
        let memory = Some(Checkpoint {
            halted: true,
            ..Checkpoint::default()
        });
        let operation = LeaseOperation::Renew {
            incarnation: 1,
            memory,
        };
        let LeaseStep::Send(_) = keeper.begin(Time(5000), wall(5), operation) else {
            panic!("expected a request")
        };
        let too_large = Err(LeaseError::Failed(Failure::Server(422)));
        let LeaseStep::Send(again) = keeper.answered(Time(5000), wall(5), too_large) else {
            panic!("expected a retry")
        };
        let renewed = keeper.answered(Time(5000), wall(5), store.lease(again));
        let until = Time(20_000);
        assert_eq!(renewed, LeaseStep::Done(LeaseResult::Renewed { until }));
    }

    #[test]
    fn only_the_holder_can_remove_the_lease() {
        let (mut store, mut first, mut second) = (Store::default(), keeper(), keeper());
        store.operation(&mut first, Time(0), LeaseOperation::Take);
        store.operation(&mut second, Time(0), LeaseOperation::Take);
        let held = store.operation(&mut second, Time(15_000), LeaseOperation::Take);
        assert!(matches!(held, LeaseResult::Held { .. }));
        assert_eq!(
            store.operation(&mut first, Time(15_001), LeaseOperation::Remove),
            LeaseResult::Gone
        );
        assert!(
            store.lease.is_some(),
            "the other holder's lease must remain"
        );
        assert_eq!(
            store.operation(&mut second, Time(15_002), LeaseOperation::Remove),
            LeaseResult::Gone
        );
        assert!(store.lease.is_none());
    }
}
