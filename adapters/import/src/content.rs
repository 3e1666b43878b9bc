//! Finds the objects that describe executors in an input file, regardless of the file's name.

use super::{
    ImportError,
    input::{self, Omissions},
    items, kinds, manifest,
    pods::Object,
};
use evenkeel_port::template::object;
use serde_json::Value;

/// The hint for input in an unsupported format.
const FORMATS_HINT: &str = "see `evenkeel import --help` for the supported formats";

/// Returns the objects in `text` that have pod templates, and the rest of the input. `name` is
/// used in messages.
pub fn parse(
    text: &str,
    name: &str,
    warnings: &mut Vec<String>,
) -> Result<(Vec<Object>, Omissions), ImportError> {
    let invalid = |message: &str| ImportError(format!("{name}: {message}"));
    let has_line_starting = |word: &str| text.lines().any(|line| line.starts_with(word));
    let mut lines = text.lines().map(str::trim_start);
    let Some(first) = lines.find(|line| !line.is_empty() && !line.starts_with('#')) else {
        return Err(invalid(&format!("the input is empty; {FORMATS_HINT}")));
    };
    let is_object = has_line_starting("apiVersion:") || has_line_starting("kind:");
    if first.starts_with(['{', '[']) || is_object {
        let documents = manifest::parse(text, name, warnings);
        let documents = documents.map_err(|error| match text.contains("{{") {
            true => invalid(
                "this is a template with unrendered {{…}} expressions; import its output \
                 instead, e.g. helm template CHART | evenkeel import -",
            ),
            false => ImportError(error.to_string()),
        })?;
        return from_documents(documents).map_err(|message| invalid(&message));
    }
    if has_line_starting("fleet:") && has_line_starting("groups:") {
        return Err(invalid(
            "this is already a fleet file; pass it to `evenkeel run`",
        ));
    }
    Err(invalid(&format!(
        "the input is not a Kubernetes manifest; {FORMATS_HINT}"
    )))
}

/// Imports each document that describes executors. Fails if there is none.
fn from_documents(documents: Vec<Value>) -> Result<(Vec<Object>, Omissions), String> {
    let (mut objects, mut others, mut rest) = (Vec::new(), Vec::new(), Omissions::default());
    for document in unwrap_lists(documents, &mut rest) {
        let (imported, omissions) = input::read(&document, kinds::import);
        match imported? {
            Some(mut object) => {
                object.omissions = omissions;
                objects.push(object);
            }
            None => others.push(document),
        }
    }
    if objects.is_empty() {
        let mut kinds = others.iter().map(kinds::describe);
        let kind = kinds.find(|kind| !kind.is_empty());
        let subject = kind.map(|kind| format!("an object of kind {kind}"));
        let subject = subject.unwrap_or_else(|| "the input".to_owned());
        return Err(format!(
            "{subject} describes no executors that can be imported; {FORMATS_HINT}"
        ));
    }
    for document in &others {
        record_other(document, &mut rest);
    }
    Ok((objects, rest))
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
        match parse(text, "f", &mut Vec::new()) {
            Err(ImportError(message)) => message,
            Ok(_) => panic!("input was accepted: {text}"),
        }
    }

    #[test]
    fn format_is_detected_from_content() {
        let text = "kind: Service\n---\nkind: Pod\nspec: {containers: []}\n";
        assert!(parse(text, "f", &mut Vec::new()).is_ok());
        for (text, expected) in [
            (
                "kind: Service\n",
                "f: an object of kind Service describes no executors that can be imported; see `evenkeel import --help`",
            ),
            ("fleet: a\ngroups: {}\n", "f: this is already a fleet file"),
            ("image: a\n", "f: the input is not a Kubernetes manifest"),
            (" \n", "f: the input is empty; see `evenkeel import --help`"),
            ("# kind: Pod\n", "f: the input is empty"),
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
