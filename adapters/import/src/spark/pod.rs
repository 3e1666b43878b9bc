//! Builds the pod of a Spark executor from the optional template file and the settings that
//! override it.

use super::{
    conf::{Conf, ImportError},
    document::{Document, path},
    environment, memory, units, volumes,
};
use evenkeel::{api::quantity::Quantity, template::FieldPath};
use evenkeel_port::template::{names, object};
use serde_json::{Value, json};
use std::path::Path;

const FILE: &str = "spark.kubernetes.executor.podTemplateFile";
const CONTAINER: &str = "spark.kubernetes.executor.podTemplateContainerName";
const EXECUTOR: &str = "spark.kubernetes.executor";

/// The paths of the parts of the executor pod in the document.
pub struct PodPaths {
    /// The group.
    pub group: FieldPath,
    /// The pod's spec.
    pub spec: FieldPath,
    /// The executor's container.
    pub main: FieldPath,
}

/// Builds the group's pod template and its claims.
pub fn build_pod(conf: &Conf, doc: &mut Document, group: &FieldPath) -> Result<(), ImportError> {
    let template = load_template(conf)?;
    let is_from_file = template.is_some() && conf.template.is_none();
    let template = template.unwrap_or_else(|| json!({"spec": {}}));
    let at = group.then("template");
    doc.set(&at, template, if is_from_file { FILE } else { "" });
    let spec = at.then("spec");
    let paths = PodPaths {
        group: group.clone(),
        main: spec
            .then("containers")
            .then(main_container(conf, doc, &spec)),
        spec,
    };
    let name = paths.main.then("name");
    if doc.get(&name).is_none() {
        doc.set(&name, "spark-kubernetes-executor", "Spark's default");
    }
    set_image(conf, doc, &paths)?;
    set_resources(conf, doc, &paths.main)?;
    environment::set_environment(conf, doc, &paths.main)?;
    environment::set_arguments(doc, &paths.main);
    set_metadata(conf, doc, &at.then("metadata"));
    set_pod_spec(conf, doc, &paths)?;
    volumes::add_volumes(conf, doc, &paths)
}

/// Loads the pod template, inline or from the template file, without the fields that a template may
/// not have.
fn load_template(conf: &Conf) -> Result<Option<Value>, ImportError> {
    let Some(name) = conf.get(FILE) else {
        return Ok(conf.template.clone());
    };
    if conf.template.is_some() {
        conf.mark_unsupported(FILE, "the application has an inline template");
        return Ok(conf.template.clone());
    }
    let local = ["file://", "file:", "local://", "local:"];
    let file = local.iter().find_map(|scheme| name.strip_prefix(scheme));
    let file = file.unwrap_or(&name);
    if file.contains(":/") {
        let reason = "is not a local file; download it and set the key to the copy";
        conf.mark_unsupported(FILE, &format!("{name} {reason}"));
        return Ok(None);
    }
    let text = match evenkeel_file::text(Path::new(file)) {
        Ok(text) => text,
        Err(error) => {
            conf.mark_unsupported(FILE, &format!("cannot read {file} ({}); run the import where the file exists, or add it to the \
                 fleet file by hand", error.what));
            return Ok(None);
        }
    };
    let invalid = |message: &str| conf.invalid(FILE, message);
    let parsed = crate::parse_template_file(&text, file);
    let (value, unknown) = parsed.map_err(|message| invalid(&message))?;
    if !unknown.is_empty() {
        let fields = unknown.join(", ");
        conf.mark_unsupported(FILE, &format!("{file} has unknown fields: {fields}"));
    }
    let Some(mut template) = object::template_in(&value) else {
        let kind = object::kind_of(&value).map(|kind| format!("it is a {kind}"));
        let kind = kind.unwrap_or_else(|| "it has no kind".to_owned());
        let message = format!("{file} contains no pod template: {kind}; expected a Pod");
        return Err(invalid(&message));
    };
    match &mut template["spec"] {
        // Both Spark and Evenkeel set these fields themselves.
        Value::Object(spec) => ["restartPolicy", "hostname"]
            .into_iter()
            .for_each(|key| drop(spec.remove(key))),
        spec @ Value::Null => *spec = json!({}),
        _ => {
            let message = format!("{file}: `spec` is not a map; expected a pod spec");
            return Err(invalid(&message));
        }
    }
    Ok(Some(template))
}

