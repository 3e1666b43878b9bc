//! The old names of renamed methods. The old names of types are next to the types.

use crate::{Controller, Group, Name, Snapshot, Time, ends::By, input::Checkpoint};

impl Controller {
    #[deprecated = "renamed to `checkpoint`"]
    #[doc(hidden)]
    #[must_use]
    pub fn memory(&self) -> Checkpoint {
        self.checkpoint()
    }
}

impl Snapshot {
    #[deprecated = "renamed to `excluded_nodes`"]
    #[doc(hidden)]
    pub fn nodes_left_out(&self) -> impl Iterator<Item = (&Name, Time)> {
        self.excluded_nodes()
    }

    #[deprecated = "renamed to `released_gangs`"]
    #[doc(hidden)]
    pub fn given_back(&self) -> impl Iterator<Item = (&Group, Time)> {
        self.released_gangs()
    }
}

impl By {
    #[deprecated = "renamed to `description`"]
    #[doc(hidden)]
    #[must_use]
    pub const fn says(self) -> &'static str {
        self.description()
    }
}
