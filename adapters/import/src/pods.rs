//! Generates a fleet file from objects that have pod templates.

use super::{
    Generated, ImportError, append_comments,
    document::{Document, path},
    input::{Field, Omissions},
    name::fleet_name,
    placeholders,
};
use evenkeel_api::waits::one_line;
use serde_json::Value;

/// A Kubernetes object and the groups derived from it.
pub struct Object {
    pub kind: String,
    pub name: String,
    pub namespace: Option<String>,
    groups: Vec<Group>,
    /// The seconds for which a pod must be ready before a rollout continues.
    pub min_ready_seconds: Option<u64>,
    pub omissions: Omissions,
}

/// A group of executors with one pod template.
pub struct Group {
    name: String,
    target: u64,
    template: Value,
    /// Other keys of the group, each with its value and the field that it came from.
    keys: Vec<(&'static str, Value, &'static str)>,
}

impl Group {
    /// Sets a key of the group, given as a dotted path. `origin` is the field that it came from.
    pub fn set(&mut self, key: &'static str, value: impl Into<Value>, origin: &'static str) {
        self.keys.push((key, value.into(), origin));
    }
}

impl Object {
    /// Reads the kind, name and namespace of an object.
    pub fn new(root: &Field<'_>) -> Self {
        let kind = root.get("kind").str().unwrap_or_default();
        let metadata = root.get("metadata");
        // The fleet's name keeps only letters and digits, which would hide a placeholder.
        for field in ["name", "generateName"].map(|key| metadata.get(key)) {
            if let Some(message) = placeholders::describe(field.peek()) {
                field.report(&message);
            }
        }
        let name = metadata.get("name").str();
        let name = name.or_else(|| metadata.get("generateName").str());
        let name = name.map(|name| name.trim_end_matches('-').to_owned());
        Self {
            kind: kind.to_owned(),
            name: name.unwrap_or_else(|| kind.to_lowercase()),
            namespace: metadata.get("namespace").str().map(str::to_owned),
            groups: Vec::new(),
            min_ready_seconds: None,
            omissions: Omissions::default(),
        }
    }

    pub fn add_group(&mut self, name: &str, target: u64, template: Value) -> &mut Group {
        self.groups.push(Group {
            name: name.to_owned(),
            target,
            template,
            keys: Vec::new(),
        });
        self.groups.last_mut().expect("a group was just pushed")
    }

    /// Returns the DNS name of a Service in the object's namespace.
    pub fn service_host(&self, name: &str) -> String {
        match &self.namespace {
            Some(namespace) => format!("{name}.{namespace}.svc.cluster.local"),
            None => name.to_owned(),
        }
    }

    fn describe(&self) -> String {
        format!("{} {}", self.kind, self.name)
    }
}

/// Generates one fleet file with the groups of all objects. `others` is the rest of the input.
pub fn generate(
    objects: &[Object],
    others: &Omissions,
    name: &str,
) -> Result<Generated, ImportError> {
    let Some(first) = objects.first() else {
        return Err(ImportError(format!(
            "{name}: the input contains no objects"
        )));
    };
    let mut doc = Document::default();
    doc.set(&path("fleet"), fleet_name(&first.name), &first.describe());
    doc.set(&path("cluster"), "kube", "");
    let namespace = first.namespace.as_deref();
    doc.set_if_some(&path("namespace"), namespace, "metadata.namespace");
    let reason = "executors do not register; remove this once an engine is connected";
    doc.set(&path("config.engine"), "none", reason);
    // The key applies to all groups, so the longest time wins.
    let min_ready = objects.iter().filter_map(|object| object.min_ready_seconds);
    let min_ready = min_ready.max().map(|seconds| format!("{seconds}s"));
    doc.set_if_some(&path("config.healthy_after"), min_ready, "minReadySeconds");
    let (mut omissions, mut taken) = (Omissions::default(), Vec::new());
    for object in objects {
        let origin = object.describe();
        if object.namespace != first.namespace {
            let first = first.describe();
            return Err(ImportError(format!(
                "{name}: {first} and {origin} are in different namespaces, but a fleet has only \
                 one; import them from separate files"
            )));
        }
        if object.groups.is_empty() {
            return Err(ImportError(format!("{name}: {origin} has no workers")));
        }
        let (item_prefix, group_prefix) = match objects.len() {
            1 => (String::new(), String::new()),
            _ => (format!("{origin}: "), format!("{}-", object.name)),
        };
        omissions.extend(&object.omissions, &item_prefix);
        for group in &object.groups {
            let mut key = format!("{group_prefix}{}", group.name);
            while taken.contains(&key) {
                key.push_str("-2");
            }
            let group_path = path("groups").then(&*key);
            taken.push(key);
            doc.set(&group_path.then("target"), group.target, "");
            for (key, value, origin) in &group.keys {
                doc.set(&path(key).below(&group_path), value.clone(), origin);
            }
            let template = group.template.clone();
            doc.set(&group_path.then("template"), template, &origin);
        }
    }
    omissions.extend(others, "");
    let mut text = format!(
        "# Generated by `evenkeel import` from {}. Scale down the original workload, or both \
         will run.\n",
        one_line(name)
    );
    text.push_str(&doc.to_yaml());
    append_comments(&mut text, "Not carried over:", &omissions.unsupported);
    append_comments(&mut text, "Not needed:", &omissions.unneeded);
    Generated::new(text, name, omissions.unsupported)
}
