//! Runs the processes as hosts of turmoil's simulated network.

use super::{Clock, Hosts, Program};
use evenkeel::{Span, Time};
use std::{cell::Cell, collections::BTreeMap, future::pending, rc::Rc};
use turmoil::{Builder, Sim};

/// The length of an accept queue, as on Linux. turmoil panics if one overflows.
const TCP_CAPACITY: usize = 4096;

/// Changes turmoil's settings.
pub(crate) type Configure = dyn Fn(&mut Builder) + Send + Sync;

pub(crate) struct Turmoil {
    sim: Sim<'static>,
    /// The program that each host runs when it starts.
    programs: BTreeMap<String, Rc<Cell<Option<Program>>>>,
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
            programs: BTreeMap::new(),
        }
    }
}

impl Hosts for Turmoil {
    fn start(&mut self, host: &str, _: Time, program: Program) {
        if let Some(slot) = self.programs.get(host) {
            slot.set(Some(program));
            return self.sim.bounce(host);
        }
        let slot = Rc::new(Cell::new(Some(program)));
        self.programs.insert(host.to_owned(), slot.clone());
        self.sim.host(host, move || {
            let program = slot.take();
            async move {
                if let Some(program) = program {
                    program.await;
                }
                // turmoil does not drop the tasks of a host that has finished.
                pending().await
            }
        });
    }

    fn kill(&mut self, host: &str) {
        self.sim.crash(host);
    }

    fn pause(&mut self, _: &str, _: Span) {
        unreachable!("a simulation with turmoil has no pauses");
    }

    fn next_step(&self) -> Option<Time> {
        Some(Time(0).after(self.sim.elapsed().into()))
    }

    fn step(&mut self) -> Option<&str> {
        // Only a panic makes a step fail, and the run captures that itself.
        drop(self.sim.step());
        None
    }

    /// The clock of a host's runtime starts over with each restart, unlike turmoil's own.
    fn clock(&self) -> Option<Clock> {
        Some(|| Some(Time(0).after(turmoil::sim_elapsed()?.into())))
    }
}
