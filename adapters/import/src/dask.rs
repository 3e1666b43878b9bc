//! Imports the workers of the Dask operator's objects, with the labels, annotations and environment
//! variables that the operator adds. The scheduler is not imported.

use super::{
    input::Field,
    pods::Object,
    template::{self, set_metadata, variable},
};
use serde_json::json;

/// The prefixes of annotations that the operator does not pass on to pods.
const PRIVATE_ANNOTATIONS: [&str; 2] = ["kopf.zalando.org", "kubectl.kubernetes.io"];

/// Imports a DaskCluster, a DaskJob or a DaskWorkerGroup.
pub fn import(root: &Field<'_>) -> Object {
    let mut object = Object::new(root);
    let mut spec = root.get("spec");
    // The pods inherit the labels and annotations of each of these. Later ones take precedence.
    let mut inherited = vec![root.get("metadata")];
    if object.kind == "DaskJob" {
        spec.unneeded_keys("job", "the operator still runs the job");
        inherited.push(spec.at("cluster.metadata"));
        spec = spec.at("cluster.spec");
    }
    let (cluster, group) = if object.kind == "DaskWorkerGroup" {
        let cluster = spec.get("cluster");
        if !cluster.is_present() {
            cluster.report("missing, so the workers cannot find their scheduler");
        }
        (cluster.str().unwrap_or_default(), object.name.clone())
    } else {
        let reason = "the operator still runs the scheduler";
        spec.unneeded_keys("scheduler idleTimeout", reason);
        (object.name.as_str(), format!("{}-default", object.name))
    };
    let worker = spec.get("worker");
    inherited.push(worker.get("metadata"));
    let mut pod = json!({"spec": worker.get("spec").peek()});
    template::mark_spec_copied(&worker.get("spec"));
    for map in ["labels", "annotations"] {
        for (key, entry) in inherited.iter().flat_map(|from| from.get(map).entries()) {
            if PRIVATE_ANNOTATIONS.iter().any(|own| key.starts_with(own)) {
                entry.unneeded("the operator does not pass it on to pods");
            } else if let Some(value) = entry.text() {
                set_metadata(&mut pod, map, key, &value);
            }
        }
    }
    for (key, value) in [
        ("dask.org/cluster-name", cluster),
        ("dask.org/workergroup-name", &group),
        ("dask.org/component", "worker"),
        ("sidecar.istio.io/inject", "false"),
    ] {
        set_metadata(&mut pod, "labels", key, value);
    }
    let mut pod = template::clean(&pod);
    let scheduler = object.service_host(&format!("{cluster}-scheduler"));
    let name = "$(EVENKEEL_FLEET)-$(EVENKEEL_EXECUTOR_ID)";
    let variables = [
        variable("DASK_WORKER_NAME", name),
        variable("DASK_SCHEDULER_ADDRESS", &format!("tcp://{scheduler}:8786")),
    ];
    template::add_variables_to_all(&mut pod, &variables);
    let target = worker.get("replicas").u64().unwrap_or(1);
    worker.get("replicas").report_invalid_count(target);
    object.add_group("workers", target, pod);
    object
}
