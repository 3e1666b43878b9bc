//! Sends the requests through which the core ties the executors to their driver (LIVE-3).

use super::{
    KubeCluster, OwnerError, owner,
    transport::{RequestError, encode},
};
use evenkeel_api::{companion, expiry, pod::OwnerReference};
use evenkeel_core::{
    fleet::{
        DriverPod, ExpiryRequest, LifetimeError, Parent, Request, Response, SUSPENDED, TimerState,
    },
    input::Failure,
};
use http::Method;
use serde_json::Value;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::timeout;

/// How long the check before a start waits for its first response.
const ANCHOR_READ_TIMEOUT: Duration = Duration::from_millis(1500);

impl KubeCluster {
    /// Returns the driver's pod if it can own objects in the fleet's namespace.
    pub(super) async fn driver_pod(&self) -> Result<Option<&DriverPod>, Failure> {
        let read = async || match owner::read_own_pod(&self.transport, &self.namespace).await {
            Ok((reference, pod)) => Ok(Some(DriverPod {
                reference,
                can_finish: pod["spec"]["restartPolicy"] != "Always",
            })),
            Err(OwnerError::Failed { why, .. }) => Err(why),
            Err(_) => Ok(None),
        };
        Ok(self.driver_pod.get_or_try_init(read).await?.as_ref())
    }

    /// Returns the driver's pod if [`check_default_owner`](Self::check_default_owner) has found it.
    #[doc(hidden)]
    pub fn known_driver_pod(&self) -> Option<OwnerReference> {
        Some(self.driver_pod.get()?.as_ref()?.reference.clone())
    }

    /// Fails, with the server's reason, if the cluster allows no owner that ends with this driver. It
    /// changes nothing, and ignores the errors that a retry can overcome.
    #[doc(hidden)]
    pub async fn check_default_owner(&self) -> Result<(), String> {
        if !matches!(self.driver_pod().await, Ok(None)) {
            return Ok(());
        }
        // The fleet itself reports a server that is silent or forbids Leases, and retries.
        let anchor = self.send_for_expiry(&ExpiryRequest::ReadAnchor, "");
        match timeout(ANCHOR_READ_TIMEOUT, anchor).await {
            Ok(Response::Anchor(anchor))
                if anchor
                    .as_ref()
                    .is_none_or(|it| matches!(it.parent, Parent::Fixed(_))) => {}
            _ => return Ok(()),
        }
        let create = ExpiryRequest::CreateTimer(None);
        match self.send_for_expiry(&create, "&dryRun=All").await {
            Response::Failed(LifetimeError::Refused(reason)) => Err(reason),
            Response::Timer(Some(timer)) if timer.state == TimerState::Suspended => {
                Err(SUSPENDED.to_owned())
            }
            _ => Ok(()),
        }
    }

    pub(super) async fn send_for_owner(&self, request: Request) -> Response {
        let (transport, done) = (&self.transport, |()| Response::Done);
        Response::from(match request {
            Request::Expiry(request) => Ok(self.send_for_expiry(&request, "").await),
            Request::ReadDriverPod => {
                (self.driver_pod().await).map(|it| Response::DriverPod(it.cloned()))
            }
            Request::ReadLeaseOwner => Ok(Response::Owner(self.lease.owner())),
            Request::SetLeaseOwner(owner) => self
                .lease
                .set_owner(transport, owner.as_ref())
                .await
                .map(done),
            Request::MoveDependents { from, to } => {
                self.move_dependents(&from, to.as_ref()).await.map(done)
            }
            Request::Exists(owner) => owner::exists(transport, &self.namespace, &owner)
                .await
                .map(Response::Exists),
            Request::SetLifetime { .. } | Request::ReadOwner(_) | Request::Repair(_) => {
                Err(Failure::Server(501))
            }
        })
    }

    pub(super) async fn send_for_expiry(&self, request: &ExpiryRequest, query: &str) -> Response {
        let (labels, samples) = match request {
            ExpiryRequest::CreateTimer(_) | ExpiryRequest::WriteAnchor(..) => {
                (self.lease.all_labels(), self.lease.samples())
            }
            _ => Default::default(),
        };
        let result = match request {
            ExpiryRequest::CreateTimer(_) => {
                self.create_timer(request, query, &labels, &samples).await
            }
            _ => {
                let sample = samples.first().unwrap_or(&Value::Null);
                self.send_once(request, query, &labels, sample).await
            }
        };
        // A fleet without groups may yet get a template that a policy admits. With a pod, it has
        // another owner at once.
        let may_pass_later = samples.is_empty()
            && matches!(
                request,
                ExpiryRequest::CreateTimer(None)
                    | ExpiryRequest::WriteAnchor(None, Parent::Fixed(None) | Parent::Timer(_))
            );
        result.unwrap_or_else(|error| match error {
            RequestError::Refused(refused) if !(may_pass_later && refused.rejects_content()) => {
                expiry::on_error(request, &refused)
            }
            error => Response::Failed(error.failure().into()),
        })
    }

    /// Creates the timer from the first sample that the cluster admits. One group's invalid template
    /// must not keep the other groups from starting. If none is admitted, returns the first refusal.
    async fn create_timer(
        &self,
        request: &ExpiryRequest,
        query: &str,
        labels: &BTreeMap<String, String>,
        samples: &[Value],
    ) -> Result<Response, RequestError> {
        let mut first_refusal = None;
        for sample in samples {
            match self.send_once(request, query, labels, sample).await {
                Err(RequestError::Refused(refused)) if refused.rejects_content() => {
                    first_refusal.get_or_insert(refused);
                }
                result => return result,
            }
        }
        let placeholder = companion::placeholder_pod();
        let result = self.send_once(request, query, labels, &placeholder).await;
        result.map_err(|error| match error {
            RequestError::Refused(refused) if refused.rejects_content() => {
                RequestError::Refused(first_refusal.unwrap_or(refused))
            }
            error => error,
        })
    }

    async fn send_once(
        &self,
        request: &ExpiryRequest,
        query: &str,
        labels: &BTreeMap<String, String>,
        sample: &Value,
    ) -> Result<Response, RequestError> {
        let http = expiry::build(request, &self.fleet, labels, sample);
        let path = http.path(&self.namespace, encode) + query;
        let method = Method::from_bytes(http.method.as_bytes()).unwrap_or_default();
        let content = http.content.map(|(kind, body)| (kind, body.into_bytes()));
        let transport = &self.transport;
        let (body, now) = (transport.timed_request(http.verb, method, &path, content)).await?;
        Ok(expiry::on_success(request, &body, now))
    }
}
