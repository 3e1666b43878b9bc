//! `evenkeel import-spark`.

use crate::kit::{assert_contains, file, run_with_input};
use serde_json::Value;
use std::fs;

const CONF: &str = r#"# A job that was tuned for a while.
spark.master                          k8s://https://10.0.0.1:6443
spark.app.name                        Nightly ETL (prod)
spark.kubernetes.namespace=jobs
spark.kubernetes.container.image:     registry.example/spark:4
spark.executor.memory                 4g
spark.executor.cores                  2
spark.kubernetes.executor.limit.cores 2500m
spark.executor.extraJavaOptions       -XX:+UseG1GC "-Dmsg=hello world"
spark.dynamicAllocation.enabled       true
spark.dynamicAllocation.minExecutors  2
spark.dynamicAllocation.maxExecutors  ${spark.most}
spark.most                            80
spark.dynamicAllocation.executorIdleTimeout 2min
spark.kubernetes.allocation.batch.size 10
spark.kubernetes.allocation.batch.delay 100s
spark.kubernetes.allocation.maxPendingPods 40
spark.kubernetes.allocation.executor.timeout 400000ms
spark.kubernetes.executor.apiPollingInterval 60s
spark.kubernetes.executor.deleteOnTermination false
spark.kubernetes.executor.label.team  data
spark.kubernetes.node.selector.disk   ssd
spark.executorEnv.LEVEL               on
spark.kubernetes.executor.secrets.token /etc/token
spark.kubernetes.executor.volumes.persistentVolumeClaim.spark-local-dir-1.options.claimName OnDemand
spark.kubernetes.executor.volumes.persistentVolumeClaim.spark-local-dir-1.options.storageClass gp3
spark.kubernetes.executor.volumes.persistentVolumeClaim.spark-local-dir-1.options.sizeLimit 100Gi
spark.kubernetes.executor.volumes.persistentVolumeClaim.spark-local-dir-1.mount.path /data1
spark.kubernetes.driver.waitToReusePersistentVolumeClaim true
spark.kubernetes.executor.rollInterval 1h
spark.kubernetes.executor.rollPolicy  ID
spark.sql.shuffle.partitions          800
spark.kubernetes.authenticate.oauthToken s3cret
hive.metastore.uris                   thrift://h:9083
"#;

/// Runs `import-spark` with `conf` on standard input.
fn import(conf: &str, more: &[&str]) -> (i32, String, String) {
    run_with_input(&[&["import-spark", "-"], more].concat(), conf)
}

fn read(text: &str) -> Value {
    evenkeel::file::from_yaml(text, "f").unwrap_or_else(|error| panic!("{error}\n{text}"))
}

