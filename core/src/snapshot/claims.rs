//! CLAIM: the fleet's persistent volume claims: which there are, who holds them, and what is under way with them.

use crate::types::{ActionId, Group, Moment, Name, Time};
use im::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};

/// All claims of the fleet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Claims {
    pub all: OrdMap<Name, Claim>,
    /// Those that nobody holds, oldest first.
    pub free: OrdSet<(Group, Moment, Name)>,
    /// Those on whom an effect is under way, or to be repeated.
    pub busy: OrdSet<Name>,
    /// Those that several executors hold.
    pub shared: OrdSet<Name>,
    /// Those whose volumes are gone, and that nobody holds.
    pub lost: OrdSet<Name>,
    pub actions: OrdMap<ActionId, Name>,
    /// The number of the next one that this incarnation makes.
    pub next: u32,
}

/// One claim.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Claim {
    pub group: Group,
    pub class: Option<Name>,
    pub bytes: u64,
    /// When it was made.
    #[serde(rename = "born")]
    pub created_at: Moment,
    /// Since when it is known to be there.
    pub since: Time,
    #[serde(rename = "step")]
    pub phase: ClaimPhase,
    /// An executor held it, or may have.
    pub used: bool,
    /// It has a deletion timestamp.
    pub deleting: bool,
    /// When an executor was last given up that had waited with it, and never ran: its node may be gone, or its zone.
    #[serde(rename = "barren")]
    pub suspect_since: Option<Moment>,
    /// Made by this controller, and no executor has run with it yet.
    pub untried: bool,
    /// Whoever had it last never got a node: its volume may be where there is no room.
    #[serde(rename = "roomless")]
    pub unschedulable: bool,
}

/// How far a claim has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum ClaimPhase {
    /// It is there, and nothing is under way with it.
    #[default]
    #[serde(rename = "There")]
    Exists,
    /// An earlier try may have made it, where that is unclear.
    #[serde(rename = "Making")]
    Creating {
        tries: u8,
        unclear: bool,
    },
    /// It may have been made: that is settled by a repeat.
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

/// So many claims may look bad without a word about the others.
const TOLERATED_SUSPECT_CLAIMS: usize = 3;

impl Claims {
    /// How many of the group's are there or in the making, and serve for that config.
    pub fn count_usable(&self, group: &Group, config: &crate::config::Claims) -> u64 {
        let avoids_suspect = self.avoids_suspect(group, config);
        let group_claims = self.all.values().filter(|claim| claim.group == *group);
        group_claims
            .filter(|claim| {
                claim.fits(config) && !(avoids_suspect && claim.suspect_since.is_some())
            })
            .count() as u64
    }

    /// Whether the group's executors are given other claims than those that kept one from starting. Where one that was made
    /// since did no better, it is not the claims, and all are used again; and so where more than half of them look like it,
    /// as after a time without room for anybody. No claim is made beyond the target where the group wants none.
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

    /// How many of the group's are in the making.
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
}

impl Claim {
    /// Whether it serves an executor of that config: same class, same or larger size.
    pub fn fits(&self, config: &crate::config::Claims) -> bool {
        let class = config.class.is_none() || config.class == self.class;
        let deleting = self.deleting
            || matches!(
                self.phase,
                ClaimPhase::Deleting { .. } | ClaimPhase::RetryDelete { .. }
            );
        class && self.bytes >= config.bytes && !deleting && (config.reuse || !self.used)
    }
}
