//! A copy-on-write map for executor and group records, which are shared with earlier snapshots.

use super::GroupState;
use crate::types::Group;
use im::{OrdMap, ordmap::DiffItem};
use serde::{Deserialize, Serialize, Serializer};
use std::{ops::Deref, sync::Arc};

/// An ordered map that stores each record in its own `Arc`. Retaining an old snapshot then costs
/// only the records that have changed since, and not their neighbors in the tree.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(
    transparent,
    bound(
        serialize = "K: Ord + Serialize, V: Serialize",
        deserialize = "K: Ord + Clone + Deserialize<'de>, V: Deserialize<'de>"
    )
)]
pub(crate) struct Records<K: Ord, V>(OrdMap<K, Arc<V>>);

impl<K: Ord, V> Default for Records<K, V> {
    fn default() -> Self {
        Self(OrdMap::new())
    }
}

impl<K: Ord + Clone, V: Clone> Records<K, V> {
    pub fn get(&self, key: &K) -> Option<&V> {
        self.0.get(key).map(|record| &**record)
    }

    /// Returns a clone of the stored key if there is one, so that both share an allocation, or else
    /// a clone of `key`.
    pub fn shared_key(&self, key: &K) -> K {
        let known = self.0.get_key_value(key);
        known.map_or(key, |(known, _)| known).clone()
    }

    /// Returns whether there is a record for `key` that matches `predicate`.
    pub fn matches(&self, key: &K, predicate: impl FnOnce(&V) -> bool) -> bool {
        self.get(key).is_some_and(predicate)
    }

    pub fn contains_key(&self, key: &K) -> bool {
        self.0.contains_key(key)
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.0.iter().map(|(key, record)| (key, &**record))
    }

    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, record)| record)
    }

    /// Returns the keys of the records that were added, removed or changed since `earlier`.
    pub fn changed_since<'a>(&'a self, earlier: &'a Self) -> impl Iterator<Item = K> + 'a
    where
        V: PartialEq,
    {
        earlier.0.diff(&self.0).map(|change| match change {
            DiffItem::Add(key, _) | DiffItem::Remove(key, _) => key.clone(),
            DiffItem::Update { new: (key, _), .. } => key.clone(),
        })
    }

    /// Returns a mutable reference to a record, cloning it first if another snapshot shares it.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.0.get_mut(key).map(Arc::make_mut)
    }

    pub fn insert(&mut self, key: K, record: V) {
        self.0.insert(key, Arc::new(record));
    }

    pub fn remove(&mut self, key: &K) -> Option<Arc<V>> {
        self.0.remove(key)
    }
}

impl<K: Ord + Clone, V: Clone + Default> Records<K, V> {
    /// Modifies the record for `key`, inserting a default record if there is none.
    pub fn change(&mut self, key: &K, change: impl FnOnce(&mut V)) {
        match self.get_mut(key) {
            Some(record) => change(record),
            None => change(self.get_or_new(key)),
        }
    }

    /// Returns the record for `key`, inserting a default record if there is none.
    pub fn get_or_new(&mut self, key: &K) -> &mut V {
        Arc::make_mut(self.0.entry(key.clone()).or_default())
    }
}

/// The groups' records, with a list of those that were accessed for writing.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(from = "Records<Group, GroupState>")]
pub(crate) struct GroupRecords {
    records: Records<Group, GroupState>,
    touched: Vec<Group>,
    /// The sum of the groups' maxima, without that of the last touched group, which may still change.
    other_maxima: u128,
}

impl From<Records<Group, GroupState>> for GroupRecords {
    fn from(records: Records<Group, GroupState>) -> Self {
        Self {
            other_maxima: records.values().map(|it| u128::from(it.maximum())).sum(),
            touched: Vec::new(),
            records,
        }
    }
}

impl Serialize for GroupRecords {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.records.serialize(serializer)
    }
}

impl PartialEq for GroupRecords {
    fn eq(&self, other: &Self) -> bool {
        self.records == other.records
    }
}

impl Deref for GroupRecords {
    type Target = Records<Group, GroupState>;

    fn deref(&self) -> &Self::Target {
        &self.records
    }
}

impl GroupRecords {
    /// Lists a group as touched, and returns the records for writing.
    pub fn touch(&mut self, group: &Group) -> &mut Records<Group, GroupState> {
        if self.touched.last() != Some(group) {
            self.change_touched(|touched| touched.push(group.clone()));
        }
        &mut self.records
    }

    pub fn touch_all(&mut self) {
        let all = Vec::from_iter(self.records.keys().cloned());
        self.change_touched(|touched| touched.extend(all));
    }

    pub fn take_touched(&mut self) -> Vec<Group> {
        self.change_touched(std::mem::take)
    }

    pub fn has_touched(&self) -> bool {
        !self.touched.is_empty()
    }

    fn change_touched<R>(&mut self, change: impl FnOnce(&mut Vec<Group>) -> R) -> R {
        let total = self.other_maxima + self.last_maximum();
        let result = change(&mut self.touched);
        self.other_maxima = total - self.last_maximum();
        result
    }

    fn last_maximum(&self) -> u128 {
        let last = self.touched.last().and_then(|group| self.get(group));
        last.map_or(0, GroupState::maximum).into()
    }

    /// FAIL-1: returns the sum of all groups' [maxima](GroupState::maximum).
    pub fn total_maximum(&self) -> u64 {
        u64::try_from(self.other_maxima + self.last_maximum()).unwrap_or(u64::MAX)
    }

    pub fn get_mut(&mut self, group: &Group) -> Option<&mut GroupState> {
        self.touch(group).get_mut(group)
    }

    pub fn get_or_new(&mut self, group: &Group) -> &mut GroupState {
        self.touch(group).get_or_new(group)
    }

    pub fn change(&mut self, group: &Group, change: impl FnOnce(&mut GroupState)) {
        self.touch(group).change(group, change);
    }

    pub fn remove(&mut self, group: &Group) {
        self.touch(group).remove(group);
    }
}

/// Returns the keys of the entries that match `predicate`, so that the caller can then modify them.
pub(crate) fn keys_where<'a, K: Clone + 'a, V: 'a>(
    entries: impl IntoIterator<Item = (&'a K, &'a V)>,
    predicate: impl Fn(&K, &V) -> bool,
) -> Vec<K> {
    let entries = entries.into_iter().filter(|(key, it)| predicate(key, it));
    entries.map(|(key, _)| key.clone()).collect()
}
