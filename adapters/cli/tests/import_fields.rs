//! A property of every importer: an unknown field, anywhere in the input, is carried over or
//! reported with status 1, unless it is inside a part that cannot affect executors.

use crate::kit::run_with_input;
use evenkeel::template::FieldPath;
use serde_json::{Value, json};

const POD: &str = "{metadata: {labels: {app: a}}, spec: {containers: [{name: worker, image: 'a:1',
    env: [{name: LEVEL, value: info}], resources: {limits: {cpu: 1}}}]}}";

const META: &str = "metadata: {name: a, labels: {team: b}, annotations: {note: c}}";

const RAY: &str = "{rayVersion: 2.53.0, authOptions: {mode: token}, tlsOptions: {enabled: false},
    headGroupSpec: {rayStartParams: {}}, workerGroupSpecs: [{groupName: g, replicas: 1,
    labels: {market: spot}, resources: {seats: '1'}, rayStartParams: {}, template: POD}]}";

const DASK: &str = "worker: {replicas: 1, metadata: {labels: {}},
    spec: {containers: [{name: a, image: 'a:1'}]}}";

const CONF: &str = "{spark.kubernetes.container.image: 'a:1'}";

/// An input of each kind, after the paths in it that cannot affect executors. `OWN` stands for the
/// object's own labels and annotations.
const INPUTS: &str = "
| {kind: Pod, META, spec: {containers: [{name: a, image: 'a:1'}]}}
OWN | {kind: PodTemplate, META, template: POD}
OWN status spec.selector | {kind: Deployment, META, status: {}, spec: {selector: {},
    strategy: {}, template: POD}}
OWN | {kind: StatefulSet, META, spec: {template: POD}}
OWN | {kind: DaemonSet, META, spec: {template: POD}}
OWN | {kind: ReplicaSet, META, spec: {template: POD}}
OWN | {kind: Job, META, spec: {template: POD}}
OWN | {kind: CronJob, META, spec: {jobTemplate: {metadata: {}, spec: {template: POD}}}}
OWN | {kind: JobSet, META, spec: {replicatedJobs: [{name: j, template: {spec: {template: POD}}}]}}
spec.scheduler | {kind: DaskCluster, META, spec: {scheduler: {}, DASK}}
| {kind: DaskWorkerGroup, META, spec: {cluster: c, DASK}}
spec.job | {kind: DaskJob, META, spec: {job: {}, cluster: {metadata: {}, spec: {DASK}}}}
OWN spec.headGroupSpec | {kind: RayCluster, META, spec: RAY}
OWN status spec.rayClusterSpec.headGroupSpec | {kind: RayJob, META, spec: {rayClusterSpec: RAY},
    status: {rayClusterName: c}}
OWN spec.rayClusterConfig.headGroupSpec | {kind: RayService, META, spec: {rayClusterConfig: RAY}}
OWN spec.masterSpec | {apiVersion: spark.apache.org/v1, kind: SparkCluster, META, spec: {
    masterSpec: {}, sparkConf: CONF, clusterTolerations: {instanceConfig: {initWorkers: 1}},
    workerSpec: {statefulSetMetadata: {}, statefulSetSpec: {template: POD}}}}
";

/// Adds a field with a unique name to about one in `rarity` maps, and records its path.
fn add_fields(
    value: &mut Value,
    path: &FieldPath,
    rarity: u32,
    rng: &mut fastrand::Rng,
    added: &mut Vec<(String, String)>,
) {
    match value {
        Value::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                add_fields(item, &path.then(index), rarity, rng, added);
            }
        }
        Value::Object(map) => {
            for (key, item) in map.iter_mut() {
                add_fields(item, &path.then(key.as_str()), rarity, rng, added);
            }
            if rng.u32(..rarity) > 0 {
                return;
            }
            // The keys of these maps are free, and a value of another type is an error.
            let parent = path.to_string();
            let mut text_maps = ["labels", "annotations", "limits"].iter();
            let values = [json!("1"), json!(true), json!({}), json!([{"a": 1}])];
            let choice = match text_maps.any(|key| parent.ends_with(key)) {
                true => 0,
                false => rng.usize(..values.len()),
            };
            let name = format!("novel{:08x}", rng.u32(..));
            map.insert(name.clone(), values[choice].clone());
            added.push((path.then(name.as_str()).to_string(), name));
        }
        _ => {}
    }
}

/// Returns whether `path` is `ancestor` or lies inside it.
fn is_within(path: &str, ancestor: &str) -> bool {
    let rest = path.strip_prefix(ancestor);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// Returns whether a line `PREFIX ITEM: reason` names the field or one that contains it.
fn is_listed(text: &str, prefix: &str, path: &str, name: &str) -> bool {
    let lines = text.lines().filter_map(|line| line.strip_prefix(prefix));
    let mut items = lines.filter_map(|line| line.split_once(": "));
    items.any(|(item, _)| is_within(path, item) || item.contains(name))
}

#[test]
fn an_unknown_field_is_carried_over_or_reported() {
    let mut inputs = INPUTS.to_owned();
    for (name, text) in [
        ("RAY", RAY),
        ("DASK", DASK),
        ("POD", POD),
        ("META", META),
        ("CONF", CONF),
        ("OWN", "metadata.labels metadata.annotations"),
        ("\n    ", " "),
    ] {
        inputs = inputs.replace(name, text);
    }
    let mut rng = fastrand::Rng::with_seed(1);
    for case in inputs.trim().lines() {
        let (irrelevant, input) = case.split_once("| ").expect("two cells");
        let input: Value = evenkeel::file::from_yaml(input, "input").expect("valid YAML");
        // The first round adds a field to every map.
        for rarity in [1, 3, 8] {
            let (mut input, mut added) = (input.clone(), Vec::new());
            let root = FieldPath::default();
            add_fields(&mut input, &root, rarity, &mut rng, &mut added);
            let (status, out, err) = run_with_input(&["import", "-"], &input.to_string());
            assert!(status < 2, "{input}\n{err}");
            let fleet: Value = evenkeel::file::from_yaml(&out, "fleet").expect("valid YAML");
            let fleet = fleet.to_string();
            for (path, name) in &added {
                let is_reported = status == 1 && is_listed(&err, "not carried over: ", path, name);
                let mut parts = irrelevant.split_whitespace();
                let is_unneeded =
                    parts.any(|part| is_within(path, part)) && is_listed(&out, "#   ", path, name);
                assert!(
                    fleet.contains(name) || is_reported || is_unneeded,
                    "{path} was lost from\n{input}\n{out}\n{err}"
                );
            }
        }
    }
}
