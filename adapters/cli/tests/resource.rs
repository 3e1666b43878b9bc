//! The commands for the Fleet resource that need no cluster.

use crate::{
    kit::{Run, TIMEOUT, run_in, run_with_input},
    server,
};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::{
    fs,
    sync::atomic::{AtomicBool, Ordering::SeqCst},
};

/// Runs the command, and returns its exit code, standard output and standard error.
fn evenkeel(arguments: &str, input: &str) -> (i32, String, String) {
    run_with_input(&arguments.split(' ').collect::<Vec<_>>(), input)
}

/// Runs two operators against a mock server, and returns their exit statuses. Another holder takes
/// the leader Lease from the first. The second waits for that holder, and is stopped.
pub fn statuses_of_ended_operators() -> [i32; 2] {
    let is_created = AtomicBool::new(false);
    let address = server::serve(move |request, body| {
        let metadata = json!({"uid": "u", "resourceVersion": "1"});
        let is_lease = request.contains("/leases");
        let (code, object) = match request.split(' ').next() {
            Some("POST") => {
                is_created.store(true, SeqCst);
                let lease: Value = serde_json::from_slice(body).expect("JSON");
                (201, json!({"metadata": metadata, "spec": lease["spec"]}))
            }
            Some("PUT") => (409, json!({"kind": "Status", "reason": "Conflict"})),
            _ if is_lease && is_created.load(SeqCst) => {
                let spec = json!({"holderIdentity": "other", "leaseDurationSeconds": 3600});
                (200, json!({"metadata": metadata, "spec": spec}))
            }
            _ if is_lease => {
                let details = json!({"name": "evenkeel-operator.leader", "kind": "leases"});
                (
                    404,
                    json!({"kind": "Status", "reason": "NotFound", "details": details}),
                )
            }
            _ if request.contains("/secrets/") => (200, json!({"data": {"token-key": "a2V5"}})),
            _ => (200, json!({"metadata": metadata, "items": []})),
        };
        (code, String::new(), object.to_string())
    });
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("config"), server::kubeconfig(address)).expect("written");
    let start = || Run::start(dir.path(), &["operator", "--kubeconfig", "config"]);
    let deposed = start();
    deposed.wait_for_output("lost the leader Lease");
    let standby = start();
    standby.wait_for_output("held by the holder other");
    standby.signal(Signal::TERM);
    let statuses = [deposed, standby].map(|run| run.wait_for_exit(TIMEOUT).0);
    assert_eq!(statuses, [1, 0]);
    statuses
}

/// Runs a command against a mock cluster that has `objects`, each under the end of its path.
fn with_cluster(objects: Value, arguments: &str, input: &str) -> (i32, String, String) {
    let address = server::serve(move |request, _| {
        let path = request.split([' ', '?']).nth(1).unwrap_or_default();
        let mut all = objects.as_object().into_iter().flatten();
        match all.find(|(suffix, _)| path.ends_with(*suffix)) {
            Some((_, object)) => (200, String::new(), object.to_string()),
            None => (404, String::new(), json!({"kind": "Status"}).to_string()),
        }
    });
    let dir = tempfile::tempdir().expect("a directory");
    fs::write(dir.path().join("config"), server::kubeconfig(address)).expect("written");
    let arguments = arguments.split(' ').chain(["--kubeconfig", "config"]);
    run_in(dir.path(), &arguments.collect::<Vec<_>>(), input)
}

/// Waits for a Fleet that is ready, for one that is not, and for one that does not exist.
pub fn statuses_of_waits() -> [i32; 3] {
    let fleet = |is_ready| {
        let status =
            json!({"observedGeneration": 1, "conditions": [{"type": "Ready", "status": is_ready}]});
        json!({"metadata": {"generation": 1}, "spec": {}, "status": status})
    };
    let objects = json!({"/fleets/good": fleet("True"), "/fleets/bad": fleet("False")});
    let wait = |name| with_cluster(objects.clone(), &format!("wait {name} --timeout 1s"), "").0;
    let statuses = ["good", "bad", "absent"].map(wait);
    assert_eq!(statuses, [0, 1, 3]);
    statuses
}

const DEPLOYMENT: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: tasks, namespace: shop}
spec:
  replicas: 8
  strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}
  template:
    spec:
      restartPolicy: Always
      containers: [{name: worker, image: 'worker:1'}]
";

