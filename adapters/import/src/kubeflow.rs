//! Imports the objects of Kubeflow's Spark operator (`sparkoperator.k8s.io`). Their fields map to
//! Spark settings and to parts of the executor pod.

use super::{
    Application,
    input::Field,
    items,
    template::{self, merge_field},
};
use crate::spark::document::ensure_map;
use serde_json::{Value, json};

/// Fields that map to one setting each. The operator applies them first, so `sparkConf` overrides
/// them.
const BASE_FIELDS: &str = "
imagePullPolicy spark.kubernetes.container.image.pullPolicy
imagePullSecrets spark.kubernetes.container.image.pullSecrets
memoryOverheadFactor spark.kubernetes.memoryOverheadFactor
deps.pyFiles spark.submit.pyFiles
";

/// Fields that map to one setting each and override `sparkConf`. A later row overrides an earlier
/// one.
const OVERRIDE_FIELDS: &str = "
image spark.kubernetes.container.image
driver.serviceAccount spark.kubernetes.authenticate.driver.serviceAccountName
executor.instances spark.executor.instances
executor.cores spark.executor.cores
executor.coreRequest spark.kubernetes.executor.request.cores
executor.coreLimit spark.kubernetes.executor.limit.cores
executor.memory spark.executor.memory
executor.memoryOverhead spark.executor.memoryOverhead
executor.image spark.kubernetes.executor.container.image
executor.serviceAccount spark.kubernetes.authenticate.executor.serviceAccountName
executor.javaOptions spark.executor.extraJavaOptions
executor.deleteOnTermination spark.kubernetes.executor.deleteOnTermination
dynamicAllocation.enabled spark.dynamicAllocation.enabled
dynamicAllocation.initialExecutors spark.dynamicAllocation.initialExecutors
dynamicAllocation.minExecutors spark.dynamicAllocation.minExecutors
dynamicAllocation.maxExecutors spark.dynamicAllocation.maxExecutors
dynamicAllocation.shuffleTrackingEnabled spark.dynamicAllocation.shuffleTracking.enabled
dynamicAllocation.shuffleTrackingTimeout spark.dynamicAllocation.shuffleTracking.timeout
";

/// Maps whose entries are settings, each with the prefix for its keys.
const MAPS: &str = "
sparkConf
nodeSelector spark.kubernetes.node.selector.
executor.nodeSelector spark.kubernetes.executor.node.selector.
executor.labels spark.kubernetes.executor.label.
executor.annotations spark.kubernetes.executor.annotation.
executor.envVars spark.executorEnv.
";

/// Executor fields that are copied to the pod spec under the same name. `podSecurityContext` is
/// handled separately because its name differs.
const POD_FIELDS: &str = "affinity tolerations hostNetwork dnsConfig terminationGracePeriodSeconds hostAliases \
    shareProcessNamespace runtimeClassName priorityClassName schedulerName";

/// Executor fields that are copied to the executor's container.
const CONTAINER_FIELDS: &str = "env envFrom volumeMounts securityContext lifecycle ports";

/// Application fields that do not affect executors.
const DRIVER_FIELDS: &str = "server sparkVersion mode proxyUser mainClass mainApplicationFile arguments hadoopConf \
    driver deps restartPolicy failureRetries retryInterval pythonVersion timeToLiveSeconds \
    sparkUIOptions driverIngressOptions driverPodDisruptionBudget suspend";

/// The fields of a ScheduledSparkApplication that say when the driver runs.
const SCHEDULE_FIELDS: &str =
    "schedule timeZone suspend concurrencyPolicy successfulRunHistoryLimit failedRunHistoryLimit";

/// Parses one of the tables above into pairs of a field and its Spark setting.
fn rows(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let rows = text.trim().lines();
    rows.map(|row| row.split_once(' ').unwrap_or((row, "")))
}

/// The name that the operator and Spark give to the executor's container.
const MAIN_CONTAINER: &str = "spark-kubernetes-executor";

