//! Parses an HTTP request into the resource and the verb that it concerns.

use crate::{
    Answer, DeleteOptions,
    audit::{Kind, Verb},
    refusal,
};
use bytes::Bytes;
use evenkeel_api::{answer::Refused, stored};
use evenkeel_core::Uid;
use http::{Method, Request, Uri, header};
use serde::{Deserialize, de::DeserializeOwned};
use std::{collections::BTreeMap, fmt, str::FromStr};

/// The served resources, each with its API version, its kind and its verbs.
const RESOURCES: [(Kind, &str, &str, &[Verb]); 7] = {
    use Verb::{Create, Delete, Get, List, Patch, Update, Watch};
    [
        (
            Kind::Pods,
            "v1",
            "Pod",
            &[List, Watch, Get, Create, Delete, Patch],
        ),
        (Kind::PodResize, "v1", "Pod", &[Patch]),
        (
            Kind::Claims,
            "v1",
            "PersistentVolumeClaim",
            &[List, Get, Create, Delete, Patch],
        ),
        (
            Kind::Leases,
            "coordination.k8s.io/v1",
            "Lease",
            &[Get, Create, Update, Delete],
        ),
        (Kind::Jobs, "batch/v1", "Job", &[Get, Create, Patch, Delete]),
        (Kind::Secrets, "v1", "Secret", &[Create]),
        (
            Kind::Events,
            "events.k8s.io/v1",
            "Event",
            &[List, Create, Patch],
        ),
    ]
};

/// Returns the `apiVersion` and the `kind` of a resource's objects.
pub(super) fn type_of(kind: Kind) -> (&'static str, &'static str) {
    let resource = RESOURCES.iter().find(|resource| resource.0 == kind);
    let (_, version, name, _) = resource.expect("every kind is listed");
    (version, name)
}

/// Returns a resource's name without its API group.
pub(super) fn plural(kind: Kind) -> &'static str {
    let resource = kind.resource();
    resource.split_once('.').map_or(resource, |it| it.0)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Route {
    Resource(Kind, Verb),
    Version,
    AccessReview,
    LeaseDiscovery,
    Karpenter,
    Quotas,
    Unsupported,
}

/// A parsed request to the API server. It is displayed as its method and its URI.
#[derive(Clone, Debug)]
pub struct ApiRequest {
    method: Method,
    uri: Uri,
    query: BTreeMap<String, String>,
    pub(super) route: Route,
    pub(super) namespace: String,
    pub(super) name: String,
    pub(super) body: String,
    /// Whether the request is for a pod's log, and not for the pod.
    pub(super) is_log: bool,
    pub(super) is_strategic_patch: bool,
    pub(super) accepts_metadata_only: bool,
}

impl ApiRequest {
    /// Parses a request. One that is not served fails when it is [executed](Self::execute).
    #[must_use]
    pub fn new(request: Request<Bytes>) -> Self {
        let (head, body) = request.into_parts();
        let has_header = |name, part| {
            let value = head.headers.get(name).and_then(|it| it.to_str().ok());
            value.is_some_and(|value| value.contains(part))
        };
        let query = head.uri.query().unwrap_or_default().as_bytes();
        let mut request = Self {
            query: form_urlencoded::parse(query).into_owned().collect(),
            route: Route::Unsupported,
            namespace: String::new(),
            name: String::new(),
            body: String::from_utf8_lossy(&body).into_owned(),
            is_log: false,
            is_strategic_patch: has_header(header::CONTENT_TYPE, "strategic-merge-patch"),
            accepts_metadata_only: has_header(header::ACCEPT, "as=PartialObjectMetadata;"),
            method: head.method,
            uri: head.uri.clone(),
        };
        request.route = match (request.method.as_str(), head.uri.path()) {
            ("GET", "/version") => Route::Version,
            ("GET", "/apis/coordination.k8s.io/v1") => Route::LeaseDiscovery,
            ("GET", "/apis/karpenter.sh") => Route::Karpenter,
            ("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews") => {
                Route::AccessReview
            }
            (_, path) => request.parse_path(path).unwrap_or(Route::Unsupported),
        };
        request
    }

