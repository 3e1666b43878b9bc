//! Imports a SparkApplication of the Spark operator. Its fields map to Spark settings and to parts
//! of the executor pod.

use super::{Application, emr::to_setting_value, entries, items, pods::extract_template};
use crate::spark::document::ensure_map;
use serde_json::{Value, json};

/// Fields that map to one setting each. The operator applies them first, so `sparkConf` overrides
/// them.
const BASE_FIELDS: &str = "
/imagePullPolicy spark.kubernetes.container.image.pullPolicy
/imagePullSecrets spark.kubernetes.container.image.pullSecrets
/memoryOverheadFactor spark.kubernetes.memoryOverheadFactor
/deps/pyFiles spark.submit.pyFiles
";

/// Fields that map to one setting each and override `sparkConf`. A later row overrides an earlier
/// one.
const OVERRIDE_FIELDS: &str = "
/image spark.kubernetes.executor.container.image
/driver/serviceAccount spark.kubernetes.authenticate.driver.serviceAccountName
/executor/instances spark.executor.instances
/executor/cores spark.executor.cores
/executor/coreRequest spark.kubernetes.executor.request.cores
/executor/coreLimit spark.kubernetes.executor.limit.cores
/executor/memory spark.executor.memory
/executor/memoryOverhead spark.executor.memoryOverhead
/executor/image spark.kubernetes.executor.container.image
/executor/serviceAccount spark.kubernetes.authenticate.executor.serviceAccountName
/executor/javaOptions spark.executor.extraJavaOptions
/executor/deleteOnTermination spark.kubernetes.executor.deleteOnTermination
/dynamicAllocation/enabled spark.dynamicAllocation.enabled
/dynamicAllocation/initialExecutors spark.dynamicAllocation.initialExecutors
/dynamicAllocation/minExecutors spark.dynamicAllocation.minExecutors
/dynamicAllocation/maxExecutors spark.dynamicAllocation.maxExecutors
/dynamicAllocation/shuffleTrackingEnabled spark.dynamicAllocation.shuffleTracking.enabled
/dynamicAllocation/shuffleTrackingTimeout spark.dynamicAllocation.shuffleTracking.timeout
";

/// Maps whose entries are settings, each with the prefix for its keys.
const MAPS: &str = "
/sparkConf
/nodeSelector spark.kubernetes.node.selector.
/executor/nodeSelector spark.kubernetes.executor.node.selector.
/executor/labels spark.kubernetes.executor.label.
/executor/annotations spark.kubernetes.executor.annotation.
/executor/envVars spark.executorEnv.
";

/// Executor fields that are copied to the pod spec under the same name. `podSecurityContext` is
/// handled separately because its name differs.
const POD_FIELDS: &str = "affinity tolerations hostNetwork dnsConfig terminationGracePeriodSeconds hostAliases \
    shareProcessNamespace runtimeClassName priorityClassName schedulerName";

/// Executor fields that are copied to the executor's container.
const CONTAINER_FIELDS: &str = "env envFrom volumeMounts securityContext lifecycle ports";

/// Other executor fields that are imported.
const OTHER_EXECUTOR_FIELDS: &str = "template sidecars initContainers secrets configMaps envSecretKeyRefs gpu nodeSelector \
    podSecurityContext";

/// Application fields that do not affect executors.
const DRIVER_FIELDS: &str = "server type sparkVersion mode proxyUser mainClass mainApplicationFile arguments hadoopConf \
    driver deps restartPolicy failureRetries retryInterval pythonVersion timeToLiveSeconds \
    sparkUIOptions driverIngressOptions suspend";

/// Application fields that are imported.
const USED_FIELDS: &str = "image imagePullPolicy imagePullSecrets sparkConf volumes executor nodeSelector \
    memoryOverheadFactor dynamicAllocation sparkConfigMap hadoopConfigMap";

/// Parses one of the tables above into pairs of a field and its Spark setting.
fn rows(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let rows = text.trim().lines();
    rows.map(|row| row.split_once(' ').unwrap_or((row, "")))
}

