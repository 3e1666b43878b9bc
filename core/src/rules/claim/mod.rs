//! CLAIM: the state of the fleet's persistent volume claims, including in-flight actions on them.

pub(crate) mod plan;
mod updates;

use crate::{
    config::Config,
    types::{ActionId, Group, Moment, Name, Time},
};
use im::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};

/// All claims of the fleet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Claims {
    pub all: OrdMap<Name, Claim>,
    /// Claims that no executor holds, by group and oldest first.
    pub free: OrdSet<(Group, Moment, Name)>,
    /// Claims with an action that is in flight or waiting to be retried.
    pub busy: OrdSet<Name>,
    /// Claims that more than one executor holds.
    pub shared: OrdSet<Name>,
    /// Claims that no executor holds or can use, and that are to be deleted: their volume is lost,
    /// they are abandoned, or they no longer match their group's config.
    pub lost: OrdSet<Name>,
    pub actions: OrdMap<ActionId, Name>,
    /// Number of claims requested so far, which determines the name of the next one.
    pub next: u32,
}

/// The state of one persistent volume claim.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Claim {
    pub group: Group,
    pub class: Option<Name>,
    pub bytes: u64,
    /// When the claim was created.
    #[serde(rename = "born")]
    pub created_at: Moment,
    /// When the claim was first known to exist.
    pub since: Time,
    #[serde(rename = "step")]
    pub phase: ClaimPhase,
    /// Whether an executor has held the claim, or may have.
    pub used: bool,
    /// Whether the claim has a deletion timestamp.
    pub deleting: bool,
    /// When an executor with this claim last timed out before running. The volume's node or zone
    /// may be gone.
    #[serde(rename = "barren")]
    pub suspect_since: Option<Moment>,
    /// Whether this controller created the claim and no executor has run with it yet.
    pub untried: bool,
    /// Whether the last executor with this claim never got a node. The volume may be in a zone
    /// without capacity.
    #[serde(rename = "roomless")]
    pub unschedulable: bool,
    /// Whether a pod that is no longer tracked may still use the claim. Such a claim is deleted
    /// instead of reused.
    pub abandoned: bool,
}

/// The progress of creating or deleting a claim.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum ClaimPhase {
    /// The claim exists, and no action on it is pending.
    #[default]
    #[serde(rename = "There")]
    Exists,
    /// A create is in flight. If `unclear`, an earlier attempt may have succeeded.
    #[serde(rename = "Making")]
    Creating {
        tries: u8,
        unclear: bool,
    },
    /// The outcome of a create is unclear, and a retry at `at` will resolve it.
    #[serde(rename = "MakeAgain")]
    RetryCreate {
        at: Time,
        tries: u8,
    },
    Deleting {
        tries: u8,
    },
    #[serde(rename = "DeleteAgain")]
    RetryDelete {
        at: Time,
        tries: u8,
    },
}

/// Number of suspect claims that is always tolerated, however few claims the group has.
const TOLERATED_SUSPECT_CLAIMS: usize = 3;

impl Config {
    /// Returns whether a used claim of the group may go to another executor. A pool's never does,
    /// because it may have the files of a user (POOL).
    pub(crate) fn reuses_claims(&self, group: &Group) -> bool {
        let group = self.group(group);
        let is_private = group.pool && self.separates_pool_claims();
        !is_private && group.claims.as_ref().is_some_and(|claims| claims.reuse)
    }
}

impl Claims {
    /// Returns the number of the group's claims that exist or are being created, and are usable
    /// under `config`.
    pub fn count_usable(&self, group: &Group, config: &crate::config::Claims, reuse: bool) -> u64 {
        let avoids_suspect = self.avoids_suspect(group, config);
        let group_claims = self.all.values().filter(|claim| claim.group == *group);
        group_claims
            .filter(|claim| {
                claim.fits(config, reuse) && !(avoids_suspect && claim.suspect_since.is_some())
            })
            .count() as u64
    }

    /// Returns whether new executors avoid the group's suspect claims.
    ///
    /// They do not if a newly created claim failed as well, or if more than half of the claims are
    /// suspect, as after a cluster-wide capacity shortage. In both cases the claims are not the
    /// cause. Nor do they with `wait`, which forbids creating claims beyond the target.
    pub fn avoids_suspect(&self, group: &Group, config: &crate::config::Claims) -> bool {
        let (mut total, mut suspect) = (0_usize, 0_usize);
        for claim in self.all.values().filter(|claim| claim.group == *group) {
            if claim.untried && claim.suspect_since.is_some() {
                return false;
            }
            total = total.saturating_add(1);
            suspect = suspect.saturating_add(usize::from(claim.suspect_since.is_some()));
        }
        !config.wait && suspect <= (total / 2).max(TOLERATED_SUSPECT_CLAIMS)
    }

    /// Returns the number of the group's claims that are being created.
    pub fn count_creating(&self, group: &Group) -> u64 {
        let busy = self.busy.iter().filter_map(|name| self.all.get(name));
        let is_creating = |claim: &Claim| {
            matches!(
                claim.phase,
                ClaimPhase::Creating { .. } | ClaimPhase::RetryCreate { .. }
            )
        };
        busy.filter(|claim| claim.group == *group && is_creating(claim))
            .count() as u64
    }

    /// Returns the group's free claims, oldest first.
    pub fn free_of(&self, group: &Group) -> impl Iterator<Item = &Name> {
        let free = self.free.range((group.clone(), Moment::FIRST, "".into())..);
        (free.take_while(move |(owner, ..)| owner == group)).map(|(.., name)| name)
    }
}

impl Claim {
    /// Returns whether a new executor can use the claim under `config`: it has the right class, is
    /// large enough, is not being deleted, and is unused unless the group may `reuse` it.
    pub fn fits(&self, config: &crate::config::Claims, reuse: bool) -> bool {
        let deleting = self.deleting
            || matches!(
                self.phase,
                ClaimPhase::Deleting { .. } | ClaimPhase::RetryDelete { .. }
            );
        self.matches(config) && !deleting && (reuse || !self.used)
    }

    /// Returns whether the claim has the class and at least the size that `config` asks for.
    pub fn matches(&self, config: &crate::config::Claims) -> bool {
        let class = config.class.is_none() || config.class == self.class;
        class && self.bytes >= config.bytes
    }
}
