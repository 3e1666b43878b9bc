//! Detects the format of an input file from its content, regardless of its name.

use super::{
    Application, emr,
    input::{self, Omissions},
    items,
    kinds::{self, Imported},
    manifest,
    pods::Object,
    submit,
};
use crate::spark::{ImportError, Setting, properties};
use evenkeel_port::template::object;
use serde_json::Value;

/// The detected content of an input file.
pub enum Content {
    /// A Spark application.
    Spark(Application),
    /// Kubernetes objects that have pod templates, and the rest of the input.
    Pods(Vec<Object>, Omissions),
    /// Properties without any Spark setting, and the error to report if they cannot be used.
    Unrecognized(Vec<Setting>, ImportError),
}

/// The hint for input in an unsupported format.
const FORMATS_HINT: &str = "see `evenkeel import --help` for the supported formats";

/// Detects the format of `text` and parses it. `name` is used in messages.
pub fn detect(text: &str, name: &str, warnings: &mut Vec<String>) -> Result<Content, ImportError> {
    let invalid = |message: &str| ImportError(format!("{name}: {message}"));
    let lines = || text.lines().map(str::trim_start);
    let has_line_starting = |word: &str| text.lines().any(|line| line.starts_with(word));
    let has_settings = || lines().any(|line| line.starts_with("spark."));
    let first = lines().find(|line| !line.is_empty() && !line.starts_with('#'));
    let Some(first) = first else {
        let message = format!("the input is empty; {FORMATS_HINT}");
        return Ok(Content::Unrecognized(Vec::new(), invalid(&message)));
    };
    let is_object = has_line_starting("apiVersion:") || has_line_starting("kind:");
    if first.starts_with(['{', '[']) || is_object && !has_line_starting("spark.") {
        let documents = manifest::parse(text, name, warnings);
        let documents = documents.map_err(|error| match text.contains("{{") {
            true => invalid(
                "this is a template with unrendered {{…}} expressions; import its output \
                 instead, e.g. helm template CHART | evenkeel import -",
            ),
            false => ImportError(error.to_string()),
        })?;
        return from_documents(documents, name);
    }
    let is_submit_command = |line: &str| !line.starts_with('#') && line.contains("spark-submit");
    if lines().any(is_submit_command) && !has_settings() {
        return submit::parse_script(text, name).map(Content::Spark);
    }
    if has_line_starting("fleet:") && has_line_starting("groups:") {
        return Err(invalid(
            "this is already a fleet file; pass it to `evenkeel run`",
        ));
    }
    let settings = properties::read(text, name);
    if settings
        .iter()
        .any(|setting| setting.key.starts_with("spark."))
    {
        return Ok(Content::Spark(settings.into()));
    }
    let mut all = settings.iter();
    let error = match all.find(|setting| setting.key.to_lowercase().starts_with("spark")) {
        Some(similar) => ImportError(format!(
            "{}: {:?} is not a Spark setting; keys must start with \"spark.\" in lower case",
            similar.origin, similar.key
        )),
        None => invalid(&format!(
            "found no Spark settings or other description of executors; {FORMATS_HINT}"
        )),
    };
    Ok(Content::Unrecognized(settings, error))
}

/// Parses Kubernetes objects, or the JSON of other tools.
fn from_documents(documents: Vec<Value>, name: &str) -> Result<Content, ImportError> {
    let invalid = |message: String| ImportError(format!("{name}: {message}"));
    let (mut applications, mut objects, mut config_maps) = (Vec::new(), Vec::new(), Vec::new());
    let (mut others, mut rest) = (Vec::new(), Omissions::default());
    for document in unwrap_lists(documents, &mut rest) {
        let (imported, omissions) =
            input::read(&document, |root| match object::kind_of(&document) {
                Some(_) => kinds::import(root, name),
                None => Ok(emr::import(root, name).map(Imported::Application)),
            });
        match imported.map_err(&invalid)? {
            Some(Imported::Application(mut application)) => {
                application.omissions.extend(&omissions, "");
                applications.push(application);
            }
            Some(Imported::Settings(mut application)) => {
                application.omissions.extend(&omissions, "");
                config_maps.push((application, document));
            }
            Some(Imported::Pods(mut object)) => {
                object.omissions = omissions;
                objects.push(object);
            }
            None => others.push(document),
        }
    }
    // A ConfigMap with Spark settings is only imported on its own. Next to an application, it is
    // just a mounted file.
    let has_application = !applications.is_empty();
    for (settings, document) in config_maps {
        match has_application {
            true => others.push(document),
            false => applications.push(settings),
        }
    }
    for document in &others {
        record_other(document, &mut rest);
    }
    match (applications.len(), objects.is_empty()) {
        (1, true) => {
            let mut application = applications.remove(0);
            application.omissions.extend(&rest, "");
            Ok(Content::Spark(application))
        }
        (0, false) => Ok(Content::Pods(objects, rest)),
        (0, true) => {
            let kind = others
                .iter()
                .map(kinds::describe)
                .find(|kind| !kind.is_empty());
            let subject = kind.map(|kind| format!("an object of kind {kind}"));
            let subject = subject.unwrap_or_else(|| "the input".to_owned());
            Err(invalid(format!(
                "{subject} describes no executors; {FORMATS_HINT}"
            )))
        }
        (1, false) => Err(invalid(
            "the input contains both a Spark application and other executors; import them from \
             separate files"
                .to_owned(),
        )),
        (count, _) => Err(invalid(format!(
            "the input contains {count} Spark applications, and each needs its own fleet; import \
             them from separate files"
        ))),
    }
}

