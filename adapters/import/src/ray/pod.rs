//! Adds to a worker's pod template what KubeRay adds to its pods.

use super::{Auth, Cluster, start};
use crate::{
    input::{Field, to_text},
    items,
    template::{
        add_named, add_variables, add_variables_to_all, merge_field, set_metadata, variable,
    },
};
use serde_json::{Value, json};

/// The annotation that stops KubeRay from replacing the container's command.
pub const KEEP_COMMAND: &str = "ray.io/overwrite-container-cmd";

/// Labels that imported pods don't get. KubeRay counts the pods with a group's label as its own and
/// deletes the excess, and the others identify one replica.
const OPERATOR_LABELS: [&str; 3] = [
    "ray.io/group",
    "ray.io/worker-group-replica",
    "ray.io/replica-host-index",
];

/// Completes the template of the worker group `name`, whose spec is `group`.
pub fn complete(template: &mut Value, group: &Field<'_>, name: &str, cluster: &Cluster<'_>) {
    report_operator_labels(template, group);
    add_labels(template, group, cluster);
    let address = format!("{}:{}", cluster.head, cluster.port);
    let shared = [
        variable("FQ_RAY_IP", &cluster.head),
        variable("RAY_IP", &cluster.head),
        variable("RAY_PORT", &cluster.port),
        variable("RAY_ADDRESS", &address),
    ];
    add_variables_to_all(template, &shared);
    let annotation = to_text(&template["metadata"]["annotations"][KEEP_COMMAND]);
    let keeps_command =
        cluster.keeps_command || annotation.is_some_and(|value| value.eq_ignore_ascii_case("true"));
    let spec = &mut template["spec"];
    let first = spec.pointer("/containers/0");
    let mut container = first.cloned().unwrap_or_default();
    let options = start::options(group, &container["resources"], &address);
    // Validation rejects a template without a container.
    if !container.is_object() {
        return;
    }
    add_token(spec, &mut container, cluster);
    add_named(spec, "initContainers", wait_for_head(&container, &address));
    if !options.contains_key("plasma-directory") {
        add_shared_memory(spec, &mut container);
    }
    add_variables(&mut container, &variables(name, cluster));
    add_probes(&mut container, &options[start::AGENT_PORT], cluster);
    let metrics = json!({"name": "metrics", "containerPort": start::METRICS_PORT});
    add_named(&mut container, "ports", metrics);
    set_command(&mut container, &start::command(&options), keeps_command);
    if let Some(first) = spec.pointer_mut("/containers/0") {
        *first = container;
    }
}

fn report_operator_labels(template: &Value, group: &Field<'_>) {
    let text = template.to_string();
    for label in OPERATOR_LABELS
        .iter()
        .filter(|label| text.contains(**label))
    {
        group.report_item(
            &format!("label {label}"),
            "the pod template refers to it, but only the operator's pods can have it",
        );
    }
    let hosts = group.get("numOfHosts");
    if hosts.u64().is_some_and(|hosts| hosts > 1) && text.contains(start::TPU) {
        hosts.unsupported("the hosts of a TPU slice get no indexes or shared replica name");
    }
}

fn add_labels(template: &mut Value, group: &Field<'_>, cluster: &Cluster<'_>) {
    let mut set = |key: &str, value: &str| set_metadata(template, "labels", key, value);
    set("ray.io/is-ray-node", "yes");
    for (key, value) in group.get("labels").text_entries() {
        set(key, &value);
    }
    set("ray.io/node-type", "worker");
    if let Some(name) = &cluster.name {
        set("ray.io/cluster", name);
    }
    if cluster.is_service {
        set("ray.io/serve", "true");
    }
}

/// Returns the environment variables that only the Ray container gets.
fn variables(group: &str, cluster: &Cluster<'_>) -> Vec<Value> {
    let from_pod = |name: &str, field: &str| json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": field}}});
    let mut variables = vec![
        from_pod("RAY_CLUSTER_NAMESPACE", "metadata.namespace"),
        from_pod("RAY_CLOUD_INSTANCE_ID", "metadata.name"),
        variable("RAY_NODE_TYPE_NAME", group),
        variable("RAY_DASHBOARD_ENABLE_K8S_DISK_USAGE", "1"),
    ];
    let name = cluster.name.as_deref();
    variables.extend(name.map(|name| variable("RAY_CLUSTER_NAME", name)));
    if cluster.is_fault_tolerant {
        // Workers must outlast a restart of the head.
        variables.push(variable("RAY_gcs_rpc_server_reconnect_timeout_s", "600"));
    }
    if cluster.is_service {
        variables.extend([
            variable("RAY_timeout_ms_task_wait_for_death_info", "0"),
            variable("RAY_gcs_server_request_timeout_seconds", "5"),
            variable("RAY_SERVE_KV_TIMEOUT_S", "5"),
        ]);
    }
    variables
}

