//! The HTTP API: its routes, its translation of faults, and the objects that only it stores.

use crate::kit::{FLEET, bare, manifest, owned};
use bytes::Bytes;
use evenkeel_core::Time;
use evenkeel_fake::{
    FakeCluster, Fault, Kind, Verb, World,
    http::{ApiRequest, ApiServer, ConnectionError, Content},
};
use http::{Request, Response};
use http_body_util::BodyExt as _;
use serde_json::{Value, json};
use tokio::time::Instant;

const PODS: &str = "/api/v1/namespaces/default/pods";
const JOBS: &str = "/apis/batch/v1/namespaces/default/jobs";
const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

fn request(method: &str, path: &str, body: impl ToString) -> Request<Bytes> {
    let request = Request::builder().method(method).uri(path);
    request.body(body.to_string().into()).unwrap()
}

fn try_send(
    world: &mut World,
    request: Request<Bytes>,
) -> Result<Response<Bytes>, ConnectionError> {
    let response = ApiRequest::new(request).execute(world, FLEET)?;
    Ok(response.map(|content| match content {
        Content::Full(bytes) => bytes,
        Content::Watch(_) => panic!("the request opened a watch"),
    }))
}

fn send(world: &mut World, method: &str, path: &str, body: impl ToString) -> (u16, Value) {
    let response = try_send(world, request(method, path, body)).unwrap();
    let body = serde_json::from_slice(response.body()).unwrap();
    (response.status().as_u16(), body)
}

#[test]
fn unserved_request_is_named_in_the_error() {
    for (method, path) in [
        ("GET", "/api/v1/nodes"),
        ("GET", "/api/v1/namespaces/other/pods"),
        ("GET", "/api/v1/namespaces/default/pods?watch=1"),
        ("PUT", "/api/v1/namespaces/default/pods/a"),
        ("POST", "/api/v1/namespaces/default/pods/a/eviction"),
        ("GET", "/api/v1/namespaces/default/secrets/a"),
    ] {
        let (code, status) = send(&mut bare(), method, path, "");
        let message = format!("the fake API server does not serve {method} {path}");
        assert_eq!((code, &status["message"]), (501, &json!(message)));
    }
}

#[test]
fn injected_faults_become_responses_or_connection_errors() {
    for (fault, expected, is_created) in [
        (Fault::NotSent, Err(ConnectionError::Refused), false),
        (Fault::LostRequest, Err(ConnectionError::Reset), false),
        (Fault::LostReply, Err(ConnectionError::Reset), true),
        (Fault::unavailable(), Ok(503), false),
        (Fault::timeout().after_effect(), Ok(504), true),
    ] {
        let mut world = bare();
        world.fail_next(Kind::Pods, Verb::Create, fault);
        let response = try_send(&mut world, request("POST", PODS, manifest("a")));
        assert_eq!(response.map(|it| it.status().as_u16()), expected);
        assert_eq!(world.pod("a").is_some(), is_created);
    }
}

#[test]
fn throttling_has_plain_text_and_a_header() {
    let mut world = bare();
    world.fail_next(Kind::Pods, Verb::List, Fault::throttled_for(7));
    let response = try_send(&mut world, request("GET", PODS, "")).unwrap();
    assert_eq!(response.headers()["retry-after"], "7");
    assert_eq!(response.headers()["date"], "Thu, 01 Jan 2026 00:00:00 GMT");
    assert!(response.body().starts_with(b"Too many requests"));
}

#[test]
fn dry_run_stores_nothing() {
    let mut world = bare();
    let (code, pod) = send(
        &mut world,
        "POST",
        &format!("{PODS}?dryRun=All"),
        manifest("a"),
    );
    assert_eq!((code, &pod["metadata"]["name"]), (201, &json!("a")));
    assert_eq!((world.pods().count(), world.revision()), (0, 1));
}

#[test]
fn access_review_reports_a_denied_verb() {
    let mut world = bare();
    world.deny(Kind::Pods, Verb::Watch);
    for (verb, is_allowed) in [("list", true), ("watch", false)] {
        let review = json!({"spec": {"resourceAttributes": {"resource": "pods", "verb": verb}}});
        let path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
        let (_, review) = send(&mut world, "POST", path, review);
        assert_eq!(review["status"]["allowed"], is_allowed);
    }
}

#[test]
fn expired_job_takes_its_lease_and_pods_with_it() {
    let mut world = bare();
    let spec = json!({"activeDeadlineSeconds": 10, "ttlSecondsAfterFinished": 20});
    let job = json!({"metadata": {"generateName": "timer-"}, "spec": spec});
    let (_, job) = send(&mut world, "POST", JOBS, job);
    let (name, uid) = (&job["metadata"]["name"], &job["metadata"]["uid"]);
    let owner = json!({"apiVersion": "batch/v1", "kind": "Job", "name": name, "uid": uid});
    let lease = json!({"metadata": {"name": "anchor", "ownerReferences": [owner]}});
    let (_, lease) = send(&mut world, "POST", LEASES, lease);
    let pod = owned(
        &manifest("a"),
        &[lease["metadata"]["uid"].as_str().unwrap()],
    );
    send(&mut world, "POST", PODS, pod);

    world.advance(Time(5000));
    let path = format!("{JOBS}/{}", name.as_str().unwrap());
    let extension = json!({"spec": {"activeDeadlineSeconds": 30}});
    assert_eq!(send(&mut world, "PATCH", &path, extension).0, 200);
    for (second, condition) in [(29, Value::Null), (49, json!("Failed"))] {
        world.advance(Time(second * 1000));
        let (_, job) = send(&mut world, "GET", &path, "");
        assert_eq!(job["status"]["conditions"][1]["type"], condition);
        assert!(world.pod("a").is_some());
    }
    world.advance(Time(52_000));
    assert_eq!(
        send(&mut world, "GET", &format!("{LEASES}/anchor"), "").0,
        404
    );
    assert!(world.pod("a").is_none());
}

#[tokio::test(start_paused = true)]
async fn watch_streams_until_its_timeout_or_an_outage() {
    let cluster = FakeCluster::new(bare(), FLEET);
    let server = ApiServer::new(cluster.clone());
    let path = format!("{PODS}?watch=1&resourceVersion=1&timeoutSeconds=100");
    let open = async || server.call(request("GET", &path, "")).await.unwrap();

    let (start, response) = (Instant::now(), open().await);
    server
        .call(request("POST", PODS, manifest("a")))
        .await
        .unwrap();
    let body = response.into_body().collect().await.unwrap().to_bytes();
    // The request did not allow bookmarks, so this is the only line.
    let event: Value = serde_json::from_slice(&body).unwrap();
    assert_eq!(event["type"], "ADDED");
    assert_eq!(start.elapsed().as_secs(), 100);

    drop(open().await);
    assert_eq!(cluster.world(|world| world.open_watches()), 0);

    let response = open().await;
    cluster.world(|world| world.set_reachable(false));
    let body = response.into_body().collect().await;
    assert_eq!(body.err(), Some(ConnectionError::Reset));
}
