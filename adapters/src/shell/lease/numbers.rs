//! A whole number for each executor, below 2^31, that its application never uses twice.
//!
//! An executor's id is of a life of the controller and a place in it, and lives are counted anew after an orderly end. So the
//! fleet's Lease says where the numbers of each life begin, and up to which one they may have been given; that is written down
//! before they are. After the fleet's end the Lease stays for it, with nothing else in it, where anybody has asked for a number.

use crate::lock::lock;
use evenkeel_core::{ExecutorId, input::Refusal};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

/// The annotation that carries them.
pub(crate) const NUMBERS_ANNOTATION: &str = "evenkeel.dev/numbers";

/// So many are written down ahead: more than are given between two renewals. After a crash they are skipped.
const RESERVE_SIZE: u32 = 1 << 15;

/// So many lives are remembered. Whoever was made before them has a number, and it can't be told any more.
const MAX_INCARNATIONS: usize = 1_000;

/// Where the numbers of each life begin.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::shell) struct Numbering {
    /// Each life (incarnation), and the number before that of its first executor.
    #[serde(rename = "lives")]
    offsets: BTreeMap<u32, u32>,
    /// No number above this one was given.
    up_to: u32,
    /// The engine has looked at them, in this life of the fleet or in an earlier one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[serde(rename = "asked")]
    in_use: bool,
}

impl Numbering {
    /// What that annotation says; nothing where it says nothing.
    pub fn read(annotations: &BTreeMap<String, String>) -> Self {
        let text = annotations.get(NUMBERS_ANNOTATION);
        let numbering = text.and_then(|text| serde_json::from_str(text).ok());
        numbering.unwrap_or_default()
    }

    pub fn write(&self, annotations: &mut BTreeMap<String, String>) {
        if let Ok(text) = serde_json::to_string(self) {
            annotations.insert(NUMBERS_ANNOTATION.to_owned(), text);
        }
    }

    /// A life begins, where it has not.
    pub fn begin(&mut self, incarnation: u32) {
        if !self.offsets.contains_key(&incarnation) {
            self.offsets.insert(incarnation, self.up_to);
            self.up_to = self.up_to.saturating_add(RESERVE_SIZE).min(MAX_NUMBER);
        }
        while self.offsets.len() > MAX_INCARNATIONS {
            self.offsets.pop_first();
        }
    }

    /// Leaves room for more, where `given` is the highest that was.
    fn extend(&mut self, highest_assigned: u32) {
        if self.up_to.saturating_sub(highest_assigned) < RESERVE_SIZE / 2 {
            self.up_to = highest_assigned
                .saturating_add(RESERVE_SIZE)
                .min(MAX_NUMBER);
        }
    }

    /// No more are given by this life, and `given` is the highest that was.
    fn close(&mut self, incarnation: Option<u32>, highest_assigned: u32) {
        // The newest life is the one that ends; it may have given none.
        match self.offsets.last_key_value() {
            Some((newest, _)) if incarnation == Some(*newest) => self.up_to = highest_assigned,
            Some((_, offset)) => self.up_to = *offset,
            None => {}
        }
    }

    fn number_of(&self, executor: ExecutorId) -> Option<u32> {
        let offset = self.offsets.get(&executor.incarnation)?;
        let next = self.offsets.range(executor.incarnation.saturating_add(1)..);
        let up_to = next.map(|(_, offset)| *offset).next().unwrap_or(self.up_to);
        let number = offset.checked_add(executor.sequence)?;
        (number <= up_to).then_some(number)
    }

    fn executor(&self, number: u32) -> Option<ExecutorId> {
        let offsets = self.offsets.iter().rev();
        let (incarnation, offset) = offsets.into_iter().find(|(_, offset)| **offset < number)?;
        (number <= self.up_to).then(|| ExecutorId::new(*incarnation, number - offset))
    }
}

/// The highest number that there may be.
const MAX_NUMBER: u32 = i32::MAX.unsigned_abs();

