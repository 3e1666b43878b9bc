//! Decides where runs execute: each in a seeded process where that is possible, and otherwise on a
//! thread of the test.

#[cfg(seeded)]
mod seeded;

#[cfg(not(seeded))]
mod seeded {
    //! Takes the place of the seeded processes on other targets.

    use super::{Job, Record};
    use crate::{Failure, Simulation, Summary};

    pub enum Connection {}
    pub enum Server {}

    impl Connection {
        pub fn run(&mut self, _: &Job) -> Record {
            match *self {}
        }
    }

    impl Server {
        pub fn start(_: usize) -> Result<(Self, Vec<Connection>), String> {
            Err("the target is not Linux with a dynamically linked glibc".to_owned())
        }
    }

    pub fn begin_check(_: &Simulation) -> Option<Result<Summary, Failure>> {
        None
    }

    pub fn end_check(_: &Result<Summary, Failure>) {}

    pub fn seed_this_thread(_: u64) {}

    pub fn set_clock(_: evenkeel::Time) {}

    pub fn can_peek() -> bool {
        false
    }

    pub fn begin_peek() {}

    pub fn end_peek() -> Option<std::time::Duration> {
        None
    }
}

pub(crate) use seeded::{
    begin_check, begin_peek, can_peek, end_check, end_peek, seed_this_thread, set_clock,
};

use crate::{
    Simulation,
    record::{Job, Record},
    run::run,
};

/// The runners of one check.
pub(crate) struct Runners<'a> {
    /// Has at least one element. The runners close their connections before the server is dropped.
    pub all: Vec<Runner<'a>>,
    server: Result<seeded::Server, String>,
}

/// Executes one run at a time.
pub(crate) struct Runner<'a> {
    simulation: &'a Simulation,
    connection: Option<seeded::Connection>,
}

impl<'a> Runners<'a> {
    #[track_caller]
    pub fn start(simulation: &'a Simulation) -> Self {
        let started = match simulation.requires_determinism {
            true => seeded::Server::start(simulation.threads),
            false => Err("the test calls `allow_nondeterminism`".to_owned()),
        };
        let (server, mut connections) = match started {
            Ok((server, connections)) => (Ok(server), connections),
            Err(reason) => (Err(reason), Vec::new()),
        };
        let all = (0..simulation.threads).map(|_| Runner {
            simulation,
            connection: connections.pop(),
        });
        let all = all.collect();
        Self { all, server }
    }

    /// Returns why the runs have no seeded processes, if they have none.
    pub fn why_unseeded(&self) -> Option<String> {
        self.server.as_ref().err().cloned()
    }
}

impl Runner<'_> {
    pub fn run(&mut self, job: &Job) -> Record {
        match &mut self.connection {
            Some(connection) => connection.run(job),
            None => run(self.simulation, job),
        }
    }
}