#[test]
fn chart_has_the_current_definition() {
    let chart = include_str!("../../helm/files/crd.yaml");
    let hint = "run `evenkeel crd > adapters/helm/files/crd.yaml`";
    assert!(evenkeel("crd", "").1 == chart, "{hint}");
}

#[test]
fn deployment_is_imported_as_a_fleet() {
    let (code, text, errors) = evenkeel("import - --resource", DEPLOYMENT);
    assert_eq!((code, &*errors), (0, ""));
    let template = json!({"spec": {"containers": [{"name": "worker", "image": "worker:1"}]}});
    let expected = json!({
        "apiVersion": "evenkeel.dev/v1alpha1",
        "kind": "Fleet",
        "metadata": {"name": "tasks", "namespace": "shop"},
        "spec": {"replicas": 8, "template": template,
            "roll": {"maxSurge": 2, "maxUnavailable": 0, "maxDraining": "none"}},
    });
    assert_eq!(evenkeel::file::from_yaml::<Value>(&text, ""), Ok(expected));
}

#[test]
fn import_of_an_autoscaled_deployment_loses_nothing() {
    let input = "
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tasks
  labels: {team: shop, version: '1.10'}
  annotations: {owner: 'yes', deployment.kubernetes.io/revision: '7'}
spec:
  minReadySeconds: 20
  strategy: {rollingUpdate: {maxSurge: 50%}}
  template: {spec: {containers: [{name: worker, image: 'worker:1'}]}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: scaler}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: tasks}, maxReplicas: 40}
";
    let (code, text, errors) = evenkeel("import - --resource", input);
    assert_eq!((code, &*errors), (0, ""));
    let objects = evenkeel_import::documents(&text, "").expect("YAML");
    let [fleet, scaler] = &objects[..] else {
        panic!("{text}");
    };
    let labels = json!({"team": "shop", "version": "1.10"});
    let metadata = json!({"name": "tasks", "labels": labels, "annotations": {"owner": "yes"}});
    assert_eq!(fleet["metadata"], metadata);
    let spec = json!({"minReadySeconds": 20,
        "roll": {"maxSurge": "50%", "maxUnavailable": "25%", "maxDraining": "none"},
        "template": {"spec": {"containers": [{"name": "worker", "image": "worker:1"}]}}});
    assert_eq!(fleet["spec"], spec);
    let target = json!({"apiVersion": "evenkeel.dev/v1alpha1", "kind": "Fleet", "name": "tasks"});
    let spec = json!({"scaleTargetRef": target, "maxReplicas": 40});
    assert_eq!(scaler["spec"], spec);
    assert_eq!(evenkeel("validate -", &text).0, 0);

    // `kubectl get` prints several objects as a List.
    let as_list = |text| {
        let items = evenkeel_import::documents(text, "").expect("YAML");
        json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string()
    };
    assert_eq!(evenkeel("import - --resource", &as_list(input)).1, text);
    assert_eq!(evenkeel("validate -", &as_list(&text)).0, 0);
}

#[test]
fn import_adapts_what_works_only_in_a_deployment() {
    let spread = "topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, \
        whenUnsatisfiable: ScheduleAnyway, matchLabelKeys: [pod-template-hash]}]";
    let env = "env: [{name: A, value: a}, {name: B, value: b}, {name: A, value: c}]}";
    let input = DEPLOYMENT.replace("restartPolicy: Always", spread);
    let input = input.replace("'worker:1'}", &format!("'worker:1', {env}"));
    let (code, text, errors) = evenkeel("import - --resource", &input);
    assert_eq!((code, &*errors), (0, ""));
    let fleet: Value = evenkeel::file::from_yaml(&text, "").expect("YAML");
    let pod = &fleet["spec"]["template"]["spec"];
    let keys = &pod["topologySpreadConstraints"][0]["matchLabelKeys"];
    assert_eq!(*keys, json!(["evenkeel.dev/template"]));
    let env = json!([{"name": "B", "value": "b"}, {"name": "A", "value": "c"}]);
    assert_eq!(pod["containers"][0]["env"], env);
    let (code, _, errors) = evenkeel(
        "import - --resource",
        &input.replace("value: b", "value: $(A)"),
    );
    assert!(
        code == 1 && errors.contains("already in this list"),
        "{errors}"
    );
}

