//! Which processes cannot run, and which links between them are cut.

use super::DRIVER;
use std::collections::BTreeSet;

/// The lasting faults of the hosts at one time.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct HostFaults {
    /// The hosts that neither run nor answer.
    pub frozen: BTreeSet<String>,
    pub cuts: Vec<Cut>,
    pub full_disks: BTreeSet<String>,
}

/// Separates some hosts from their peers. Their messages arrive after the cut has healed, as with TCP.
#[derive(Clone, PartialEq)]
pub(crate) struct Cut {
    pub hosts: BTreeSet<String>,
    pub shape: Shape,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Shape {
    pub peers: Peers,
    pub direction: Direction,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Peers {
    All,
    Driver,
    Workers,
}

/// The messages that a cut stops.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Direction {
    Both,
    Outgoing,
    Incoming,
}

impl Shape {
    pub const TOTAL: Self = Self {
        peers: Peers::All,
        direction: Direction::Both,
    };
}

impl HostFaults {
    /// Returns the hosts that are frozen or cut off.
    pub fn victims(&self) -> impl Iterator<Item = &String> {
        let cut_off = self.cuts.iter().flat_map(|cut| &cut.hosts);
        self.frozen.iter().chain(cut_off)
    }

    #[cfg_attr(not(feature = "turmoil"), allow(dead_code))]
    pub fn blocks(&self, from: &str, to: &str) -> bool {
        self.frozen.contains(from) || self.frozen.contains(to) || self.is_cut(from, to)
    }

    pub fn is_cut(&self, from: &str, to: &str) -> bool {
        self.cuts.iter().any(|cut| {
            let direction = cut.shape.direction;
            direction != Direction::Incoming && cut.separates(from, to)
                || direction != Direction::Outgoing && cut.separates(to, from)
        })
    }
}

impl Cut {
    fn separates(&self, host: &str, peer: &str) -> bool {
        let is_peer = match self.shape.peers {
            Peers::All => true,
            Peers::Driver => peer == DRIVER,
            Peers::Workers => peer != DRIVER,
        };
        is_peer && self.hosts.contains(host) && !self.hosts.contains(peer)
    }
}