#[test]
fn full_application_becomes_a_valid_fleet_file() {
    let (status, out, err) = import(CONF, &[]);
    assert_eq!((status, err.as_str()), (0, ""), "{out}");
    let fleet = read(&out);
    assert_eq!(fleet["fleet"], "nightly-etl-prod");
    assert_eq!(fleet["namespace"], "jobs");
    let config =
        serde_json::json!({"max_pending": 40, "start_timeout": "500s", "keep_finished": true});
    assert_eq!(fleet["config"], config);
    let group = &fleet["groups"]["executors"];
    assert_eq!(
        (&group["target"], &group["maximum"]),
        (&2.into(), &80.into())
    );
    assert_eq!(
        (&group["scale_down"], &group["idle_timeout"]),
        (&"idle".into(), &"2m".into())
    );
    assert_eq!(
        group["roll"],
        serde_json::json!({"every": "1h", "policy": "lowest_id"})
    );
    let claims = serde_json::json!({"size": "100Gi", "storage_class": "gp3", "mount_path": "/data1", "wait": true});
    assert_eq!(group["claims"], claims);
    let spec = &group["template"]["spec"];
    let container = &spec["containers"][0];
    assert_eq!(
        container["resources"]["requests"],
        serde_json::json!({"cpu": "2", "memory": "4505Mi"})
    );
    assert_eq!(
        container["resources"]["limits"],
        serde_json::json!({"cpu": "2500m", "memory": "4505Mi"})
    );
    let env = |name: &str| {
        let mut variables = container["env"].as_array().expect("a list").iter();
        variables
            .find(|variable| variable["name"] == name)
            .map(|variable| variable["value"].clone())
    };
    assert_eq!(env("LEVEL"), Some("on".into()));
    assert_eq!(env("SPARK_JAVA_OPT_1"), Some("-Dmsg=hello world".into()));
    assert_eq!(env("SPARK_LOCAL_DIRS"), Some("/data1".into()));
    assert_eq!(spec["volumes"][0]["secret"]["secretName"], "token");
    for (line, key) in [
        (
            "  max_pending: 40",
            "spark.kubernetes.allocation.maxPendingPods",
        ),
        ("          disk: ssd", "spark.kubernetes.node.selector.disk"),
        (
            "    idle_timeout: 2m",
            "spark.dynamicAllocation.executorIdleTimeout",
        ),
    ] {
        assert!(
            out.contains(&format!("{line}  # {key}\n")),
            "{line} in\n{out}"
        );
    }
    for (key, reason) in [
        (
            "spark.kubernetes.executor.apiPollingInterval",
            "there is no polling",
        ),
        (
            "spark.kubernetes.allocation.batch.size",
            "pods are created as fast as the API server accepts them",
        ),
        ("spark.sql.shuffle.partitions", "internal to Spark"),
        ("hive.metastore.uris", "not a Spark key"),
    ] {
        assert!(
            out.contains(&format!("#   {key}: {reason}")),
            "{key} in\n{out}"
        );
    }
    assert!(!out.contains("s3cret"), "secrets must not be copied\n{out}");
}

#[test]
fn the_file_passes_validate() {
    let dir = tempfile::tempdir().expect("a directory");
    let conf = file(&dir, "spark.conf", CONF);
    let fleet = dir.path().join("fleet.yaml");
    let fleet = fleet.to_str().expect("text");
    let (status, out, err) = run_with_input(&["import-spark", &conf, "-o", fleet], "");
    assert_eq!((status, out.as_str(), err.as_str()), (0, "", ""));
    let keys = dir.path().join("keys");
    let args = ["import-spark", "--keys", "-o", keys.to_str().expect("text")];
    assert_eq!(run_with_input(&args, ""), (0, String::new(), String::new()));
    assert_contains(&fs::read_to_string(keys).expect("written"), "spark.");
    let (status, _, err) = run_with_input(&["validate", fleet, "--offline"], "");
    assert_eq!((status, err.as_str()), (0, ""));
    let before = fs::read_to_string(fleet).expect("it was written");
    let (status, _, err) = run_with_input(
        &[
            "import-spark",
            &conf,
            "-o",
            fleet,
            "--set",
            "spark.app.name=other",
        ],
        "",
    );
    assert_eq!(status, 2);
    assert_contains(
        &err,
        "the file already exists; choose another file or pass --force",
    );
    assert_eq!(fs::read_to_string(fleet).expect("the path exists"), before);
    let (status, _, _) = run_with_input(
        &[
            "import-spark",
            &conf,
            "-o",
            fleet,
            "--force",
            "--set",
            "spark.app.name=other",
        ],
        "",
    );
    assert_eq!(status, 0);
    assert!(
        fs::read_to_string(fleet)
            .expect("the path exists")
            .contains("fleet: other  # spark.app.name")
    );
}

