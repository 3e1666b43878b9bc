//! Chooses the importer for a Kubernetes object, and handles the fields that all objects have.

use super::{apache, dask, input::Field, pods::Object, ray, workloads};
use serde_json::Value;

/// Imports an object. Returns `None` if it describes no executors.
type Importer = fn(&Field<'_>) -> Result<Option<Object>, String>;

/// The API groups and kinds of each importer. The core group is written as `core`. An object
/// without an `apiVersion` goes to the first importer for its kind.
const IMPORTERS: [(&str, &str, Importer); 5] = [
    ("spark.apache.org", "SparkCluster", |root| {
        Ok(Some(apache::import_cluster(root)))
    }),
    (
        "kubernetes.dask.org",
        "DaskCluster DaskJob DaskWorkerGroup",
        |root| Ok(Some(dask::import(root))),
    ),
    (
        "ray.io",
        "RayCluster RayJob RayCronJob RayService",
        |root| Ok(Some(ray::import(root)?)),
    ),
    ("jobset.x-k8s.io", "JobSet", |root| {
        Ok(Some(workloads::import_job_set(root)))
    }),
    (
        "core apps batch extensions",
        "Pod pod PodTemplate Deployment StatefulSet DaemonSet ReplicaSet ReplicationController \
         Job CronJob",
        |root| {
            workloads::refuse_recreate(root)?;
            Ok(workloads::import(root))
        },
    ),
];

/// Prefixes of the labels and annotations by which an object asks for a queue or a batch scheduler.
const SCHEDULING_PREFIXES: &str = "kueue.x-k8s.io/ volcano.sh/ scheduling.volcano.sh/ \
    yunikorn.apache.org/ kai.scheduler/ ray.io/scheduler-name ray.io/gang-scheduling-enabled \
    ray.io/priority-class-name";

/// Imports an object. Returns `None` if it describes no executors.
pub fn import(root: &Field<'_>) -> Result<Option<Object>, String> {
    let kind = root.get("kind").str().unwrap_or_default();
    let group = root.get("apiVersion").str().map(api_group);
    let contains = |list: &str, word: &str| list.split(' ').any(|item| item == word);
    let found = IMPORTERS.iter().find(|(groups, kinds, _)| {
        contains(kinds, kind) && group.is_none_or(|group| contains(groups, group))
    });
    let Some((_, _, importer)) = found else {
        return Ok(None);
    };
    let imported = importer(root)?;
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
fn finish_object(root: &Field<'_>) {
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
