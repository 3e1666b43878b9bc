//! Imports the SparkCluster of Apache's Spark operator (`spark.apache.org`).

use super::{
    input::Field,
    items, kinds,
    pods::Object,
    template::{self, add_named, merge_field, set_metadata, variable},
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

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
