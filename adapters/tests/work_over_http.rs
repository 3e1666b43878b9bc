//! WORK: the route of self-reporting workers.

use crate::http::{TestServer, serve};
use evenkeel::{core::ExecutorId, http::Options};
use serde_json::json;

async fn report(api: &TestServer, executor: ExecutorId, query: &str) -> (u16, String) {
    let request = format!("POST /v1/executors/{executor}/work?{query}");
    let (code, _, body) = api.request(&request, "", "").await;
    (code, body)
}

#[tokio::test]
async fn chosen_worker_is_refused_and_shown_in_the_status() {
    let mut api = serve(Options::default()).await;
    let started = api.started().await;
    let (busy, idle) = (started[0], started[1]);
    assert_eq!(report(&api, busy, "state=busy").await.0, 409);
    let group = json!({"image": "worker:1", "self_reporting": true, "report_timeout": "1h",
        "roll": {"on_change": false}});
    api.send_ok("PUT /v1/groups/small", &group).await;
    for query in ["", "state=tired", "state=busy&seq=-1", "state=busy&keep=1"] {
        assert_eq!(report(&api, busy, query).await.0, 400, "{query}");
    }
    assert_eq!(report(&api, busy, "state=busy&seq=2").await.1, "continue");
    assert_eq!(report(&api, busy, "state=idle&seq=1").await.1, "continue");
    assert_eq!(report(&api, idle, "state=idle").await.1, "continue");
    let group = &api.get("/v1/fleet").await["groups"]["small"];
    let counts = [&group["ready"], &group["busy"], &group["idle"]];
    assert_eq!(counts, [2, 1, 1]);

    api.send_ok("PUT /v1/groups/small", &json!({"target": 1}))
        .await;
    assert_eq!(report(&api, idle, "state=busy").await.1, "stop");
    assert_eq!(report(&api, busy, "state=busy").await.1, "continue");
    let group = &api.get("/v1/fleet").await["groups"]["small"];
    assert_eq!(group["reasons"][0]["reason"], "waiting_for_tasks");
    assert_eq!(report(&api, idle, "state=drained").await.1, "stop");
    let converged = api.running.handle.wait_until_at_target().await;
    converged.expect("the confirmed worker is deleted");
}

#[tokio::test]
async fn pool_executor_cannot_report_work() {
    let mut api = serve(Options::default()).await;
    let executor = api.started().await[0];
    let group = json!({"image": "worker:1", "pool": true, "roll": {"on_change": false}});
    api.send_ok("PUT /v1/groups/small", &group).await;
    for query in ["state=idle", "state=busy", "state=drained"] {
        assert_eq!(report(&api, executor, query).await.0, 403, "{query}");
    }
    let group = &api.get("/v1/fleet").await["groups"]["small"];
    assert_eq!([&group["current"], &group["ready"]], [2, 0]);
}
