//! `evenkeel import` gives pods what the operators of Ray, Dask and Spark give them, or reports it.

use crate::{
    import::{import, reported, variable},
    kit::assert_contains,
};
use serde_json::{Value, json};

const RAY: &str = "\
apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: tuning, namespace: lab}
spec:
  rayVersion: 2.53.0
  headGroupSpec: {}
  workerGroupSpecs:
  - groupName: chips
    replicas: 2
    template:
      spec:
        containers:
        - {name: ray, image: 'ray:2', resources: {limits: {cpu: 1500m, google.com/tpu: 4}}}
";

/// Returns the Ray cluster with additional lines in its spec and in its worker group.
fn ray(spec: &str, group: &str) -> String {
    let text = RAY.replace("  headGroupSpec", &format!("  {spec}\n  headGroupSpec"));
    text.replace("    replicas", &format!("    {group}\n    replicas"))
}

/// Imports `text`, which must succeed, and returns the template of a group.
fn template(text: &str, group: &str) -> Value {
    let (status, fleet, err) = import(text);
    assert_eq!((status, err.as_str()), (0, ""), "{text}");
    fleet["groups"][group]["template"].clone()
}

#[test]
fn ray_workers_get_labels_resources_and_probes() {
    let group = "labels: {market: spot}\n    resources: {seats: 500m}";
    let pod = template(&ray("gcsFaultToleranceOptions: {}", group), "chips");
    assert_eq!(
        pod["metadata"]["labels"],
        json!({"market": "spot", "ray.io/cluster": "tuning", "ray.io/is-ray-node": "yes",
            "ray.io/node-type": "worker"})
    );
    let main = &pod["spec"]["containers"][0];
    let command = main["args"][0].as_str().expect("text");
    assert_contains(command, " --labels=market=spot ");
    assert_contains(
        command,
        r#" --num-cpus=2 --resources='{"TPU":4,"seats":0.5}'"#,
    );
    let timeout = variable(main, "RAY_gcs_rpc_server_reconnect_timeout_s");
    assert_eq!(timeout, "600");
    assert_eq!(main["readinessProbe"]["httpGet"]["port"], 52365);
    assert_eq!(pod["spec"]["initContainers"][0]["name"], "wait-gcs-ready");

    let given = ray(
        "",
        "rayStartParams: {address: 'other:1', log-color: 'false'}",
    );
    let pod = template(&given.replace("google.com/tpu", "amd.com/gpu"), "chips");
    let command = pod["spec"]["containers"][0]["args"][0].to_string();
    for option in ["--address=other:1 ", "--log-color=false ", "--num-gpus=4"] {
        assert_contains(&command, option);
    }
}

#[test]
fn ray_workers_get_their_token() {
    let pod = template(&ray("authOptions: {mode: token}", ""), "chips");
    for list in ["containers", "initContainers"] {
        let container = &pod["spec"][list][0];
        assert_eq!(variable(container, "RAY_AUTH_MODE"), "token");
        let secret = r#""secretKeyRef":{"key":"auth_token","name":"tuning"}"#;
        assert_contains(&container["env"].to_string(), secret);
    }
    let options = "authOptions: {mode: token, enableK8sTokenAuth: true}";
    let spec = &template(&ray(options, ""), "chips")["spec"];
    assert_eq!(spec["volumes"][0]["name"], "ray-token");
    assert_eq!(
        spec["containers"][0]["volumeMounts"][0]["name"],
        "ray-token"
    );
}

#[test]
fn ray_features_that_need_the_operator_are_reported() {
    let queued = RAY.replace("lab}", "lab, labels: {volcano.sh/queue-name: q}}");
    let service = RAY
        .replace("RayCluster", "RayService")
        .replace("\n  ", "\n    ");
    let service = service.replace("\nspec:", "\nspec:\n  rayClusterConfig:");
    for (text, item) in [
        (ray("tlsOptions: {enabled: true}", ""), "spec.tlsOptions"),
        (
            ray("", "numOfHosts: 2"),
            "spec.workerGroupSpecs[0].numOfHosts",
        ),
        (queued, r#"metadata.labels["volcano.sh/queue-name"]"#),
        (service.clone(), "label ray.io/cluster"),
    ] {
        assert_eq!(reported(&text), [item]);
    }
    let running = format!("{service}status: {{activeServiceStatus: {{rayClusterName: t-1}}}}\n");
    let labels = &template(&running, "chips")["metadata"]["labels"];
    assert_eq!(labels["ray.io/cluster"], "t-1");
    assert_eq!(labels["ray.io/serve"], "true");
}

#[test]
fn dask_workers_inherit_labels_and_annotations() {
    let cluster = "\
apiVersion: kubernetes.dask.org/v1
kind: DaskCluster
metadata:
  name: maps
  labels: {team: geo, tier: any}
  annotations: {owner: geo, kopf.zalando.org/last-handled-configuration: '{}'}
spec:
  worker:
    metadata: {labels: {tier: batch}}
    spec: {containers: [{name: worker, image: 'dask:1'}]}
";
    assert_eq!(
        template(cluster, "workers")["metadata"],
        json!({"annotations": {"owner": "geo"}, "labels": {"team": "geo", "tier": "batch",
            "dask.org/cluster-name": "maps", "dask.org/workergroup-name": "maps-default",
            "dask.org/component": "worker", "sidecar.istio.io/inject": "false"}})
    );
}

const APACHE: &str = "\
apiVersion: spark.apache.org/v1
kind: SparkCluster
metadata: {name: ledger}
spec:
  runtimeVersions: {sparkVersion: 4.1.0}
  sparkConf:
    spark.kubernetes.container.image: 'spark:{{SPARK_VERSION}}'
    spark.executor.memory: 4g
";

#[test]
fn a_known_kind_of_another_api_group_is_rejected() {
    let (status, _, err) = import(&APACHE.replace("spark.apache.org", "other.example"));
    assert_eq!(status, 2);
    assert_contains(&err, "SparkCluster (other.example/v1)");
}

#[test]
fn a_spark_cluster_becomes_its_workers() {
    let cluster = |max: u32| {
        let counts = format!("{{initWorkers: 3, minWorkers: 3, maxWorkers: {max}}}");
        format!("{APACHE}  clusterTolerations: {{instanceConfig: {counts}}}\n")
    };
    let (status, fleet, err) = import(&cluster(3));
    assert_eq!((status, err.as_str()), (0, ""));
    let group = &fleet["groups"]["workers"];
    assert_eq!(group["target"], 3);
    let main = &group["template"]["spec"]["containers"][0];
    assert_eq!(main["image"], "spark:4.1.0");
    assert_contains(&main["args"].to_string(), "spark://ledger-master-svc:7077");
    let options = variable(main, "SPARK_WORKER_OPTS");
    let options = options.as_str().expect("text");
    assert_contains(options, "-Dspark.executor.memory=\"4g\"");
    let autoscaler = "spec.workerSpec.horizontalPodAutoscalerSpec";
    assert_eq!(reported(&cluster(9)), [autoscaler]);
}
