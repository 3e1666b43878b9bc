//! `evenkeel import` converts other tools' manifests into equivalent fleet files.

use crate::kit::{assert_contains, run_in, run_with_input};
use serde_json::{Value, json};

/// Imports `text`, and returns the exit status, the validated fleet file, and standard error.
pub fn import(text: &str) -> (i32, Value, String) {
    let (status, out, err) = run_with_input(&["import", "-"], text);
    if status == 2 {
        return (status, Value::Null, err);
    }
    let dir = tempfile::tempdir().expect("a directory");
    let fleet = dir.path().join("fleet.yaml");
    std::fs::write(&fleet, &out).expect("the file is writable");
    let fleet = fleet.to_str().expect("text");
    let (validate_status, _, validate_err) = run_with_input(&["validate", "--offline", fleet], "");
    assert_eq!((validate_status, validate_err.as_str()), (0, ""), "{out}");
    let fleet = evenkeel::file::from_yaml(&out, "f").expect("YAML");
    (status, fleet, err)
}

/// Imports `text`, which must end with status 1, and returns the items that are reported.
pub fn reported(text: &str) -> Vec<String> {
    let (status, _, err) = run_with_input(&["import", "-"], text);
    assert_eq!(status, 1, "{text}\n{err}");
    let lines = err.lines();
    let lines = lines.filter_map(|line| line.strip_prefix("not carried over: ")?.split_once(": "));
    lines.map(|(item, _)| item.to_owned()).collect()
}

pub fn variable(container: &Value, name: &str) -> Value {
    let mut variables = container["env"].as_array().into_iter().flatten();
    let found = variables.rfind(|entry| entry["name"] == name);
    found.map_or(Value::Null, |entry| entry["value"].clone())
}