/// Returns the index of the executor's container, and sets `config.main_container` if the settings
/// name it.
fn main_container(conf: &Conf, doc: &mut Document, spec: &FieldPath) -> usize {
    let list = doc.list(&spec.then("containers"));
    let configured = (!list.is_empty()).then(|| conf.get(CONTAINER)).flatten();
    let Some(name) = configured else { return 0 };
    let Some(index) = list
        .iter()
        .position(|container| container["name"] == name.as_str())
    else {
        let reason = "using the first one, as Spark does";
        let reason = format!("the template has no container {name:?}; {reason}");
        conf.mark_unsupported(CONTAINER, &reason);
        return 0;
    };
    doc.set(&path("config.main_container"), name, CONTAINER);
    index
}

fn set_image(conf: &Conf, doc: &mut Document, paths: &PodPaths) -> Result<(), ImportError> {
    let image = paths.main.then("image");
    let mut keys = [
        "spark.kubernetes.executor.container.image",
        "spark.kubernetes.container.image",
    ]
    .into_iter();
    match keys.find_map(|key| Some((conf.get_or_unresolved(key)?, key))) {
        Some((name, key)) => doc.set(&image, name, key),
        None if doc.get(&image).is_some() => {}
        None => {
            return Err(ImportError(
                "no image is set, and Spark requires one; add --set \
                 spark.kubernetes.container.image=NAME"
                    .to_owned(),
            ));
        }
    }
    let policy = conf.first(["spark.kubernetes.container.image.pullPolicy"]);
    let default = || ("IfNotPresent".to_owned(), "Spark's default");
    let (policy, origin) = policy.unwrap_or_else(default);
    doc.set(&paths.main.then("imagePullPolicy"), policy, origin);
    let key = "spark.kubernetes.container.image.pullSecrets";
    let names = conf.get(key).unwrap_or_default();
    let names = names.split(',').map(str::trim);
    for name in names.filter(|name| !name.is_empty()) {
        let secrets = paths.spec.then("imagePullSecrets");
        doc.upsert_named(&secrets, json!({"name": name}), key);
    }
    Ok(())
}

fn set_resources(conf: &Conf, doc: &mut Document, main: &FieldPath) -> Result<(), ImportError> {
    let resources = main.then("resources");
    let (requests, limits) = (resources.then("requests"), resources.then("limits"));
    let cores = "spark.executor.cores";
    let count = conf.read(cores, |text| units::number(text, 1))?;
    let quantity = |text: &str| match text.parse::<Quantity>() {
        Ok(_) => Ok(text.to_owned()),
        Err(error) => Err(error.to_string()),
    };
    let key = format!("{EXECUTOR}.request.cores");
    let (request, origin) = match (conf.read(&key, quantity)?, count) {
        (Some(request), _) => (request, &*key),
        (None, Some(count)) => (count.to_string(), cores),
        (None, None) => ("1".to_owned(), "Spark's default"),
    };
    doc.set(&requests.then("cpu"), request, origin);
    let key = format!("{EXECUTOR}.limit.cores");
    doc.set_if_some(&limits.then("cpu"), conf.read(&key, quantity)?, &key);
    let memory = memory::compute(conf)?;
    let amount = format!("{}Mi", memory.total);
    doc.set(&requests.then("memory"), amount.as_str(), &memory.breakdown);
    doc.set(&limits.then("memory"), amount, "same as the request");
    let (cores, heap) = (count.unwrap_or(1), memory.heap);
    let origin = "as Spark sets it";
    doc.set_env(main, "SPARK_EXECUTOR_CORES", &cores.to_string(), origin);
    doc.set_env(main, "SPARK_EXECUTOR_MEMORY", &format!("{heap}m"), origin);
    let prefix = "spark.executor.resource.";
    for (key, rest, amount) in conf.with_prefix(prefix) {
        let resource_option =
            |name: &str, option: &str| conf.get(&format!("{prefix}{name}.{option}"));
        match rest.rsplit_once('.') {
            Some((name, "amount")) => {
                let Some(vendor) = resource_option(name, "vendor") else {
                    let message = "vendor is not set, and Spark requires it";
                    return Err(conf.invalid(&key, &format!("{prefix}{name}.{message}")));
                };
                let device = limits.then(&*format!("{vendor}/{name}"));
                doc.set(&device, amount, &key);
            }
            Some((name, "vendor")) if resource_option(name, "amount").is_some() => {}
            _ => {
                let reason = "device discovery is up to the engine";
                conf.mark_unsupported(&key, reason);
            }
        }
    }
    Ok(())
}

