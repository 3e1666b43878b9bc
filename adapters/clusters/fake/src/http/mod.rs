//! Answers the HTTP requests of `KubeCluster` from a [`World`].
//!
//! [`ApiServer`] serves a [`FakeCluster`](crate::FakeCluster), with its latency and on tokio's
//! clock. A simulation that has its own clock and network calls [`ApiRequest::execute`] when a
//! request arrives. Either way, the world injects the same faults as into the port's requests.
//!
//! Only what the adapter sends for a fleet is served:
//!
//! | resource | verbs |
//! | --- | --- |
//! | pods | list, watch, get, create, delete, patch of the metadata, resize, log |
//! | claims | list, get, create, delete, patch of the owners |
//! | Leases | get, create, update, delete |
//! | Jobs | get, create, patch, delete |
//! | Events | list, create, patch |
//! | Secrets | create |
//! | quotas | list, which is always empty: a quota shows only in the creates that it refuses |
//! | others | the version, access reviews, and the discovery of Leases and of Karpenter, which is absent |
//!
//! Any other request, including one for another namespace, fails with 501 and a message that names
//! it. Pods and claims have only the fields that a fleet reads. Jobs, Secrets and Events are not
//! validated, and a Job runs no pods: it only reaches its deadline, and is deleted after its time
//! to live. Nobody is authenticated.

mod claims;
mod fleet;
mod jobs;
mod leases;
mod objects;
mod pods;
mod request;
mod response;
mod server;
mod watch;

pub use request::ApiRequest;
pub use server::{ApiServer, Body};
pub use watch::Watch;

use crate::{
    Answer, Api, World,
    audit::{Kind, Verb},
    injection::RequestError,
    refusal,
};
use bytes::Bytes;
use evenkeel_core::Name;
use http::Response;
use request::Route;
use response::Reply;
use serde_json::{Map, Value, json};

/// The version of Kubernetes whose behavior the fake reproduces.
const VERSION: &str = "v1.36.3";

/// A failure of the connection between the client and the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConnectionError {
    /// The client could not connect, so the request had no effect.
    #[error("the API server refused the connection")]
    Refused,
    /// The connection broke, before or after the request took effect.
    #[error("the connection to the API server was reset")]
    Reset,
}

/// The body of a response.
#[derive(Debug)]
pub enum Content {
    /// A complete body.
    Full(Bytes),
    /// The events of a watch.
    Watch(Watch),
}

impl ApiRequest {
    /// Executes the request now, without latency. `client` is the sender's name in the audit log.
    ///
    /// # Errors
    /// Fails if an injected fault affects the connection.
    pub fn execute(
        &self,
        world: &mut World,
        client: &str,
    ) -> Result<Response<Content>, ConnectionError> {
        let client = Name::from(client);
        let result = match self.route {
            Route::Resource(kind, verb) if self.namespace == world.config.namespace => {
                if (kind, verb) == (Kind::Pods, Verb::Create) {
                    world.queue_group_fault(&self.body);
                }
                let target = (kind, verb, &*self.name);
                world.send(&client, target, |api| self.handle(api, kind, verb))
            }
            _ if world.overrides.api_unreachable => Err(RequestError::NotSent),
            _ => self.handle_other(world).map_err(RequestError::Refused),
        };
        let response = match result {
            Ok(reply) => response::success(self, reply),
            Err(RequestError::Refused(refused)) => response::failure(&refused),
            Err(RequestError::Lost) => return Err(ConnectionError::Reset),
            Err(RequestError::NotSent) => return Err(ConnectionError::Refused),
        };
        Ok(response::with_date(response, world.wall_second()))
    }

    fn handle(&self, api: &mut Api<'_>, kind: Kind, verb: Verb) -> Answer<Reply> {
        let handler = match kind {
            Kind::Pods | Kind::PodResize => pods::handle,
            Kind::Claims => claims::handle,
            Kind::Leases => leases::handle,
            Kind::Jobs | Kind::Secrets | Kind::Events => objects::handle,
        };
        if !self.is_dry_run() {
            return handler(api, self, kind, verb);
        }
        let mut copy = api.world.clone();
        let mut result = handler(&mut copy.api(""), self, kind, verb);
        // The next object must not get the same UID and generated name.
        api.world.rng.names = copy.rng.names;
        if let Ok(Reply::Object(object)) = &mut result
            && let Some(metadata) = object["metadata"].as_object_mut()
        {
            metadata.remove("resourceVersion");
        }
        api.log_result(kind, verb, &self.name, result, |_| None)
    }

    /// Handles a request that concerns no stored object.
    fn handle_other(&self, world: &World) -> Answer<Reply> {
        match self.route {
            Route::Version => Ok(Reply::Object(json!({"gitVersion": VERSION}))),
            Route::AccessReview => {
                let mut review: Map<String, Value> = self.json()?;
                let wanted = &review.get("spec").unwrap_or(&Value::Null)["resourceAttributes"];
                let is_denied = world.overrides.denied.iter().any(|(kind, verb)| {
                    wanted["resource"] == request::plural(*kind) && wanted["verb"] == verb.name()
                });
                review.insert("status".to_owned(), json!({"allowed": !is_denied}));
                Ok(Reply::object(review))
            }
            Route::LeaseDiscovery => {
                let leases = json!({"name": "leases", "kind": "Lease", "namespaced": true});
                let list =
                    json!({"apiVersion": "v1", "kind": "APIResourceList", "resources": [leases]});
                Ok(Reply::Object(list))
            }
            Route::Quotas => {
                let list = json!({"apiVersion": "v1", "kind": "ResourceQuotaList", "items": []});
                Ok(Reply::Object(list))
            }
            Route::Karpenter => Err(refusal::refused(404, "", "404 page not found\n".to_owned())),
            Route::Resource(..) | Route::Unsupported => Err(self.unsupported()),
        }
    }
}
