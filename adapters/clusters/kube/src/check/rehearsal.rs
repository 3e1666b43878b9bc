//! Takes the place of the API server while the adapter's own code runs, to learn which requests that
//! code sends. Nothing reaches the real server but dry runs of creates.

use crate::{
    KubeCluster,
    dry_run::label_warning,
    permissions::Permission,
    transport::{Response, Transport, TransportError, refusal},
};
use evenkeel_api::{answer::Refused, labels};
use evenkeel_core::Name;
use evenkeel_port::{Cluster as _, admission::Samples, util::lock};
use futures::{FutureExt, future::BoxFuture};
use http::Method;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

/// The name and the UID of every object that a rehearsal reads. Its revision is 1.
pub(super) const PLACEHOLDER: &str = "00000000-0000-0000-0000-000000000000";

/// A request that the adapter has sent.
#[derive(Clone, Debug)]
pub(super) struct Call {
    pub permission: Permission,
    /// The object of a create, with the server's defaults if a dry run has succeeded.
    pub object: Value,
    /// The server's response to the dry run, if that has failed.
    pub refused: Option<Refused>,
    pub warnings: Vec<String>,
}

pub(crate) struct Rehearsal {
    fleet: Name,
    /// The connection for dry runs. Without it, every request succeeds.
    server: Option<Transport>,
    calls: Mutex<Vec<Call>>,
}

impl Rehearsal {
    /// Returns a rehearsal, and a copy of `cluster` that sends its requests to it.
    pub(super) fn of(
        cluster: &KubeCluster,
        samples: &Samples,
        sends_dry_runs: bool,
    ) -> (Arc<Self>, Arc<KubeCluster>) {
        let rehearsal = Arc::new(Self {
            fleet: cluster.fleet.clone(),
            server: sends_dry_runs.then(|| cluster.transport.shared()),
            calls: Mutex::default(),
        });
        let transport = cluster.transport.rehearsing(rehearsal.clone());
        let copy = KubeCluster::new(transport, String::new(), &cluster.namespace, &cluster.fleet);
        copy.set_samples(samples.clone());
        copy.set_object_labels(&lock(&cluster.lease.labels));
        let copy = copy.with_strict_fields(cluster.strict_fields);
        (rehearsal, Arc::new(copy))
    }

    pub(super) fn take_calls(&self) -> Vec<Call> {
        std::mem::take(&mut lock(&self.calls))
    }

    /// Records a request and responds to it. A dry run that gets no response is not recorded.
    pub(crate) fn respond<'a>(
        &'a self,
        verb: &'static str,
        path: &'a str,
        content: Option<(&'static str, Vec<u8>)>,
    ) -> BoxFuture<'a, Result<Response, TransportError>> {
        async move {
            let permission = Permission::of(verb, path).ok_or(TransportError::Lost)?;
            let sent = content.as_ref().filter(|_| verb == "create");
            let sent = sent.map(|(_, body)| String::from_utf8_lossy(body).into_owned());
            let mut call = Call {
                permission,
                object: (sent.as_deref().and_then(|it| it.parse().ok())).unwrap_or_default(),
                refused: None,
                warnings: Vec::new(),
            };
            let response = match self.server.as_ref().zip(sent) {
                Some((server, sent)) => {
                    let separator = if path.contains('?') { '&' } else { '?' };
                    let path = format!("{path}{separator}dryRun=All");
                    let mut response = server.send(verb, Method::POST, &path, content).await?;
                    call.warnings = std::mem::take(&mut response.warnings);
                    let (code, is_success) = (response.code, response.is_success());
                    let body = response.bytes().await?;
                    if is_success {
                        call.warnings.extend(label_warning(&sent, &body));
                        call.object = serde_json::from_slice(&body).unwrap_or(call.object);
                    } else {
                        // The server checks the name last, so all other checks have passed.
                        let refused = Some(refusal(code, None, &body));
                        call.refused = refused.filter(|it| it.reason != "AlreadyExists");
                    }
                    Response::from_bytes(code, body)
                }
                None => Response::from_bytes(200, self.stored(&call.object).to_string().into()),
            };
            lock(&self.calls).push(call);
            Ok(response)
        }
        .boxed()
    }

    /// Returns an object that lets the adapter continue with its next request.
    fn stored(&self, created: &Value) -> Value {
        let mut object = match created.is_object() {
            true => created.clone(),
            false => json!({
                "metadata": {"name": PLACEHOLDER, "labels": {labels::FLEET: &*self.fleet}},
                "spec": {"nodeName": PLACEHOLDER},
                "items": [],
            }),
        };
        object["metadata"]["uid"] = PLACEHOLDER.into();
        object["metadata"]["resourceVersion"] = "1".into();
        object
    }
}
