//! Delivers packets, and drops those whose link is cut.
//!
//! A segment stays with its sender until it is acknowledged. The acknowledgment is not a packet: it takes
//! effect when the segment arrives, unless the link back is cut. The timer for data runs only after a loss.

use super::{
    Network, SocketId,
    socket::{Progress, Socket, State},
    timers::{Probes, Retry},
};
use crate::{Millis, descriptors::Edges};
use std::{
    net::{Ipv4Addr, SocketAddr},
    rc::Rc,
};
use syscalls::Errno;

pub(super) struct Packet {
    /// The hosts of the sender and of the receiver.
    link: (Ipv4Addr, Ipv4Addr),
    sender: SocketId,
    /// A request for a connection names its own sender.
    receiver: SocketId,
    sent_at: Millis,
    latency: Millis,
    /// The position of a segment in its sender's stream.
    sequence: Option<u64>,
    /// The number of segments that the sender has received.
    acknowledges: u64,
    payload: Payload,
}

#[derive(Clone)]
pub(super) enum Payload {
    Open { from: SocketAddr, to: SocketAddr },
    Accept,
    Data(Rc<[u8]>),
    End,
    Probe,
    Reset,
}

impl Network {
    /// Appends a segment to the socket's stream.
    pub(super) fn send(&mut self, id: SocketId, payload: Payload) {
        let connection = &mut self.get(id).connection;
        connection.unacknowledged.push_back(payload);
        // After a timeout, TCP sends nothing new until its peer has answered.
        if connection.retry.is_none_or(|it| it.count == 0) {
            let index = connection.unacknowledged.len() - 1;
            self.transmit_segment(id, index);
        }
        self.schedule(id);
    }

    /// Transmits the unacknowledged segment at `index`.
    pub(super) fn transmit_segment(&mut self, id: SocketId, index: usize) {
        let connection = &self.get(id).connection;
        let sequence = connection.acknowledged + index as u64;
        let payload = connection.unacknowledged[index].clone();
        self.transmit_from(id, Some(sequence), payload);
    }

    /// Sends a packet that is never repeated, if the socket has a connection.
    pub(super) fn signal(&mut self, id: SocketId, payload: Payload) {
        if self.get(id).is_connected() {
            self.transmit_from(id, None, payload);
        }
    }

    fn transmit_from(&mut self, sender: SocketId, sequence: Option<u64>, payload: Payload) {
        let socket = &self.sockets[&sender];
        self.transmit(Packet {
            link: socket.link(),
            sender,
            receiver: socket.connection.peer.unwrap_or(sender),
            sent_at: self.now,
            latency: socket.connection.latency,
            sequence,
            acknowledges: socket.connection.delivered,
            payload,
        });
    }

    fn transmit(&mut self, packet: Packet) {
        self.counter += 1;
        let key = (self.now + packet.latency, self.counter);
        self.in_flight.insert(key, packet);
    }

    /// Delivers the packets that have arrived. Those within a host arrive at once.
    pub(super) fn deliver_due(&mut self) {
        let now = self.now;
        while let Some(packet) = self.in_flight.first_entry().filter(|it| it.key().0 <= now) {
            let packet = packet.remove();
            self.deliver(&packet);
        }
    }

    fn is_cut(&self, (from, to): (Ipv4Addr, Ipv4Addr)) -> bool {
        self.cuts.contains(&(from, to)) || self.powered_off.contains(&to)
    }

    /// Returns a socket if it still belongs to its connection with `peer`.
    pub(super) fn endpoint(&mut self, id: SocketId, peer: SocketId) -> Option<&mut Socket> {
        let socket = self.sockets.get_mut(&id)?;
        let is_open = !matches!(socket.state, State::Closed | State::Listening { .. });
        (is_open && socket.connection.peer.unwrap_or(id) == peer).then_some(socket)
    }

    fn deliver(&mut self, packet: &Packet) {
        let (id, (from, to)) = (packet.receiver, packet.link);
        let can_answer = !self.is_cut((to, from));
        if self.is_cut(packet.link) {
            return self.lose(packet);
        } else if let Payload::Open { from, to } = packet.payload
            && id == packet.sender
        {
            return match can_answer {
                true => self.open(packet, from, to),
                false => self.lose(packet),
            };
        }
        let Some(socket) = self.endpoint(id, packet.sender) else {
            return self.refuse(packet);
        };
        let connection = &mut socket.connection;
        let is_next = packet.sequence == Some(connection.delivered);
        // Nothing can read this data, and the peer must not take it for delivered.
        let is_unwanted = connection.is_read_closed && connection.has_sent_end;
        match &packet.payload {
            Payload::Reset => return self.on_reset(id),
            Payload::Data(_) if is_next && is_unwanted => {
                self.finish(id, State::Closed, Some(Errno::ECONNRESET));
                return self.refuse(packet);
            }
            Payload::Data(bytes) if is_next => connection.received.extend(&**bytes),
            Payload::End if is_next => {
                (connection.has_received_end, connection.is_read_closed) = (true, true)
            }
            Payload::Accept if is_next => socket.state = State::Connected,
            _ => {}
        }
        connection.delivered += u64::from(is_next);
        let delivered = connection.delivered;
        match packet.payload {
            Payload::Data(_) if is_next => self.notify(id, Edges::INPUT),
            _ if is_next => self.notify(id, Edges::ALL),
            _ => {}
        }
        if packet.sequence.is_some() {
            self.acknowledge(id, packet.sender, packet.acknowledges);
        }
        if can_answer {
            self.acknowledge(packet.sender, id, delivered);
        }
        self.lose(packet);
    }

