//! Creates pods and claims, and checks the stored object, which admission control may have changed
//! (SEE-4).

use super::{
    JSON, KubeCluster, cascading_delete_options, failed_write_outcome, transport::RequestError,
};
use evenkeel_api::{answer::Write, decode, pod::Metadata, stored, waits::Known};
use evenkeel_core::{Name, Uid, input::Failure, observed::Outcome};
use evenkeel_port::util::lock;
use http::Method;
use jiff::Timestamp;

/// A claim that was stored with changed labels. No list shows it, so only this record can lead to
/// its deletion.
#[derive(Clone)]
pub(super) struct AlteredClaim {
    uid: Uid,
    changed_labels: Vec<&'static str>,
}

impl KubeCluster {
    pub(super) async fn create_pod(&self, name: &str, manifest: &str) -> Outcome {
        match self.post(&self.pods_path, manifest).await {
            Ok(body) => match with_changed_labels(manifest, body.as_ref()) {
                Some((pod, _)) => {
                    let now = pod.creation_timestamp.unwrap_or_default();
                    self.altered_pod(body.as_ref(), now)
                }
                None => decode::done(body.as_ref()),
            },
            Err(Outcome::Exists(_)) => {
                let decode = |pod: &[u8], now| self.existing_pod(manifest, pod, now);
                self.read_conflicting(&self.pod_path(name), decode).await
            }
            Err(outcome) => outcome,
        }
    }

    /// Creates a claim. The outcome cannot tell the core about a claim with changed labels, so this
    /// function deletes it. No further claim is created until that has succeeded.
    pub(super) async fn create_claim(&self, name: Name, manifest: &str) -> Outcome {
        if let Some(remaining) = self.delete_altered_claims().await {
            return stored::altered_claim(&remaining.changed_labels);
        }
        let body = match self.post(&self.claims_path, manifest).await {
            Ok(body) => body,
            Err(Outcome::Exists(_)) => {
                let decode = |claim: &[u8], _| decode::own_claim(claim, &self.fleet);
                return self.read_conflicting(&self.claim_path(&name), decode).await;
            }
            Err(outcome) => return outcome,
        };
        let Some((claim, changed_labels)) = with_changed_labels(manifest, body.as_ref()) else {
            if let Some(claim) = stored::metadata(body.as_ref()) {
                lock(&self.pod_cache).see_owners(&claim);
            }
            return decode::done(body.as_ref());
        };
        let outcome = stored::altered_claim(&changed_labels);
        let uid = Uid::from(&*claim.uid);
        let claim = AlteredClaim {
            uid,
            changed_labels,
        };
        lock(&self.altered_claims).insert(name.clone(), claim.clone());
        self.delete_altered_claim(&name, claim).await;
        outcome
    }

    /// Retries the deletes of altered claims. Returns the first one that fails again.
    async fn delete_altered_claims(&self) -> Option<AlteredClaim> {
        let claims = lock(&self.altered_claims).clone();
        for (name, claim) in claims {
            if !self.delete_altered_claim(&name, claim.clone()).await {
                return Some(claim);
            }
        }
        None
    }

    /// Deletes an altered claim by UID, and returns whether that succeeded.
    async fn delete_altered_claim(&self, name: &Name, claim: AlteredClaim) -> bool {
        let options = cascading_delete_options(claim.uid, None);
        let outcome = self
            .write(Write::Delete, &self.claim_path(name), options)
            .await;
        let is_deleted = matches!(
            outcome,
            Outcome::Done { .. } | Outcome::Absent | Outcome::Conflict
        );
        if is_deleted {
            lock(&self.altered_claims).remove(name);
        } else {
            tracing::warn!(target: "evenkeel::kube::create", claim = %name, ?outcome, "cannot delete a claim that lost its labels");
        }
        is_deleted
    }

    /// Sends a create. Returns the stored object, or the outcome of the failed request.
    async fn post(&self, collection: &str, manifest: &str) -> Result<impl AsRef<[u8]>, Outcome> {
        let (path, content) = (self.create_path(collection), Some((JSON, manifest.into())));
        let response = self
            .transport
            .write("create", Method::POST, &path, content)
            .await;
        response.map_err(|error| failed_write_outcome(Write::Create, error))
    }

    /// Reads the existing object after a create hit a name conflict (GROW-3), and converts it with
    /// `decode`.
    async fn read_conflicting(
        &self,
        path: &str,
        decode: impl FnOnce(&[u8], Timestamp) -> Outcome,
    ) -> Outcome {
        match self.transport.read("get", path).await {
            Ok((body, clock)) => decode(&body, clock.now()),
            Err(RequestError::Refused(refused)) if refused.is_absent() => Outcome::Exists(None),
            Err(error) => Outcome::Unclear(error.failure().into()),
        }
    }

    /// Returns the outcome of a create that found `pod` under its name. An earlier attempt may have
    /// created that pod, and its labels may have been changed then.
    fn existing_pod(&self, manifest: &str, pod: &[u8], now: Timestamp) -> Outcome {
        if with_changed_labels(manifest, pod).is_some() && stored::has_same_identity(manifest, pod)
        {
            return self.altered_pod(pod, now);
        }
        match decode::pod(pod, &self.fleet, now, &mut lock(&self.pod_cache)) {
            Ok(view) => Outcome::Exists(Some(Box::new(view))),
            Err(_) => Outcome::Unclear(Failure::Undecodable.into()),
        }
    }

    fn altered_pod(&self, pod: &[u8], now: Timestamp) -> Outcome {
        // Bypass the cache, because no watch event would ever remove this pod from it.
        let view = decode::pod(pod, &self.fleet, now, &mut Known::default());
        view.map_or(
            Outcome::Unclear(Failure::Undecodable.into()),
            stored::altered_pod,
        )
    }
}

/// Returns the metadata of the object in `body` and its changed labels, if there are any.
pub(super) fn with_changed_labels(
    manifest: &str,
    body: &[u8],
) -> Option<(Metadata, Vec<&'static str>)> {
    // A body without a UID is a `Status` or comes from a proxy, and says nothing about labels.
    let object = stored::metadata(body).filter(|object| !object.uid.is_empty())?;
    let changed = stored::changed_labels(manifest, &object);
    (!changed.is_empty()).then_some((object, changed))
}
