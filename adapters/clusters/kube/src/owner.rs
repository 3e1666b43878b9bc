//! Resolves the owner that the user configured to the owner reference set on executors' pods
//! (LIVE-3).

use super::{
    config,
    transport::{RequestError, Transport, encode},
};
use evenkeel_api::stored;
use evenkeel_api::{owner::Owner, pod::OwnerReference};
use evenkeel_core::input::Failure;
use serde_json::Value;

/// Why the executors' owner could not be resolved. Messages name the cause and suggest a fix.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum OwnerError {
    /// `owner: driver` is set, but this process is not running in a pod.
    #[error("owner: driver requires running in a pod; specify another owner, or none")]
    NotInPod,
    /// The owner is not in the executors' namespace. The garbage collector would delete them
    /// immediately.
    #[error(
        "the driver's pod is in namespace {own:?} and its executors would be in {fleet:?}; an owner must be in the same namespace"
    )]
    OtherNamespace {
        /// The namespace of the driver's pod.
        own: String,
        /// The executors' namespace.
        fleet: String,
    },
    /// The kind is not built in, and no `api_version` was given.
    #[error(
        "owner kind {kind:?} is not one of {}; specify its api_version too",
        known_kinds()
    )]
    UnknownKind {
        /// The owner's kind.
        kind: String,
    },
    /// The server does not have this kind, or the kind is not namespaced.
    #[error("the server has no namespaced kind {kind:?} in {api_version:?}")]
    NoSuchKind {
        /// The owner's kind.
        kind: String,
        /// The API version that was searched.
        api_version: String,
    },
    /// The owner does not exist or is being deleted.
    #[error(
        "there is no {kind} {name:?} in namespace {namespace:?} to own the executors{}",
        pod_name_hint(kind, name)
    )]
    Missing {
        /// The owner's kind.
        kind: String,
        /// The owner's name.
        name: String,
        /// The namespace that was searched.
        namespace: String,
    },
    /// Reading the owner is forbidden.
    #[error(
        "not permitted to read {kind} {name:?} in namespace {namespace:?}: grant `get` on it, or \
         specify no owner"
    )]
    Forbidden {
        /// The owner's kind.
        kind: String,
        /// The owner's name.
        name: String,
        /// The owner's namespace.
        namespace: String,
    },
    /// The request failed.
    #[error("cannot read {kind} {name:?}: {why:?}")]
    Failed {
        /// The owner's kind.
        kind: String,
        /// The owner's name, or the API version if discovery failed.
        name: String,
        /// The cause of the failure.
        why: Failure,
    },
}

/// Kinds that need no `api_version`, as (kind, API version, plural resource name).
const KNOWN_KINDS: [(&str, &str, &str); 7] = [
    ("Pod", "v1", "pods"),
    ("ConfigMap", "v1", "configmaps"),
    ("Service", "v1", "services"),
    ("Deployment", "apps/v1", "deployments"),
    ("StatefulSet", "apps/v1", "statefulsets"),
    ("ReplicaSet", "apps/v1", "replicasets"),
    ("Job", "batch/v1", "jobs"),
];

fn known_kinds() -> String {
    KNOWN_KINDS.map(|(kind, ..)| kind).join(", ")
}

/// Returns the name of the pod that this process runs in, from `POD_NAME` or else the host name.
/// Returns `None` outside a cluster.
///
/// Set `POD_NAME` through the downward API (`fieldRef: {fieldPath: metadata.name}`), because with
/// `hostNetwork` the host name is the node's name.
#[must_use]
pub fn driver_pod() -> Option<String> {
    if !config::in_cluster() {
        return None;
    }
    env_var(POD_NAME).or_else(host_name)
}

const POD_NAME: &str = "POD_NAME";

fn env_var(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

fn host_name() -> Option<String> {
    env_var("HOSTNAME").or_else(|| {
        let name = std::fs::read_to_string("/etc/hostname").ok()?;
        Some(name.trim().to_owned())
    })
}

/// Returns a hint to set `POD_NAME` if the driver's pod was looked up by host name, or else an
/// empty string.
fn pod_name_hint(kind: &str, name: &str) -> &'static str {
    if kind == "Pod" && env_var(POD_NAME).is_none() && host_name().as_deref() == Some(name) {
        "; this is the host name, which is the node's name with hostNetwork: set POD_NAME to the \
         driver pod's name, using a fieldRef to metadata.name"
    } else {
        ""
    }
}

