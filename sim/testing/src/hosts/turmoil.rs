//! Runs the processes as hosts of turmoil's simulated network.

use super::{Clock, Hosts, Program, links::HostFaults};
use evenkeel::{Span, Time};
use std::{
    cell::Cell,
    collections::{BTreeMap, BTreeSet},
    future::{pending, poll_fn},
    net::IpAddr,
    rc::Rc,
    task::{Poll, Waker},
};
use turmoil::{Builder, Sim};

/// The length of an accept queue, as on Linux. turmoil panics if one overflows.
const TCP_CAPACITY: usize = 4096;

/// Changes turmoil's settings.
pub(crate) type Configure = dyn Fn(&mut Builder) + Send + Sync;

pub(crate) struct Turmoil {
    sim: Sim<'static>,
    hosts: BTreeMap<String, Rc<Host>>,
    faults: HostFaults,
    /// The links whose messages wait, in at least one direction.
    held: BTreeSet<(IpAddr, IpAddr)>,
    /// The directions of those links that still work, as pairs of a sender and a receiver.
    open: BTreeSet<(IpAddr, IpAddr)>,
}

#[derive(Default)]
struct Host {
    /// The program that the host runs when it starts.
    program: Cell<Option<Program>>,
    /// turmoil cannot stop the tasks that the program has spawned, so only its links stop those.
    is_frozen: Cell<bool>,
    waker: Cell<Option<Waker>>,
}

impl Host {
    async fn run(self: Rc<Self>, mut program: Program) {
        poll_fn(|cx| match self.is_frozen.get() {
            true => {
                self.waker.set(Some(cx.waker().clone()));
                Poll::Pending
            }
            false => program.as_mut().poll(cx),
        })
        .await;
    }
}

impl Turmoil {
    pub fn new(seed: u64, tick: Span, configure: &Configure) -> Self {
        let mut builder = Builder::new();
        builder.rng_seed(seed).tick_duration(tick.into());
        builder.epoch(evenkeel::fake::World::wall(Time(0)).into());
        builder.tcp_capacity(TCP_CAPACITY);
        configure(&mut builder);
        Self {
            sim: builder.build(),
            hosts: BTreeMap::new(),
            faults: HostFaults::default(),
            held: BTreeSet::new(),
            open: BTreeSet::new(),
        }
    }

    /// Holds the links that the faults cut. turmoil's own partitions drop segments, and its TCP would
    /// never send them again.
    fn update_links(&mut self) {
        let mut held = BTreeSet::new();
        self.open.clear();
        let victims = self.faults.victims();
        for victim in victims.filter(|it| self.hosts.contains_key(*it)) {
            for peer in self.hosts.keys().filter(|peer| *peer != victim) {
                let (a, b) = (self.sim.lookup(&**victim), self.sim.lookup(&**peer));
                match (
                    self.faults.blocks(victim, peer),
                    self.faults.blocks(peer, victim),
                ) {
                    (false, false) => continue,
                    (false, true) => drop(self.open.insert((a, b))),
                    (true, false) => drop(self.open.insert((b, a))),
                    (true, true) => {}
                }
                held.insert((a.min(b), a.max(b)));
            }
        }
        for &(a, b) in self.held.difference(&held) {
            self.sim.release(a, b);
        }
        for &(a, b) in held.difference(&self.held) {
            self.sim.hold(a, b);
        }
        self.held = held;
    }
}

impl Hosts for Turmoil {
    fn start(&mut self, name: &str, _: Time, program: Program) {
        if let Some(host) = self.hosts.get(name) {
            host.program.set(Some(program));
            return self.sim.bounce(name);
        }
        let host = Rc::<Host>::default();
        host.program.set(Some(program));
        self.hosts.insert(name.to_owned(), host.clone());
        self.sim.host(name, move || {
            let running = host.program.take().map(|it| host.clone().run(it));
            async move {
                if let Some(running) = running {
                    running.await;
                }
                // turmoil does not drop the tasks of a host that has finished.
                pending().await
            }
        });
        self.update_links();
    }

    fn kill(&mut self, host: &str) {
        self.sim.crash(host);
    }

    /// A partition drops the segments with which the crash would close the host's connections.
    fn power_off(&mut self, host: &str) {
        let peers = Vec::from_iter(self.hosts.keys().filter(|peer| *peer != host));
        peers
            .iter()
            .for_each(|peer| self.sim.partition(host, &***peer));
        self.sim.crash(host);
        peers
            .iter()
            .for_each(|peer| self.sim.repair(host, &***peer));
        for &(a, b) in &self.held {
            self.sim.hold(a, b);
        }
    }

    fn reset_connections(&mut self, host: &str) {
        crate::turmoil::reset_connections(self.sim.lookup(host));
    }

    fn set_faults(&mut self, _: Time, faults: HostFaults) {
        if self.faults == faults {
            return;
        }
        for (name, host) in &self.hosts {
            host.is_frozen.set(faults.frozen.contains(name));
            host.waker.take().into_iter().for_each(Waker::wake);
        }
        self.faults = faults;
        self.update_links();
    }

    fn next_step(&self) -> Option<Time> {
        Some(Time(0).after(self.sim.elapsed().into()))
    }

    fn step(&mut self) -> Option<&str> {
        if !self.open.is_empty() {
            self.sim.links(|links| {
                for message in links.flatten() {
                    let (from, to) = message.pair();
                    if self.open.contains(&(from.ip(), to.ip())) {
                        message.deliver();
                    }
                }
            });
        }
        // Only a panic makes a step fail, and the run captures that itself.
        drop(self.sim.step());
        None
    }

    /// The clock of a host's runtime starts over with each restart, unlike turmoil's own.
    fn clock(&self) -> Option<Clock> {
        Some(|| Some(Time(0).after(turmoil::sim_elapsed()?.into())))
    }
}
