//! Fixed requests in the form in which the Kubernetes adapter sends them: for owners, Jobs, Secrets,
//! Events, dry runs and reviews. Responses are reduced to the fields that the adapter reads.

use super::{portable_message, session::WRONG_UID};
use crate::control_plane::to_refused;
use http::{Request, header};
use jiff::Timestamp;
use serde_json::{Map, Value, json};
use std::time::Duration;

const PODS: &str = "/api/v1/namespaces/default/pods";
const CLAIMS: &str = "/api/v1/namespaces/default/persistentvolumeclaims";
const SECRETS: &str = "/api/v1/namespaces/default/secrets";
const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
const JOBS: &str = "/apis/batch/v1/namespaces/default/jobs";
const EVENTS: &str = "/apis/events.k8s.io/v1/namespaces/default/events";
const REVIEWS: &str = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

const JSON: &str = "application/json";
const METADATA_ONLY: &str =
    "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json";
const TIME: &str = "2026-01-01T00:00:01.500000Z";

/// The fields that are compared.
const FIELDS: [&str; 23] = [
    "/apiVersion",
    "/kind",
    "/metadata/name",
    "/metadata/uid",
    "/metadata/resourceVersion",
    "/metadata/labels",
    "/metadata/annotations",
    "/metadata/ownerReferences/0/uid",
    "/metadata/ownerReferences/1/uid",
    "/details/uid",
    "/spec/holderIdentity",
    "/spec/leaseTransitions",
    "/spec/leaseDurationSeconds",
    "/spec/renewTime",
    "/spec/activeDeadlineSeconds",
    "/spec/ttlSecondsAfterFinished",
    "/status/allowed",
    "/resources/0/name",
    "/resources/0/kind",
    "/resources/0/namespaced",
    "/series/count",
    "/items/0/note",
    "/items/1/note",
];

/// A client that records each request with its normalized response.
struct Recorder {
    client: kube::Client,
    accept: &'static str,
    /// The UIDs, revisions and generated names, in order of appearance.
    ids: Vec<String>,
    lines: Vec<String>,
}

impl Recorder {
    fn new(client: kube::Client) -> Self {
        Self {
            client,
            accept: JSON,
            ids: Vec::new(),
            lines: Vec::new(),
        }
    }

    /// Returns the response, or the error as an object.
    async fn send(&mut self, method: &str, path: &str, body: &Value) -> Value {
        let content_type = match method {
            "PATCH" if path.starts_with("/api/") => "application/strategic-merge-patch+json",
            "PATCH" => "application/merge-patch+json",
            _ => JSON,
        };
        let request = Request::builder().method(method).uri(path);
        let request = request.header(header::CONTENT_TYPE, content_type);
        let body = (!body.is_null()).then(|| body.to_string().into_bytes());
        let request = (request.header(header::ACCEPT, self.accept)).body(body.unwrap_or_default());
        let response = self.client.request(request.expect("a path")).await;
        let (response, compared) = match response.map_err(to_refused) {
            Ok(response) => (Value::clone(&response), self.reduce(response)),
            Err(it) => {
                // Before Kubernetes 1.38, an unknown path gets a response in plain text.
                let reason = Some(&it.reason).filter(|_| it.message != "404 page not found");
                let message = portable_message(&it.message);
                let error = json!({"code": it.code, "reason": reason, "message": message});
                (error.clone(), error)
            }
        };
        let mut line = format!("{method} {path}: {compared}");
        for (index, id) in self.ids.iter().enumerate() {
            // A revision is a short number, which other text may contain.
            let delimiters: &[_] = match id.parse::<u64>() {
                Ok(_) => &[("\"", "\""), ("(", ")")],
                Err(_) => &[("", "")],
            };
            for (start, end) in delimiters {
                line = line.replace(&format!("{start}{id}{end}"), &format!("#{index}"));
            }
        }
        self.lines.push(line);
        response
    }

    fn reduce(&mut self, mut object: Value) -> Value {
        if object["items"].is_array() || object["kind"] == "Status" {
            // Other clients change the revision of a real list, and a status has one only from
            // Kubernetes 1.38 on.
            object["metadata"].take();
        }
        let metadata = &object["metadata"];
        let generated = Some(&metadata["name"]).filter(|_| object["kind"] == "Job");
        let ids = [&metadata["uid"], &metadata["resourceVersion"]];
        for id in ids.into_iter().chain(generated).filter_map(Value::as_str) {
            if !self.ids.iter().any(|known| known == id) {
                self.ids.push(id.to_owned());
            }
        }
        let field = |path: &str| {
            let value = object.pointer(path).filter(|it| **it != json!({}))?;
            Some((path.to_owned(), value.clone()))
        };
        Map::from_iter(FIELDS.into_iter().filter_map(field)).into()
    }

