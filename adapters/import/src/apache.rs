//! Imports the objects of Apache's Spark operator (`spark.apache.org`).

use super::{
    Application,
    input::Field,
    items, kinds,
    pods::Object,
    template::{self, add_named, merge_field, set_metadata, variable},
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The fields of an application that do not affect executors.
const DRIVER_FIELDS: &str = "mainClass jars files driverArgs proxyUser deploymentMode driverSpec \
    driverServiceIngressList driverHttpRouteList driverGrpcRouteList";

/// Imports the executors of a SparkApplication.
pub fn import_application(root: &Field<'_>, origin: &str) -> Application {
    let mut application = Application::default();
    let mut set = |key: &str, value: &str| application.set(key, value, origin);
    let spec = root.get("spec");
    // The operator's defaults, which `sparkConf` overrides.
    set("spark.authenticate", "true");
    // The main file is the first of `jars`, `pyFiles` and `sparkRFiles` that is set.
    let has_jars = spec.get("jars").is_present();
    for (field, language) in [("sparkRFiles", "r"), ("pyFiles", "python")] {
        let files = spec.get(field).str();
        if files.is_some_and(|files| !files.is_empty()) && !has_jars {
            set("spark.kubernetes.resource.type", language);
        }
    }
    for (key, value) in read_conf(&spec) {
        set(key, &value);
    }
    if let Some(name) = root.at("metadata.name").str() {
        set("spark.app.name", name);
        let label = "spark.kubernetes.executor.label.spark.operator/spark-app-name";
        set(label, name);
    }
    if let Some(namespace) = root.at("metadata.namespace").str() {
        set("spark.kubernetes.namespace", namespace);
    }
    let source = spec.at("executorSpec.podTemplateSpec");
    application.template = source.is_present().then(|| template::read(&source));
    let pod = source.peek().to_string();
    for config_map in spec.get("configMapSpecs").items() {
        match pod.contains(&format!("\"name\":{}", config_map.peek()["name"])) {
            true => config_map.unsupported("executors use this ConfigMap; create it yourself"),
            false => config_map.unneeded("executors do not use this ConfigMap"),
        }
    }
    spec.unneeded_keys(DRIVER_FIELDS, "does not affect executors");
    let reason = "only tells the operator when to stop or restart the driver";
    spec.unneeded_keys("applicationTolerations", reason);
    application
}

/// Reads `sparkConf`, with the Spark version filled into image names.
fn read_conf<'a>(spec: &Field<'a>) -> BTreeMap<&'a str, String> {
    let versions = spec.get("runtimeVersions");
    versions.unneeded_keys("scalaVersion jdkVersion", "the image determines it");
    let mut conf = BTreeMap::from_iter(spec.get("sparkConf").text_entries());
    if let Some(version) = versions.get("sparkVersion").text() {
        for (key, value) in &mut conf {
            if key.starts_with("spark.kubernetes.") && key.ends_with("container.image") {
                *value = value.replace("{{SPARK_VERSION}}", &version);
            }
        }
    }
    conf
}

/// Imports the standalone workers of a SparkCluster. The master is not imported.
pub fn import_cluster(root: &Field<'_>) -> Object {
    let mut object = Object::new(root);
    let spec = root.get("spec");
    spec.unneeded_keys("masterSpec", "the operator still runs the master");
    let worker = spec.get("workerSpec");
    let reason = "the operator still creates the Service";
    worker.unneeded_keys("serviceSpec serviceMetadata", reason);
    kinds::finish_metadata(&worker.get("statefulSetMetadata"));
    let mut pod = template::read(&worker.at("statefulSetSpec.template"));
    complete_worker(&mut pod, &spec, &object.name);
    let counts = spec.at("clusterTolerations.instanceConfig");
    let count = |key: &str| counts.get(key).u64().unwrap_or(0);
    let (target, max) = (count("initWorkers"), count("maxWorkers"));
    counts.get("initWorkers").report_invalid_count(target);
    let autoscaler = worker.get("horizontalPodAutoscalerSpec");
    if count("minWorkers") < max {
        autoscaler.report(
            "the operator's autoscaler only scales its own workers; set the target in the fleet \
             file or through the control API",
        );
    }
    autoscaler.unneeded("has no effect unless minWorkers is less than maxWorkers");
    let group = object.add_group("workers", target, pod);
    if max > 0 {
        group.set("maximum", max.max(target), "maxWorkers");
    }
    object
}

/// Adds to a worker's pod template what the operator adds to its pods.
fn complete_worker(pod: &mut Value, spec: &Field<'_>, cluster: &str) {
    let mut conf = read_conf(spec);
    let shuffle_service = conf.entry("spark.shuffle.service.enabled");
    shuffle_service.or_insert_with(|| "true".to_owned());
    let version = spec.at("runtimeVersions.sparkVersion").text();
    set_metadata(pod, "labels", "spark-role", "worker");
    set_metadata(pod, "labels", "spark.operator/spark-cluster-name", cluster);
    if let Some(version) = &version {
        set_metadata(pod, "labels", "spark-version", version);
    }
    let pod = &mut pod["spec"];
    pod["terminationGracePeriodSeconds"] = 0.into();
    if let Some(scheduler) = conf.get("spark.kubernetes.scheduler.name") {
        pod["schedulerName"] = scheduler.as_str().into();
    }
    let image = conf.get("spark.kubernetes.container.image").cloned();
    let image = image.unwrap_or_else(|| {
        let setting = spec
            .get("sparkConf")
            .get("spark.kubernetes.container.image");
        setting
            .report("not set, and the operator's default depends on its release; check the image");
        format!("apache/spark:{}", version.as_deref().unwrap_or("latest"))
    });
    let mut options = Vec::new();
    for (key, value) in &conf {
        let name = key.to_lowercase();
        if ["secret", "secretkey", "secret.key", "password", "token"]
            .iter()
            .any(|suffix| name.ends_with(suffix))
        {
            let reason = "secrets are not copied; add it to SPARK_WORKER_OPTS from a Secret";
            spec.get("sparkConf").get(key).unsupported(reason);
        } else {
            options.push(format!("-D{key}=\"{value}\""));
        }
    }
    // The start script puts the worker in the background, so the shell waits for it to exit.
    let script = format!(
        "/opt/spark/sbin/start-worker.sh spark://{cluster}-master-svc:7077 && while \
         /opt/spark/sbin/spark-daemon.sh status org.apache.spark.deploy.worker.Worker 1; do \
         sleep 1; done"
    );
    add_named(pod, "containers", json!({"name": "worker"}));
    let mut containers = items(&pod["containers"]).to_vec();
    // Evenkeel watches the first container.
    containers.sort_by_key(|container| container["name"] != "worker");
    let main = &mut containers[0];
    main["image"] = image.into();
    let variables = json!([
        variable("SPARK_LOG_DIR", "/opt/spark/work/logs"),
        variable("SPARK_WORKER_OPTS", &options.join(" ")),
    ]);
    merge_field(main, "env", &variables);
    merge_field(main, "command", &json!(["bash"]));
    merge_field(main, "args", &json!(["-c", script]));
    add_named(main, "ports", json!({"name": "web", "containerPort": 8081}));
    pod["containers"] = containers.into();
}