#[test]
fn workers_of_dask_and_ray_find_their_cluster() {
    let (status, fleet, err) = import(
        "\
apiVersion: kubernetes.dask.org/v1
kind: DaskCluster
metadata: {name: crunch, namespace: lab}
spec:
  worker:
    replicas: 6
    spec:
      containers:
      - {name: worker, image: 'dask:1', args: [dask-worker, --name, $(DASK_WORKER_NAME)]}
  scheduler: {spec: {containers: []}, service: {}}
",
    );
    assert_eq!((status, err.as_str()), (0, ""));
    let group = &fleet["groups"]["workers"];
    assert_eq!(group["target"], 6);
    let worker = &group["template"]["spec"]["containers"][0];
    assert_eq!(
        variable(worker, "DASK_SCHEDULER_ADDRESS"),
        "tcp://crunch-scheduler.lab.svc.cluster.local:8786"
    );
    assert_eq!(
        variable(worker, "DASK_WORKER_NAME"),
        "$(EVENKEEL_FLEET)-$(EVENKEEL_EXECUTOR_ID)"
    );

    let (status, fleet, err) = import("\
apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: rays}
spec:
  headGroupSpec: {rayStartParams: {}, template: {spec: {containers: []}}}
  workerGroupSpecs:
  - groupName: small
    replicas: 2
    maxReplicas: 9
    rayStartParams: {num-cpus: '3'}
    template:
      spec:
        containers: [{name: ray, image: 'ray:2', resources: {limits: {cpu: 4, memory: 2Gi}}}]
  - {groupName: large, replicas: 1, rayStartParams: {}, template: {spec: {containers: [{name: ray, image: 'ray:2', args: [\"pip install x\\n\"]}]}}}
");
    assert_eq!((status, err.as_str()), (0, ""));
    let small = &fleet["groups"]["small"];
    assert_eq!(
        (&small["target"], &small["maximum"]),
        (&json!(2), &json!(9))
    );
    let start = "ulimit -n ${RAY_START_ULIMIT_OPEN_FILES:-65536}; ray start --address=rays-head-svc:6379 --block \
        --dashboard-agent-listen-port=52365 --memory=2147483648 --metrics-export-port=8080 --num-cpus=3";
    assert_eq!(
        small["template"]["spec"]["containers"][0]["args"],
        json!([start])
    );
    let large = &fleet["groups"]["large"];
    assert_eq!(large["target"], 1);
    let start = "pip install x && ulimit -n ${RAY_START_ULIMIT_OPEN_FILES:-65536}; ray start \
        --address=rays-head-svc:6379 --block --dashboard-agent-listen-port=52365 --metrics-export-port=8080";
    assert_eq!(
        large["template"]["spec"]["containers"][0]["args"],
        json!([start])
    );
}

#[test]
fn workloads_become_fleets() {
    let pod = "spec: {containers: [{name: a, image: 'a:1'}], restartPolicy: Always}";
    for (text, target, status) in [
        (
            format!(
                "kind: Deployment\nmetadata: {{name: web}}\nspec:\n  replicas: 4\n  template: {{{pod}}}\n"
            ),
            4,
            0,
        ),
        (
            format!(
                "kind: Job\nmetadata: {{name: web}}\nspec:\n  parallelism: 3\n  completions: 9\n  template: {{{pod}}}\n"
            ),
            3,
            1,
        ),
        (
            format!(
                "kind: Pod\nmetadata: {{name: web, uid: u}}\n{pod}\nstatus: {{phase: Running}}\n"
            ),
            1,
            0,
        ),
        (
            format!(
                "kind: List\nitems:\n- {{kind: Service}}\n- kind: Deployment\n  metadata: {{name: web}}\n  spec: {{replicas: 5, template: {{{pod}}}}}\n"
            ),
            5,
            0,
        ),
    ] {
        let (ended, fleet, err) = import(&text);
        assert_eq!(ended, status, "{text}\n{err}");
        assert_eq!(fleet["fleet"], "web", "{text}");
        let group = &fleet["groups"]["workers"];
        assert_eq!(group["target"], target, "{text}");
        assert_eq!(
            group["template"]["spec"],
            json!({"containers": [{"name": "a", "image": "a:1"}]}),
            "{text}"
        );
    }
}

#[test]
fn ray_worker_count_matches_the_operator() {
    let cluster = |keys: &str| {
        format!(
            "{{headGroupSpec: {{}}, workerGroupSpecs: [{{groupName: w, {keys}, template: {{spec: {{containers: [{{name: ray, image: 'ray:2', command: [sh, -c, $KUBERAY_GEN_RAY_START_CMD], resources: {{limits: {{memory: 2Gi}}}}}}]}}}}}}]}}"
        )
    };
    for (keys, target) in [
        ("replicas: 2, numOfHosts: 4", 8),
        ("replicas: 1, minReplicas: 3", 3),
        ("replicas: 5, maxReplicas: 4", 4),
        ("replicas: 2, suspend: true", 0),
    ] {
        let spec = cluster(keys);
        let (status, fleet, err) = import(&format!(
            "kind: RayCluster\nmetadata: {{name: rays}}\nspec: {spec}\n"
        ));
        assert_eq!(
            (status, &fleet["groups"]["w"]["target"]),
            (0, &json!(target)),
            "{keys}\n{err}"
        );
    }
    let job = format!(
        "kind: RayJob\nmetadata: {{name: rays, annotations: {{ray.io/overwrite-container-cmd: 'true'}}}}\nspec: {{rayClusterSpec: {}}}\n",
        cluster("replicas: 1")
    );
    let (status, _, err) = import(&job);
    assert!(
        status == 2 && err.contains("kubectl get rayjob rays -o yaml"),
        "{err}"
    );
    let (status, fleet, err) = import(&format!("{job}status: {{rayClusterName: rays-x7k2p}}\n"));
    assert_eq!((status, err.as_str()), (0, ""));
    let spec = &fleet["groups"]["w"]["template"]["spec"];
    let ray = &spec["containers"][0];
    assert_eq!(ray["command"][0], "sh");
    assert_eq!(
        variable(ray, "KUBERAY_GEN_RAY_START_CMD"),
        "ray start --address=rays-x7k2p-head-svc:6379 --block --dashboard-agent-listen-port=52365 \
         --memory=2147483648 --metrics-export-port=8080"
    );
    assert_eq!(ray["volumeMounts"][0]["mountPath"], "/dev/shm");
    assert_eq!(
        spec["volumes"][0]["emptyDir"],
        json!({"medium": "Memory", "sizeLimit": "2Gi"})
    );
}

#[test]
fn fields_outside_the_pod_template_are_used_or_reported() {
    let pod = "spec: {containers: [{name: a, image: 'a:1', volumeMounts: [{name: data, mountPath: /d}]}]}";
    // A JobSet's pods are indexed by default.
    for (mode, named) in [("", 1), ("completionMode: NonIndexed, ", 0)] {
        let (status, fleet, err) = import(&format!(
            "kind: JobSet\nmetadata: {{name: set}}\nspec:\n  replicatedJobs:\n  - {{name: a, replicas: 2, template: {{spec: {{{mode}parallelism: 4, template: {{{pod}}}}}}}}}\n  - {{name: b, template: {{spec: {{{mode}template: {{{pod}}}}}}}}}\n"
        ));
        let target = |group: &str| fleet["groups"][group]["target"].clone();
        assert_eq!(
            (status, target("a"), target("b")),
            (named, json!(8), json!(1)),
            "{err}"
        );
        assert_eq!(
            err.matches("spec.completionMode: ").count(),
            err.lines().count()
        );
    }

    let claim = "{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}";
    for (text, named) in [
        (
            format!(
                "kind: StatefulSet\nspec: {{template: {{{pod}}}, volumeClaimTemplates: [{claim}]}}\n"
            ),
            "spec.volumeClaimTemplates",
        ),
        (
            format!("kind: ReplicaSet\nspec: {{template: {{{pod}}}}}\n"),
            "ReplicaSet",
        ),
        (
            format!(
                "kind: Deployment\nspec: {{template: {{{pod}}}}}\n---\nkind: HorizontalPodAutoscaler\n"
            ),
            "HorizontalPodAutoscaler",
        ),
        (
            format!("kind: Job\nspec: {{activeDeadlineSeconds: 60, template: {{{pod}}}}}\n"),
            "spec.activeDeadlineSeconds",
        ),
        (
            format!("kind: Job\nspec: {{completionMode: Indexed, template: {{{pod}}}}}\n"),
            "spec.completionMode",
        ),
        (
            format!("kind: StatefulSet\nspec: {{template: {{{pod}}}}}\n"),
            "StatefulSet",
        ),
    ] {
        let (status, fleet, err) = import(&text);
        assert!(
            status == 1
                && err.contains(&format!("not carried over: {named}: "))
                && err.lines().count() == 1 + usize::from(named.contains("Claim")),
            "{err}"
        );
        let volumes = &fleet["groups"]["workers"]["template"]["spec"]["volumes"];
        assert_eq!(
            volumes[0]["name"] == "data",
            named.contains("Claim"),
            "{volumes}"
        );
    }
}

#[test]
fn input_without_executors_is_rejected_with_its_kind() {
    for (text, expected) in [
        (
            "kind: Service\n",
            "error: standard input: an object of kind Service describes no executors",
        ),
        (
            "{\"a\": 1}",
            "error: standard input: the input describes no executors",
        ),
        (
            "hello\n",
            "error: standard input: the input is not a Kubernetes manifest",
        ),
        (
            "{\\rtf1 kind: Pod}",
            "error: standard input:1:1: the file is rich text",
        ),
    ] {
        let (status, _, err) = import(text);
        assert!(
            status == 2 && err.starts_with(expected) && err.lines().count() == 1,
            "{err}"
        );
    }
}

/// Returns a Deployment with additional fields in its spec and in its container.
fn deployment(spec: &str, container: &str) -> String {
    format!(
        "kind: Deployment\nspec:\n  {spec}\n  template:\n    spec:\n      containers:\n      \
         - name: a\n        image: a:1\n        {container}\n"
    )
}

#[test]
fn a_deployments_strategy_becomes_roll_keys() {
    for (spec, roll) in [
        ("strategy: {}", Value::Null),
        (
            "strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 2}}",
            json!({"max_surge": 0, "max_unavailable": 2}),
        ),
        (
            "replicas: 10\n  strategy: {type: RollingUpdate}",
            json!({"max_surge": 3, "max_unavailable": 2}),
        ),
        (
            "strategy: {rollingUpdate: {maxSurge: 0%, maxUnavailable: 10%}}",
            json!({"max_surge": 0, "max_unavailable": 1}),
        ),
        (
            "paused: true\n  progressDeadlineSeconds: 90",
            json!({"on_change": false, "progress_timeout": "90s"}),
        ),
    ] {
        let (status, fleet, err) = import(&deployment(spec, ""));
        assert_eq!((status, err.as_str()), (0, ""), "{spec}");
        assert_eq!(fleet["groups"]["workers"]["roll"], roll, "{spec}");
    }
    let (_, fleet, _) = import(&deployment("minReadySeconds: 120", ""));
    assert_eq!(fleet["config"]["healthy_after"], "120s");
    let recreate = deployment("strategy: {type: Recreate}", "");
    let (status, fleet, err) = import(&recreate);
    assert_eq!((status, fleet.is_null()), (2, true));
    assert_contains(&err, "has the strategy Recreate");
}

#[test]
fn misspelled_mistyped_and_unread_input_is_reported() {
    let (_, _, err) = import(&deployment("replcas: 3", ""));
    assert_contains(&err, "spec.replcas: unknown field; did you mean replicas?");
    assert_eq!(
        reported(&deployment("replicas: many", "")),
        ["spec.replicas"]
    );
    let other = "---\nkind: TrainingJob\nspec: {containers: []}\n---\nkind: Service\n";
    assert_eq!(reported(&(deployment("", "") + other)), ["TrainingJob"]);
}

#[test]
fn unfilled_placeholders_are_reported() {
    for (container, field) in [
        ("workingDir: '/{{ dir }}'", "workingDir"),
        ("workingDir: /home/$USER", "workingDir"),
        ("args: ['s3://<BUCKET>/in']", "args[0]"),
        ("env: [{name: A, value: '${REGION}'}]", "env[0].value"),
        ("env: [{name: A, value: <your-key>}]", "env[0].value"),
    ] {
        let field = format!("groups.workers.template.spec.containers[0].{field}");
        assert_eq!(reported(&deployment("", container)), [field]);
    }
    for container in [
        "command: [sh, -c, 'sort <in >out; echo ${HOME} $PWD', '{{.Name}}']",
        "env: [{name: A, value: $(B)}, {name: C, value: 'echo ${HOME}'}, {name: D, value: a$BC}]",
    ] {
        let (status, _, err) = import(&deployment("", container));
        assert_eq!((status, err.as_str()), (0, ""), "{container}");
    }
}

#[test]
fn manifests_are_read_as_kubectl_reads_them() {
    let container = "stdin: yes\n        tty: off\n        args: ['yes', 'no']";
    let (status, fleet, err) = import(&deployment("", container));
    assert_eq!((status, err.as_str()), (0, ""));
    let expected =
        json!({"name": "a", "image": "a:1", "stdin": true, "tty": false, "args": ["yes", "no"]});
    let main =
        |fleet: &Value| fleet["groups"]["workers"]["template"]["spec"]["containers"][0].clone();
    assert_eq!(main(&fleet), expected);

    let (status, fleet, err) = import(&deployment("replicas: 2\n  replicas: 010", container));
    assert_eq!((status, main(&fleet)), (0, expected));
    assert_eq!(fleet["groups"]["workers"]["target"], 8);
    assert_contains(&err, "standard input:4: duplicate key replicas");
}

#[test]
fn a_dash_as_output_is_standard_output() {
    let dir = tempfile::tempdir().expect("a directory");
    let (status, out, _) = run_in(dir.path(), &["import", "-", "-o", "-"], &deployment("", ""));
    assert!(status == 0 && out.contains("\ngroups:\n"), "{out}");
    assert!(!dir.path().join("-").exists());
}

#[test]
fn an_existing_file_is_only_overwritten_with_force() {
    let dir = tempfile::tempdir().expect("a directory");
    let run = |replicas: &str, flags: &[&str]| {
        let args = [&["import", "-", "-o", "fleet.yaml"], flags].concat();
        run_in(dir.path(), &args, &deployment(replicas, ""))
    };
    let written = || std::fs::read_to_string(dir.path().join("fleet.yaml")).expect("a file");
    assert_eq!(run("replicas: 2", &[]), (0, String::new(), String::new()));
    let (status, _, err) = run("replicas: 3", &[]);
    assert_eq!(status, 2);
    assert_contains(&err, "already exists; choose another file or pass --force");
    assert_contains(&written(), "target: 2");
    assert_eq!(run("replicas: 3", &["--force"]).0, 0);
    assert_contains(&written(), "target: 3");
}
