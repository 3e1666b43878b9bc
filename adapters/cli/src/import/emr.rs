//! Imports a Spark application from the JSON of other services: EMR configurations, EMR on EKS
//! jobs, Livy batches, or a plain map of settings.

use super::{Application, items, submit};
use crate::spark::{Setting, units};
use serde_json::{Map, Value};

/// The fields of a Livy batch, each with the Spark setting that it corresponds to.
const LIVY: [(&str, &str); 5] = [
    ("name", "spark.app.name"),
    ("numExecutors", "spark.executor.instances"),
    ("executorCores", "spark.executor.cores"),
    ("executorMemory", "spark.executor.memory"),
    ("pyFiles", "spark.submit.pyFiles"),
];

/// Returns the application that the document describes, or `None` if it describes none.
pub fn parse(document: &Value, name: &str) -> Option<Application> {
    let mut application = Application::default();
    match document {
        Value::Array(entries) => read_classifications(entries, name, &mut application),
        Value::Object(map) => {
            if map.keys().any(|key| key.starts_with("spark.")) {
                read_properties(map, name, &mut application);
            }
            read_livy_batch(map, name, &mut application);
            read_job(document, name, &mut application);
        }
        _ => {}
    }
    let found = !application.settings.is_empty() || !application.unsupported.is_empty();
    found.then_some(application)
}

/// Looks up a field case-insensitively, because some tools capitalize the first letter.
fn field<'a>(map: &'a Value, name: &str) -> Option<&'a Value> {
    let map = map.as_object()?;
    let is_match = |(key, _): &(&String, &Value)| key.eq_ignore_ascii_case(name);
    map.iter().find(is_match).map(|(_, value)| value)
}

/// Reads EMR configurations: `[{"Classification": "spark-defaults", "Properties": {…}}]`.
fn read_classifications(entries: &[Value], name: &str, application: &mut Application) {
    for entry in entries {
        let Some(kind) = field(entry, "classification").and_then(Value::as_str) else {
            continue;
        };
        let properties = field(entry, "properties").and_then(Value::as_object);
        match (kind, properties) {
            ("spark-defaults", Some(properties)) => read_properties(properties, name, application),
            ("spark-env", _) => application.mark_unsupported(
                kind,
                "this configures a script on the cluster's machines; set its variables as \
                 spark.executorEnv.NAME",
            ),
            ("spark", Some(properties))
                if properties.contains_key("maximizeResourceAllocation") =>
            {
                application.mark_unsupported(
                    "maximizeResourceAllocation",
                    "pods have a fixed size; set spark.executor.memory and spark.executor.cores",
                )
            }
            _ => application.mark_unneeded(kind, "applies to other parts of the cluster"),
        }
    }
}

fn read_properties(properties: &Map<String, Value>, name: &str, application: &mut Application) {
    for (key, value) in properties {
        application.set(key, &to_setting_value(value), name);
    }
}

/// Reads an EMR on EKS or EMR Serverless job. As in EMR, its `spark-submit` options override its
/// configuration.
fn read_job(document: &Value, name: &str, application: &mut Application) {
    let overrides = field(document, "configurationOverrides");
    let overrides = overrides.and_then(|overrides| field(overrides, "applicationConfiguration"));
    let configurations = field(document, "configurations");
    for entries in overrides.into_iter().chain(configurations) {
        read_classifications(items(entries), name, application);
    }
    let driver = field(document, "jobDriver").unwrap_or(document);
    let submitted = ["sparkSubmitJobDriver", "sparkSubmit"];
    let Some(submitted) = submitted.iter().find_map(|key| field(driver, key)) else {
        return;
    };
    let text = |object, key| field(object, key).and_then(Value::as_str);
    if let Some(options) = text(submitted, "sparkSubmitParameters") {
        submit::apply_options(&units::shell_words(options), name, application);
    }
    if let Some(file) = text(submitted, "entryPoint") {
        submit::apply_language(file, name, application);
    }
    if let Some(job) = text(document, "name") {
        let job = Setting::new("spark.app.name", job, name);
        application.settings.insert(0, job);
    }
}

/// Reads a Livy batch: `{"file": "app.py", "executorMemory": "4g", "conf": {…}}`.
fn read_livy_batch(map: &Map<String, Value>, name: &str, application: &mut Application) {
    if !map.contains_key("file") && !map.contains_key("conf") {
        return;
    }
    if let Some(properties) = map.get("conf").and_then(Value::as_object) {
        read_properties(properties, name, application);
    }
    for (livy_field, key) in LIVY {
        if let Some(value) = map.get(livy_field) {
            application.set(key, &to_setting_value(value), name);
        }
    }
    if let Some(file) = map.get("file").and_then(Value::as_str) {
        submit::apply_language(file, name, application);
    }
}

/// Formats a JSON value as the value of a Spark setting.
pub fn to_setting_value(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => items
            .iter()
            .map(to_setting_value)
            .collect::<Vec<_>>()
            .join(","),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn settings(document: &Value) -> Vec<String> {
        let application = parse(document, "f").expect("an application");
        application
            .settings
            .iter()
            .map(|setting| format!("{}={}", setting.key, setting.value))
            .collect()
    }

    #[test]
    fn emr_and_livy_json_is_parsed() {
        let defaults = json!([{"Classification": "spark-defaults", "Properties": {"spark.executor.cores": "2"}}, {"Classification": "yarn-site"}]);
        assert_eq!(settings(&defaults), ["spark.executor.cores=2"]);
        let job = json!({"name": "nightly", "jobDriver": {"sparkSubmitJobDriver": {"entryPoint": "s3://b/app.py",
            "sparkSubmitParameters": "--conf spark.executor.instances=3 --conf spark.executor.memory=4g"}},
            "configurationOverrides": {"applicationConfiguration": [{"classification": "spark-defaults", "properties": {"spark.executor.memory": "1g"}}]}});
        assert_eq!(
            settings(&job),
            [
                "spark.app.name=nightly",
                "spark.kubernetes.resource.type=python",
                "spark.executor.memory=1g",
                "spark.executor.instances=3",
                "spark.executor.memory=4g"
            ]
        );
        let batch = json!({"file": "local:///app.jar", "numExecutors": 4, "conf": {"spark.executor.cores": 2}});
        assert_eq!(
            settings(&batch),
            ["spark.executor.cores=2", "spark.executor.instances=4"]
        );
        assert!(parse(&json!({"a": 1}), "f").is_none());
    }
}
