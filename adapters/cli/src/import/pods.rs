//! Imports Kubernetes objects that have pod templates: Dask and Ray workers, Deployments, Jobs and
//! single pods.

use super::{
    Generated, append_comments, emr::to_setting_value, entries, items,
    spark_application::merge_field,
};
use crate::spark::{
    ImportError,
    document::{Document, path},
    fleet_name,
};
use evenkeel::{
    api::{quantity::Quantity, waits::one_line},
    template::object,
};
use serde_json::{Value, json};

/// A Kubernetes object and the groups derived from it.
pub struct Object {
    pub kind: String,
    name: String,
    namespace: Option<String>,
    groups: Vec<Group>,
    /// The items that could not be carried over, each with the reason.
    pub unsupported: Vec<(String, String)>,
}

/// A group of executors with one pod template.
struct Group {
    name: String,
    target: u64,
    maximum: Option<u64>,
    template: Value,
}

impl Object {
    /// Parses a document. Returns `None` if it has no pod template.
    ///
    /// # Errors
    /// Fails if required information is missing, such as the cluster name of a RayJob that has not
    /// started.
    pub fn parse(document: &Value) -> Result<Option<Self>, String> {
        let Some(kind) = object::kind_of(document).map(str::to_owned) else {
            return Ok(None);
        };
        let (metadata, spec) = (&document["metadata"], &document["spec"]);
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let name = text(&metadata["name"]).or_else(|| text(&metadata["generateName"]));
        let name = name.map(|name| name.trim_end_matches('-').to_owned());
        let name = name.unwrap_or_else(|| kind.to_lowercase());
        let mut object = Self {
            name: name.clone(),
            namespace: text(&metadata["namespace"]),
            groups: Vec::new(),
            unsupported: Vec::new(),
            kind,
        };
        match object.kind.as_str() {
            "DaskCluster" => object.import_dask(&spec["worker"], &name),
            "DaskJob" => object.import_dask(&spec["cluster"]["spec"]["worker"], &name),
            "DaskWorkerGroup" => {
                let cluster = text(&spec["cluster"]).unwrap_or_default();
                object.import_dask(&spec["worker"], &cluster);
            }
            "RayCluster" => object.import_ray(document, spec)?,
            "RayJob" => object.import_ray(document, &spec["rayClusterSpec"])?,
            "RayService" => object.import_ray(document, &spec["rayClusterConfig"])?,
            "JobSet" => object.import_job_set(&spec["replicatedJobs"]),
            _ => return Ok(object.import_builtin(document).map(|()| object)),
        }
        Ok(Some(object))
    }

    /// Imports one of the built-in Kubernetes kinds.
    fn import_builtin(&mut self, document: &Value) -> Option<()> {
        let mut template = object::template_in(document)?;
        let spec = &document["spec"];
        let target = match self.kind.as_str() {
            "Job" => self.import_job(spec),
            "CronJob" => {
                self.mark_field_unsupported(
                    spec,
                    "schedule",
                    "schedule `evenkeel run` at these times instead",
                );
                self.import_job(&spec["jobTemplate"]["spec"])
            }
            "DaemonSet" => {
                self.mark_unsupported(
                    "DaemonSet",
                    "fleets do not run one pod per node; set the target to the number of nodes \
                     and add an anti-affinity to the template",
                );
                1
            }
            _ => spec["replicas"].as_u64().unwrap_or(1),
        };
        if self.kind == "StatefulSet" {
            let reason = "executors have no stable names, DNS entries or ordinal indexes";
            self.mark_unsupported("StatefulSet", reason);
        }
        self.mark_field_unsupported(
            spec,
            "volumeClaimTemplates",
            "each pod gets ephemeral volumes that are deleted with it; use the group's `claims` \
             for a volume that outlives the pod",
        );
        for claim in items(&spec["volumeClaimTemplates"]) {
            let ephemeral = json!({"volumeClaimTemplate": {"spec": claim["spec"]}});
            let volume = json!([{"name": claim["metadata"]["name"], "ephemeral": ephemeral}]);
            merge_field(&mut template["spec"], "volumes", &volume);
        }
        self.warn_if_adopting(document);
        self.add_group("workers", target, template);
        Some(())
    }

    /// Warns about controllers that adopt every pod with matching labels. A Deployment's ReplicaSet
    /// does not, because it also selects on the template hash.
    fn warn_if_adopting(&mut self, document: &Value) {
        let metadata = &document["metadata"];
        let controller = match self.kind.as_str() {
            "Pod" => metadata["ownerReferences"][0]["kind"].as_str(),
            kind => Some(kind),
        };
        let Some(controller @ ("ReplicaSet" | "ReplicationController" | "DaemonSet")) = controller
        else {
            return;
        };
        if metadata["labels"]["pod-template-hash"].is_null() {
            let controller = controller.to_owned();
            self.mark_unsupported(
                &controller,
                "it adopts pods that match its labels and deletes the excess; delete it before \
                 starting the fleet, or change a label",
            );
        }
    }