#[test]
fn import_converts_a_vertical_autoscaler_and_names_the_tools_that_stay_behind() {
    let annotated = "annotations: {secret.reloader.stakater.com/auto: 'true'}}";
    let input = DEPLOYMENT.replace("namespace: shop}", annotated)
        + "---
apiVersion: autoscaling.k8s.io/v1
kind: VerticalPodAutoscaler
metadata: {name: sizes}
spec: {targetRef: {apiVersion: apps/v1, kind: Deployment, name: tasks}}
";
    let (_, text, errors) = evenkeel("import - --resource", &input);
    assert!(
        errors.contains("Reloader does not act on a Fleet"),
        "{errors}"
    );
    let objects = evenkeel_import::documents(&text, "").expect("YAML");
    assert_eq!(objects[1]["spec"]["targetRef"]["kind"], "Fleet");
}

#[test]
fn validate_checks_a_reference_to_a_deployment() {
    let valid = "
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata: {name: tasks}
spec:
  workloadRef: {kind: Deployment, name: web}
  templatePatch: {spec: {}}
  probe: {port: http}
  drainBy: SIGTERM
";
    let (code, _, errors) = evenkeel("validate -", valid);
    assert_eq!((code, &*errors), (0, ""));
    for (right, wrong, message) in [
        (
            "kind: Deployment",
            "kind: StatefulSet",
            "expected Deployment",
        ),
        ("name: web", "name: ../web", "spec.workloadRef.name"),
        ("templatePatch", "template", "use templatePatch"),
        ("workloadRef", "workload", "needs workloadRef"),
    ] {
        let (code, _, errors) = evenkeel("validate -", &valid.replace(right, wrong));
        assert!(code != 0 && errors.contains(message), "{wrong}: {errors}");
    }
}

#[test]
fn validate_names_the_mistake_in_a_fleet() {
    let valid = "
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata: {name: tasks}
spec:
  busyTimeout: 1h30m
  roll: {maxSurge: 25%}
  template: {spec: {containers: [{name: worker, image: 'worker:1', command: [work]}]}}
";
    let (code, text, errors) = evenkeel("validate -", valid);
    assert_eq!((code, &*errors), (0, ""));
    assert!(text.ends_with("valid: Fleet tasks\n"), "{text}");
    for (right, wrong, message) in [
        ("command", "comand", "comand"),
        ("1h30m", "soon", "spec.busyTimeout"),
        ("25%", "half", "spec.roll.maxSurge"),
        ("roll", "rol", "spec.rol: unknown field"),
        ("roll", "strategy", "use roll.maxSurge"),
        (
            "command: [work]",
            "env: [{name: A}, {name: A}]",
            "env[1]: \"A\" is already",
        ),
    ] {
        let (code, _, errors) = evenkeel("validate -", &valid.replace(right, wrong));
        assert_eq!(code, 2, "{wrong}");
        assert!(errors.contains(message), "{errors}");
    }
}

const FLEET: &str = "
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata: {name: tasks}
spec: {workloadRef: {name: tasks}}
";

#[test]
fn validate_warns_if_workers_cannot_finish_their_tasks_and_stop() {
    let pod = "containers: [{name: worker, image: 'worker:1'}]";
    let grace = "terminationGracePeriodSeconds: 600,";
    for (fields, pod_fields, warning) in [
        ("probe: {port: 80}", "", "nothing stops a probed worker"),
        ("probe: {port: 80}, busyTimeout: 1m", "", "nothing stops"),
        ("probe: {port: 80, drain: {path: /}}", "", ""),
        ("probe: {port: 80}, drainBy: SIGTERM", grace, ""),
        ("drainBy: SIGTERM", "", "default grace period"),
        ("drainBy: SIGTERM, busyTimeout: 1h", grace, "has no effect"),
    ] {
        let spec = format!("{fields}, template: {{spec: {{{pod_fields} {pod}}}}}");
        let fleet = FLEET.replace("workloadRef: {name: tasks}", &spec);
        let (code, _, errors) = evenkeel("validate -", &fleet);
        assert_eq!(
            (code, errors.is_empty()),
            (0, warning.is_empty()),
            "{errors}"
        );
        assert!(errors.contains(warning), "{fields}: {errors}");
    }
}

