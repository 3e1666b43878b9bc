//! `evenkeel import-spark` must produce the same pods as Spark. Each application in
//! `spark/applications.conf` is compared, field by field, with the pod that Spark's own code
//! generated for it (`spark/make.sh`).

use crate::kit::run_in;
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, fs, path::PathBuf};

fn fixture_dir() -> PathBuf {
    PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/spark"))
}

/// Returns each application's name and settings.
fn applications() -> Vec<(String, String)> {
    let text =
        fs::read_to_string(fixture_dir().join("applications.conf")).expect("the path exists");
    let parts = text.split("\n## ").skip(1);
    let named = parts.filter_map(|part| part.split_once('\n'));
    named
        .map(|(name, settings)| (name.to_owned(), settings.to_owned()))
        .collect()
}

#[test]
fn imported_pods_match_sparks_pods() {
    let pods = fs::read_to_string(fixture_dir().join("pods.json")).expect("the path exists");
    let pods: BTreeMap<String, Value> = serde_json::from_str(&pods).expect("JSON");
    let applications = applications();
    assert!(applications.len() >= 30 && applications.len() == pods.len());
    let mut differences = String::new();
    for (name, settings) in applications {
        let (status, out, err) = run_in(&fixture_dir(), &["import-spark", "-"], &settings);
        assert!(status < 2, "{name}: {err}");
        let fleet: Value = evenkeel::file::from_yaml(&out, "f").expect("YAML");
        let ours = imported_fields(&fleet);
        let theirs = spark_fields(&pods[&name]);
        let both = ours.keys().chain(theirs.keys());
        for field in both.collect::<std::collections::BTreeSet<_>>() {
            let (ours, theirs) = (ours.get(field), theirs.get(field));
            if ours != theirs {
                let show =
                    |value: Option<&Value>| value.map_or("nothing".to_owned(), Value::to_string);
                differences += &format!(
                    "{name}: {field}: {}, and Spark has {}\n",
                    show(ours),
                    show(theirs)
                );
            }
        }
    }
    assert!(differences.is_empty(), "{differences}");
}

/// Returns the fields of a fleet file's pod, including what Evenkeel adds.
fn imported_fields(fleet: &Value) -> BTreeMap<String, Value> {
    let group = &fleet["groups"]["executors"];
    let mut pod = group["template"].clone();
    let main = fleet["config"]["main_container"].as_str();
    let containers = pod["spec"]["containers"].as_array().expect("a list");
    let named = containers
        .iter()
        .position(|entry| Some(entry["name"].as_str()) == Some(main));
    let main = named.unwrap_or(0);
    if let Some(path) = group["claims"]["mount_path"].as_str() {
        let mounts = &mut pod["spec"]["containers"][main]["volumeMounts"];
        let existing = mounts.as_array().cloned().unwrap_or_default();
        if !existing
            .iter()
            .any(|mount| mount["name"] == "evenkeel-claim")
        {
            *mounts = existing
                .into_iter()
                .chain([json!({"name": "evenkeel-claim", "mountPath": path})])
                .collect();
        }
    }
    let text = pod
        .to_string()
        .replace("$(EVENKEEL_EXECUTOR_NUMBER)", "ID")
        .replace("$(EVENKEEL_FLEET)", "APP");
    fields(&serde_json::from_str(&text).expect("JSON"))
}