    fn add_group(&mut self, name: &str, target: u64, template: Value) -> &mut Group {
        self.groups.push(Group {
            name: name.to_owned(),
            target,
            maximum: None,
            template,
        });
        self.groups.last_mut().expect("a group was just pushed")
    }

    /// Returns the parallelism of a Job, and records its unsupported fields.
    fn import_job(&mut self, spec: &Value) -> u64 {
        self.mark_field_unsupported(
            spec,
            "completions",
            "an executor that exits with 0 is replaced; end the run from your engine or with --for",
        );
        let reason = "use config.max_failures to limit failures";
        self.mark_field_unsupported(spec, "backoffLimit", reason);
        let reason = "the fleet is shut down when its run ends";
        self.mark_field_unsupported(spec, "ttlSecondsAfterFinished", reason);
        let reason = "set a time limit at the top level of the fleet file, e.g. `for: 2h`";
        self.mark_field_unsupported(spec, "activeDeadlineSeconds", reason);
        let default = match self.kind.as_str() {
            "JobSet" => "Indexed",
            _ => "NonIndexed",
        };
        if spec["completionMode"].as_str().unwrap_or(default) == "Indexed" {
            self.mark_unsupported(
                "spec.completionMode",
                "executors have no index and JOB_COMPLETION_INDEX is not set; use \
                 EVENKEEL_EXECUTOR_NUMBER, which is unique and never reused",
            );
        }
        spec["parallelism"].as_u64().unwrap_or(1)
    }

    /// Adds a group for each replicated job of a JobSet.
    fn import_job_set(&mut self, jobs: &Value) {
        for job in items(jobs) {
            let spec = &job["template"]["spec"];
            let replicas = job["replicas"].as_u64().unwrap_or(1);
            let pods = self.import_job(spec).saturating_mul(replicas);
            let name = job["name"].as_str().unwrap_or("workers");
            self.add_group(name, pods, extract_template(&spec["template"]));
        }
    }

    fn mark_field_unsupported(&mut self, spec: &Value, field: &str, reason: &str) {
        if !spec[field].is_null() {
            self.mark_unsupported(&format!("spec.{field}"), reason);
        }
    }

    /// Records an item that could not be carried over, unless it is already recorded.
    fn mark_unsupported(&mut self, item: &str, reason: &str) {
        let entry = (item.to_owned(), reason.to_owned());
        if !self.unsupported.contains(&entry) {
            self.unsupported.push(entry);
        }
    }

    /// Adds the workers of a Dask cluster, with the environment variables that the Dask operator
    /// sets. The scheduler is not imported.
    fn import_dask(&mut self, worker: &Value, cluster: &str) {
        let mut template = extract_template(&json!({"spec": worker["spec"]}));
        let labels = json!({"dask.org/cluster-name": cluster, "dask.org/component": "worker"});
        template["metadata"] = json!({"labels": labels});
        for key in ["labels", "annotations"] {
            for (name, value) in entries(&worker["metadata"][key]) {
                template["metadata"][key][name] = value.clone();
            }
        }
        let scheduler = self.service_host(&format!("{cluster}-scheduler"));
        let name = "$(EVENKEEL_FLEET)-$(EVENKEEL_EXECUTOR_ID)";
        let address = format!("tcp://{scheduler}:8786");
        let env = [
            ("DASK_WORKER_NAME", name),
            ("DASK_SCHEDULER_ADDRESS", &address),
        ];
        variables(&mut template, &env);
        let target = worker["replicas"].as_u64().unwrap_or(1);
        self.add_group("workers", target, template);
    }

