//! Asks the API server whether the driver has the permissions that a fleet needs.

use super::KubeCluster;
use futures::future::join_all;
use http::Method;
use serde_json::{Value, json};

const REVIEWS: &str = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

/// The RBAC attributes of a request in the fleet's namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Permission {
    pub verb: &'static str,
    /// The API group, which is empty for the core group.
    pub group: String,
    /// The resource, followed by its subresource if there is one.
    pub resource: String,
    /// The object's name, which is empty for a collection.
    pub name: String,
}

impl Permission {
    /// Returns the permission that a request needs, or `None` if it is not for a namespaced resource.
    pub fn of(verb: &'static str, path: &str) -> Option<Self> {
        let path = path.split('?').next()?;
        let (group, rest) = match &Vec::from_iter(path.split('/'))[..] {
            ["", "api", _, "namespaces", _, rest @ ..] => ("", rest.to_vec()),
            ["", "apis", group, _, "namespaces", _, rest @ ..] => (*group, rest.to_vec()),
            _ => return None,
        };
        let (resource, name) = match rest[..] {
            [resource] => (resource.to_owned(), ""),
            [resource, name] => (resource.to_owned(), name),
            [resource, name, subresource] => (format!("{resource}/{subresource}"), name),
            _ => return None,
        };
        Some(Self {
            verb,
            group: group.to_owned(),
            resource,
            name: name.to_owned(),
        })
    }

    /// Returns the resource with its group, as kubectl and quotas name it.
    pub fn qualified_resource(&self) -> String {
        match &*self.group {
            "" => self.resource.clone(),
            group => format!("{}.{group}", self.resource),
        }
    }
}

impl KubeCluster {
    /// Fails, naming them, if the driver lacks permissions without which it would leak objects or
    /// never see them. A missing `create` is not checked, because each create reports it.
    #[doc(hidden)]
    pub async fn check_permissions(&self, uses_claims: bool) -> Result<(), String> {
        self.check_verbs("pods", ["list", "watch", "delete"])
            .await?;
        if uses_claims {
            self.check_verbs("persistentvolumeclaims", ["list", "get", "delete"])
                .await?;
        }
        Ok(())
    }

    async fn check_verbs(&self, resource: &str, verbs: [&'static str; 3]) -> Result<(), String> {
        // If a review fails, the request that needs the permission reports it.
        let reviews = verbs.map(async |verb| {
            let permission = Permission {
                verb,
                group: String::new(),
                resource: resource.to_owned(),
                name: String::new(),
            };
            (self.is_allowed(&permission).await == Some(false)).then_some(verb)
        });
        let denied: Vec<_> = join_all(reviews).await.into_iter().flatten().collect();
        if denied.is_empty() {
            return Ok(());
        }
        let denied = denied.join(", ");
        Err(format!(
            "the driver's Role does not allow {denied} on {resource}"
        ))
    }

    /// Returns `None` if the review fails.
    pub(super) async fn is_allowed(&self, permission: &Permission) -> Option<bool> {
        let resource = &*permission.resource;
        let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
        let attributes = json!({
            "namespace": self.namespace(), "verb": permission.verb, "group": permission.group,
            "resource": resource, "subresource": subresource, "name": permission.name,
        });
        let review = json!({
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SelfSubjectAccessReview",
            "spec": {"resourceAttributes": attributes},
        });
        let content = Some(("application/json", review.to_string().into_bytes()));
        let response = self
            .transport
            .request("review", Method::POST, REVIEWS, content);
        let review: Value = serde_json::from_slice(&response.await.ok()?).ok()?;
        review["status"]["allowed"].as_bool()
    }
}
