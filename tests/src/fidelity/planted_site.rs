//! Planted controller bugs, which show that the comparison detects them.

use super::{Site, Step};
use async_trait::async_trait;
use serde_json::{Value, json};

/// A bug planted in a site.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are self-explanatory")]
pub enum SiteBug {
    KeepsDependents,
    KeepsPodsWithMissingOwner,
    IgnoresQuotas,
    IgnoresNodeCapacity,
    IgnoresFinalizers,
    RestartsExitedPods,
    DeletesClaimsInUse,
    StartsWithoutClaims,
}

impl SiteBug {
    /// All planted bugs.
    pub const ALL: [Self; 8] = [
        Self::KeepsDependents,
        Self::KeepsPodsWithMissingOwner,
        Self::IgnoresQuotas,
        Self::IgnoresNodeCapacity,
        Self::IgnoresFinalizers,
        Self::RestartsExitedPods,
        Self::DeletesClaimsInUse,
        Self::StartsWithoutClaims,
    ];
}

/// A site wrapped with a planted bug.
pub struct BuggySite<S> {
    /// The correct site.
    pub site: S,
    /// The planted bug.
    pub bug: SiteBug,
}

#[async_trait]
impl<S: Site> Site for BuggySite<S> {
    async fn apply(&mut self, step: &Step) -> Value {
        let mut rewritten = step.clone();
        match (self.bug, &mut rewritten) {
            (SiteBug::KeepsDependents, Step::OwnerGone(_))
            | (SiteBug::IgnoresQuotas, Step::Quota(_))
            | (SiteBug::RestartsExitedPods, Step::End(..)) => return json!("done"),
            (SiteBug::KeepsPodsWithMissingOwner, Step::Create { owner, .. }) => *owner = None,
            (SiteBug::IgnoresNodeCapacity, Step::Create { huge, .. }) => *huge = false,
            (SiteBug::IgnoresFinalizers, Step::Create { held, .. }) => *held = false,
            (SiteBug::StartsWithoutClaims, Step::Create { claim, .. }) => *claim = None,
            _ => {}
        }
        self.site.apply(&rewritten).await
    }

    async fn state(&mut self) -> Value {
        let mut state = self.site.state().await;
        if let (SiteBug::DeletesClaimsInUse, Some(claims)) =
            (self.bug, state["claims"].as_object_mut())
        {
            claims.retain(|_, claim| claim["deleting"] == false);
        }
        state
    }
}