/// Returns the fields of Spark's pod, without those that Evenkeel deliberately handles differently.
fn spark_fields(pod: &Value) -> BTreeMap<String, Value> {
    let mut pod = pod.clone();
    pod.as_object_mut()
        .expect("a map")
        .retain(|key, _| key == "metadata" || key == "spec");
    let metadata = pod["metadata"].as_object_mut().expect("a map");
    // Evenkeel sets its own pod names and labels.
    metadata.remove("name");
    metadata["labels"]
        .as_object_mut()
        .expect("a map")
        .retain(|key, _| !key.starts_with("spark-"));
    let spec = pod["spec"].as_object_mut().expect("a map");
    for key in ["hostname", "restartPolicy"] {
        spec.remove(key);
    }
    let claim =
        |volume: &Value| volume["persistentVolumeClaim"]["claimName"] == "prefix-exec-ID-pvc-0";
    // The driver's configuration is not mounted, because executors fetch it.
    let volumes = spec["volumes"].as_array_mut().expect("a list");
    let claimed = volumes
        .iter()
        .find(|volume| claim(volume))
        .map(|volume| volume["name"].clone());
    volumes.retain(|volume| volume["name"] != "spark-conf-volume-exec" && !claim(volume));
    for key in ["containers", "initContainers"] {
        for container in spec
            .get_mut(key)
            .and_then(Value::as_array_mut)
            .into_iter()
            .flatten()
        {
            if let Some(mounts) = container["volumeMounts"].as_array_mut() {
                mounts.retain(|mount| mount["name"] != "spark-conf-volume-exec");
                for mount in mounts
                    .iter_mut()
                    .filter(|mount| Some(&mount["name"]) == claimed.as_ref())
                {
                    mount["name"] = "evenkeel-claim".into();
                }
            }
            if let Some(env) = container["env"].as_array_mut() {
                // The driver sets these at run time.
                let driver_variables = [
                    "SPARK_USER=root",
                    "SPARK_DRIVER_URL=",
                    "SPARK_CONF_DIR=",
                    "_SPARK_AUTH_SECRET=",
                ];
                let ports = [
                    "-Dspark.driver.port=7078",
                    "-Dspark.driver.blockManager.port=7079",
                ];
                env.retain(|entry| {
                    let text = format!(
                        "{}={}",
                        entry["name"].as_str().unwrap_or(""),
                        entry["value"].as_str().unwrap_or("")
                    );
                    !driver_variables
                        .iter()
                        .any(|prefix| text.starts_with(prefix))
                        && !ports.iter().any(|port| text.ends_with(port))
                });
            }
        }
    }
    fields(&serde_json::from_str(&pod.to_string().replace("spark-UUID", "spark")).expect("JSON"))
}

/// Flattens a pod into a map from field path to value. List items are keyed by name, and API server
/// defaults are omitted.
fn fields(pod: &Value) -> BTreeMap<String, Value> {
    let mut found = BTreeMap::new();
    collect(pod, "", &mut found);
    found
}

fn collect(value: &Value, path: &str, found: &mut BTreeMap<String, Value>) {
    match value {
        Value::Object(entries) => entries.iter().for_each(|(key, value)| {
            collect(value, &format!("{path}.{key}"), found);
        }),
        Value::Array(items) if path.ends_with(".env") => environment(items, path, found),
        Value::Array(items) if items.iter().all(|item| item["name"].is_string()) => {
            for item in items {
                let name = item["name"].as_str().expect("it is text");
                let mount_path = item["mountPath"].as_str().unwrap_or_default();
                let mut rest: Map<String, Value> = item.as_object().expect("a map").clone();
                rest.remove("name");
                found.insert(format!("{path}[{name}{mount_path}]"), "there".into());
                collect(&rest.into(), &format!("{path}[{name}{mount_path}]"), found);
            }
        }
        plain => {
            let text = plain.as_str().map_or(plain.to_string(), str::to_owned);
            let is_default = ["", "null", "false"].contains(&&*text)
                || [".fieldRef.apiVersion", ".resizePolicy", ".serviceAccount"]
                    .iter()
                    .any(|end| path.ends_with(end))
                || path.ends_with(".terminationGracePeriodSeconds") && text == "30";
            if !is_default {
                found.insert(path.to_owned(), text.into());
            }
        }
    }
}

/// Flattens environment variables, where the last value of a name wins. Java options become one
/// list: the user's in order, then Spark's own.
fn environment(items: &[Value], path: &str, found: &mut BTreeMap<String, Value>) {
    let mut options = BTreeMap::new();
    for item in items {
        let name = item["name"].as_str().expect("it is text");
        let value = item["value"].as_str().unwrap_or_default();
        if let Some(number) = name.strip_prefix("SPARK_JAVA_OPT_") {
            let number: usize = number.parse().expect("a number");
            options.insert(
                (
                    value.starts_with("-Dspark."),
                    if value.starts_with("-Dspark.") {
                        0
                    } else {
                        number
                    },
                    value,
                ),
                value,
            );
        } else if name == "SPARK_LOCAL_DIRS" {
            let mut dirs: Vec<_> = value.split(',').collect();
            dirs.sort_unstable();
            found.insert(format!("{path}[{name}]"), dirs.join(",").into());
        } else {
            let value = if item["value"].is_null() {
                item["valueFrom"].clone()
            } else {
                value.into()
            };
            let mut below = BTreeMap::new();
            collect(&value, &format!("{path}[{name}]"), &mut below);
            found.retain(|key, _| !key.starts_with(&format!("{path}[{name}]")));
            found.extend(below);
        }
    }
    let options: Vec<_> = options.into_values().collect();
    found.insert(format!("{path}.options"), options.join("\n").into());
}