    async fn get(&mut self, path: &str) -> Value {
        self.send("GET", path, &Value::Null).await
    }

    async fn delete(&mut self, path: &str, preconditions: Value) {
        let options = json!({"propagationPolicy": "Background", "preconditions": preconditions});
        self.send("DELETE", path, &options).await;
    }
}

fn reference(object: &Value) -> Value {
    let (name, uid) = (&object["metadata"]["name"], &object["metadata"]["uid"]);
    json!({"apiVersion": object["apiVersion"], "kind": object["kind"], "name": name, "uid": uid})
}

fn path_of(collection: &str, object: &Value) -> String {
    let name = object["metadata"]["name"].as_str();
    format!(
        "{collection}/{}",
        name.unwrap_or_else(|| panic!("{object}"))
    )
}

fn timer(deadline: u64) -> Value {
    let pod =
        json!({"restartPolicy": "Never", "containers": [{"name": "unused", "image": "none:0"}]});
    json!({
        "apiVersion": "batch/v1", "kind": "Job",
        "metadata": {"generateName": "timer-", "labels": {"app": "a"}},
        "spec": {"parallelism": 0, "activeDeadlineSeconds": deadline, "template": {"spec": pod}},
    })
}

fn anchor(owner: &Value) -> Value {
    json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": {
            "name": "anchor", "labels": {"app": "a"}, "annotations": {"note": "first"},
            "ownerReferences": [reference(owner)],
        },
    })
}

/// Sends the requests to a server without controllers, and returns a line for each.
pub async fn send_requests(client: kube::Client) -> Vec<String> {
    let mut api = Recorder::new(client);
    api.get("/version").await;
    api.get("/apis/coordination.k8s.io/v1").await;
    api.get("/apis/karpenter.sh").await;
    let attributes = json!({"namespace": "default", "resource": "pods", "verb": "list"});
    let review = json!({
        "apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview",
        "spec": {"resourceAttributes": attributes},
    });
    api.send("POST", REVIEWS, &review).await;
    let job = write_job(&mut api).await;
    let lease = write_lease(&mut api, &job).await;
    patch_owners(&mut api, &job, &lease).await;
    write_secret_and_event(&mut api, &lease).await;
    for (collection, object) in [(LEASES, &lease), (JOBS, &job)] {
        let (path, metadata) = (path_of(collection, object), &object["metadata"]);
        let (uid, revision) = (&metadata["uid"], &metadata["resourceVersion"]);
        for (uid, revision) in [
            (&json!(WRONG_UID), revision),
            (uid, &json!("1")),
            (uid, revision),
            (uid, revision),
        ] {
            let preconditions = json!({"uid": uid, "resourceVersion": revision});
            api.delete(&path, preconditions).await;
        }
        api.get(&path).await;
    }
    api.lines
}

async fn write_job(api: &mut Recorder) -> Value {
    let dry_run = api
        .send("POST", &format!("{JOBS}?dryRun=All"), &timer(120))
        .await;
    api.get(&path_of(JOBS, &dry_run)).await;
    let job = api.send("POST", JOBS, &timer(120)).await;
    let path = path_of(JOBS, &job);
    let extension = json!({
        "metadata": {"resourceVersion": job["metadata"]["resourceVersion"]},
        "spec": {"activeDeadlineSeconds": 240},
    });
    api.send("PATCH", &path, &extension).await;
    api.send("PATCH", &path, &extension).await;
    api.get(&path).await
}

async fn write_lease(api: &mut Recorder, owner: &Value) -> Value {
    let mut lease = api.send("POST", LEASES, &anchor(owner)).await;
    api.send("POST", LEASES, &anchor(owner)).await;
    let path = path_of(LEASES, &lease);
    let held = json!({"holderIdentity": "a", "leaseTransitions": 0, "leaseDurationSeconds": 15, "renewTime": TIME});
    for (field, value) in [
        ("/metadata/annotations/note", json!("first")),
        ("/metadata/annotations/note", json!("second")),
        ("/metadata/ownerReferences", json!([])),
        ("/spec", held),
    ] {
        let mut changed = lease.clone();
        *changed.pointer_mut(field).expect("the field exists") = value;
        lease = api.send("PUT", &path, &changed).await;
        api.send("PUT", &path, &changed).await;
    }
    api.get(&path).await
}

