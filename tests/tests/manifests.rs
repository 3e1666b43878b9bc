//! Checks on a real API server that the manifests in examples/kubernetes work as documented.

use evenkeel_tests::{control_plane::ControlPlane, manifests, needs_control_plane};
use http::Request;
use http_body_util::BodyExt as _;
use kube::client::Body;
use serde_json::Value;
use std::time::{Duration, Instant};

/// Sends a GET request as the driver's service account.
async fn get_as_driver(client: &kube::Client, path: &str) -> http::Response<Body> {
    let request = Request::get(path)
        .header("Impersonate-User", "system:serviceaccount:engines:driver")
        .header("Impersonate-Group", "system:serviceaccounts")
        .body(Body::empty());
    let response = client.send(request.expect("a path")).await;
    response.expect("a response, even if it is a rejection")
}

/// Returns the UID of the FlowSchema that the API server applies to a driver's request.
async fn schema_of(client: &kube::Client, path: &str) -> String {
    let response = get_as_driver(client, path).await;
    let schema = response.headers()["x-kubernetes-pf-flowschema-uid"].to_str();
    schema.expect("a UID").to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn lease_requests_use_their_own_flow_schema() {
    needs_control_plane!("lease_requests_use_their_own_flow_schema");
    let plane = ControlPlane::builder().start().await;
    let client = plane.client();
    let created = Request::post("/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas")
        .header(http::header::CONTENT_TYPE, "application/yaml")
        .header(http::header::ACCEPT, "application/json")
        .body(manifests::text("leases-first.yaml").into_bytes().into());
    let created = client
        .send(created.expect("a path"))
        .await
        .expect("a response");
    let status = created.status();
    let body = created
        .into_body()
        .collect()
        .await
        .expect("a complete body");
    let schema: Value = serde_json::from_slice(&body.to_bytes()).expect("JSON");
    assert!(status.is_success(), "{schema}");
    let uid = schema["metadata"]["uid"].as_str().expect("a UID");

    let lease = "/apis/coordination.k8s.io/v1/namespaces/engines/leases/demo";
    let deadline = Instant::now() + Duration::from_secs(60);
    while schema_of(&client, lease).await != uid {
        assert!(
            Instant::now() < deadline,
            "the API server does not apply the FlowSchema"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert_ne!(
        schema_of(&client, "/api/v1/namespaces/engines/pods").await,
        uid
    );
}

/// The individual permissions are tested by `rules_on_kube`.
#[tokio::test(flavor = "multi_thread")]
async fn driver_has_the_permissions_of_its_role() {
    needs_control_plane!("driver_has_the_permissions_of_its_role");
    let plane = ControlPlane::builder().start().await;
    let (admin, client) = (plane.admin(), plane.client());
    admin.create_namespace("engines").await;
    for object in manifests::objects("driver-rights.yaml") {
        let (group, kinds) = match object["kind"].as_str() {
            Some("ServiceAccount") => ("/api/v1", "serviceaccounts"),
            Some("Role") => ("/apis/rbac.authorization.k8s.io/v1", "roles"),
            _ => ("/apis/rbac.authorization.k8s.io/v1", "rolebindings"),
        };
        let created = admin
            .post(&format!("{group}/namespaces/engines/{kinds}"), &object)
            .await;
        created.unwrap_or_else(|refused| panic!("{kinds}: {refused:?}"));
    }
    let deadline = Instant::now() + Duration::from_secs(60);
    while get_as_driver(&client, "/api/v1/namespaces/engines/pods")
        .await
        .status()
        != 200
    {
        assert!(
            Instant::now() < deadline,
            "the driver is not allowed to list pods"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    for forbidden_path in [
        "namespaces/engines/secrets",
        "namespaces/default/pods",
        "pods",
    ] {
        let response = get_as_driver(&client, &format!("/api/v1/{forbidden_path}")).await;
        assert_eq!(response.status(), 403, "{forbidden_path}");
    }
}
