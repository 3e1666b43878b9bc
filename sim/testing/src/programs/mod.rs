//! Runs unmodified executables as the driver and the workers, on the crate `evenkeel-kernel`.
//!
//! The run, its faults and its checks are those of any simulation. Only the hosts differ: each "main
//! function" stands for a real process, the driver reaches the cluster through HTTP, and the checks
//! follow its flight record.

mod api;
mod flight;
mod hosts;
mod output;
mod socket;

pub(crate) use hosts::{Machines, run_driver, run_worker};

use crate::Simulation;
use std::{
    collections::BTreeMap,
    num::NonZeroU64,
    path::{self, Path, PathBuf},
};

/// The programs of a simulation, and their settings.
#[derive(Clone, Default)]
pub(crate) struct Programs {
    /// The driver's executable and arguments.
    pub driver: Option<(PathBuf, Vec<String>)>,
    env: BTreeMap<String, String>,
    images: BTreeMap<String, PathBuf>,
    services: Vec<String>,
    speed: Option<NonZeroU64>,
    output: Option<String>,
}

/// # Run unmodified programs
/// This mode is experimental. It needs the feature `programs`, and Linux 5.19 on x86-64.
impl Simulation {
    /// Sets an executable as the driver, instead of a [function](Self::driver). It calls
    /// `KubeCluster::connect` as in production, does its work, and must exit with code 0.
    ///
    /// Its address is in the variable `POD_IP`. As in a manifest, `$(NAME)` in an argument stands for a
    /// variable. Cargo names a package's executables to its tests in `env!("CARGO_BIN_EXE_<name>")`.
    pub fn driver_program(
        mut self,
        program: impl AsRef<Path>,
        args: impl IntoIterator<Item: Into<String>>,
    ) -> Self {
        let args = args.into_iter().map(Into::into).collect();
        self.programs().driver = Some((absolute(program.as_ref()), args));
        self
    }

    /// Sets an environment variable of the driver's program, which inherits none from the test.
    pub fn driver_env(mut self, name: &str, value: &str) -> Self {
        (self.programs().env).insert(name.to_owned(), value.to_owned());
        self
    }

    /// Runs an executable in each pod whose main container has this image. The process gets the
    /// container's variables and arguments. The first word of its `command` is only the program's name.
    pub fn image(mut self, image: &str, program: impl AsRef<Path>) -> Self {
        (self.programs().images).insert(image.to_owned(), absolute(program.as_ref()));
        self
    }

    /// Adds a Service in the namespace `default`, whose DNS names resolve to the driver's address.
    pub fn service(mut self, name: &str) -> Self {
        self.programs().services.push(name.to_owned());
        self
    }

    /// Lets computation take time, so that faults hit running tasks: a worker's thread spends one second
    /// on this many bytes that it reads from files and from the network. By default, and with 0, it
    /// spends none.
    pub fn processing_speed(mut self, bytes_per_second: u64) -> Self {
        self.programs().speed = NonZeroU64::new(bytes_per_second);
        self
    }

    /// Fails a run unless the driver's program, since its last start, has written exactly this text to
    /// its standard output.
    pub fn expect_output(mut self, output: impl Into<String>) -> Self {
        self.programs().output = Some(output.into());
        self
    }

    fn programs(&mut self) -> &mut Programs {
        self.programs.get_or_insert_default()
    }
}

/// Each process starts in a directory of its own, where a relative path would name nothing.
fn absolute(program: &Path) -> PathBuf {
    path::absolute(program).unwrap_or_else(|_| program.to_owned())
}