    /// Adds the worker groups of a Ray cluster, with the start command that KubeRay generates. The
    /// head is not imported.
    fn import_ray(&mut self, document: &Value, spec: &Value) -> Result<(), String> {
        let port = spec.pointer("/headGroupSpec/rayStartParams/port");
        let port = port.map_or("6379".to_owned(), to_setting_value);
        let named = spec.pointer("/headGroupSpec/headService/metadata/name");
        let cluster = match self.kind.as_str() {
            "RayJob" => document["status"]["rayClusterName"].as_str(),
            _ => Some(self.name.as_str()),
        };
        let head = match (named.and_then(Value::as_str), cluster) {
            // A RayService has its own Service, which points to the active cluster.
            (Some(named), _) if self.kind != "RayService" => named.to_owned(),
            (_, Some(cluster)) => format!("{cluster}-head-svc"),
            _ => {
                return Err(format!(
                    "the cluster of a RayJob has no name until the job starts; import a running \
                     job, e.g. kubectl get rayjob {} -o yaml | evenkeel import -",
                    self.name
                ));
            }
        };
        let head = self.service_host(&head);
        let address = format!("{head}:{port}");
        let overwrites = |metadata: &Value| {
            let annotation = metadata["annotations"]["ray.io/overwrite-container-cmd"].as_str();
            annotation.is_some_and(|annotation| annotation.eq_ignore_ascii_case("true"))
        };
        for group in items(&spec["workerGroupSpecs"]) {
            let mut template = extract_template(&group["template"]);
            let name = group["groupName"].as_str().unwrap_or("workers");
            let overwrites =
                overwrites(&document["metadata"]) || overwrites(&group["template"]["metadata"]);
            let start_params = &group["rayStartParams"];
            start_ray(&mut template, start_params, &address, overwrites);
            let env = [
                ("FQ_RAY_IP", &*head),
                ("RAY_IP", &head),
                ("RAY_PORT", &port),
                ("RAY_ADDRESS", &address),
            ];
            variables(&mut template, &env);
            let number = |key: &str, default: u64| group[key].as_u64().unwrap_or(default);
            let max = number("maxReplicas", u64::MAX);
            let replicas = number("replicas", 0).max(number("minReplicas", 0));
            let hosts = number("numOfHosts", 1);
            let target = match group["suspend"] == true {
                true => 0,
                false => replicas.min(max).saturating_mul(hosts),
            };
            let max = max.saturating_mul(hosts);
            self.add_group(name, target, template).maximum = Some(max).filter(|max| *max < 1 << 30);
        }
        if spec["enableInTreeAutoscaling"] == true {
            self.mark_unsupported(
                "spec.enableInTreeAutoscaling",
                "Ray's autoscaler only works with the Ray operator; set targets in the fleet \
                 file or through the control API",
            );
        }
        Ok(())
    }

    /// Returns the DNS name of a Service in the object's namespace.
    fn service_host(&self, name: &str) -> String {
        match &self.namespace {
            Some(namespace) => format!("{name}.{namespace}.svc.cluster.local"),
            None => name.to_owned(),
        }
    }
}

/// Extracts a pod template from another tool's object, without the fields that a group's template
/// may not have.
pub fn extract_template(source: &Value) -> Value {
    let mut template = object::template_in(source).unwrap_or_default();
    match template["spec"].as_object_mut() {
        // Executors are replaced, never restarted in place.
        Some(spec) => drop(spec.remove("restartPolicy")),
        None => template["spec"] = json!({}),
    }
    template
}

/// Sets environment variables in all containers of a template, unless a container already defines
/// them.
fn variables(template: &mut Value, variables: &[(&str, &str)]) {
    for key in ["initContainers", "containers"] {
        let containers = template["spec"].get_mut(key).and_then(Value::as_array_mut);
        let containers = containers.into_iter().flatten();
        for container in containers.filter(|container| container.is_object()) {
            let existing = items(&container["env"]);
            let is_defined = |name: &str| existing.iter().any(|variable| variable["name"] == name);
            let missing = variables.iter().filter(|(name, _)| !is_defined(name));
            let missing = missing.map(|(name, value)| json!({"name": name, "value": value}));
            // Put them first, so that the container's own variables can refer to them.
            container["env"] = missing.chain(existing.iter().cloned()).collect();
        }
    }
}