/// Returns whether a space-separated list contains the word.
fn list_contains(list: &str, word: &str) -> bool {
    list.split(' ').any(|item| item == word)
}

/// The name that the operator and Spark give to the executor's container.
const MAIN_CONTAINER: &str = "spark-kubernetes-executor";

/// Returns the application that the document describes, or `None` if it is of another kind.
pub fn parse(document: &Value, name: &str) -> Option<Application> {
    let spec = match document["kind"].as_str()? {
        "SparkApplication" | "SparkConnect" => &document["spec"],
        "ScheduledSparkApplication" => &document["spec"]["template"],
        _ => return None,
    };
    let mut application = Application::default();
    let mut set = |key: &str, value: &Value| application.set(key, &to_setting_value(value), name);
    if document["kind"] != "SparkConnect" && spec["dynamicAllocation"]["enabled"] != true {
        // The operator's default, and not Spark's.
        set("spark.executor.instances", &1.into());
    }
    let metadata = &document["metadata"];
    for (field, key) in [
        ("name", "spark.app.name"),
        ("namespace", "spark.kubernetes.namespace"),
    ] {
        if !metadata[field].is_null() {
            set(key, &metadata[field]);
        }
    }
    if let Some(language @ ("Python" | "R")) = spec["type"].as_str() {
        let language = language.to_lowercase().into();
        set("spark.kubernetes.resource.type", &language);
    }
    for (key, value) in entries(&metadata["labels"]) {
        if key != "app.kubernetes.io/managed-by" {
            set(&format!("spark.kubernetes.executor.label.{key}"), value);
        }
    }
    let lookup =
        |(pointer, key)| Some((key, spec.pointer(pointer).filter(|value| !value.is_null())?));
    for (key, value) in rows(BASE_FIELDS).filter_map(lookup) {
        set(key, value);
    }
    for (pointer, prefix) in rows(MAPS) {
        for (key, value) in spec.pointer(pointer).into_iter().flat_map(entries) {
            set(&format!("{prefix}{key}"), value);
        }
    }
    for (key, value) in rows(OVERRIDE_FIELDS).filter_map(lookup) {
        set(key, value);
    }
    import_secrets(&spec["executor"], &mut set);
    let empty_template = json!({"spec": {"containers": [{"name": MAIN_CONTAINER}]}});
    application.template =
        Some(build_template(spec)).filter(|template| *template != empty_template);
    report_unused_fields(spec, &mut application);
    Some(application)
}

fn import_secrets(executor: &Value, set: &mut impl FnMut(&str, &Value)) {
    for (variable, reference) in entries(&executor["envSecretKeyRefs"]) {
        let secret_ref = format!(
            "{}:{}",
            to_setting_value(&reference["name"]),
            to_setting_value(&reference["key"])
        );
        let key = format!("spark.kubernetes.executor.secretKeyRef.{variable}");
        set(&key, &secret_ref.into());
    }
    for secret in items(&executor["secrets"]) {
        let (name, path) = (
            to_setting_value(&secret["name"]),
            to_setting_value(&secret["path"]),
        );
        let key = format!("spark.kubernetes.executor.secrets.{name}");
        set(&key, &path.as_str().into());
        let (variable, file) = match secret["secretType"].as_str() {
            Some("GCPServiceAccount") => ("GOOGLE_APPLICATION_CREDENTIALS", "key.json"),
            Some("HadoopDelegationToken") => ("HADOOP_TOKEN_FILE_LOCATION", "hadoop.token"),
            _ => continue,
        };
        let file = format!("{}/{file}", path.trim_end_matches('/'));
        set(&format!("spark.executorEnv.{variable}"), &file.into());
    }
}

