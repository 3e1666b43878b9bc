//! The Job and the Lease that make up an owner which expires (LIVE-3). `evenkeel_api::expiry`
//! decides which requests to send.

use super::{
    JSON, KubeCluster, cascading_delete_options,
    transport::{RequestError, encode},
};
use evenkeel_api::{
    expiry::{Anchor, DEADLINE, LifetimeError, Objects, Parent, TIME_TO_LIVE, Timer, TimerState},
    pod::OwnerReference,
};
use evenkeel_core::input::Failure;
use http::Method;
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

/// The anchor's annotation that says whether its owner is a timer.
const HAS_TIMER: &str = "evenkeel.dev/has-timer";
/// The anchor's annotation with the revision that its last write replaced. The API server would
/// keep the revision if a write changed nothing.
const REPLACES: &str = "evenkeel.dev/replaces";

type Result<T> = std::result::Result<T, LifetimeError>;

/// The anchor and the timers of a cluster's fleet.
pub(super) struct ExpiringOwner<'a>(pub &'a KubeCluster);

impl ExpiringOwner<'_> {
    /// No fleet's name has a dot, so this is not the name of another fleet's Lease.
    fn anchor_name(&self) -> String {
        format!("evenkeel-{}.owner", self.0.fleet)
    }

    fn anchor_path(&self) -> String {
        format!(
            "{}/{}",
            self.0.lease.collection,
            encode(&self.anchor_name())
        )
    }

    fn jobs_path(&self) -> String {
        format!(
            "/apis/batch/v1/namespaces/{}/jobs",
            encode(&self.0.namespace)
        )
    }

    fn timer_path(&self, timer: &OwnerReference) -> String {
        format!("{}/{}", self.jobs_path(), encode(&timer.name))
    }

    /// Returns the timer that a create would store, without creating it.
    pub async fn dry_run_timer(&self, pod: Option<&OwnerReference>) -> Result<Timer> {
        self.post_timer(pod, "&dryRun=All").await
    }

    async fn post_timer(&self, pod: Option<&OwnerReference>, query: &str) -> Result<Timer> {
        // Admission policies check the template even though it is never used.
        let resources = json!({"cpu": "1m", "memory": "16Mi"});
        let container = json!({
            "name": "unused", "image": "evenkeel-never-started:0",
            "resources": {"requests": resources, "limits": resources},
            "securityContext": {
                "allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]},
                "readOnlyRootFilesystem": true, "runAsNonRoot": true,
                "seccompProfile": {"type": "RuntimeDefault"},
            },
        });
        let job = json!({
            "apiVersion": "batch/v1", "kind": "Job",
            "metadata": {
                "generateName": format!("evenkeel-{}-", self.0.fleet),
                "labels": self.0.lease.all_labels(),
                "ownerReferences": Vec::from_iter(pod),
            },
            "spec": {
                "parallelism": 0,
                "activeDeadlineSeconds": DEADLINE.as_secs(),
                "ttlSecondsAfterFinished": TIME_TO_LIVE.as_secs(),
                "template": {"spec": {"restartPolicy": "Never", "containers": [container]}},
            },
        });
        let path = format!("{}?fieldManager=evenkeel{query}", self.jobs_path());
        let job = self
            .write("create", Method::POST, &path, JSON, &job)
            .await?;
        // A new Job has no times that the clock could be compared with.
        parse_timer(&job, Timestamp::UNIX_EPOCH)
    }

    /// Returns the object at `path` and the server's time, or `None` if there is no such object.
    async fn read(&self, path: &str) -> Result<Option<(Value, Timestamp)>> {
        match self.0.transport.read("get", path).await {
            Ok((body, clock)) => Ok(Some((parse(&body)?, clock.now()))),
            Err(RequestError::Refused(refused)) if refused.is_absent() => Ok(None),
            Err(error) => Err(classify(error)),
        }
    }

    async fn write(
        &self,
        verb: &'static str,
        method: Method,
        path: &str,
        content_type: &'static str,
        content: &Value,
    ) -> Result<Value> {
        let content = Some((content_type, content.to_string().into_bytes()));
        let response = self.0.transport.request(verb, method, path, content).await;
        parse(&response.map_err(classify)?)
    }

    async fn delete(&self, path: &str, uid: &str, revision: Option<&str>) -> Result<()> {
        let revision = revision.map(str::parse).transpose();
        let revision = revision.map_err(|_| Failure::Undecodable)?;
        // The options include the propagation policy, without which a Job orphans its dependents.
        let options = cascading_delete_options(uid.into(), revision);
        let content = Some((JSON, options.into_bytes()));
        let transport = &self.0.transport;
        match transport
            .request("delete", Method::DELETE, path, content)
            .await
        {
            Err(RequestError::Refused(refused)) if refused.is_absent() => Ok(()),
            response => response.map(drop).map_err(classify),
        }
    }
}