/// Replaces each `List`, which `kubectl get` prints for multiple objects, with its items.
pub fn unwrap_lists(documents: Vec<Value>, rest: &mut Omissions) -> Vec<Value> {
    let mut objects = Vec::new();
    for document in documents {
        if !object::kind_of(&document).is_some_and(|kind| kind.ends_with("List")) {
            objects.push(document);
            continue;
        }
        let ((), omissions) = input::read(&document, |list| {
            list.get("kind").skip();
            list.get("apiVersion").skip();
            list.unneeded_keys("metadata", "written by the cluster");
            objects.extend_from_slice(items(list.get("items").copy()));
        });
        rest.extend(&omissions, "List: ");
    }
    objects
}

/// Records a document that no importer reads.
fn record_other(document: &Value, rest: &mut Omissions) {
    let kind = kinds::describe(document);
    let item = match (kind.as_str(), document["metadata"]["name"].as_str()) {
        ("", _) => return rest.add_unsupported("a document without a kind", "unknown format"),
        (kind, Some(name)) => format!("{kind} {name}"),
        (kind, None) => kind.to_owned(),
    };
    if kind.ends_with("Autoscaler") || kind.starts_with("Scaled") {
        let reason = "it only scales its own target object; set the group's target and maximum \
            in the file or from your engine";
        rest.add_unsupported(&item, reason);
    } else if document.to_string().contains("\"containers\":[") {
        rest.add_unsupported(&item, "it has pods, but its kind is not supported");
    } else {
        rest.add_unneeded(&item, "not a workload; keep it in the cluster");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_for(text: &str) -> String {
        match detect(text, "f", &mut Vec::new()) {
            Err(ImportError(message)) | Ok(Content::Unrecognized(_, ImportError(message))) => {
                message
            }
            Ok(_) => panic!("input was accepted: {text}"),
        }
    }

    #[test]
    fn format_is_detected_from_content() {
        let spark =
            |text: &str| matches!(detect(text, "f", &mut Vec::new()), Ok(Content::Spark(_)));
        let pods = |text: &str| matches!(detect(text, "f", &mut Vec::new()), Ok(Content::Pods(..)));
        assert!(
            spark("# a\nspark.app.name a\n")
                && spark("spark.app.name: a\nother: b\n")
                && spark("spark.app.name a\nkind: b\n")
        );
        assert!(spark(
            "kind: SparkApplication\nspec: {sparkConfigMap: a}\n---\nkind: ConfigMap\ndata: {a: spark.executor.cores 2}\n"
        ));
        assert!(spark(
            "#!/bin/sh\nspark-submit --conf spark.executor.cores=2 \\\n  app.py\n"
        ));
        assert!(spark(
            r#"[{"Classification": "spark-defaults", "Properties": {"spark.executor.cores": "2"}}]"#
        ));
        assert!(spark(
            "kind: ConfigMap\ndata:\n  spark.properties: |\n    spark.executor.cores=2\n"
        ));
        assert!(pods(
            "kind: Service\n---\nkind: Pod\nspec: {containers: []}\n"
        ));
        for (text, expected) in [
            (
                "kind: Service\n",
                "f: an object of kind Service describes no executors; see `evenkeel import --help`",
            ),
            ("fleet: a\ngroups: {}\n", "f: this is already a fleet file"),
            ("image: a\n", "f: found no Spark settings"),
            (" \n", "f: the input is empty; see `evenkeel import --help`"),
            ("# spark.executor.cores 2\n", "f: the input is empty"),
            (
                "Spark.executor.cores 2\n",
                "f:1: \"Spark.executor.cores\" is not a Spark setting",
            ),
            (
                "kind: Pod\nspec: {{ .Values.spec }}\n",
                "f: this is a template",
            ),
        ] {
            let error = error_for(text);
            assert!(error.starts_with(expected), "{error}");
        }
    }
}