/// Imports a SparkApplication, a ScheduledSparkApplication or a SparkConnect.
pub fn import(root: &Field<'_>, origin: &str) -> Application {
    let kind = root.get("kind").str();
    let mut spec = root.get("spec");
    if kind == Some("ScheduledSparkApplication") {
        spec.unneeded_keys(SCHEDULE_FIELDS, "only says when the driver runs");
        spec = spec.get("template");
    }
    let mut application = Application::default();
    let mut set = |key: &str, value: &str| application.set(key, value, origin);
    if kind != Some("SparkConnect") && spec.peek()["dynamicAllocation"]["enabled"] != true {
        // The operator's default, and not Spark's.
        set("spark.executor.instances", "1");
    }
    let metadata = root.get("metadata");
    for (field, key) in [
        ("name", "spark.app.name"),
        ("namespace", "spark.kubernetes.namespace"),
    ] {
        if let Some(value) = metadata.get(field).text() {
            set(key, &value);
        }
    }
    if let Some(language @ ("Python" | "R")) = spec.get("type").str() {
        set("spark.kubernetes.resource.type", &language.to_lowercase());
    }
    for (key, label) in metadata.get("labels").entries() {
        // The operator does not pass Kueue's labels on, because Kueue admits the whole application.
        let is_inherited =
            key != "app.kubernetes.io/managed-by" && !key.starts_with("kueue.x-k8s.io/");
        if is_inherited && let Some(value) = label.text() {
            set(&format!("spark.kubernetes.executor.label.{key}"), &value);
        }
    }
    let lookup = |(field, key)| Some((key, spec.at(field).text()?));
    for (key, value) in rows(BASE_FIELDS).filter_map(lookup) {
        set(key, &value);
    }
    for (field, prefix) in rows(MAPS) {
        for (key, value) in spec.at(field).text_entries() {
            set(&format!("{prefix}{key}"), &value);
        }
    }
    // The application's image also overrides an executor image in `sparkConf`.
    let executor_image = "spark.kubernetes.executor.container.image";
    if spec.get("sparkConf").get(executor_image).is_present()
        && let Some(image) = spec.get("image").text()
    {
        set(executor_image, &image);
    }
    for (key, value) in rows(OVERRIDE_FIELDS).filter_map(lookup) {
        set(key, &value);
    }
    import_secrets(&spec.get("executor"), &mut set);
    let empty_template = json!({"spec": {"containers": [{"name": MAIN_CONTAINER}]}});
    application.template =
        Some(build_template(&spec)).filter(|template| *template != empty_template);
    classify_other_fields(&spec);
    application
}

/// Returns an entry of a map as text, or an empty string.
fn text(map: &Field<'_>, key: &str) -> String {
    map.get(key).text().unwrap_or_default()
}

fn import_secrets(executor: &Field<'_>, set: &mut impl FnMut(&str, &str)) {
    for (variable, reference) in executor.get("envSecretKeyRefs").entries() {
        let reference = format!("{}:{}", text(&reference, "name"), text(&reference, "key"));
        let key = format!("spark.kubernetes.executor.secretKeyRef.{variable}");
        set(&key, &reference);
    }
    for secret in executor.get("secrets").items() {
        let (name, path) = (text(&secret, "name"), text(&secret, "path"));
        set(&format!("spark.kubernetes.executor.secrets.{name}"), &path);
        let (variable, file) = match secret.get("secretType").str() {
            Some("GCPServiceAccount") => ("GOOGLE_APPLICATION_CREDENTIALS", "key.json"),
            Some("HadoopDelegationToken") => ("HADOOP_TOKEN_FILE_LOCATION", "hadoop.token"),
            _ => continue,
        };
        let file = format!("{}/{file}", path.trim_end_matches('/'));
        set(&format!("spark.executorEnv.{variable}"), &file);
    }
}