fn set_metadata(conf: &Conf, doc: &mut Document, metadata: &FieldPath) {
    for (spark_name, field) in [("label", "labels"), ("annotation", "annotations")] {
        for (key, name, value) in conf.with_prefix(&format!("{EXECUTOR}.{spark_name}.")) {
            let reason = if !names::is_label_key(&name) {
                "not a valid label or annotation key"
            } else if name.starts_with("evenkeel.dev/") || name == "app.kubernetes.io/managed-by" {
                "Evenkeel sets this itself"
            } else if field == "labels" && !names::is_label_value(&value) {
                "not a valid label value"
            } else if value.contains("{{APP_ID}}") || value.contains("{{EXECUTOR_ID}}") {
                "only Spark expands {{…}} placeholders; here, all executors have the same \
                 annotations"
            } else {
                doc.set(&metadata.then(field).then(&*name), value, &key);
                continue;
            };
            conf.mark_unsupported(&key, reason);
        }
    }
}

fn set_pod_spec(conf: &Conf, doc: &mut Document, paths: &PodPaths) -> Result<(), ImportError> {
    let (spec, main) = (&paths.spec, &paths.main);
    for prefix in ["spark.kubernetes", EXECUTOR] {
        for (key, name, value) in conf.with_prefix(&format!("{prefix}.node.selector.")) {
            doc.set(&spec.then("nodeSelector").then(&*name), value, &key);
        }
    }
    let scheduler = [
        "spark.kubernetes.executor.scheduler.name",
        "spark.kubernetes.scheduler.name",
    ];
    let account = [
        "spark.kubernetes.authenticate.executor.serviceAccountName",
        "spark.kubernetes.authenticate.driver.serviceAccountName",
    ];
    for (field, keys) in [
        ("schedulerName", scheduler),
        ("serviceAccountName", account),
    ] {
        if let Some((value, key)) = conf.first(keys) {
            doc.set(&spec.then(field), value, key);
        }
    }
    for prefix in [EXECUTOR, "spark.kubernetes"] {
        let key = format!("{prefix}.securityContext.allowPrivilegeEscalation");
        if let Some(allowed) = conf.read(&key, units::boolean)? {
            let context = main.then("securityContext");
            doc.set(&context.then("allowPrivilegeEscalation"), allowed, &key);
            break;
        }
    }
    let field = "terminationGracePeriodSeconds";
    let key = format!("{EXECUTOR}.{field}");
    let grace = conf.read(&key, |text| units::time(text, 1000))?;
    let grace = grace.map(|grace| grace.div_ceil(1000));
    doc.set_if_some(&spec.then(field), grace, &key);
    if conf.read("spark.decommission.enabled", units::boolean)? == Some(true) {
        let script = conf.get("spark.kubernetes.decommission.script");
        let script = script.unwrap_or_else(|| "/opt/decom.sh".to_owned());
        let hook = json!({"preStop": {"exec": {"command": [script]}}});
        let origin = "spark.decommission.enabled, spark.kubernetes.decommission.script";
        doc.set(&main.then("lifecycle"), hook, origin);
    }
    Ok(())
}
