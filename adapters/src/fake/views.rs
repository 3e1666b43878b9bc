//! The pods' views as they were made last, so that a listing need not decode anew what has not changed.

use super::world::World;
use crate::api::{
    claim::Claim,
    pod::Pod,
    view::{NoView, view},
};
use evenkeel_core::{
    Name, Revision,
    input::{Listing, PodView},
};
use jiff::Timestamp;
use std::{collections::HashMap, sync::Arc};

/// No more are kept. Those of pods that are gone are forgotten, but an API server that is behind may show such again.
const MAX_CACHED: usize = 10_000;

/// For one fleet, the one that looked last: worlds seldom have several.
#[derive(Debug, Default)]
pub(super) struct ViewCache {
    fleet: Name,
    cache: HashMap<Name, (Arc<Pod>, PodView)>,
}

/// A clone begins without any: it is made to be cheap, and they are soon made again.
impl Clone for ViewCache {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl ViewCache {
    /// What [`view`] says of that pod.
    pub fn view(
        &mut self,
        pod: &Arc<Pod>,
        fleet: &str,
        server_now: Timestamp,
    ) -> Result<PodView, NoView> {
        if *self.fleet != *fleet || self.cache.len() >= MAX_CACHED {
            self.cache.clear();
            self.fleet = fleet.into();
        }
        if let Some((source, cached)) = self.cache.get(pod.metadata.name.as_str())
            && Arc::ptr_eq(source, pod)
        {
            return Ok(PodView {
                age_ms: pod.metadata.age_ms(server_now),
                ..cached.clone()
            });
        }
        let pod_view = view(pod, fleet, server_now)?;
        let entry = (Arc::clone(pod), pod_view.clone());
        self.cache.insert(pod_view.name.clone(), entry);
        Ok(pod_view)
    }

    /// That pod is gone.
    pub fn evict(&mut self, name: &str) {
        self.cache.remove(name);
    }
}

impl World {
    /// Adds what the fleet sees of those pods to a listing.
    pub(super) fn add_pod_views<'a>(
        &mut self,
        pods: impl Iterator<Item = &'a Arc<Pod>>,
        fleet: &str,
        listing: &mut Listing,
    ) {
        let now = self.wall_second();
        for pod in pods {
            match self.views.view(pod, fleet, now) {
                Ok(view) => listing.pods.push(view),
                Err(_) => listing.undecodable.push(pod.metadata.name.as_str().into()),
            }
        }
    }

    /// The same for claims.
    pub(super) fn add_claim_views<'a>(
        &self,
        claims: impl Iterator<Item = &'a Arc<Claim>>,
        listing: &mut Listing,
    ) {
        let now = self.wall_second();
        for claim in claims {
            match claim.view(now) {
                Some(view) => listing.claims.push(view),
                None => listing
                    .undecodable
                    .push(claim.metadata.name.as_str().into()),
            }
        }
    }
}

/// A listing with nothing in it yet.
pub(super) fn empty_listing(revision: Revision) -> Listing {
    Listing {
        revision,
        pods: Vec::new(),
        claims: Vec::new(),
        undecodable: Vec::new(),
    }
}
