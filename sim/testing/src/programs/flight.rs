//! Replays a program's flight record as it is written, so that the checks see its controller's steps.

use crate::cluster::Connection;
use evenkeel::{
    core::{Output, flight::Replay},
    port::{Observer, Simulated as _, Step},
};
use evenkeel_runtime::{Steps, open_record};
use std::{collections::VecDeque, error::Error, io::Write, sync::Arc};

/// The record of one controller.
#[derive(Default)]
pub(super) struct Follower {
    /// The start of a line.
    buffer: Vec<u8>,
    /// Exists once the header has arrived.
    controller: Option<Controller>,
}

struct Controller {
    steps: Steps<VecDeque<u8>>,
    replay: Replay,
    observer: Arc<dyn Observer>,
    copy: Option<Box<dyn Write + Send>>,
}

impl Follower {
    pub fn receive(&mut self, connection: &Connection, bytes: &[u8]) {
        self.buffer.extend(bytes);
        if !self.buffer.ends_with(b"\n") {
            return;
        }
        let lines = std::mem::take(&mut self.buffer);
        if let Err(error) = self.follow(connection, &lines) {
            let message = format!(
                "the driver's flight record does not replay: {error}\nBuild the program and the \
                 test with the same version of Evenkeel."
            );
            connection.state().fail("flight", message);
        }
    }

    fn follow(&mut self, connection: &Connection, lines: &[u8]) -> Result<(), Box<dyn Error>> {
        let controller = match &mut self.controller {
            Some(controller) => {
                controller.steps.input_mut().extend(lines);
                controller
            }
            None => (self.controller).insert(Controller::start(connection, lines)?),
        };
        if let Some(copy) = &mut controller.copy {
            copy.write_all(lines)?;
        }
        controller.catch_up()
    }
}

impl Controller {
    fn start(connection: &Connection, lines: &[u8]) -> Result<Self, Box<dyn Error>> {
        let (head, steps) = open_record(VecDeque::from(lines.to_vec()))?;
        connection.state().name_first_fleet(&head.fleet);
        let connection = Connection {
            fleet: head.fleet.clone(),
            ..connection.clone()
        };
        let (replay, observer) = (Replay::new(head), connection.observer());
        observer.observe(Step::Started(replay.controller()));
        Ok(Self {
            steps,
            replay,
            copy: observer.flight_sink(),
            observer,
        })
    }

    fn catch_up(&mut self) -> Result<(), Box<dyn Error>> {
        let (replay, observer) = (&mut self.replay, &self.observer);
        while let Some((_, step)) = self.steps.next().transpose()? {
            if let Some(config) = self.steps.config() {
                replay.reconfigure(config.clone());
            }
            replay.configure(self.steps.knobs());
            if self.steps.config().is_some() || !self.steps.knobs().is_empty() {
                observer.observe(Step::Configured(replay.controller()));
            }
            observer.observe(Step::Input(replay.controller(), step.at, &step.input));
            replay.apply(&step)?;
            observer.observe(Step::Outputs(replay.controller(), step.at, &step.outputs));
            for output in &step.outputs {
                if let Output::Execute { id, .. } = output {
                    observer.observe(Step::Sending(step.at, *id));
                }
            }
        }
        Ok(())
    }
}
