//! A bounded list that drops its oldest items and counts how many it dropped.

use super::model::LeftOut;
use evenkeel_core::Time;
use std::collections::VecDeque;

/// The most recent items of a list, limited by count and optionally by total weight.
#[derive(Clone, Debug)]
pub struct Bounded<T> {
    kept: VecDeque<(Time, T)>,
    max_len: usize,
    /// Returns an item's weight, which counts toward `weight` and `max_weight`.
    weigh: fn(&T) -> usize,
    weight: usize,
    max_weight: usize,
    /// A summary of the dropped items.
    pub left_out: LeftOut,
}

impl<T> Bounded<T> {
    pub fn new(label: &'static str, max_len: usize) -> Self {
        Self::with_weight_limit(label, max_len, usize::MAX, |_| 0)
    }

    /// Creates a list that is also limited by the total weight of its items.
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

    /// Appends an item, and drops the oldest items while a limit is exceeded.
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

    /// Returns the index that the next item will get. Indices include the dropped items.
    pub fn next_index(&self) -> u64 {
        self.left_out.count + self.kept.len() as u64
    }

    pub fn last(&self) -> Option<&T> {
        self.kept.back().map(|(_, item)| item)
    }

    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.kept.iter().map(|(_, item)| item)
    }

    pub fn into_kept(self) -> impl Iterator<Item = T> {
        self.kept.into_iter().map(|(_, item)| item)
    }
}