fn add_token(spec: &mut Value, container: &mut Value, cluster: &Cluster<'_>) {
    let source = match &cluster.auth {
        None => return,
        Some(Auth::Secret(name)) => {
            let key = json!({"name": name, "key": "auth_token"});
            json!({"name": "RAY_AUTH_TOKEN", "valueFrom": {"secretKeyRef": key}})
        }
        Some(Auth::ServiceAccount) => {
            let (name, path) = ("ray-token", "/var/run/secrets/ray.io/serviceaccount");
            let token = json!({"sources": [{"serviceAccountToken": {"path": "token"}}]});
            add_named(spec, "volumes", json!({"name": name, "projected": token}));
            let mount = json!({"name": name, "mountPath": path, "readOnly": true});
            add_named(container, "volumeMounts", mount);
            variable("RAY_ENABLE_K8S_TOKEN_AUTH", "true")
        }
    };
    add_variables(container, &[variable("RAY_AUTH_MODE", "token"), source]);
}

/// Returns an init container that waits for the head, so that a worker does not fail while the head
/// starts.
fn wait_for_head(container: &Value, address: &str) -> Value {
    let amounts = json!({"cpu": "200m", "memory": "256Mi"});
    let script = format!("until ray health-check --address {address}; do sleep 5; done");
    let mut init = json!({
        "name": "wait-gcs-ready",
        "command": ["/bin/bash", "-lc", "--"],
        "args": [script],
        "resources": {"requests": amounts, "limits": amounts},
    });
    for key in "image imagePullPolicy securityContext env volumeMounts".split(' ') {
        merge_field(&mut init, key, &container[key]);
    }
    init
}

/// Mounts a `/dev/shm` as large as the container's memory. Ray keeps its object store there, and
/// the default size is only 64 MiB.
fn add_shared_memory(spec: &mut Value, container: &mut Value) {
    const PATH: &str = "/dev/shm";
    let mut mounts = items(&container["volumeMounts"]).iter();
    if mounts.any(|mount| mount["mountPath"] == PATH) {
        return;
    }
    let mut volume = json!({"name": "shared-mem", "emptyDir": {"medium": "Memory"}});
    let sizes = ["limits", "requests"].map(|side| &container["resources"][side]["memory"]);
    if let Some(size) = sizes.into_iter().find(|size| !size.is_null()) {
        volume["emptyDir"]["sizeLimit"] = size.clone();
    }
    let mount = json!([{"name": volume["name"], "mountPath": PATH}]);
    merge_field(container, "volumeMounts", &mount);
    add_named(spec, "volumes", volume);
}

/// Adds KubeRay's liveness and readiness probes, unless the container has its own.
fn add_probes(container: &mut Value, agent_port: &str, cluster: &Cluster<'_>) {
    let get = |port: &str, path: &str| {
        format!("wget --tries 1 -T 2 -q -O- http://localhost:{port}/{path} | grep success")
    };
    let run = |script: &str| json!({"exec": {"command": ["bash", "-c", script]}});
    let raylet = get(agent_port, "api/local_raylet_healthz");
    let version = cluster
        .version
        .split('.')
        .map_while(|part| part.parse().ok());
    let has_health_endpoint = version.collect::<Vec<u32>>() >= vec![2, 53];
    let alive = match agent_port.parse::<u16>() {
        Ok(port) if has_health_endpoint => {
            json!({"httpGet": {"path": "/api/healthz", "port": port}})
        }
        _ => run(&raylet),
    };
    let (ready, ready_failures) = if cluster.is_service {
        let mut ports = items(&container["ports"]).iter();
        let port = ports.find(|port| port["name"] == "serve");
        let port = port.and_then(|port| to_text(&port["containerPort"]));
        let proxy = get(port.as_deref().unwrap_or("8000"), "-/healthz");
        (run(&format!("{raylet} && {proxy}")), 1)
    } else {
        (alive.clone(), 10)
    };
    for (key, mut probe, delay, failures) in [
        ("livenessProbe", alive, 30, 120),
        ("readinessProbe", ready, 10, ready_failures),
    ] {
        probe["initialDelaySeconds"] = delay.into();
        probe["timeoutSeconds"] = 2.into();
        probe["periodSeconds"] = 5.into();
        probe["failureThreshold"] = failures.into();
        if container[key].is_null() {
            container[key] = probe;
        }
    }
}

/// Makes the container run `start` after its own command, unless it already starts Ray or
/// `keeps_command` is set. The start command is always available in an environment variable.
fn set_command(container: &mut Value, start: &str, keeps_command: bool) {
    // This variable goes last, because the command may refer to the others.
    add_named(
        container,
        "env",
        variable("KUBERAY_GEN_RAY_START_CMD", start),
    );
    let words = ["command", "args"].map(|key| items(&container[key]));
    let words: Vec<_> = words.into_iter().flatten().filter_map(to_text).collect();
    let original = words.join(" ");
    if keeps_command || original.contains("ray start") {
        return;
    }
    let before = match original.trim() {
        "" => String::new(),
        original => format!("{original} && "),
    };
    let limit = "ulimit -n ${RAY_START_ULIMIT_OPEN_FILES:-65536}";
    container["command"] = json!(["/bin/bash", "-lc", "--"]);
    container["args"] = json!([format!("{before}{limit}; {start}")]);
}