    fn parse_path(&mut self, path: &str) -> Option<Route> {
        let path = (path.strip_prefix("/api/")).or_else(|| path.strip_prefix("/apis/"))?;
        let (version, path) = path.split_once("/namespaces/")?;
        let mut segments = path.splitn(4, '/');
        let (namespace, resource) = (segments.next()?, segments.next()?);
        let name = segments.next();
        let verb = match (self.method.as_str(), name) {
            ("GET", None) if self.parameter("watch").is_some() => Verb::Watch,
            ("GET", None) => Verb::List,
            ("POST", None) => Verb::Create,
            ("GET", Some(_)) => Verb::Get,
            ("PUT", Some(_)) => Verb::Update,
            ("PATCH", Some(_)) => Verb::Patch,
            ("DELETE", Some(_)) => Verb::Delete,
            _ => return None,
        };
        if (version, resource, verb) == ("v1", "resourcequotas", Verb::List) {
            return Some(Route::Quotas);
        }
        let subresource = segments.next();
        self.is_log = (resource, subresource, verb) == ("pods", Some("log"), Verb::Get);
        let resource = match subresource.filter(|_| !self.is_log) {
            Some(subresource) => format!("{resource}/{subresource}"),
            None => resource.to_owned(),
        };
        let (kind, ..) = RESOURCES.iter().find(|(kind, served_version, _, verbs)| {
            plural(*kind) == resource && *served_version == version && verbs.contains(&verb)
        })?;
        namespace.clone_into(&mut self.namespace);
        let in_body = || Some(stored::metadata(self.body.as_bytes())?.name);
        self.name = name.map(str::to_owned).or_else(in_body).unwrap_or_default();
        Some(Route::Resource(*kind, verb))
    }

    /// Returns the kind and the verb under which [`World::fail_next`](crate::World::fail_next)
    /// affects the request, or `None` if only an outage affects it.
    #[must_use]
    pub fn target(&self) -> Option<(Kind, Verb)> {
        match self.route {
            Route::Resource(kind, verb) => Some((kind, verb)),
            _ => None,
        }
    }

    /// Returns the name of the object, which is empty for a list, a watch or a generated name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the body, such as the manifest of a create.
    #[must_use]
    pub fn body(&self) -> &str {
        &self.body
    }

    /// Returns whether the request is a dry run, which stores nothing.
    #[must_use]
    pub fn is_dry_run(&self) -> bool {
        self.parameter("dryRun").is_some()
    }

    pub(super) fn parameter(&self, name: &str) -> Option<&str> {
        self.query.get(name).map(String::as_str)
    }

    pub(super) fn selector(&self) -> &str {
        self.parameter("labelSelector").unwrap_or_default()
    }

    pub(super) fn number<T: FromStr>(&self, name: &str) -> Answer<Option<T>> {
        parse_number(name, self.parameter(name))
    }

    pub(super) fn json<T: DeserializeOwned>(&self) -> Answer<T> {
        let invalid = |error| refusal::bad_request(format!("invalid body of {self}: {error}"));
        serde_json::from_str(&self.body).map_err(invalid)
    }

    pub(super) fn delete_options(&self) -> Answer<DeleteOptions> {
        #[derive(Default, Deserialize)]
        #[serde(rename_all = "camelCase", default)]
        struct Options {
            preconditions: Preconditions,
            grace_period_seconds: Option<u32>,
        }
        let options: Options = self.json()?;
        let Preconditions {
            uid,
            resource_version,
        } = options.preconditions;
        Ok(DeleteOptions {
            uid: uid.as_deref().map(Uid::from),
            revision: parse_number("resourceVersion", resource_version.as_deref())?,
            grace: options.grace_period_seconds,
        })
    }

    pub(super) fn unsupported(&self) -> Refused {
        let message = format!("the fake API server does not serve {self}");
        refusal::refused(501, "NotImplemented", message)
    }
}

impl fmt::Display for ApiRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.method, self.uri)
    }
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Preconditions {
    uid: Option<String>,
    resource_version: Option<String>,
}

pub(super) fn parse_number<T: FromStr>(name: &str, text: Option<&str>) -> Answer<Option<T>> {
    let invalid = |text| refusal::bad_request(format!("invalid {name}: {text:?}"));
    (text.map(|text| text.parse().map_err(|_| invalid(text)))).transpose()
}
