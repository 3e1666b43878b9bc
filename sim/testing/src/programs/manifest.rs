//! Reads the volumes of a pod, and finds the parts of its manifest that the simulation cannot run. Each
//! error names such a part.

use crate::pod::{Container, expand_text, items};
use evenkeel::{api::quantity::Quantity, fake::World};
use evenkeel_kernel::Mount;
use serde_json::Value;
use std::path::{Path, PathBuf};

const SHELLS: [&str; 7] = ["ash", "bash", "busybox", "dash", "ksh", "sh", "zsh"];

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// `program` is the name of the executable that stands for the container's image.
pub(super) fn check(container: &Container, program: &str) -> Result<(), String> {
    let (main, spec) = (&container.manifest, &container.pod_spec);
    if let Some(init) = items(&spec["initContainers"]).next() {
        let kind = if init["restartPolicy"] == "Always" {
            "sidecar"
        } else {
            "init container"
        };
        return Err(format!("the {kind} {}", init["name"]));
    } else if let Some(other) = items(&spec["containers"]).find(|it| it["name"] != main["name"]) {
        return Err(format!("the sidecar {}", other["name"]));
    }
    let mut names = (container.command.iter()).map(|it| it.rsplit('/').next().unwrap_or(it));
    let first = names.find(|name| *name != "env" && !name.contains('='));
    if first.is_some_and(|name| SHELLS.contains(&name) && name != program) {
        return Err(format!("the shell command {:?}", container.command));
    }
    let mut hooks = ["postStart", "preStop"].into_iter();
    if let Some(hook) = hooks.find(|it| !main["lifecycle"][it].is_null()) {
        return Err(format!("a `{hook}` hook"));
    }
    let mut probes = ["startupProbe", "readinessProbe", "livenessProbe"].into_iter();
    if let Some(probe) = probes.find(|it| !main[it]["exec"].is_null()) {
        return Err(format!("a command as its `{probe}`"));
    }
    let is_unset = |it: &&Value| {
        !container.env.contains_key(text(&it["name"])) && !is_optional(&it["valueFrom"])
    };
    if let Some(variable) = items(&main["env"]).find(is_unset) {
        return Err(format!(
            "the variable {} from {}",
            variable["name"], variable["valueFrom"]
        ));
    }
    match items(&main["envFrom"]).find(|it| !is_optional(it)) {
        Some(source) => Err(format!("the variables from {source}")),
        None => Ok(()),
    }
}

/// Returns whether a reference to a Secret or a ConfigMap allows that to be missing.
fn is_optional(source: &Value) -> bool {
    let mut fields = source.as_object().into_iter().flatten();
    fields.any(|(_, reference)| reference["optional"] == true)
}

pub(super) fn mounts(container: &Container, world: &World) -> Result<Vec<Mount>, String> {
    let mount = |mount: &Value| {
        let mut volumes = items(&container.pod_spec["volumes"]);
        let volume = volumes
            .find(|it| it["name"] == mount["name"])
            .unwrap_or(&Value::Null);
        let (name, size) = source_of(volume, container, world)?;
        let sub_path = match mount.get("subPathExpr") {
            Some(expression) => expand_text(text(expression), &container.env),
            None => text(&mount["subPath"]).to_owned(),
        };
        Ok(Mount {
            path: text(&mount["mountPath"]).into(),
            volume: name,
            sub_path: sub_path.into(),
            capacity: size.parse().ok().and_then(Quantity::bytes),
            is_read_only: mount["readOnly"] == true
                || volume["persistentVolumeClaim"]["readOnly"] == true,
        })
    };
    items(&container.manifest["volumeMounts"])
        .map(mount)
        .collect()
}

/// Returns a name for the volume that is unique in the run, and its size as a quantity.
fn source_of(
    volume: &Value,
    container: &Container,
    world: &World,
) -> Result<(String, String), String> {
    let own = format!("pod/{}/{}", container.pod_uid, text(&volume["name"]));
    let mut kinds = volume.as_object().into_iter().flatten();
    let (name, size) = match kinds.find(|(key, source)| *key != "name" && !source.is_null()) {
        Some((kind, source)) if kind == "persistentVolumeClaim" => {
            // A new claim with the name of a deleted one is empty.
            let name = text(&source["claimName"]);
            let claim = world.claim(name);
            let size = claim.and_then(|it| it.spec.resources.requests.get("storage").cloned());
            let id = claim.map_or(name, |it| &it.metadata.uid);
            return Ok((format!("claim/{id}"), size.unwrap_or_default()));
        }
        Some((kind, source)) if kind == "ephemeral" => (
            own,
            &source["volumeClaimTemplate"]["spec"]["resources"]["requests"]["storage"],
        ),
        Some((kind, source)) if kind == "emptyDir" => (own, &source["sizeLimit"]),
        Some((kind, _)) if !is_optional(volume) => {
            return Err(format!("the `{kind}` volume {}", volume["name"]));
        }
        _ => (own, &Value::Null),
    };
    Ok((
        name,
        size.as_str()
            .map_or_else(|| size.to_string(), str::to_owned),
    ))
}

/// Returns the container's `workingDir`. Like a container runtime, it creates one that does not exist.
pub(super) fn working_directory(container: &Container, mounts: &mut Vec<Mount>) -> Option<PathBuf> {
    let path =
        Some(Path::new(text(&container.manifest["workingDir"]))).filter(|it| it.is_absolute())?;
    let around = mounts.iter().filter(|it| path.starts_with(&it.path));
    let mount = match around.max_by_key(|it| it.path.components().count()) {
        Some(mount) if mount.path == path => None,
        Some(mount) => Some(Mount {
            sub_path: mount.sub_path.join(path.strip_prefix(&mount.path).ok()?),
            ..mount.clone()
        }),
        None if path.is_dir() => None,
        None => Some(Mount {
            volume: format!("pod/{}", container.pod_uid),
            ..Mount::default()
        }),
    };
    mounts.extend(mount.map(|it| Mount {
        path: path.to_owned(),
        ..it
    }));
    Some(path.to_owned())
}