/// Builds the parts of the executor pod that have no Spark setting.
fn build_template(spec: &Field<'_>) -> Value {
    let executor = spec.get("executor");
    let mut template = template::read(&executor.get("template"));
    let pod = &mut template["spec"];
    let same = POD_FIELDS.split(' ').map(|key| (key, key));
    for (field, pod_field) in same.chain([("podSecurityContext", "securityContext")]) {
        let field = executor.get(field);
        if field.is_present() {
            pod[pod_field] = field.copy().clone();
        }
    }
    if executor.peek()["hostNetwork"] == true && pod["dnsPolicy"].is_null() {
        pod["dnsPolicy"] = "ClusterFirstWithHostNet".into();
    }
    let mut containers = items(&pod["containers"]).to_vec();
    let main = containers
        .iter()
        .position(|container| container["name"] == MAIN_CONTAINER);
    if containers.is_empty() {
        containers.push(json!({"name": MAIN_CONTAINER}));
    }
    let container = &mut containers[main.unwrap_or(0)];
    if !container.is_object() {
        *container = json!({"name": MAIN_CONTAINER});
    }
    for key in CONTAINER_FIELDS.split(' ') {
        merge_field(container, key, executor.get(key).copy());
    }
    let (device, quantity) = (executor.at("gpu.name"), executor.at("gpu.quantity"));
    if quantity.is_present()
        && let Some(device) = device.str()
    {
        let limits = ensure_map(&mut container["resources"]).entry("limits");
        let limits = ensure_map(limits.or_insert(Value::Null));
        limits.insert(device.to_owned(), quantity.copy().clone());
    }
    let mut volumes = mount_config_maps(spec, container);
    pod["containers"] = containers.into();
    merge_field(pod, "containers", executor.get("sidecars").copy());
    merge_field(pod, "initContainers", executor.get("initContainers").copy());
    // The application's volumes are shared with the driver, so copy only those that the executor
    // pod refers to.
    let text = pod.to_string();
    for volume in spec.get("volumes").items() {
        match text.contains(&format!("\"name\":{}", volume.peek()["name"])) {
            true => volumes.push(volume.copy().clone()),
            false => volume.unneeded("executors do not mount it"),
        }
    }
    merge_field(pod, "volumes", &volumes.into());
    template
}

/// Mounts the application's ConfigMaps in the container, and returns their volumes.
fn mount_config_maps(spec: &Field<'_>, container: &mut Value) -> Vec<Value> {
    let (mut volumes, mut variables) = (Vec::new(), Vec::new());
    let mut mount = |suffix: &str, name: &str, path: &str| {
        // A ConfigMap's name may contain dots, but a volume's may not.
        let volume = format!("{}-{suffix}", name.replace('.', "-"));
        let mount = json!([{"name": volume, "mountPath": path}]);
        merge_field(container, "volumeMounts", &mount);
        volumes.push(json!({"name": volume, "configMap": {"name": name}}));
    };
    for map in spec.at("executor.configMaps").items() {
        mount("volume", &text(&map, "name"), &text(&map, "path"));
    }
    for (field, variable, path) in [
        ("sparkConfigMap", "SPARK_CONF_DIR", "/etc/spark/conf"),
        ("hadoopConfigMap", "HADOOP_CONF_DIR", "/etc/hadoop/conf"),
    ] {
        if let Some(name) = spec.get(field).str() {
            mount("conf", name, path);
            variables.push(template::variable(variable, path));
        }
    }
    merge_field(container, "env", &variables.into());
    volumes
}

/// Handles the known fields that are not imported.
fn classify_other_fields(spec: &Field<'_>) {
    let reason = "does not affect executors";
    spec.unneeded_keys(DRIVER_FIELDS, reason);
    let monitoring = spec.get("monitoring");
    if monitoring.peek()["exposeExecutorMetrics"] == true {
        monitoring.unsupported("add the Java agent and its port to the pod template");
    }
    monitoring.unneeded(reason);
    for key in ["batchScheduler", "batchSchedulerOptions"] {
        spec.get(key).unsupported(
            "create the scheduler's own object, such as a PodGroup, and refer to it in the pod \
             template",
        );
    }
    spec.at("executor.memoryLimit")
        .unsupported("the limit equals the request, as in Spark; raise it in the pod template");
}
