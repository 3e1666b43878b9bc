//! Keeps the paused clocks of several tokio runtimes in step.
//!
//! tokio cannot abort tasks without their handles, so each process needs a runtime that can be
//! dropped. A step runs the process whose turn is earliest, so tasks run in the order of virtual time
//! across all processes.
//!
//! A process has a turn at each of its timers. If another process wakes it, it also has one at the next
//! multiple of `max_latency` since its start. Where its timers cannot be seen in advance, it takes all
//! of those turns, because its clock cannot go back.

use super::{
    Hosts, Program,
    links::HostFaults,
    process::{Process, Stop},
};
use evenkeel::{Span, Time};
use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

pub(crate) struct Lockstep {
    /// The hosts by the time of their next turn, and then in the order of their insertion.
    queue: BTreeMap<(Time, u64), Box<Host>>,
    frozen: BTreeMap<Rc<str>, Box<Host>>,
    /// The processes that have lost their machine. Dropping one would close its channels.
    dead: BTreeMap<Rc<str>, Box<Host>>,
    insertions: u64,
    last_host: Rc<str>,
    max_latency: Span,
    seed: u64,
}

struct Host {
    name: Rc<str>,
    process: Process,
    started: Time,
    /// The time that the process's clock shows.
    clock: Time,
    /// Whether the process waits for its next timer, unless it is woken.
    is_asleep: bool,
}

impl Lockstep {
    pub fn new(seed: u64, max_latency: Span) -> Self {
        Self {
            queue: BTreeMap::new(),
            frozen: BTreeMap::new(),
            dead: BTreeMap::new(),
            insertions: 0,
            last_host: "".into(),
            max_latency,
            seed,
        }
    }

    fn insert(&mut self, at: Time, host: Box<Host>) {
        self.insertions += 1;
        self.queue.insert((at, self.insertions), host);
    }

    fn remove(&mut self, name: &str) -> Option<Box<Host>> {
        let (&key, _) = self.queue.iter().find(|(_, it)| *it.name == *name)?;
        self.queue.remove(&key)
    }

    /// Returns the host's first regular turn after `now`.
    fn turn_after(&self, host: &Host, now: Time) -> Time {
        // tokio also stops at each multiple of 64 ms before a timer, so aligned turns save steps.
        let latency = self.max_latency.0;
        now.after(Span(latency - now.since(host.started).0 % latency))
    }
}

impl Hosts for Lockstep {
    fn start(&mut self, name: &str, now: Time, program: Program) {
        let host = Host {
            name: name.into(),
            process: Process::new(program, &format!("{} {name} {}", self.seed, now.0)),
            started: now,
            clock: now,
            is_asleep: false,
        };
        self.insert(now, Box::new(host));
    }

    fn kill(&mut self, name: &str) {
        self.remove(name);
        self.frozen.remove(name);
        self.dead.remove(name);
    }

    fn power_off(&mut self, name: &str) {
        let host = self.remove(name).or_else(|| self.frozen.remove(name));
        self.dead.extend(host.map(|it| (it.name.clone(), it)));
    }

    /// Channels cannot be cut, so a worker that is cut off is frozen too.
    fn set_faults(&mut self, now: Time, faults: HostFaults) {
        let victims = BTreeSet::from_iter(faults.victims().map(String::as_str));
        for (name, mut host) in std::mem::take(&mut self.frozen) {
            if victims.contains(&*name) {
                self.frozen.insert(name, host);
            } else {
                host.is_asleep = false;
                self.insert(host.clock.max(now), host);
            }
        }
        for name in victims {
            if !self.frozen.contains_key(name)
                && let Some(host) = self.remove(name)
            {
                self.frozen.insert(name.into(), host);
            }
        }
    }

    fn schedule_woken(&mut self, now: Time) {
        let woken = self.queue.iter();
        let woken = woken.filter(|(_, host)| host.is_asleep && host.process.is_woken());
        for key in Vec::from_iter(woken.map(|(key, _)| *key)) {
            let mut host = self.queue.remove(&key).expect("the key was just seen");
            host.is_asleep = false;
            self.insert(self.turn_after(&host, now).min(key.0), host);
        }
    }

    fn next_step(&self) -> Option<Time> {
        self.queue.first_key_value().map(|((at, _), _)| *at)
    }

    fn step(&mut self) -> Option<&str> {
        let ((now, _), mut host) = self.queue.pop_first()?;
        let (lag, limit) = (
            now.since(host.clock),
            self.turn_after(&host, now).since(now),
        );
        let stop = host.process.step(lag.into(), limit.into());
        let (Stop::Advanced(wait) | Stop::Asleep(wait)) = stop;
        let next = now.after(wait.into());
        host.is_asleep = matches!(stop, Stop::Asleep(_));
        host.clock = if host.is_asleep { now } else { next };
        self.last_host = host.name.clone();
        self.insert(next, host);
        Some(&self.last_host)
    }
}