/// Makes the first container run `ray start`, unless it already does. With `overwrites`, the
/// container keeps its command and gets the start command in an environment variable.
fn start_ray(template: &mut Value, start_params: &Value, head: &str, overwrites: bool) {
    add_shared_memory(template);
    let container = template.pointer_mut("/spec/containers/0");
    let Some(container) = container.filter(|container| container.is_object()) else {
        return;
    };
    let original_command = ["command", "args"].map(|key| items(&container[key]));
    let original_command = original_command
        .into_iter()
        .flatten()
        .filter_map(Value::as_str);
    let original_command = original_command.collect::<Vec<_>>().join(" ");
    if original_command.contains("ray start") {
        return;
    }
    let mut options = vec![format!("--address={head}"), "--block".to_owned()];
    let start_params = start_params.as_object().cloned().unwrap_or_default();
    for (key, value) in &start_params {
        match to_setting_value(value).as_str() {
            "true" if key == "block" => {}
            "true" => options.push(format!("--{key}")),
            "false" => {}
            value if key != "address" => options.push(format!("--{key}={value}")),
            _ => {}
        }
    }
    let resources = &container["resources"];
    let amount = |name: &str| {
        let amount = amount(resources, name)?;
        to_setting_value(amount).parse::<Quantity>().ok()?.bytes()
    };
    for (option, resource) in [
        ("num-cpus", "cpu"),
        ("memory", "memory"),
        ("num-gpus", "nvidia.com/gpu"),
    ] {
        if !start_params.contains_key(option)
            && let Some(amount) = amount(resource)
        {
            options.push(format!("--{option}={amount}"));
        }
    }
    let start = format!("ray start {}", options.join(" "));
    if overwrites {
        return variables(template, &[("KUBERAY_GEN_RAY_START_CMD", &start)]);
    }
    let before = match original_command.trim() {
        "" => String::new(),
        original_command => format!("{original_command} && "),
    };
    container["command"] = json!(["/bin/bash", "-lc", "--"]);
    container["args"] = json!([format!("{before}ulimit -n 65536; {start}")]);
}

/// Returns a container's limit for a resource, or else its request.
fn amount<'a>(resources: &'a Value, name: &str) -> Option<&'a Value> {
    let amounts = ["limits", "requests"].map(|side| &resources[side][name]);
    amounts.into_iter().find(|amount| !amount.is_null())
}

/// Mounts a `/dev/shm` as large as the container's memory, as KubeRay does. Ray keeps its object
/// store there, and the default size is only 64 MiB.
fn add_shared_memory(template: &mut Value) {
    const PATH: &str = "/dev/shm";
    let mounted = |container: &Value| {
        let mut mounts = items(&container["volumeMounts"]).iter();
        mounts.any(|mount| mount["mountPath"] == PATH)
    };
    let container = template.pointer_mut("/spec/containers/0");
    let Some(container) =
        container.filter(|container| container.is_object() && !mounted(container))
    else {
        return;
    };
    let mut volume = json!({"name": "shared-mem", "emptyDir": {"medium": "Memory"}});
    if let Some(limit) = amount(&container["resources"], "memory") {
        volume["emptyDir"]["sizeLimit"] = limit.clone();
    }
    let mount = json!([{"name": volume["name"], "mountPath": PATH}]);
    merge_field(container, "volumeMounts", &mount);
    merge_field(&mut template["spec"], "volumes", &json!([volume]));
}

/// Generates one fleet file with the groups of all objects.
pub fn generate(objects: &[Object], name: &str) -> Result<Generated, ImportError> {
    let Some(first) = objects.first() else {
        return Err(ImportError(format!(
            "{name}: the input contains no objects"
        )));
    };
    let mut doc = Document::default();
    let describe = |object: &Object| format!("{} {}", object.kind, object.name);
    doc.set(&path("fleet"), fleet_name(&first.name), &describe(first));
    doc.set(&path("cluster"), "kube", "");
    let namespace = first.namespace.as_deref();
    doc.set_if_some(&path("namespace"), namespace, "metadata.namespace");
    let reason = "executors do not register; remove this once an engine is connected";
    doc.set(&path("config.engine"), "none", reason);
    let (mut unsupported, mut taken) = (Vec::new(), Vec::new());
    for object in objects {
        let origin = describe(object);
        if object.namespace != first.namespace {
            let first = describe(first);
            return Err(ImportError(format!(
                "{name}: {first} and {origin} are in different namespaces, but a fleet has only \
                 one; import them from separate files"
            )));
        }
        if object.groups.is_empty() {
            return Err(ImportError(format!("{name}: {origin} has no workers")));
        }
        unsupported.extend(object.unsupported.iter().cloned());
        for group in &object.groups {
            let mut key = match objects.len() {
                1 => group.name.clone(),
                _ => format!("{}-{}", object.name, group.name),
            };
            while taken.contains(&key) {
                key.push_str("-2");
            }
            let group_path = path("groups").then(&*key);
            taken.push(key);
            doc.set(&group_path.then("target"), group.target, "");
            doc.set_if_some(&group_path.then("maximum"), group.maximum, "maxReplicas");
            doc.set(
                &group_path.then("template"),
                group.template.clone(),
                &origin,
            );
        }
    }
    let mut text = format!(
        "# Generated by `evenkeel import` from {}. Scale down the original workload, or both \
         will run.\n",
        one_line(name)
    );
    text.push_str(&doc.to_yaml());
    append_comments(&mut text, "Not carried over:", &unsupported);
    Generated::new(text, name, unsupported)
}
