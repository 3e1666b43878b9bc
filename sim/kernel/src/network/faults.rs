//! Cuts links, resets connections, and silences hosts.

use super::{Network, timers::MAX_BACKOFF};
use crate::Millis;
use std::{collections::BTreeSet, net::Ipv4Addr};

impl Network {
    /// The longest time after the end of a cut until TCP sends a lost segment again.
    pub const MAX_BACKOFF: Millis = MAX_BACKOFF;

    /// Replaces the pairs of a sender and a receiver between which no packet passes.
    pub fn set_cuts(&mut self, cuts: BTreeSet<(Ipv4Addr, Ipv4Addr)>) {
        self.cuts = cuts;
    }

    /// Resets both ends of each connection between `host` and another host, and drops the data that is
    /// on its way. Returns whether a process had such a connection.
    pub fn reset_connections(&mut self, host: Ipv4Addr) -> bool {
        let sockets = self.sockets.iter().filter(|(_, socket)| {
            let (own, peer) = socket.link();
            socket.is_connected() && own != peer && (own == host || peer == host)
        });
        // An end whose peer has vanished stays half-open: no proxy knows of its connection.
        let peers = sockets.filter_map(|(id, it)| Some((*id, it.connection.peer?, it.is_orphan)));
        let victims = Vec::from_iter(peers.filter(|(_, peer, _)| self.sockets.contains_key(peer)));
        victims.iter().for_each(|(id, ..)| self.on_reset(*id));
        victims.iter().any(|(.., is_orphan)| !is_orphan)
    }

    /// Makes a host forget its sockets, and answer nothing until it is added again.
    pub(crate) fn power_off(&mut self, host: Ipv4Addr) {
        self.powered_off.insert(host);
        let sockets = self.sockets.iter().filter(|(_, it)| it.host == host);
        for id in Vec::from_iter(sockets.map(|(id, _)| *id)) {
            self.remove(id);
        }
    }
}
