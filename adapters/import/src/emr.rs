//! Imports a Spark application from the JSON of other services: EMR configurations, EMR on EKS
//! jobs, Livy batches, or a plain map of settings.

use super::{Application, input::Field, submit};
use crate::spark::{Setting, units};

/// The fields of a Livy batch, each with the Spark setting that it corresponds to.
const LIVY: [(&str, &str); 5] = [
    ("name", "spark.app.name"),
    ("numExecutors", "spark.executor.instances"),
    ("executorCores", "spark.executor.cores"),
    ("executorMemory", "spark.executor.memory"),
    ("pyFiles", "spark.submit.pyFiles"),
];

/// The fields of a Livy batch that do not affect executors.
const LIVY_DRIVER_FIELDS: &str =
    "className args jars files archives proxyUser driverMemory driverCores queue";

/// The fields of an EMR job that only identify or manage the run.
const JOB_FIELDS: &str = "virtualClusterId applicationId clientToken releaseLabel tags mode \
    retryPolicy retryPolicyConfiguration executionTimeoutMinutes";

/// Returns the application that the document describes, or `None` if it describes none.
pub fn import(root: &Field<'_>, name: &str) -> Option<Application> {
    let mut application = Application::default();
    let mut found = read_classifications(root, name, &mut application);
    for (key, field) in root.entries() {
        if key.starts_with("spark.")
            && let Some(value) = field.text()
        {
            application.set(key, &value, name);
        }
    }
    read_livy_batch(root, name, &mut application);
    found |= read_job(root, name, &mut application);
    let has_content =
        !application.settings.is_empty() || !application.omissions.unsupported.is_empty();
    (found || has_content).then_some(application)
}

/// Reads EMR configurations: `[{"Classification": "spark-defaults", "Properties": {…}}]`. Returns
/// whether any of them configures Spark. Keys may be capitalized, depending on the tool.
fn read_classifications(list: &Field<'_>, name: &str, application: &mut Application) -> bool {
    let mut found = false;
    for entry in list.items() {
        let Some(kind) = entry.get_any_case("classification").str() else {
            continue;
        };
        let properties = entry.get_any_case("properties");
        match kind {
            "spark-defaults" => read_properties(&properties, name, application),
            "spark-env" => entry.unsupported(
                "spark-env configures a script on the cluster's machines; set its variables as \
                 spark.executorEnv.NAME",
            ),
            "spark" => properties.get("maximizeResourceAllocation").unsupported(
                "pods have a fixed size; set spark.executor.memory and spark.executor.cores",
            ),
            _ => {
                entry.unneeded(&format!("{kind} applies to other parts of the cluster"));
                continue;
            }
        }
        // EMR prints an empty list of nested configurations.
        found |= read_classifications(&entry.get_any_case("configurations"), name, application);
        found |= kind != "spark-defaults";
    }
    found
}

fn read_properties(properties: &Field<'_>, name: &str, application: &mut Application) {
    for (key, value) in properties.text_entries() {
        application.set(key, &value, name);
    }
}

/// Reads an EMR on EKS or EMR Serverless job. As in EMR, its `spark-submit` options override its
/// configuration. Returns whether any of its configurations concerns Spark.
fn read_job(root: &Field<'_>, name: &str, application: &mut Application) -> bool {
    let overrides = root.get_any_case("configurationOverrides");
    let mut found = false;
    for list in [
        overrides.get_any_case("applicationConfiguration"),
        root.get_any_case("configurations"),
    ] {
        found |= read_classifications(&list, name, application);
    }
    let monitoring = overrides.get_any_case("monitoringConfiguration");
    monitoring.unneeded("configures EMR's log collection");
    let driver = Some(root.get_any_case("jobDriver")).filter(Field::is_present);
    let driver = driver.unwrap_or_else(|| root.clone());
    let submitted = ["sparkSubmitJobDriver", "sparkSubmit"].map(|key| driver.get_any_case(key));
    let Some(submitted) = submitted.into_iter().find(Field::is_present) else {
        return found;
    };
    if let Some(options) = submitted.get_any_case("sparkSubmitParameters").str() {
        submit::apply_options(&units::shell_words(options), name, application);
    }
    if let Some(file) = submitted.get_any_case("entryPoint").str() {
        submit::apply_language(file, name, application);
    }
    if let Some(job) = root.get_any_case("name").str() {
        let job = Setting::new("spark.app.name", job, name);
        application.settings.insert(0, job);
    }
    let arguments = submitted.get_any_case("entryPointArguments");
    arguments.unneeded("does not affect executors");
    for key in JOB_FIELDS.split(' ') {
        root.get_any_case(key).unneeded("only applies to EMR");
    }
    root.get_any_case("executionRoleArn")
        .unsupported("give the executors a service account that is bound to this role");
    found
}

/// Reads a Livy batch: `{"file": "app.py", "executorMemory": "4g", "conf": {…}}`.
fn read_livy_batch(root: &Field<'_>, name: &str, application: &mut Application) {
    let (file, conf) = (root.get("file"), root.get("conf"));
    if !file.is_present() && !conf.is_present() {
        return;
    }
    read_properties(&conf, name, application);
    for (field, key) in LIVY {
        if let Some(value) = root.get(field).text() {
            application.set(key, &value, name);
        }
    }
    if let Some(file) = file.str() {
        submit::apply_language(file, name, application);
    }
    root.unneeded_keys(LIVY_DRIVER_FIELDS, "does not affect executors");
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input;
    use serde_json::{Value, json};

    fn parse(document: &Value, name: &str) -> Option<Application> {
        input::read(document, |root| import(root, name)).0
    }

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