/// Builds the parts of the executor pod that have no Spark setting.
fn build_template(spec: &Value) -> Value {
    let executor = &spec["executor"];
    let mut template = extract_template(&executor["template"]);
    let pod = &mut template["spec"];
    let same = POD_FIELDS.split(' ').map(|key| (key, key));
    for (field, pod_field) in same.chain([("podSecurityContext", "securityContext")]) {
        if !executor[field].is_null() {
            pod[pod_field] = executor[field].clone();
        }
    }
    if executor["hostNetwork"] == true && pod["dnsPolicy"].is_null() {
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
        merge_field(container, key, &executor[key]);
    }
    let gpu = &executor["gpu"];
    if let (Some(name), false) = (gpu["name"].as_str(), gpu["quantity"].is_null()) {
        let limits = ensure_map(&mut container["resources"]).entry("limits");
        ensure_map(limits.or_insert(Value::Null)).insert(name.to_owned(), gpu["quantity"].clone());
    }
    let mut mounted = |kind: &str, name: &str, path: &str| {
        let volume = format!("{name}-{kind}");
        let mount = json!([{"name": volume, "mountPath": path}]);
        merge_field(container, "volumeMounts", &mount);
        json!({"name": volume, "configMap": {"name": name}})
    };
    let maps = items(&executor["configMaps"]).iter();
    let mut volumes: Vec<Value> = maps
        .map(|map| {
            mounted(
                "volume",
                &to_setting_value(&map["name"]),
                &to_setting_value(&map["path"]),
            )
        })
        .collect();
    let mut variables = Vec::new();
    for (field, variable, path) in [
        ("sparkConfigMap", "SPARK_CONF_DIR", "/etc/spark/conf"),
        ("hadoopConfigMap", "HADOOP_CONF_DIR", "/etc/hadoop/conf"),
    ] {
        if let Some(name) = spec[field].as_str() {
            volumes.push(mounted("conf", name, path));
            variables.push(json!({"name": variable, "value": path}));
        }
    }
    merge_field(container, "env", &variables.into());
    pod["containers"] = containers.into();
    merge_field(pod, "containers", &executor["sidecars"]);
    merge_field(pod, "initContainers", &executor["initContainers"]);
    // The application's volumes are shared with the driver, so copy only those that the executor
    // pod refers to.
    let text = pod.to_string();
    let used = |volume: &&Value| text.contains(&format!("\"name\":{}", volume["name"]));
    let used_volumes = items(&spec["volumes"]).iter().filter(used);
    volumes.extend(used_volumes.cloned());
    merge_field(pod, "volumes", &volumes.into());
    template
}

/// Appends `value` to the list at `key` if it is an array, and otherwise sets `key` to it. Ignores
/// null and empty arrays.
pub fn merge_field(to: &mut Value, key: &str, value: &Value) {
    match value {
        Value::Null => {}
        Value::Array(more) if more.is_empty() => {}
        Value::Array(more) => to[key] = items(&to[key]).iter().chain(more).cloned().collect(),
        value => to[key] = value.clone(),
    }
}

/// Records the fields that were not imported.
fn report_unused_fields(spec: &Value, application: &mut Application) {
    for (key, value) in entries(spec) {
        if list_contains(USED_FIELDS, key) || value.is_null() {
            continue;
        }
        let field_path = format!("spec.{key}");
        if list_contains(DRIVER_FIELDS, key)
            || key == "monitoring" && value["exposeExecutorMetrics"] != true
        {
            application.mark_unneeded(&field_path, "does not affect executors");
        } else {
            let reason = match key.as_str() {
                "monitoring" => "add the Java agent and its port to the pod template",
                "batchScheduler" | "batchSchedulerOptions" => {
                    "create the scheduler's own object, such as a PodGroup, and refer to it in \
                     the pod template"
                }
                _ => "unknown SparkApplication field",
            };
            application.mark_unsupported(&field_path, reason);
        }
    }
    let is_known = |key: &str| {
        let pointer = format!("/executor/{key}");
        let mut settings = rows(OVERRIDE_FIELDS).chain(rows(MAPS));
        settings.any(|(field, _)| field == pointer)
            || list_contains(POD_FIELDS, key)
            || list_contains(CONTAINER_FIELDS, key)
            || list_contains(OTHER_EXECUTOR_FIELDS, key)
    };
    for (key, _) in entries(&spec["executor"]) {
        if !is_known(key) {
            let reason = "unknown executor field; check the spelling";
            application.mark_unsupported(&format!("spec.executor.{key}"), reason);
        }
    }
}