/// The numbers of a running fleet: clones are the same.
#[derive(Clone, Debug, Default)]
pub(in crate::shell) struct Numbers(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// As the Lease says it.
    numbering: Numbering,
    /// The highest that was given, and in which life.
    highest_assigned: u32,
    incarnation: Option<u32>,
    /// Somebody has asked for one.
    in_use: bool,
    /// No Lease is taken.
    without_lease: bool,
}

const EXHAUSTED_MESSAGE: &str =
    "all executors' numbers below 2^31 are given; delete the fleet's Lease, and they begin anew";

impl Numbers {
    /// The Lease says this now.
    pub fn set_persisted(&self, numbering: Numbering) {
        lock(&self.0).numbering = numbering;
    }

    /// For a fleet that takes no Lease: nobody else gives numbers.
    pub fn without_lease() -> Self {
        let numbers = Self::default();
        lock(&numbers.0).without_lease = true;
        numbers
    }

    /// The number of an executor that is about to be made.
    ///
    /// # Errors
    /// There is none yet, and it is to wait for the Lease's renewal; or there is none any more.
    pub fn assign(&self, executor: ExecutorId) -> Result<u32, Refusal> {
        let mut state = lock(&self.0);
        if state.without_lease {
            let highest_assigned = state.highest_assigned;
            state.numbering.begin(executor.incarnation);
            state.numbering.extend(highest_assigned);
        }
        let Some(number) = state.numbering.number_of(executor) else {
            return Err(match state.numbering.up_to {
                MAX_NUMBER => Refusal::Invalid(EXHAUSTED_MESSAGE.into()),
                _ => Refusal::TooLate,
            });
        };
        state.highest_assigned = state.highest_assigned.max(number);
        state.incarnation = Some(executor.incarnation);
        Ok(number)
    }

    pub fn number_of(&self, executor: ExecutorId) -> Option<u32> {
        lock(&self.0).numbering.number_of(executor)
    }

    /// Whether anybody has ever looked at a number.
    pub fn is_in_use(&self) -> bool {
        let state = lock(&self.0);
        state.in_use || state.numbering.in_use
    }

    /// The engine looks at numbers, so they go on after the fleet's end.
    pub fn mark_in_use(&self) {
        lock(&self.0).in_use = true;
    }

    /// Who has that number; nobody where it was not given yet.
    pub fn executor(&self, number: u32) -> Option<ExecutorId> {
        let state = lock(&self.0);
        let mut assigned = state.numbering.clone();
        assigned.close(state.incarnation, state.highest_assigned);
        assigned.executor(number)
    }

    /// What the Lease is to say as long as this life goes on.
    pub fn update_for_renewal(&self, incarnation: u32, numbering: &mut Numbering) {
        let state = lock(&self.0);
        numbering.in_use |= state.in_use;
        numbering.begin(incarnation);
        if state.incarnation == Some(incarnation) {
            numbering.extend(state.highest_assigned);
        }
    }

    /// What it is to say at an orderly end.
    pub fn update_for_release(&self, numbering: &mut Numbering) {
        let state = lock(&self.0);
        numbering.close(state.incarnation, state.highest_assigned);
    }

