//! Chooses the importer for a Kubernetes object, and handles the fields that all objects have.

use super::{Application, apache, dask, input::Field, kubeflow, pods::Object, ray, workloads};
use crate::spark::properties;
use serde_json::Value;

/// The result of importing an object.
pub enum Imported {
    Application(Application),
    /// The Spark settings in a ConfigMap.
    Settings(Application),
    Pods(Object),
}

/// Imports an object. The second argument is the name of the input, for messages.
type Importer = fn(&Field<'_>, &str) -> Result<Option<Imported>, String>;

/// The API groups and kinds of each importer. The core group is written as `core`. An object
/// without an `apiVersion` goes to the first importer for its kind.
const IMPORTERS: [(&str, &str, Importer); 8] = [
    (
        "sparkoperator.k8s.io",
        "SparkApplication ScheduledSparkApplication SparkConnect",
        |root, name| Ok(Some(Imported::Application(kubeflow::import(root, name)))),
    ),
    ("spark.apache.org", "SparkApplication", |root, name| {
        let application = apache::import_application(root, name);
        Ok(Some(Imported::Application(application)))
    }),
    ("spark.apache.org", "SparkCluster", |root, _| {
        Ok(Some(Imported::Pods(apache::import_cluster(root))))
    }),
    (
        "kubernetes.dask.org",
        "DaskCluster DaskJob DaskWorkerGroup",
        |root, _| Ok(Some(Imported::Pods(dask::import(root)))),
    ),
    (
        "ray.io",
        "RayCluster RayJob RayCronJob RayService",
        |root, _| Ok(Some(Imported::Pods(ray::import(root)?))),
    ),
    ("jobset.x-k8s.io", "JobSet", |root, _| {
        Ok(Some(Imported::Pods(workloads::import_job_set(root))))
    }),
    (
        "core apps batch extensions",
        "Pod pod PodTemplate Deployment StatefulSet DaemonSet ReplicaSet ReplicationController \
         Job CronJob",
        |root, _| {
            workloads::refuse_recreate(root)?;
            Ok(workloads::import(root).map(Imported::Pods))
        },
    ),
    ("core", "ConfigMap", |root, name| {
        Ok(import_config_map(root, name).map(Imported::Settings))
    }),
];

/// Prefixes of the labels and annotations by which an object asks for a queue or a batch scheduler.
const SCHEDULING_PREFIXES: &str = "kueue.x-k8s.io/ volcano.sh/ scheduling.volcano.sh/ \
    yunikorn.apache.org/ kai.scheduler/ ray.io/scheduler-name ray.io/gang-scheduling-enabled \
    ray.io/priority-class-name";

/// Imports an object. Returns `None` if it describes no executors.
pub fn import(root: &Field<'_>, name: &str) -> Result<Option<Imported>, String> {
    let kind = root.get("kind").str().unwrap_or_default();
    let group = root.get("apiVersion").str().map(api_group);
    let contains = |list: &str, word: &str| list.split(' ').any(|item| item == word);
    let found = IMPORTERS.iter().find(|(groups, kinds, _)| {
        contains(kinds, kind) && group.is_none_or(|group| contains(groups, group))
    });
    let Some((_, _, importer)) = found else {
        return Ok(None);
    };
    let imported = importer(root, name)?;
    finish_object(root);
    Ok(imported)
}

fn api_group(api_version: &str) -> &str {
    api_version
        .split_once('/')
        .map_or("core", |(group, _)| group)
}

/// Describes an object's kind for messages. Adds the API version if the kind alone is supported.
pub fn describe(document: &Value) -> String {
    let kind = document["kind"].as_str().unwrap_or_default();
    let has_kind = |kinds: &str| kinds.split(' ').any(|other| other == kind);
    let is_ambiguous = IMPORTERS.iter().any(|(_, kinds, _)| has_kind(kinds));
    match document["apiVersion"].as_str() {
        Some(version) if is_ambiguous && version.contains('/') => format!("{kind} ({version})"),
        _ => kind.to_owned(),
    }
}

/// Handles the status, and the metadata that the importer did not use.
pub fn finish_object(root: &Field<'_>) {
    root.get("status").unneeded("written by the cluster");
    finish_metadata(&root.get("metadata"));
}

/// Handles the metadata of an object that is not itself carried over.
pub fn finish_metadata(metadata: &Field<'_>) {
    let identity = "name generateName namespace uid resourceVersion generation selfLink \
        creationTimestamp deletionTimestamp deletionGracePeriodSeconds";
    for key in identity.split(' ') {
        metadata.get(key).skip();
    }
    let reason = "applies to the object, not to its pods";
    metadata.unneeded_keys("managedFields ownerReferences finalizers", reason);
    for map in ["labels", "annotations"].map(|key| metadata.get(key)) {
        let mut unused = map.entries();
        unused.retain(|(_, entry)| !entry.is_handled());
        for (key, entry) in unused {
            let mut prefixes = SCHEDULING_PREFIXES.split(' ');
            match prefixes.any(|prefix| key.starts_with(prefix)) {
                true => entry.unsupported(
                    "the queue or batch scheduler does not see the fleet; set its labels and \
                     schedulerName in the pod template",
                ),
                false => entry.unneeded(reason),
            }
        }
    }
}

/// Returns the Spark settings in a ConfigMap, if it has any.
fn import_config_map(root: &Field<'_>, name: &str) -> Option<Application> {
    let mut settings = Vec::new();
    for (_, file) in root.get("data").entries() {
        let found = properties::read(file.str().unwrap_or_default(), name);
        match found
            .iter()
            .any(|setting| setting.key.starts_with("spark."))
        {
            true => settings.extend(found),
            false => file.unsupported(
                "contains no Spark settings; if executors need it, mount it in the pod template",
            ),
        }
    }
    root.unneeded_keys("immutable", "applies to the ConfigMap");
    (!settings.is_empty()).then(|| settings.into())
}