impl Objects for ExpiringOwner<'_> {
    async fn anchor(&self) -> Result<Option<Anchor>> {
        let anchor = self.read(&self.anchor_path()).await?;
        // An anchor that is being deleted cannot be saved, and blocks a new one until it is gone.
        let anchor = anchor.filter(|(lease, _)| !is_terminating(lease));
        anchor.map(|(lease, _)| parse_anchor(&lease)).transpose()
    }

    async fn write_anchor(&self, current: Option<&Anchor>, parent: Parent<'_>) -> Result<Anchor> {
        let has_timer = matches!(parent, Parent::Timer(_));
        let mut lease = json!({
            "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
            "metadata": {
                "name": self.anchor_name(),
                "labels": self.0.lease.all_labels(),
                "annotations": {HAS_TIMER: has_timer.to_string()},
                "ownerReferences": Vec::from_iter(parent.reference()),
            },
        });
        let (verb, method, path) = match current {
            None => ("create", Method::POST, self.0.lease.collection.clone()),
            Some(current) => {
                let metadata = &mut lease["metadata"];
                metadata["uid"] = json!(current.reference.uid);
                metadata["resourceVersion"] = json!(current.revision);
                metadata["annotations"][REPLACES] = json!(current.revision);
                ("update", Method::PUT, self.anchor_path())
            }
        };
        let path = format!("{path}?fieldManager=evenkeel");
        parse_anchor(&self.write(verb, method, &path, JSON, &lease).await?)
    }

    async fn delete_anchor(&self, anchor: &Anchor) -> Result<()> {
        let (uid, revision) = (&anchor.reference.uid, &*anchor.revision);
        self.delete(&self.anchor_path(), uid, Some(revision)).await
    }

    async fn timer(&self, timer: &OwnerReference) -> Result<Option<Timer>> {
        let job = self.read(&self.timer_path(timer)).await?;
        let job =
            job.filter(|(job, _)| job["metadata"]["uid"] == *timer.uid && !is_terminating(job));
        job.map(|(job, now)| parse_timer(&job, now)).transpose()
    }

    async fn create_timer(&self, pod: Option<&OwnerReference>) -> Result<Timer> {
        self.post_timer(pod, "").await
    }

    async fn extend_timer(&self, timer: &Timer, deadline: Duration) -> Result<()> {
        let path = format!(
            "{}?fieldManager=evenkeel",
            self.timer_path(&timer.reference)
        );
        let patch = json!({
            "metadata": {"resourceVersion": timer.revision},
            "spec": {"activeDeadlineSeconds": deadline.as_secs()},
        });
        let content_type = "application/merge-patch+json";
        let patched = self.write("patch", Method::PATCH, &path, content_type, &patch);
        patched.await.map(drop)
    }

    async fn delete_timer(&self, timer: &OwnerReference) -> Result<()> {
        self.delete(&self.timer_path(timer), &timer.uid, None).await
    }
}

/// Distinguishes a refusal by RBAC, a quota or a policy from an error that a retry can overcome.
fn classify(error: RequestError) -> LifetimeError {
    match (error.failure(), error) {
        (Failure::Forbidden | Failure::Server(400 | 422), RequestError::Refused(refused)) => {
            LifetimeError::Refused(refused.message)
        }
        (failure, _) => failure.into(),
    }
}

fn parse(body: &[u8]) -> Result<Value> {
    serde_json::from_slice(body).map_err(|_| Failure::Undecodable.into())
}

fn is_terminating(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

/// Returns the first owner of an object.
pub(super) fn owner_of(object: &Value) -> Option<OwnerReference> {
    OwnerReference::deserialize(&object["metadata"]["ownerReferences"][0]).ok()
}

/// Returns a reference to an object, and its revision. The result of a dry run has no revision.
fn identify(object: &Value) -> Result<(OwnerReference, String)> {
    let metadata = &object["metadata"];
    let text = |value: &Value| {
        value
            .as_str()
            .map(str::to_owned)
            .ok_or(Failure::Undecodable)
    };
    let reference = OwnerReference {
        api_version: text(&object["apiVersion"])?,
        kind: text(&object["kind"])?,
        name: text(&metadata["name"])?,
        uid: text(&metadata["uid"])?,
    };
    Ok((
        reference,
        text(&metadata["resourceVersion"]).unwrap_or_default(),
    ))
}

fn parse_anchor(lease: &Value) -> Result<Anchor> {
    let (reference, revision) = identify(lease)?;
    Ok(Anchor {
        reference,
        revision,
        owner: owner_of(lease),
        has_timer: lease["metadata"]["annotations"][HAS_TIMER] == "true",
    })
}

fn parse_timer(job: &Value, now: Timestamp) -> Result<Timer> {
    let (spec, status) = (&job["spec"], &job["status"]);
    let seconds = |value: &Value| Duration::from_secs(value.as_u64().unwrap_or_default());
    let since = |time: &Value| {
        let time = time
            .as_str()
            .and_then(|time| time.parse::<Timestamp>().ok());
        let elapsed = time.and_then(|time| now.duration_since(time).try_into().ok());
        elapsed.unwrap_or(Duration::ZERO)
    };
    let mut conditions = status["conditions"].as_array().into_iter().flatten();
    let end = conditions.find(|condition| {
        let is_end = matches!(
            condition["type"].as_str(),
            Some("FailureTarget" | "Failed" | "Complete")
        );
        is_end && condition["status"] == "True"
    });
    let state = match end {
        Some(end) => TimerState::Finished {
            left: seconds(&spec["ttlSecondsAfterFinished"])
                .saturating_sub(since(&end["lastTransitionTime"])),
        },
        None if spec["suspend"] == true => TimerState::Suspended,
        None => TimerState::Running {
            age: since(&status["startTime"]),
            deadline: seconds(&spec["activeDeadlineSeconds"]),
        },
    };
    let (reference, revision) = identify(job)?;
    Ok(Timer {
        reference,
        revision,
        pod: owner_of(job),
        state,
    })
}