pub(super) async fn resolve(
    transport: &Transport,
    namespace: &str,
    owner: &Owner,
) -> Result<Option<OwnerReference>, OwnerError> {
    let (reference, _) = match owner {
        Owner::None => return Ok(None),
        Owner::Driver => read_own_pod(transport, namespace).await?,
        Owner::Object {
            api_version,
            kind,
            name,
        } => {
            let (kind, name) = (kind.clone(), name.clone());
            read(transport, namespace, api_version.as_deref(), kind, name).await?
        }
    };
    Ok(Some(reference))
}

/// Returns the path from which `owner` is read, or `None` if that is unknown.
pub(super) async fn path(transport: &Transport, namespace: &str, owner: &Owner) -> Option<String> {
    let (api_version, kind, name) = match owner {
        Owner::None => return None,
        Owner::Driver => (None, "Pod", driver_pod().unwrap_or("driver".to_owned())),
        Owner::Object {
            api_version,
            kind,
            name,
        } => (api_version.as_deref(), &**kind, name.clone()),
    };
    let (api_version, plural) = discover_resource(transport, api_version, kind).await.ok()?;
    Some(object_path(&api_version, namespace, &plural, &name))
}

/// Returns a reference to the pod that this process runs in, and that pod.
pub(super) async fn read_own_pod(
    transport: &Transport,
    namespace: &str,
) -> Result<(OwnerReference, Value), OwnerError> {
    let name = driver_pod().ok_or(OwnerError::NotInPod)?;
    if let Some(own) = config::own_namespace().filter(|own| own != namespace) {
        let fleet = namespace.into();
        return Err(OwnerError::OtherNamespace { own, fleet });
    }
    read(transport, namespace, None, "Pod".to_owned(), name).await
}

async fn read(
    transport: &Transport,
    namespace: &str,
    api_version: Option<&str>,
    kind: String,
    name: String,
) -> Result<(OwnerReference, Value), OwnerError> {
    let (api_version, plural) = discover_resource(transport, api_version, &kind).await?;
    let path = object_path(&api_version, namespace, &plural, &name);
    let failed = |why| OwnerError::Failed {
        kind: kind.clone(),
        name: name.clone(),
        why,
    };
    let missing = || OwnerError::Missing {
        kind: kind.clone(),
        name: name.clone(),
        namespace: namespace.to_owned(),
    };
    let body = match transport.read("get", &path).await {
        Ok((body, _)) => body,
        Err(RequestError::Refused(refused)) if refused.is_absent() => return Err(missing()),
        Err(error) if error.failure() == Failure::Forbidden => {
            let namespace = namespace.to_owned();
            return Err(OwnerError::Forbidden {
                kind,
                name,
                namespace,
            });
        }
        Err(error) => return Err(failed(error.failure())),
    };
    let object: Value = serde_json::from_slice(&body).unwrap_or_default();
    let uid = object["metadata"]["uid"].as_str();
    let uid = uid.ok_or_else(|| failed(Failure::Undecodable))?.to_owned();
    // Treat a terminating owner as missing, because its dependents would be deleted with it.
    if !object["metadata"]["deletionTimestamp"].is_null() {
        return Err(missing());
    }
    let reference = OwnerReference {
        api_version,
        kind,
        name,
        uid,
    };
    Ok((reference, object))
}

/// Reads `owner` again by name and returns its current reference, or `None` if it no longer exists.
pub(super) async fn refetch(
    transport: &Transport,
    namespace: &str,
    owner: &OwnerReference,
) -> Result<Option<OwnerReference>, Failure> {
    let named = Owner::Object {
        api_version: Some(owner.api_version.clone()),
        kind: owner.kind.clone(),
        name: owner.name.clone(),
    };
    let is_own_pod = owner.kind == "Pod" && driver_pod().as_ref() == Some(&owner.name);
    match resolve(transport, namespace, &named).await {
        // The name now belongs to the next driver's pod, and this driver is terminating.
        Ok(Some(found)) if found.uid != owner.uid && is_own_pod => Ok(None),
        Ok(found) => Ok(found),
        Err(OwnerError::Missing { .. }) => Ok(None),
        Err(OwnerError::Forbidden { .. }) => Err(Failure::Forbidden),
        Err(OwnerError::Failed { why, .. }) => Err(why),
        // The owner may be cluster-scoped, in which case it was not read at startup either.
        Err(_) => Err(Failure::Undecodable),
    }
}

