//! Detects the format of an input file from its content, regardless of its name.

use super::{Application, emr, pods::Object, spark_application, submit};
use crate::spark::{ImportError, Setting, properties};
use evenkeel::{file, template::object};
use serde_json::Value;

/// The detected content of an input file.
pub enum Content {
    /// A Spark application.
    Spark(Application),
    /// Kubernetes objects that have pod templates.
    Pods(Vec<Object>),
    /// Properties without any Spark setting, and the error to report if they cannot be used.
    Unrecognized(Vec<Setting>, ImportError),
}

/// The hint for input in an unsupported format.
const FORMATS_HINT: &str = "see `evenkeel import --help` for the supported formats";

/// Detects the format of `text` and parses it. `name` is used in messages.
pub fn detect(text: &str, name: &str) -> Result<Content, ImportError> {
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
        let documents = file::documents(text, name).map_err(|error| match text.contains("{{") {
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
    // `kubectl get` wraps multiple objects in a `List`.
    let documents = documents.into_iter().flat_map(|mut document| {
        if !object::kind_of(&document).is_some_and(|kind| kind.ends_with("List")) {
            return vec![document];
        }
        match document["items"].take() {
            Value::Array(items) => items,
            _ => Vec::new(),
        }
    });
    let (mut applications, mut objects, mut others) = (Vec::new(), Vec::new(), Vec::new());
    let (mut config_maps, mut unsupported) = (Vec::new(), Vec::new());
    for document in documents {
        let kind = object::kind_of(&document).unwrap_or_default().to_owned();
        if let Some(application) = spark_application::parse(&document, name) {
            applications.push(application);
        } else if let Some(found) = Object::parse(&document).map_err(&invalid)? {
            objects.push(found);
        } else if let Some(settings) = settings_in(&document, name) {
            config_maps.push(settings);
        } else if kind.is_empty()
            && let Some(application) = emr::parse(&document, name)
        {
            applications.push(application);
        } else {
            if kind.ends_with("Autoscaler") || kind.starts_with("Scaled") {
                let reason = "it only scales its own target object; set the group's target and maximum in \
                     the file or from your engine";
                unsupported.push((kind.clone(), reason.to_owned()));
            }
            others.push(kind);
        }
    }
    // A ConfigMap with Spark settings is only imported on its own. Next to an application, it is
    // just a mounted file.
    if applications.is_empty() {
        applications = config_maps;
    }
    match (applications.len(), objects.is_empty()) {
        (1, true) => {
            let mut application = applications.remove(0);
            application.unsupported.extend(unsupported);
            Ok(Content::Spark(application))
        }
        (0, false) => {
            objects[0].unsupported.extend(unsupported);
            Ok(Content::Pods(objects))
        }
        (0, true) => {
            let kind = others.iter().find(|kind| !kind.is_empty());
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

/// Returns the Spark settings in a ConfigMap, if it has any.
fn settings_in(document: &Value, name: &str) -> Option<Application> {
    if object::kind_of(document) != Some("ConfigMap") {
        return None;
    }
    let data = document["data"].as_object()?;
    let texts = data.values().filter_map(Value::as_str);
    let mut settings: Vec<_> = texts
        .flat_map(|text| properties::read(text, name))
        .collect();
    settings.retain(|setting| setting.key.starts_with("spark."));
    (!settings.is_empty()).then(|| settings.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_for(text: &str) -> String {
        match detect(text, "f") {
            Err(ImportError(message)) | Ok(Content::Unrecognized(_, ImportError(message))) => {
                message
            }
            Ok(_) => panic!("input was accepted: {text}"),
        }
    }

    #[test]
    fn format_is_detected_from_content() {
        let spark = |text: &str| matches!(detect(text, "f"), Ok(Content::Spark(_)));
        let pods = |text: &str| matches!(detect(text, "f"), Ok(Content::Pods(_)));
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
