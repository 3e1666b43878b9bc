//! A list that forgets its oldest where there would be too many, and knows how many those were.

use super::model::LeftOut;
use evenkeel_core::Time;
use std::collections::VecDeque;

/// The newest of a list.
#[derive(Clone, Debug)]
pub struct Bounded<T> {
    kept: VecDeque<(Time, T)>,
    max_len: usize,
    /// What each weighs, what all do, and what they may.
    weigh: fn(&T) -> usize,
    weight: usize,
    max_weight: usize,
    /// What was forgotten.
    pub left_out: LeftOut,
}

impl<T> Bounded<T> {
    pub fn new(label: &'static str, max_len: usize) -> Self {
        Self::with_weight_limit(label, max_len, usize::MAX, |_| 0)
    }

    /// One that is bounded by what its items weigh, too.
    pub fn with_weight_limit(
        label: &'static str,
        max_len: usize,
        max_weight: usize,
        weigh: fn(&T) -> usize,
    ) -> Self {
        Self {
            kept: VecDeque::new(),
            max_len: max_len.max(1),
            weigh,
            weight: 0,
            max_weight,
            left_out: LeftOut::none(label),
        }
    }

    /// Adds one.
    pub fn push(&mut self, at: Time, item: T) {
        self.weight += (self.weigh)(&item);
        self.kept.push_back((at, item));
        while (self.kept.len() > self.max_len || self.weight > self.max_weight)
            && let Some((at, oldest)) = self.kept.pop_front()
        {
            self.weight -= (self.weigh)(&oldest);
            self.left_out.record(at);
        }
    }

    /// The number that the next one gets. The first that is kept has as many before it as were forgotten.
    pub fn next_index(&self) -> u64 {
        self.left_out.count + self.kept.len() as u64
    }

    pub fn last(&self) -> Option<&T> {
        self.kept.back().map(|(_, item)| item)
    }

    pub fn into_kept(self) -> impl Iterator<Item = T> {
        self.kept.into_iter().map(|(_, item)| item)
    }
}
