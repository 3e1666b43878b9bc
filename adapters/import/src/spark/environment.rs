//! The environment of a Spark executor: its identity, Java options, class path and user-defined
//! variables.

use super::{
    conf::{Conf, ImportError},
    document::Document,
    table, units,
};
use evenkeel::template::FieldPath;
use evenkeel_port::template::names;
use serde_json::json;

/// References to variables that Evenkeel sets. They expand because those variables come first in a
/// container's environment.
const NUMBER: &str = "$(EVENKEEL_EXECUTOR_NUMBER)";
const FLEET: &str = "$(EVENKEEL_FLEET)";

const SPARK_DEFAULT: &str = "as Spark sets it";

/// Sets the environment variables and ports of the container at the given path.
pub fn set_environment(
    conf: &Conf,
    doc: &mut Document,
    container: &FieldPath,
) -> Result<(), ImportError> {
    let env = container.then("env");
    let application = conf.first(["spark.app.id"]);
    let default = || (FLEET.to_owned(), "the fleet's name");
    let (id, origin) = application.unwrap_or_else(default);
    doc.set_env(container, "SPARK_APPLICATION_ID", &id, origin);
    doc.set_env(container, "SPARK_EXECUTOR_ID", NUMBER, SPARK_DEFAULT);
    doc.set_env(container, "SPARK_RESOURCE_PROFILE_ID", "0", SPARK_DEFAULT);
    // Set the driver's URL if its address is known in advance.
    let port = conf.read("spark.driver.port", |text| units::number(text, 0))?;
    let key = "spark.driver.host";
    if let Some(address) = conf.get(key) {
        let port = port.unwrap_or(7078);
        let url = format!("spark://CoarseGrainedScheduler@{address}:{port}");
        doc.set_env(container, "SPARK_DRIVER_URL", &url, key);
    }
    set_user_variables(conf, doc, container);
    let classes = [
        "spark.executor.defaultExtraClassPath",
        "spark.executor.extraClassPath",
    ];
    let configured = classes.map(|key| Some((conf.get(key)?, key)));
    let (classes, origin): (Vec<_>, Vec<_>) = configured.into_iter().flatten().unzip();
    if !classes.is_empty() {
        let classes = classes.join(":");
        doc.set_env(container, "SPARK_CLASSPATH", &classes, &origin.join(", "));
    }
    let key = "spark.executor.extraLibraryPath";
    if let Some(libraries) = conf.get(key) {
        doc.set_env(container, "SPARK_EXECUTOR_LIBRARY_PATH", &libraries, key);
    }
    for (index, (option, origin)) in jvm_options(conf, &id).into_iter().enumerate() {
        doc.set_env(
            container,
            &format!("SPARK_JAVA_OPT_{index}"),
            &option,
            &origin,
        );
    }
    for (name, field) in [
        ("SPARK_EXECUTOR_POD_IP", "status.podIP"),
        ("SPARK_EXECUTOR_POD_NAME", "metadata.name"),
    ] {
        let field = json!({"fieldRef": {"fieldPath": field}});
        doc.upsert_named(
            &env,
            json!({"name": name, "valueFrom": field}),
            SPARK_DEFAULT,
        );
    }
    set_ports(conf, doc, container)
}

/// Sets the environment variables that the user's settings define.
fn set_user_variables(conf: &Conf, doc: &mut Document, container: &FieldPath) {
    for (key, name, value) in conf.with_prefix("spark.executorEnv.") {
        if names::is_env_name(&name) {
            doc.set_env(container, &name, &value, &key);
        } else {
            conf.mark_unsupported(&key, "not a valid environment variable name");
        }
    }
    for (key, name, reference) in conf.with_prefix("spark.kubernetes.executor.secretKeyRef.") {
        let Some((secret, item)) = reference.split_once(':') else {
            conf.mark_unsupported(&key, "expected SECRET:KEY");
            continue;
        };
        let reference = json!({"secretKeyRef": {"name": secret, "key": item}});
        let variable = json!({"name": name, "valueFrom": reference});
        doc.upsert_named(&container.then("env"), variable, &key);
        if name == "_SPARK_AUTH_SECRET" {
            let reason = format!("provided by a Secret: {key}");
            conf.mark_unneeded("spark.authenticate.secret", &reason);
        }
    }
}

/// Returns the JVM options, each with the key that it came from: first the user's options, then the
/// settings that an executor needs before it can contact its driver.
fn jvm_options(conf: &Conf, application: &str) -> Vec<(String, String)> {
    let mut options = Vec::new();
    for key in [
        "spark.executor.defaultJavaOptions",
        "spark.executor.extraJavaOptions",
    ] {
        let configured = conf.get(key).unwrap_or_default();
        let configured = configured.replace("{{APP_ID}}", application);
        let words = units::java_options(&configured.replace("{{EXECUTOR_ID}}", NUMBER));
        options.extend(words.into_iter().map(|word| (word, key.to_owned())));
    }
    let is_startup_row =
        |row: &table::Row| STARTUP_KEYS.split(' ').any(|pattern| pattern == row.key);
    let is_startup_key = |key: &&str| table::row(key).is_some_and(is_startup_row);
    for key in conf.keys().filter(is_startup_key) {
        if let Some(value) = conf.get(key) {
            let note = match (key, &*value) {
                ("spark.authenticate", "true") => {
                    "; the driver generates the secret, and your engine must add it as \
                     _SPARK_AUTH_SECRET"
                }
                _ => "",
            };
            options.push((format!("-D{key}={value}"), format!("{key}{note}")));
        }
    }
    // With encrypted RPC, an executor needs the passwords before it can contact its driver.
    if conf.get("spark.ssl.rpc.enabled").as_deref() == Some("true") {
        let is_password = |key: &&str| key.starts_with("spark.ssl") && key.ends_with("Password");
        for key in conf.keys().filter(is_password) {
            conf.mark_unsupported(
                key,
                "secrets are not copied; provide _SPARK_SSL_RPC_KEY_PASSWORD and related \
                 variables from a Secret",
            );
        }
    }
    options
}

/// The table rows of the settings that executors need at startup.
const STARTUP_KEYS: &str =
    "spark.auth* spark.network* spark.rpc* spark.ssl* spark.*.port spark.port.*";

fn set_ports(conf: &Conf, doc: &mut Document, container: &FieldPath) -> Result<(), ImportError> {
    let key = "spark.blockManager.port";
    let port = |text: &str| {
        let port = text.parse::<u16>().ok();
        let valid = port.filter(|port| *port == 0 || *port >= 1024);
        valid.ok_or_else(|| {
            format!("{text:?} is not a valid port; Spark accepts 0, or 1024 to 65535")
        })
    };
    let configured = conf.read(key, port)?.map(|port| (port, key));
    let (port, origin) = configured.unwrap_or((7079, SPARK_DEFAULT));
    if port != 0 {
        let port = json!({"name": "blockmanager", "containerPort": port});
        doc.upsert_named(&container.then("ports"), port, origin);
    }
    Ok(())
}

/// Adds the argument `executor`, which selects what the entrypoint of Spark's images starts.
pub fn set_arguments(doc: &mut Document, container: &FieldPath) {
    let args = container.then("args");
    if !doc.list(&args).contains(&"executor".into()) {
        doc.push(&args, "executor", SPARK_DEFAULT);
    }
}
