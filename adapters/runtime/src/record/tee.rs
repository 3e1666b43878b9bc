//! Writes a copy of the flight record for a simulation.

use super::flight::Sink;
use std::{
    env,
    fs::File,
    io::{self, Write},
};

/// Names an existing file to which each fleet appends its flight record. The crate `evenkeel-testing`
/// observes an unmodified program in this way.
pub const FLIGHT_ENV_VAR: &str = "EVENKEEL_SIMULATION_FLIGHT";

/// Returns the sink of the simulation that runs this program, if one does.
pub(crate) fn simulation_sink() -> Option<Sink> {
    let file = File::options()
        .append(true)
        .open(env::var_os(FLIGHT_ENV_VAR)?);
    Some(Box::new(file.ok()?))
}

/// Returns a sink that writes to each of the given sinks, or `None` if there is none.
pub(crate) fn tee(first: Option<Sink>, second: Option<Sink>) -> Option<Sink> {
    match (first, second) {
        (Some(first), Some(second)) => Some(Box::new(Tee([first, second]))),
        (first, second) => first.or(second),
    }
}

struct Tee([Sink; 2]);

impl Write for Tee {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for sink in &mut self.0 {
            sink.write_all(bytes)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.iter_mut().try_for_each(Write::flush)
    }
}