    /// What it is to say when the fleet is over, and no executor is left; None: nobody has ever looked at a number.
    pub fn final_numbering(&self, mut numbering: Numbering) -> Option<Numbering> {
        self.update_for_release(&mut numbering);
        numbering.offsets.clear();
        let in_use = numbering.in_use || lock(&self.0).in_use;
        (in_use && numbering.up_to > 0).then_some(Numbering {
            in_use,
            ..numbering
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(incarnation: u32, sequence: u32) -> ExecutorId {
        ExecutorId::new(incarnation, sequence)
    }

    #[test]
    fn numbers_are_never_reused_across_incarnations() {
        let mut numbering = Numbering::default();
        let mut assigned = Vec::new();
        // A crash, an orderly end of the controller, and of the fleet: then lives are counted anew.
        for (incarnation, end) in [
            (1, "crash"),
            (2, "leave"),
            (3, "delete"),
            (1, "crash"),
            (2, ""),
        ] {
            let numbers = Numbers::default();
            numbers.mark_in_use();
            numbers.update_for_renewal(incarnation, &mut numbering);
            numbers.set_persisted(numbering.clone());
            assigned
                .extend((1..=3).map(|nth| numbers.assign(id(incarnation, nth)).expect("a number")));
            match end {
                "leave" => numbers.update_for_release(&mut numbering),
                "delete" => {
                    numbering = numbers.final_numbering(numbering).expect("there were some")
                }
                _ => {}
            }
        }
        let after_a_crash = RESERVE_SIZE + 1;
        assert_eq!(
            assigned[..7],
            [
                1,
                2,
                3,
                after_a_crash,
                RESERVE_SIZE + 2,
                RESERVE_SIZE + 3,
                RESERVE_SIZE + 4
            ]
        );
        let unique: std::collections::BTreeSet<_> = assigned.iter().collect();
        assert_eq!(unique.len(), assigned.len(), "{assigned:?}");
    }

    #[test]
    fn numbering_is_kept_only_if_it_was_used() {
        let (numbers, mut numbering) = (Numbers::default(), Numbering::default());
        numbers.update_for_renewal(1, &mut numbering);
        numbers.set_persisted(numbering.clone());
        assert_eq!(numbers.assign(id(1, 1)), Ok(1));
        assert_eq!(numbers.final_numbering(numbering.clone()), None);
        // Another process goes on, and nobody asks there.
        numbers.mark_in_use();
        numbers.update_for_renewal(1, &mut numbering);
        let next = Numbers::default();
        next.update_for_renewal(2, &mut numbering);
        next.set_persisted(numbering.clone());
        assert!(next.assign(id(2, 1)).is_ok());
        assert!(next.final_numbering(numbering).is_some());
    }

    #[test]
    fn number_maps_back_to_its_executor() {
        let mut numbering = Numbering::default();
        numbering.begin(1);
        numbering.begin(4);
        for executor in [id(1, 1), id(1, RESERVE_SIZE), id(4, 1), id(4, 77)] {
            let number = numbering.number_of(executor).expect("it has one");
            assert_eq!(numbering.executor(number), Some(executor));
        }
        assert_eq!(
            numbering.number_of(id(1, RESERVE_SIZE + 1)),
            None,
            "it would be another's"
        );
        assert_eq!(
            (numbering.number_of(id(2, 1)), numbering.executor(0)),
            (None, None)
        );
    }

    #[test]
    fn numbers_are_assigned_only_after_being_persisted() {
        let (numbers, mut numbering) = (Numbers::default(), Numbering::default());
        numbers.update_for_renewal(1, &mut numbering);
        numbers.set_persisted(numbering.clone());
        let next = id(1, RESERVE_SIZE + 1);
        assert_eq!(numbers.assign(id(1, RESERVE_SIZE)), Ok(RESERVE_SIZE));
        assert_eq!(numbers.assign(next), Err(Refusal::TooLate));
        numbers.update_for_renewal(1, &mut numbering);
        assert_eq!(
            numbers.assign(next),
            Err(Refusal::TooLate),
            "it is not written yet"
        );
        numbers.set_persisted(numbering);
        assert_eq!(
            numbers.executor(RESERVE_SIZE + 1),
            None,
            "nobody has it yet"
        );
        assert_eq!(numbers.assign(next), Ok(RESERVE_SIZE + 1));
        assert_eq!(numbers.executor(RESERVE_SIZE + 1), Some(next));
        let without_lease = Numbers::without_lease();
        for sequence in [1, RESERVE_SIZE, RESERVE_SIZE + 1] {
            assert_eq!(without_lease.assign(id(1, sequence)), Ok(sequence));
        }
    }

    #[test]
    fn numbering_round_trips_through_the_annotation() {
        let mut numbering = Numbering::default();
        numbering.begin(7);
        let mut annotations = BTreeMap::new();
        numbering.write(&mut annotations);
        assert_eq!(
            annotations[NUMBERS_ANNOTATION],
            r#"{"lives":{"7":0},"up_to":32768}"#
        );
        assert_eq!(Numbering::read(&annotations), numbering);
        assert_eq!(Numbering::read(&BTreeMap::new()), Numbering::default());
    }
}
