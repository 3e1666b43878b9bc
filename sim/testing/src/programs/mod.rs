//! Runs unmodified executables as the driver and the workers, on the crate `evenkeel-kernel`.
//!
//! The run, its faults and its checks are those of any simulation. Only the hosts differ: each "main
//! function" stands for a real process, the driver reaches the cluster through HTTP, and the checks
//! follow its flight record.

mod api;
mod flight;
mod hosts;
mod manifest;
mod output;
mod socket;
mod start;

pub(crate) use hosts::Machines;
pub(crate) use start::{run_driver, run_service, run_worker};

use crate::{Simulation, inject::Service};
use std::{
    collections::BTreeMap,
    net::Ipv4Addr,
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
    /// The names of the driver.
    services: Vec<String>,
    supporting: Vec<Supporting>,
    speed: Option<NonZeroU64>,
    output: Option<String>,
}

/// The program behind a supporting service.
#[derive(Clone)]
struct Supporting {
    name: String,
    address: Ipv4Addr,
    program: PathBuf,
    args: Vec<String>,
}

/// The address of the first supporting service, outside the range of the fake cluster's pods.
const FIRST_SERVICE: Ipv4Addr = Ipv4Addr::new(172, 16, 1, 1);

impl Programs {
    pub fn supporting_services(&self) -> Vec<Service> {
        Vec::from_iter(self.supporting.iter().map(|it| Service {
            name: it.name.clone(),
            host: it.address.to_string(),
            is_running: false,
            is_disturbed: false,
        }))
    }

    fn assert_new_service(&self, name: &str) {
        let mut names = (self.supporting.iter().map(|it| &it.name)).chain(&self.services);
        assert!(
            !names.any(|it| it == name),
            "two Services have the name {name:?}"
        );
    }
}

/// # Run unmodified programs
/// This mode is experimental. It needs the feature `programs`, and Linux 5.19 on x86-64.
impl Simulation {
    /// Sets an executable as the driver, instead of a [function](Self::driver). It calls
    /// `KubeCluster::connect` as in production, does its work, and must exit with code 0.
    ///
    /// Its working directory survives its crashes. Its address is in the variable `POD_IP`. As in a manifest, `$(NAME)` in an argument stands for a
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
    ///
    /// # Panics
    /// Panics if another Service has this name.
    pub fn service(mut self, name: &str) -> Self {
        self.programs().assert_new_service(name);
        self.programs().services.push(name.to_owned());
        self
    }

    /// Adds a supporting service, such as a database: an executable behind a Service with this name in
    /// the namespace `default`.
    ///
    /// It starts with the run, and again after each [outage](crate::Fault::ServiceOutage), always with the
    /// same address and working directory. `$(POD_IP)` in an argument stands for that address. The run
    /// fails if it exits before an outage or a full disk has hit it.
    ///
    /// # Panics
    /// Panics if another Service has this name.
    pub fn service_program(
        mut self,
        name: &str,
        program: impl AsRef<Path>,
        args: impl IntoIterator<Item: Into<String>>,
    ) -> Self {
        self.programs().assert_new_service(name);
        let supporting = &mut self.programs().supporting;
        supporting.push(Supporting {
            name: name.to_owned(),
            address: (FIRST_SERVICE.to_bits() + supporting.len() as u32).into(),
            program: absolute(program.as_ref()),
            args: args.into_iter().map(Into::into).collect(),
        });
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
