//! How `import` reports placeholders and mistakes in pod templates.

use crate::kit::{assert_contains, run_with_input};

const DEPLOYMENT: &str =
    "kind: Deployment\nmetadata: {name: a}\nspec: {replicas: COUNT, template: {spec: POD}}";
const RAY: &str = "kind: RayCluster\nmetadata: {name: a}
spec: {workerGroupSpecs: [{groupName: g, replicas: COUNT, minReplicas: 2, template: {spec: POD}}]}";
const DASK: &str =
    "kind: DaskCluster\nmetadata: {name: a}\nspec: {worker: {replicas: COUNT, spec: POD}}";
const JOB: &str =
    "kind: Job\nmetadata: {name: a}\nspec: {parallelism: COUNT, template: {spec: POD}}";

/// Imports an object with the given number of pods and an extra field in its container.
fn import(object: &str, count: &str, field: &str) -> (i32, String, String) {
    let pod = format!("{{containers: [{{name: w, image: 'a:1', {field}}}]}}");
    let input = object.replace("COUNT", count).replace("POD", &pod);
    run_with_input(&["import", "-"], &input)
}

#[test]
fn a_pod_mistake_fails_but_a_possibly_newer_field_only_warns() {
    for object in [DEPLOYMENT, RAY, DASK] {
        for (field, expected, message) in [
            ("resources: {limts: {cpu: 1}}", 1, "did you mean limits?"),
            ("stdin: [a]", 1, "will reject this value"),
            ("quantumPolicy: a", 0, "quantumPolicy: unknown pod field"),
        ] {
            let (status, out, err) = import(object, "2", field);
            assert_eq!(status, expected, "{object}\n{err}");
            assert_contains(&err, message);
            assert_contains(&out, field.split(':').next().expect("a key"));
        }
    }
}

#[test]
fn a_placeholder_for_a_count_is_named_with_the_target_used() {
    for (object, target) in [(DEPLOYMENT, 1), (RAY, 2), (DASK, 1), (JOB, 1)] {
        let (status, out, err) = import(object, "'${N}'", "tty: true");
        assert_eq!(status, 1, "{err}");
        assert_contains(&err, "${N} is an unfilled placeholder");
        assert_contains(&err, &format!("using a target of {target} instead"));
        assert_contains(&out, &format!("target: {target}"));
    }
}

#[test]
fn a_placeholder_for_a_name_is_reported() {
    let object = DEPLOYMENT.replace("{name: a}", "{name: '${NAME}'}");
    let (status, _, err) = import(&object, "1", "tty: true");
    assert_eq!(status, 1, "{err}");
    assert_contains(&err, "${NAME} is an unfilled placeholder");
}