/// Returns whether the namespace has the object with this UID, even if it is being deleted.
pub(super) async fn exists(
    transport: &Transport,
    namespace: &str,
    owner: &OwnerReference,
) -> Result<bool, Failure> {
    let resource = discover_resource(transport, Some(&owner.api_version), &owner.kind).await;
    let (api_version, plural) = resource.map_err(|_| Failure::Undecodable)?;
    let path = object_path(&api_version, namespace, &plural, &owner.name);
    match transport.read("get", &path).await {
        Ok((body, _)) => Ok(stored::metadata(&body).ok_or(Failure::Undecodable)?.uid == owner.uid),
        Err(RequestError::Refused(refused)) if refused.is_absent() => Ok(false),
        Err(error) => Err(error.failure()),
    }
}

fn object_path(api_version: &str, namespace: &str, plural: &str, name: &str) -> String {
    let [namespace, plural, name] = [namespace, plural, name].map(encode);
    format!(
        "{}/namespaces/{namespace}/{plural}/{name}",
        api_root(api_version)
    )
}

/// Returns the kind's API version and plural resource name, from `KNOWN_KINDS` or else from the
/// server's discovery API.
async fn discover_resource(
    transport: &Transport,
    api_version: Option<&str>,
    kind: &str,
) -> Result<(String, String), OwnerError> {
    let known = KNOWN_KINDS.iter().find(|(known, known_version, _)| {
        *known == kind && api_version.is_none_or(|api_version| api_version == *known_version)
    });
    if let Some((_, known_version, plural)) = known {
        return Ok(((*known_version).into(), (*plural).into()));
    }
    let api_version = api_version.ok_or_else(|| OwnerError::UnknownKind { kind: kind.into() })?;
    let no_such = || OwnerError::NoSuchKind {
        kind: kind.into(),
        api_version: api_version.into(),
    };
    let (body, _) = match transport.read("get", &api_root(api_version)).await {
        Ok(read) => read,
        Err(RequestError::Refused(refused)) if refused.code == 404 => return Err(no_such()),
        Err(error) => {
            return Err(OwnerError::Failed {
                kind: kind.into(),
                name: api_version.into(),
                why: error.failure(),
            });
        }
    };
    let discovery: Value = serde_json::from_slice(&body).map_err(|_| no_such())?;
    let kinds = discovery["resources"].as_array().into_iter().flatten();
    let mut kinds =
        kinds.filter(|resource| resource["kind"] == kind && resource["namespaced"] == true);
    // Skip subresources: for example, `pods/status` also has the kind `Pod`.
    let plural =
        kinds.find_map(|resource| resource["name"].as_str().filter(|name| !name.contains('/')));
    plural
        .map(|name| (api_version.to_owned(), name.to_owned()))
        .ok_or_else(no_such)
}

/// Returns the path prefix of an API version, such as `/api/v1` or `/apis/apps/v1`.
fn api_root(api_version: &str) -> String {
    match api_version.split_once('/') {
        Some((group, version)) => format!("/apis/{}/{}", encode(group), encode(version)),
        None => format!("/api/{}", encode(api_version)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_pod_named_after_the_host_suggests_pod_name() {
        let missing = |kind: &str, name: String| {
            let (kind, namespace) = (kind.to_owned(), "engines".to_owned());
            let error = OwnerError::Missing {
                kind,
                name,
                namespace,
            };
            error.to_string()
        };
        let host = host_name().expect("host name is set");
        assert!(missing("Pod", host.clone()).contains("set POD_NAME"));
        assert!(!missing("Job", host).contains("POD_NAME"));
        assert!(!missing("Pod", "another".to_owned()).contains("POD_NAME"));
    }
}