/// Spark settings that cannot be carried over, each with the expected reason.
const UNSUPPORTED: &str = "
spark.kubernetes.executor.decommissionLabel gone | draining pods are not labeled
spark.kubernetes.executor.annotation.id {{APP_ID}} | only Spark expands
spark.kubernetes.executor.label.evenkeel.dev/x y | Evenkeel sets this itself
spark.kubernetes.executor.label.x two words | not a valid label value
spark.kubernetes.allocation.pods.allocator statefulset | pods are always created directly
spark.kubernetes.allocation.executor.backoff.enabled false | cannot be disabled
spark.kubernetes.executor.podTemplateFile /no/such.yaml | cannot read /no/such.yaml
spark.kubernetes.executor.podTemplateFile s3a://b/pod.yaml | is not a local file
spark.executorEnv.HOME2 ${env:HOME} | ${env:HOME} is only known where Spark runs
spark.kubernetes.executor.newInSpark5 1 | not in this table
";

#[test]
fn unsupported_settings_are_reported_with_status_1() {
    for case in UNSUPPORTED.trim().lines() {
        let (line, reason) = case.split_once(" | ").expect("two cells");
        let (key, _) = line.split_once(' ').expect("a key");
        let (status, out, err) = import(
            &format!("spark.app.name a\nspark.kubernetes.container.image i\n{line}\n"),
            &[],
        );
        assert_eq!(status, 1, "{line}: {err}");
        let start = format!("not carried over: {key}: ");
        assert!(
            err.starts_with(&start) && err.contains(reason) && err.lines().count() == 1,
            "{err}"
        );
        let (_, comments) = out
            .split_once("\n# Not carried over:\n")
            .expect("the omitted settings are listed");
        assert!(
            comments.starts_with(&format!("#   {key}: ")) && comments.contains(reason),
            "{comments}"
        );
        read(&out);
    }
}

/// Settings that Spark rejects, each with the expected error.
const REFUSED: &str = r#"
spark.executor.memory 4.5g | standard input:2: spark.executor.memory: "4.5g" is not a valid size; Spark expects a whole number with b, k, m, g, t or p, e.g. 4g
spark.dynamicAllocation.enabled yes | standard input:2: spark.dynamicAllocation.enabled: "yes" is neither true nor false
spark.kubernetes.allocation.executor.timeout soon | standard input:2: spark.kubernetes.allocation.executor.timeout: "soon" is not a valid duration; Spark expects a whole number with us, ms, s, m, min, h or d, e.g. 30s
spark.executor.resource.gpu.amount 1 | standard input:2: spark.executor.resource.gpu.amount: spark.executor.resource.gpu.vendor is not set, and Spark requires it
spark.kubernetes.executor.volumes.nfs.n.mount.path /n | standard input:2: spark.kubernetes.executor.volumes.nfs.n.mount.path: spark.kubernetes.executor.volumes.nfs.n.options.path is not set, and Spark requires it
spark.kubernetes.allocation.executor.backoff.initialDelay 1h | standard input: cannot generate a valid fleet file: config.backoff_first (from spark.kubernetes.allocation.executor.backoff.initialDelay): 1h exceeds backoff_max (5m); lower it or raise backoff_max
"#;

#[test]
fn invalid_settings_are_one_line_and_status_2() {
    for case in REFUSED.trim().lines() {
        let (line, expected) = case.split_once(" | ").expect("two cells");
        let (status, out, err) = import(
            &format!("spark.kubernetes.container.image i\n{line}\n"),
            &[],
        );
        assert_eq!(
            (status, out.as_str(), err.as_str()),
            (2, "", format!("error: {expected}\n").as_str())
        );
    }
    for (conf, expected) in [
        ("", "standard input: the input is empty"),
        (
            "spark.executor.cores 2\n",
            "--set spark.kubernetes.container.image=NAME",
        ),
    ] {
        let (status, _, err) = import(conf, &[]);
        assert_eq!(status, 2);
        assert_contains(&err, expected);
    }
    assert_eq!(run_with_input(&["import-spark", "no/such.conf"], "").0, 2);
    assert_eq!(run_with_input(&["import-spark"], "").0, 2);
    assert_eq!(import("", &["--set", "spark.executor.cores"]).0, 2);
}

