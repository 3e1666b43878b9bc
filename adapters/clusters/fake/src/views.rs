//! A cache of pod views, so that lists do not convert unchanged pods again.

use super::world::World;
use evenkeel_api::{
    claim::Claim,
    pod::Pod,
    view::{ViewError, pod_view},
};
use evenkeel_core::{
    Name,
    observed::{Listing, PodView},
};
use jiff::Timestamp;
use std::{collections::HashMap, sync::Arc};

/// Maximum number of cached views. Views of removed pods are evicted, but a stale list can add them
/// again.
const MAX_CACHED: usize = 10_000;

/// The view cache. It holds only the views of the fleet that used it last, because a world rarely
/// has several fleets.
#[derive(Debug, Default)]
pub(super) struct ViewCache {
    fleet: Name,
    cache: HashMap<Name, (Arc<Pod>, PodView)>,
}

/// A clone starts empty, which keeps cloning cheap. The views are soon rebuilt.
impl Clone for ViewCache {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl ViewCache {
    /// Returns the result of [`pod_view`] for the pod, from the cache if the pod is unchanged.
    pub fn view(
        &mut self,
        pod: &Arc<Pod>,
        fleet: &str,
        server_now: Timestamp,
    ) -> Result<PodView, ViewError> {
        if *self.fleet != *fleet || self.cache.len() >= MAX_CACHED {
            self.cache.clear();
            self.fleet = fleet.into();
        }
        if let Some((source, cached)) = self.cache.get(pod.metadata.name.as_str())
            && Arc::ptr_eq(source, pod)
        {
            let mut view = cached.clone();
            view.age_ms = pod.metadata.age_ms(server_now);
            return Ok(view);
        }
        let view = pod_view(pod, fleet, server_now)?;
        let entry = (Arc::clone(pod), view.clone());
        self.cache.insert(view.name.clone(), entry);
        Ok(view)
    }

    /// Evicts the view of a removed pod.
    pub fn evict(&mut self, name: &str) {
        self.cache.remove(name);
    }
}

impl World {
    /// Adds the fleet's views of `pods` to `listing`.
    pub(super) fn add_pod_views<'a>(
        &mut self,
        pods: impl Iterator<Item = &'a Arc<Pod>>,
        fleet: &str,
        listing: &mut Listing,
    ) {
        let now = self.wall_second();
        for pod in pods {
            match self.views.view(pod, fleet, now) {
                Ok(view) => listing.push_pod(view, &pod.metadata.owner_references),
                Err(_) => listing.undecodable.push(pod.metadata.name.as_str().into()),
            }
        }
    }

    /// Adds the views of `claims` to `listing`.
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
