//! Decides how the driver, each worker and each service are started.

use super::{
    api,
    hosts::{DRIVER_ADDRESS, FLIGHT_PATH, address_of, connection, current},
    manifest,
};
use crate::{Pod, hosts::DRIVER, outcome::Exit, pod::expand_text};
use evenkeel_kernel::Command;
use evenkeel_runtime::FLIGHT_ENV_VAR;
use std::{collections::BTreeMap, future::pending, net::Ipv4Addr, path::Path};

/// A process's directory is also its home.
const KUBECONFIG: &str = ".kube/config";

/// Runs the driver's program until it exits.
pub(crate) async fn run_driver() -> Exit {
    let shared = current();
    let (program, args) = (shared.programs.driver.as_ref()).expect("`check` requires a driver");
    let mut env = BTreeMap::from([(FLIGHT_ENV_VAR.to_owned(), FLIGHT_PATH.to_owned())]);
    env.extend(shared.programs.env.clone());
    // The host's name becomes that of the Lease's holder.
    let hostname = connection().state().next_holder();
    let command = Command {
        hostname,
        files: [(KUBECONFIG.into(), api::kubeconfig())].into(),
        ..lasting(DRIVER, DRIVER_ADDRESS, (program, args), env)
    };
    shared
        .run(command, "the driver".to_owned(), pending())
        .await
}

/// Runs the program of a supporting service until it exits.
pub(crate) async fn run_service(index: usize) -> Exit {
    let shared = current();
    let service = &shared.programs.supporting[index];
    let program = (&*service.program, &*service.args);
    let command = lasting(&service.name, service.address, program, BTreeMap::new());
    shared
        .run(command, format!("service {}", service.name), pending())
        .await
}

/// Describes a process that has the same address and the same directory after each restart.
fn lasting(
    name: &str,
    host: Ipv4Addr,
    (program, args): (&Path, &[String]),
    mut env: BTreeMap<String, String>,
) -> Command {
    env.entry("POD_IP".to_owned()).or_insert(host.to_string());
    let args = args.iter().map(|it| expand_text(it, &env));
    Command {
        program: program.to_owned(),
        args: [name_of(program)].into_iter().chain(args).collect(),
        env,
        host,
        hostname: name.to_owned(),
        files: BTreeMap::new(),
        home: Some(format!("home/{host}")),
        mounts: Vec::new(),
        working_directory: None,
        speed: None,
    }
}

/// Runs the program of a pod's image until it exits.
pub(crate) async fn run_worker(pod: Pod) -> Exit {
    match worker_command(&pod) {
        Ok(command) => {
            let name = connection().state().name_of(&pod);
            current().run(command, name, pod.terminated()).await
        }
        Err(reason) => {
            let message = format!("pod {} has {reason}", pod.name());
            connection().state().fail(reason, message);
            pending().await
        }
    }
}

/// The error names what the pod has, and the simulation cannot run.
fn worker_command(pod: &Pod) -> Result<Command, String> {
    let (shared, container) = (current(), pod.container());
    let images = &shared.programs.images;
    let program = images.get(&container.image).ok_or_else(|| {
        format!(
            "the image {:?}\nName its program with `Simulation::image`. The known images are {:?}.",
            container.image,
            images.keys()
        )
    })?;
    let advice = |part| {
        format!("{part}, which is not simulated\nRemove it from the template that you test.")
    };
    manifest::check(container, &name_of(program)).map_err(advice)?;
    let mut mounts = manifest::mounts(container, &connection().state().world).map_err(advice)?;
    let entry_point = container.command.is_empty().then(|| name_of(program));
    let words = container.command.iter().chain(&container.args).cloned();
    Ok(Command {
        program: program.clone(),
        args: entry_point.into_iter().chain(words).collect(),
        env: container.env.clone(),
        host: address_of(pod.host()),
        hostname: pod.name().to_owned(),
        files: BTreeMap::new(),
        home: None,
        working_directory: manifest::working_directory(container, &mut mounts),
        mounts,
        speed: shared.programs.speed,
    })
}

fn name_of(program: &Path) -> String {
    let name = program.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}
