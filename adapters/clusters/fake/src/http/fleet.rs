//! Sends a fleet's requests for its anchor, its timers and its Secrets, without an HTTP client.

use super::{ApiRequest, Content};
use crate::{World, audit::Kind};
use bytes::Bytes;
use evenkeel_api::{
    answer::{self, Refused, Write},
    expiry, labels,
    pod::{Metadata, OwnerReference},
    status::Status,
};
use evenkeel_core::{
    Name, Uid,
    fleet::{ExpiryRequest, Response},
    input::Failure,
    observed::Outcome,
};
use http::{Request, header};
use serde_json::json;

impl World {
    /// Returns the body of a successful response, or else the error response, if there is one.
    fn exchange(
        &mut self,
        client: &str,
        (method, path): (&str, &str),
        content: Option<(&str, String)>,
    ) -> Result<Bytes, Option<Refused>> {
        let (content_type, body) = content.unwrap_or_default();
        let request = Request::builder().method(method).uri(path);
        let request = request
            .header(header::CONTENT_TYPE, content_type)
            .body(body.into());
        let request = ApiRequest::new(request.map_err(|_| None)?);
        let response = request.execute(self, client).map_err(|_| None)?;
        match (response.status(), response.into_body()) {
            (status, Content::Full(body)) if status.is_success() => Ok(body),
            (code, Content::Full(body)) => {
                let status: Status = serde_json::from_slice(&body).unwrap_or_default();
                Err(Some(status.refused(code.as_u16(), None)))
            }
            (_, Content::Watch(_)) => Err(None),
        }
    }

    /// Executes a request for the fleet's anchor or timer, as the Kubernetes adapter would send it.
    pub fn send_for_expiry(&mut self, fleet: &str, request: &ExpiryRequest) -> Response {
        let labels = [(labels::FLEET.to_owned(), fleet.to_owned())].into();
        let http = expiry::build(
            request,
            fleet,
            &labels,
            &evenkeel_api::companion::placeholder_pod(),
        );
        let path = http.path(&self.config.namespace, str::to_owned);
        match self.exchange(fleet, (http.method, &path), http.content) {
            Ok(body) => expiry::on_success(request, &body, self.wall_second()),
            Err(Some(refused)) => expiry::on_error(request, &refused),
            Err(None) => Response::Failed(Failure::Unreachable.into()),
        }
    }

    /// Like [`send_for_expiry`](Self::send_for_expiry), for another client, which meets no faults.
    pub fn send_for_expiry_as_other(&mut self, fleet: &str, request: &ExpiryRequest) -> Response {
        let mut overrides = crate::overrides::Overrides::default();
        overrides.collector_delay = self.overrides.collector_delay;
        let (overrides, rng) = (
            std::mem::replace(&mut self.overrides, overrides),
            self.rng.api.clone(),
        );
        let response = self.send_for_expiry(fleet, request);
        (self.overrides, self.rng.api) = (overrides, rng);
        response
    }

    /// Creates an empty Secret that these pods own. Without owners, this is a dry run.
    pub fn create_secret(&mut self, fleet: &str, name: &str, owners: &[(Name, Uid)]) -> Outcome {
        let dry_run = if owners.is_empty() { "?dryRun=All" } else { "" };
        let path = format!(
            "/api/v1/namespaces/{}/secrets{dry_run}",
            self.config.namespace
        );
        let owners = owners.iter().map(|(name, uid)| OwnerReference {
            api_version: "v1".to_owned(),
            kind: "Pod".to_owned(),
            name: name.to_string(),
            uid: uid.to_string(),
        });
        let secret = json!({"metadata": {"name": name, "ownerReferences": Vec::from_iter(owners)}});
        let content = Some(("application/json", secret.to_string()));
        match self.exchange(fleet, ("POST", &path), content) {
            Ok(_) => Outcome::Done {
                revision: None,
                uid: None,
            },
            Err(Some(refused)) => answer::outcome(Write::Create, &refused),
            Err(None) => Outcome::Unclear(Failure::Unreachable.into()),
        }
    }

    /// Returns the metadata of all Jobs or of all Secrets.
    pub fn objects(&self, kind: Kind) -> impl Iterator<Item = &Metadata> {
        let objects = self.objects.iter().filter(move |((it, _), _)| *it == kind);
        objects.map(|(_, object)| &object.metadata)
    }
}