#[test]
fn set_flag_overrides_the_file() {
    let set = [
        "--set",
        "spark.executor.instances=9",
        "--set",
        "spark.kubernetes.container.image=j",
    ];
    let (status, out, _) = import("spark.kubernetes.container.image i\n", &set);
    assert_eq!(status, 0);
    let group = &read(&out)["groups"]["executors"];
    assert_eq!(
        (&group["target"], &group["maximum"]),
        (&9.into(), &9.into())
    );
    assert_eq!(group["template"]["spec"]["containers"][0]["image"], "j");
}

#[test]
fn keep_ramp_preserves_batch_settings() {
    let conf = "spark.kubernetes.container.image i\nspark.kubernetes.allocation.batch.size 10\n";
    let (_, out, _) = import(conf, &["--keep-ramp"]);
    let ramp = serde_json::json!({"fixed": {"size": 10, "every": "1s"}});
    assert_eq!(read(&out)["config"]["ramp"], ramp);
    let (_, out, _) = import(conf, &[]);
    assert!(read(&out).get("config").is_none(), "{out}");
}

#[test]
fn pod_template_is_imported_and_overridden() {
    let dir = tempfile::tempdir().expect("a directory");
    let template = "apiVersion: v1
kind: Pod
metadata: {name: x, labels: {a: b}}
spec:
  restartPolicy: Always
  priorityClassName: batch
  volumes: [{name: spark-local-dir-1, emptyDir: {}}]
  containers:
  - {name: log, image: log:1}
  - name: main
    image: old:1
    args: [--first]
    env: [{name: LEVEL, value: info}, {name: KEPT, value: 'yes'}]
    volumeMounts: [{name: spark-local-dir-1, mountPath: /fast}]
";
    let path = file(&dir, "pod.yaml", template);
    let conf = format!(
        "spark.app.name a
spark.kubernetes.executor.podTemplateFile file://{path}
spark.kubernetes.executor.podTemplateContainerName main
spark.kubernetes.container.image new:2
spark.executorEnv.LEVEL debug
"
    );
    let (status, out, err) = import(&conf, &[]);
    assert_eq!((status, err.as_str()), (0, ""));
    let fleet = read(&out);
    assert_eq!(fleet["config"]["main_container"], "main");
    let template = &fleet["groups"]["executors"]["template"];
    assert_eq!(
        template["metadata"],
        serde_json::json!({"labels": {"a": "b"}})
    );
    let spec = &template["spec"];
    assert_eq!(
        (&spec["priorityClassName"], &spec["restartPolicy"]),
        (&"batch".into(), &Value::Null)
    );
    let main = &spec["containers"][1];
    assert_eq!(
        (&main["image"], &main["args"]),
        (&"new:2".into(), &serde_json::json!(["--first", "executor"]))
    );
    let variables = main["env"].as_array().expect("a list");
    let value = |name: &str| {
        variables
            .iter()
            .filter(|variable| variable["name"] == name)
            .map(|variable| variable["value"].as_str())
            .collect::<Vec<_>>()
    };
    assert_eq!(
        (value("LEVEL"), value("KEPT")),
        (vec![Some("debug")], vec![Some("yes")])
    );
    assert_eq!(value("SPARK_LOCAL_DIRS"), [Some("/fast")]);
    assert_eq!(spec["volumes"].as_array().map(Vec::len), Some(1));
    assert_contains(
        &out,
        "    template:  # spark.kubernetes.executor.podTemplateFile\n",
    );
}

#[test]
fn keys_are_listed_with_their_equivalents() {
    let (status, table, _) = run_with_input(&["import-spark", "--keys"], "");
    assert_eq!(status, 0);
    assert_contains(&table, "| `spark.app.name` | `fleet` |");
    assert_contains(&table, "| `spark.kubernetes.kerberos.*` | none |");
}

#[test]
fn help_explains_exit_status() {
    let (_, out, _) = run_with_input(&["import-spark", "--help"], "");
    assert_contains(&out, "Examples:");
    assert_contains(&out, "some keys could not be carried over");
}
