//! What etcd keeps of one kind: its objects, and how they were at earlier revisions.

use evenkeel_core::Name;
use im::{OrdMap, Vector};

/// The objects of one kind, by name.
#[derive(Clone, Debug)]
pub(super) struct VersionedStore<T> {
    current: OrdMap<Name, T>,
    history: Vector<Change<T>>,
    /// The most changes kept.
    max_history: usize,
    /// Changes up to this revision are not in `history` any more.
    history_start: u64,
}

/// One change of one object.
#[derive(Clone, Debug)]
pub(super) struct Change<T> {
    pub revision: u64,
    pub name: Name,
    /// None: it was made.
    pub before: Option<T>,
    /// As it is from this revision on; where it was removed, as it was last.
    pub after: T,
    pub removed: bool,
    /// No watch shows it: its event was lost for good.
    pub lost: bool,
}

impl<T: Clone> VersionedStore<T> {
    /// An empty one. Like a real etcd it does not start at revision 0.
    pub fn new(max_history: usize) -> Self {
        Self {
            current: OrdMap::new(),
            history: Vector::new(),
            max_history,
            history_start: 1,
        }
    }

    /// All of them as they are.
    pub fn current(&self) -> &OrdMap<Name, T> {
        &self.current
    }

    pub fn get(&self, name: &str) -> Option<&T> {
        self.current.get(name)
    }

    /// The revision from which on all changes are remembered.
    pub fn history_start(&self) -> u64 {
        self.history_start
    }

    /// Writes the object; the change has that revision.
    pub fn write(&mut self, revision: u64, name: Name, object: T, lost: bool) {
        let before = self.current.insert(name.clone(), object.clone());
        self.record(Change {
            revision,
            name,
            before,
            after: object,
            removed: false,
            lost,
        });
    }

    /// Removes the object, which was `last` so; the change has that revision.
    pub fn remove(&mut self, revision: u64, name: &str, last: T, lost: bool) {
        if let Some((name, before)) = self.current.remove_with_key(name) {
            self.record(Change {
                revision,
                name,
                before: Some(before),
                after: last,
                removed: true,
                lost,
            });
        }
    }

    fn record(&mut self, change: Change<T>) {
        self.history.push_back(change);
        if self.history.len() > self.max_history
            && let Some(oldest) = self.history.pop_front()
        {
            self.history_start = oldest.revision;
        }
    }

    /// All changes after that revision that are still kept.
    pub fn changes_after(&self, revision: u64) -> impl Iterator<Item = &Change<T>> {
        // Skipping would walk over all that came before.
        let after = self.index_after(revision)..self.history.len();
        after.filter_map(|index| self.history.get(index))
    }

    fn index_after(&self, revision: u64) -> usize {
        let history = &self.history;
        match history.binary_search_by_key(&revision, |change| change.revision) {
            Ok(index) => index + 1,
            Err(index) => index,
        }
    }

    /// All of them as they were at that revision, if the history goes back so far.
    pub fn at(&self, revision: u64) -> Option<OrdMap<Name, T>> {
        if revision < self.history_start {
            return None;
        }
        let mut past = self.current.clone();
        let undone = self.history.iter().rev();
        for change in undone.take_while(|change| change.revision > revision) {
            match &change.before {
                Some(before) => past.insert(change.name.clone(), before.clone()),
                None => past.remove(&change.name),
            };
        }
        Some(past)
    }

    /// Goes back to how they were at that revision: what came after it never was. Returns them as they were last; None
    /// where the history does not go back so far.
    pub fn roll_back(&mut self, revision: u64) -> Option<OrdMap<Name, T>> {
        let past = self.at(revision)?;
        self.history.truncate(self.index_after(revision));
        Some(std::mem::replace(&mut self.current, past))
    }
}
