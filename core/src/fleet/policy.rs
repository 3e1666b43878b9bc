//! LIVE-3, LIVE-4: what becomes of the executors when their driver is killed or dropped.

use super::owner::port::{Lifetime, OwnerReference};
use crate::input::Shutdown;
use serde::Serialize;

/// The engine's choices about the executors' lifetime.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LifetimePolicy {
    /// The executors' owner.
    pub owner: OwnerChoice,
    /// The mode of a stop that names none.
    pub default_shutdown: Option<Shutdown>,
    /// The mode in which a dropped fleet shuts down.
    pub on_drop: Option<Shutdown>,
}

/// The source of the executors' owner.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub enum OwnerChoice {
    /// The fleet chooses one that ends with the driver.
    #[default]
    Default,
    /// The engine has chosen an owner, or none.
    Explicit(Option<OwnerReference>),
}

impl LifetimePolicy {
    /// Returns how long the executors may live if this driver is killed.
    #[must_use]
    pub fn lifetime(&self) -> Lifetime {
        let leaves = [self.on_drop, self.default_shutdown].contains(&Some(Shutdown::Leave));
        match &self.owner {
            OwnerChoice::Explicit(Some(owner)) => Lifetime::Owner(owner.clone()),
            OwnerChoice::Default if !leaves => Lifetime::Driver,
            _ => Lifetime::Unlimited,
        }
    }

    /// Returns the mode in which a dropped fleet shuts down.
    #[must_use]
    pub fn drop_mode(&self) -> Shutdown {
        self.on_drop.unwrap_or_else(|| match self.lifetime() {
            _ if self.default_shutdown == Some(Shutdown::Leave) => Shutdown::Leave,
            Lifetime::Driver => Shutdown::Delete,
            // A pod is taken to be the driver's own, which may remain after the driver has exited.
            Lifetime::Owner(owner) if owner.kind == "Pod" => Shutdown::Delete,
            _ => Shutdown::Leave,
        })
    }

    /// Returns the shutdown that a drop requests. `is_stranded` is set if executors that were
    /// reported as busy will never be reported again, so that a drain would not end.
    pub(super) fn on_dropped(
        &self,
        requested: Option<Shutdown>,
        is_stranded: bool,
    ) -> Option<Shutdown> {
        match (requested, self.drop_mode()) {
            (None, mode) => Some(mode),
            (Some(Shutdown::Drain), Shutdown::Delete) if is_stranded => Some(Shutdown::Delete),
            _ => None,
        }
    }
}
