//! Delivers packets, holds them while their link is cut, and lets silent connections time out.

use super::{Network, SocketId, socket::State};
use crate::Millis;
use std::{
    collections::BTreeSet,
    net::{Ipv4Addr, SocketAddrV4},
};
use syscalls::Errno;

pub(super) struct Packet {
    /// The hosts of the sender and of the receiver.
    link: (Ipv4Addr, Ipv4Addr),
    sender: SocketId,
    /// Only a request for a connection has no receiver.
    receiver: Option<SocketId>,
    latency: Millis,
    payload: Payload,
}

pub(super) enum Payload {
    Open {
        from: SocketAddrV4,
        to: SocketAddrV4,
    },
    Accept,
    Data(Vec<u8>),
    End,
    Reset,
}

impl Network {
    /// Replaces the pairs of a sender and a receiver between which no packet passes.
    pub fn set_cuts(&mut self, cuts: BTreeSet<(Ipv4Addr, Ipv4Addr)>) {
        if self.cuts == cuts {
            return;
        }
        self.cuts = cuts;
        for id in Vec::from_iter(self.sockets.keys().copied()) {
            self.update_silence(id);
        }
        // These packets are older than all that are in flight.
        for packet in std::mem::take(&mut self.held) {
            self.deliver(packet);
        }
    }

    pub(crate) fn next_due(&self) -> Option<Millis> {
        let arrival = self.in_flight.first_key_value().map(|((at, _), _)| *at);
        self.timeouts().map(|(at, _)| at).chain(arrival).min()
    }

    pub(crate) fn advance(&mut self, now: Millis) {
        self.now = now;
        while let Some(packet) = self.in_flight.first_entry().filter(|it| it.key().0 <= now) {
            let packet = packet.remove();
            self.deliver(packet);
        }
        for (_, id) in Vec::from_iter(self.timeouts().filter(|(at, _)| *at <= now)) {
            self.send(id, Payload::Reset);
            self.break_off(id, Errno::ETIMEDOUT);
        }
    }

    fn timeouts(&self) -> impl Iterator<Item = (Millis, SocketId)> {
        let silent = self.silent.iter();
        silent.filter_map(|(id, since)| Some((self.sockets[id].gives_up_at(*since)?, *id)))
    }

    /// Starts or stops the timeouts of a socket, according to its link.
    pub(super) fn update_silence(&mut self, id: SocketId) {
        let socket = &self.sockets[&id];
        let (host, peer) = (socket.host, socket.peer_host);
        let is_cut = self.cuts.contains(&(host, peer)) || self.cuts.contains(&(peer, host));
        if is_cut && !matches!(socket.state, State::Broken) {
            self.silent.entry(id).or_insert(self.now);
        } else if self.silent.remove(&id).is_some() {
            self.get(id).unacknowledged_since = None;
        }
    }

    /// Sends a packet to the socket's peer, if it has one.
    pub(super) fn send(&mut self, sender: SocketId, payload: Payload) {
        let socket = self.get(sender);
        let receiver = match (&socket.state, &payload) {
            (_, Payload::Open { .. }) => None,
            (State::Connected(peer), _) => Some(*peer),
            _ => return,
        };
        let (link, latency) = ((socket.host, socket.peer_host), socket.latency);
        self.transmit(Packet {
            link,
            sender,
            receiver,
            latency,
            payload,
        });
    }

    fn transmit(&mut self, packet: Packet) {
        if packet.latency == 0 {
            return self.deliver(packet);
        }
        self.counter += 1;
        let key = (self.now + packet.latency, self.counter);
        self.in_flight.insert(key, packet);
    }

    fn deliver(&mut self, packet: Packet) {
        if self.cuts.contains(&packet.link) {
            return self.held.push(packet);
        }
        let receiver = packet.receiver.filter(|id| {
            let socket = self.sockets.get(id);
            socket.is_some_and(|it| !matches!(it.state, State::Broken))
        });
        let Some(id) = receiver else {
            return self.answer_without_socket(&packet);
        };
        let socket = self.get(id);
        match packet.payload {
            Payload::Accept => socket.state = State::Connected(packet.sender),
            Payload::Data(bytes) => socket.received.extend(bytes),
            Payload::End => socket.is_read_closed = true,
            Payload::Open { .. } | Payload::Reset => {
                let error = match socket.state {
                    State::Connecting => Errno::ECONNREFUSED,
                    _ if socket.is_read_closed => Errno::EPIPE,
                    _ => Errno::ECONNRESET,
                };
                return self.break_off(id, error);
            }
        }
        self.notify(id);
    }

    /// Accepts a request for a connection if a socket listens, and otherwise resets the sender.
    fn answer_without_socket(&mut self, packet: &Packet) {
        let (peer_host, host) = packet.link;
        match packet.payload {
            Payload::Open { from, to } => {
                if let Some(listener) = self.listener(host, to) {
                    let (id, options) = (self.socket(host), self.get(listener).options.clone());
                    let socket = self.get(id);
                    (socket.local, socket.remote) = (Some(to), Some(from));
                    (socket.peer_host, socket.latency) = (peer_host, packet.latency);
                    (socket.state, socket.options) = (State::Connected(packet.sender), options);
                    if let State::Listening(queue) = &mut self.get(listener).state {
                        queue.push_back(id);
                    }
                    self.notify(listener);
                    self.update_silence(id);
                    return self.send(id, Payload::Accept);
                }
            }
            Payload::Accept | Payload::Data(_) => {}
            Payload::End | Payload::Reset => return,
        }
        self.transmit(Packet {
            link: (host, peer_host),
            receiver: Some(packet.sender),
            payload: Payload::Reset,
            ..*packet
        });
    }

    fn listener(&self, host: Ipv4Addr, to: SocketAddrV4) -> Option<SocketId> {
        let id = *self.ports.get(&(host, to.port()))?;
        let socket = &self.sockets[&id];
        let ip = *socket.local?.ip();
        let is_listening = matches!(socket.state, State::Listening(_));
        (is_listening && (ip.is_unspecified() || ip == *to.ip())).then_some(id)
    }

    fn break_off(&mut self, id: SocketId, error: Errno) {
        let socket = self.get(id);
        (socket.state, socket.error) = (State::Broken, Some(error));
        self.silent.remove(&id);
        self.notify(id);
    }
}