async fn patch_owners(api: &mut Recorder, first: &Value, second: &Value) {
    let pod = json!({"containers": [{"name": "main", "image": "worker:1"}]});
    let claim =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let remove = |owner: &Value| json!({"$patch": "delete", "uid": owner["metadata"]["uid"]});
    for (collection, spec) in [(PODS, pod), (CLAIMS, claim)] {
        let manifest = json!({"metadata": {"name": "owned"}, "spec": spec});
        api.send("POST", &format!("{collection}?dryRun=All"), &manifest)
            .await;
        api.accept = METADATA_ONLY;
        let object = api.send("POST", collection, &manifest).await;
        api.accept = JSON;
        let (path, uid) = (path_of(collection, &object), &object["metadata"]["uid"]);
        for (uid, owners) in [
            (&json!(WRONG_UID), json!([reference(first)])),
            (uid, json!([reference(first)])),
            (uid, json!([reference(first)])),
            (uid, json!([reference(second), remove(first)])),
            (uid, json!([reference(first)])),
            (uid, json!([remove(second)])),
        ] {
            let patch = json!({"metadata": {"uid": uid, "ownerReferences": owners}});
            api.send("PATCH", &path, &patch).await;
        }
        api.delete(&path, json!({"uid": WRONG_UID})).await;
        api.delete(&path, json!({"uid": uid})).await;
    }
}

async fn write_secret_and_event(api: &mut Recorder, regarding: &Value) {
    let secret =
        json!({"metadata": {"name": "token"}, "immutable": true, "stringData": {"a": "b"}});
    api.accept = METADATA_ONLY;
    for query in ["?dryRun=All", "", ""] {
        api.send("POST", &format!("{SECRETS}{query}"), &secret)
            .await;
    }
    let mut regarding = reference(regarding);
    regarding["namespace"] = json!("default");
    let event = json!({
        "apiVersion": "events.k8s.io/v1", "kind": "Event", "metadata": {"name": "event"},
        "eventTime": TIME, "reportingController": "example.org/test", "reportingInstance": "test",
        "type": "Warning", "action": "Wait", "reason": "Stuck", "note": "why", "regarding": regarding,
    });
    api.send("POST", EVENTS, &event).await;
    api.accept = JSON;
    let series = json!({"series": {"count": 2, "lastObservedTime": TIME}});
    for name in ["event", "expired"] {
        api.send("PATCH", &format!("{EVENTS}/{name}"), &series)
            .await;
    }
    for name in ["anchor", "other"] {
        let selector = format!("regarding.kind%3DLease%2Cregarding.name%3D{name}");
        api.get(&format!("{EVENTS}?fieldSelector={selector}&limit=100"))
            .await;
    }
}

/// Lets a Job that owns a Lease reach its deadline and then its time to live, and returns how it
/// has failed. `wait` lets time pass.
///
/// # Panics
/// Panics if the Job does not fail, or if it or the Lease remains.
pub async fn expire_timer(client: kube::Client, wait: impl AsyncFn(Duration)) -> Value {
    const DEADLINE: u64 = 2;
    let mut api = Recorder::new(client);
    let job = api.send("POST", JOBS, &timer(DEADLINE)).await;
    let lease = api.send("POST", LEASES, &anchor(&job)).await;
    let (job, lease) = (path_of(JOBS, &job), path_of(LEASES, &lease));
    let wait_until = async |api: &mut Recorder, path: &str, is_done: fn(&Value) -> bool| {
        for _ in 0..600 {
            let response = api.get(path).await;
            if is_done(&response) {
                return response;
            }
            wait(Duration::from_millis(200)).await;
        }
        panic!("timed out after {:?}", api.lines.last());
    };
    let has_failed = |job: &Value| job["status"]["conditions"][1].is_object();
    let status = wait_until(&mut api, &job, has_failed).await["status"].take();
    // The time to live is set only now, so that a slow client cannot miss the failure.
    let time_to_live = json!({"spec": {"ttlSecondsAfterFinished": 1}});
    let kept = api.get(&lease).await["kind"].take();
    api.send("PATCH", &job, &time_to_live).await;
    for path in [&job, &lease] {
        wait_until(&mut api, path, |response| response["code"] == 404).await;
    }
    let second = |time: &Value| {
        let time = time.as_str().and_then(|it| it.parse::<Timestamp>().ok());
        time.expect("a timestamp").as_second().unsigned_abs()
    };
    let conditions = status["conditions"].as_array().into_iter().flatten();
    let conditions = conditions.map(|it| {
        let is_late = second(&it["lastTransitionTime"]) >= second(&status["startTime"]) + DEADLINE;
        json!([it["type"], it["status"], it["reason"], is_late])
    });
    json!({"conditions": Vec::from_iter(conditions), "kept": kept})
}