#[test]
fn validate_says_what_a_takeover_would_break() {
    let hpa = |name: &str, target: &str, owners: Value| {
        json!({"metadata": {"name": name, "ownerReferences": owners},
            "spec": {"scaleTargetRef": {"kind": "Deployment", "name": target}}})
    };
    let keda = json!([{"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "name": "queue", "uid": "u"}]);
    let autoscalers = [
        hpa("cpu", "tasks", Value::Null),
        hpa("keda-hpa-queue", "tasks", keda),
        hpa("unrelated", "web", Value::Null),
    ];
    let objects = json!({
        "/shop/horizontalpodautoscalers": {"items": autoscalers},
        "/shop/deployments/tasks": {"kind": "Deployment", "metadata": {"name": "tasks"},
            "spec": {"strategy": {"type": "Recreate"}}},
    });
    let fleet = FLEET.replace("metadata: {", "metadata: {namespace: shop, ");
    let scaled_object = |target| {
        format!(
            "{fleet}---\napiVersion: keda.sh/v1alpha1\nkind: ScaledObject\nmetadata: {{name: queue}}\n\
             spec: {{scaleTargetRef: {{{target}}}}}\n"
        )
    };
    let (cpu, queue) = ("HorizontalPodAutoscaler cpu", "ScaledObject queue");
    let (unfixed, fixed) = ("name: tasks", "kind: Fleet, name: tasks");
    for (command, manifest, expected) in [
        ("validate -", fleet.clone(), &[cpu, queue, "Recreate"][..]),
        ("validate -", scaled_object(fixed), &[cpu, "Recreate"]),
        ("validate - --offline", scaled_object(unfixed), &[queue]),
    ] {
        let (code, _, errors) = with_cluster(objects.clone(), command, &manifest);
        assert_eq!(
            (code, errors.lines().count()),
            (0, expected.len()),
            "{errors}"
        );
        assert!(expected.iter().all(|it| errors.contains(it)), "{errors}");
        assert!(errors.contains("kind: Fleet, name: tasks}"), "{errors}");
    }
}

#[test]
fn fleet_examples_have_no_warning_and_no_limit_that_a_deployment_lacks() {
    for name in ["celery", "dramatiq", "selenium", "temporal"] {
        let path = format!(
            "{}/../../examples/{name}-fleet.yaml",
            env!("CARGO_MANIFEST_DIR")
        );
        let text = fs::read_to_string(path).expect("the example exists");
        let (code, _, errors) = evenkeel("validate -", &text);
        assert_eq!((code, &*errors), (0, ""), "{name}");
        let spec = &evenkeel_import::documents(&text, "").expect("YAML")[0]["spec"];
        assert_eq!(spec["roll"]["maxDraining"], "none", "{name}");
        assert!(spec["protectBusy"].is_null(), "{name}");
    }
}

#[test]
fn validate_names_a_misspelled_api_version_or_kind() {
    let service = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\n";
    let wrong_version = "Fleet tasks: apiVersion: expected evenkeel.dev/v1alpha1";
    for manifest in [
        FLEET.to_owned(),
        format!("{FLEET}---\n{service}"),
        format!("{service}---{FLEET}"),
    ] {
        let (code, _, errors) = evenkeel("validate -", &manifest);
        assert_eq!((code, &*errors), (0, ""));
        for (right, wrong, message) in [
            ("evenkeel.dev", "evenkel.dev", wrong_version),
            ("v1alpha1", "v1alpha", wrong_version),
            ("apiVersion", "apiversion", wrong_version),
            ("Fleet", "Flet", "Fleet tasks: kind: expected Fleet"),
        ] {
            let (code, _, errors) = evenkeel("validate -", &manifest.replace(right, wrong));
            assert_eq!(code, 2, "{wrong}");
            assert!(errors.contains(message), "{wrong}: {errors}");
        }
    }
}

#[test]
fn validate_skips_a_fleet_of_another_api_group_with_a_warning() {
    let other = "apiVersion: example.com/v1\nkind: Fleet\nmetadata: {name: games}\n";
    let (code, text, errors) = evenkeel("validate -", &format!("{FLEET}---\n{other}"));
    assert_eq!((code, &*text), (0, "standard input: valid: Fleet tasks\n"));
    assert!(errors.contains("skipped Fleet games"), "{errors}");
}

#[test]
fn import_as_a_fleet_needs_a_single_workload() {
    let two = format!("{DEPLOYMENT}---{}", DEPLOYMENT.replace("tasks", "mail"));
    let (code, _, errors) = evenkeel("import - --resource", &two);
    assert_eq!(code, 2);
    assert!(errors.contains("a single workload"), "{errors}");
}

#[test]
fn resource_needs_a_name() {
    for arguments in ["status -n a", "explain -n a", "scale -n a workers=1"] {
        let (code, _, errors) = evenkeel(arguments, "");
        assert_eq!(code, 2, "{arguments}");
        assert!(errors.contains("name of a Fleet is required"), "{errors}");
    }
}