    /// Starts the retransmissions of a segment, unless it has been acknowledged.
    fn lose(&mut self, packet: &Packet) {
        let Some(socket) = self.endpoint(packet.sender, packet.receiver) else {
            return;
        };
        let connection = &mut socket.connection;
        if packet.sequence >= Some(connection.acknowledged) {
            connection.retry.get_or_insert(Retry::new(packet.sent_at));
            self.schedule(packet.sender);
        }
    }

    /// Notifies a socket that its peer has received `count` of its segments.
    fn acknowledge(&mut self, id: SocketId, peer: SocketId, count: u64) {
        let now = self.now;
        let Some(socket) = self.endpoint(id, peer).filter(|it| it.is_connected()) else {
            return;
        };
        let connection = &mut socket.connection;
        connection.probes = Probes::new(now);
        if count > connection.acknowledged {
            (connection.unacknowledged).drain(..(count - connection.acknowledged) as usize);
            connection.acknowledged = count;
            if connection.retry.take().is_some() {
                (0..connection.unacknowledged.len()).for_each(|it| self.transmit_segment(id, it));
            }
        }
        let connection = &self.get(id).connection;
        let has_ended = connection.has_sent_end && connection.has_received_end;
        if has_ended && connection.unacknowledged.is_empty() {
            match connection.has_ended_first {
                true => self.finish(id, State::TimeWait, None),
                false => self.finish(id, State::Closed, None),
            }
        }
        self.schedule(id);
    }

    /// Accepts a request for a connection if a socket listens, and otherwise refuses it.
    fn open(&mut self, packet: &Packet, from: SocketAddr, to: SocketAddr) {
        let (client, (client_host, host)) = (packet.sender, packet.link);
        // A client that has given up would not complete the handshake.
        let socket = self.endpoint(client, client);
        if socket.is_none_or(|it| it.connection.remote != Some(to)) {
            return;
        }
        let Some(listener) = self.listener(host, from.port(), to) else {
            return self.refuse(packet);
        };
        let Socket {
            state: State::Listening { queue, backlog },
            options,
            is_v6,
            connection: inherited,
            ..
        } = &self.sockets[&listener]
        else {
            unreachable!("the socket listens");
        };
        if queue.len() > *backlog {
            return self.lose(packet);
        }
        let mut socket = Socket::new(host, *is_v6);
        (socket.state, socket.progress) = (State::Connected, Progress::Reported);
        socket.options = options.clone();
        let connection = &mut socket.connection;
        (connection.peer, connection.peer_host) = (Some(client), Some(client_host));
        (connection.remote, connection.latency) = (Some(from), packet.latency);
        (connection.delivered, connection.probes) = (1, Probes::new(self.now));
        connection.is_read_closed = inherited.is_read_closed;
        let is_write_closed = inherited.is_write_closed;
        let id = self.insert(socket);
        self.assign(id, to);
        if let State::Listening { queue, .. } = &mut self.get(listener).state {
            queue.push_back(id);
        }
        self.notify(listener, Edges::INPUT);
        // The client repeats its request until the response arrives.
        self.lose(packet);
        self.get(client).connection.peer = Some(id);
        self.send(id, Payload::Accept);
        if is_write_closed {
            self.end_stream(id);
        }
    }

    /// Answers a packet for which there is no socket.
    fn refuse(&mut self, packet: &Packet) {
        if matches!(packet.payload, Payload::Reset) {
            return;
        }
        // The reset may be lost too.
        self.lose(packet);
        self.transmit(Packet {
            link: (packet.link.1, packet.link.0),
            sender: packet.receiver,
            receiver: packet.sender,
            sequence: None,
            payload: Payload::Reset,
            ..*packet
        });
    }

    pub(super) fn on_reset(&mut self, id: SocketId) {
        let socket = self.get(id);
        let connection = &socket.connection;
        let error = match socket.state {
            State::Connecting => Some(Errno::ECONNREFUSED),
            State::TimeWait => None,
            _ if connection.has_received_end && !connection.has_sent_end => Some(Errno::EPIPE),
            _ => Some(Errno::ECONNRESET),
        };
        self.finish(id, State::Closed, error);
    }

    /// Ends a socket's connection. Its process can still read what it has received.
    pub(super) fn finish(&mut self, id: SocketId, state: State, error: Option<Errno>) {
        let socket = self.get(id);
        let (was_closed, is_released) = (socket.is_closed(), matches!(state, State::Closed));
        (socket.state, socket.error) = (state, error.or(socket.error));
        let connection = &mut socket.connection;
        (connection.is_read_closed, connection.is_write_closed) = (true, true);
        connection.unacknowledged.clear();
        if is_released && socket.is_orphan {
            return self.remove(id);
        } else if is_released {
            self.release_port(id);
        }
        if !was_closed {
            self.notify(id, Edges::ALL);
        }
        self.schedule(id);
    }
}
