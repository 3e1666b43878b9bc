//! Group changes and batch reports over HTTP, against a fleet on the fake cluster.

use crate::http::{TIMEOUT, TestServer, serve, serve_on};
use evenkeel::{
    Event,
    core::{
        ExecutorId,
        input::Shutdown,
        output::{Cause, Notice},
    },
    fake::{FakeCluster, World, WorldConfig},
    http::Options,
};
use serde_json::{Value, json};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::timeout;

impl TestServer {
    /// Handles `event` as an engine would, and records lost executors with their causes.
    fn on_event(&self, event: &Event, lost: &mut Vec<(ExecutorId, Cause)>) {
        self.server.publish(event);
        let handle = &self.running.handle;
        match event {
            Event::Notice(Notice::Started { executor, .. }) => {
                handle.registered(*executor).expect("the fleet is running");
            }
            Event::Notice(Notice::Drain { executor, .. }) => {
                handle.drained(*executor).expect("the fleet is running");
            }
            Event::Notice(Notice::Lost {
                executor, cause, ..
            }) => lost.push((*executor, cause.clone())),
            _ => {}
        }
    }

    /// Handles events until the fleet is at its target. Returns the executors lost in the meantime,
    /// with their causes.
    async fn settle(&mut self) -> Vec<(ExecutorId, Cause)> {
        let handle = self.running.handle.clone();
        let reached = timeout(TIMEOUT, handle.wait_until_at_target());
        let mut reached = std::pin::pin!(reached);
        let mut lost = Vec::new();
        loop {
            tokio::select! {
                status = &mut reached => {
                    status.expect("no timeout").expect("the fleet reaches its target");
                    // The events that led to this status were sent before it.
                    while let Some(event) = self.running.events.try_recv() {
                        self.on_event(&event, &mut lost);
                    }
                    return lost;
                }
                event = self.running.events.recv() => self.on_event(&event.expect("the fleet is running"), &mut lost),
            }
        }
    }

    /// Like `settle`, but continues until `count` executors have been lost.
    async fn wait_for_losses(&mut self, count: usize) -> Vec<(ExecutorId, Cause)> {
        let mut lost = Vec::new();
        let all = async {
            while lost.len() < count {
                lost.extend(self.settle().await);
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            lost.extend(self.settle().await);
        };
        timeout(TIMEOUT, all).await.expect("no timeout");
        lost
    }

    /// Returns the ids of the executors that count toward the target of `group`.
    async fn members(&self, group: &str) -> BTreeSet<String> {
        let all = self.get("/v1/executors").await;
        let all = all["executors"].as_array().expect("a list").iter();
        let members = all.filter(|entry| entry["group"] == group && entry["counting"] == true);
        members
            .map(|entry| entry["id"].as_str().expect("an id").to_owned())
            .collect()
    }
}

#[tokio::test]
async fn group_is_added_updated_and_removed_with_full_spec() {
    let mut api = serve(Options::default()).await;
    api.settle().await;
    let put = async |api: &TestServer, body: Value| {
        let headers = "Content-Type: application/json\r\n";
        let (code, _, response) = api
            .request("PUT /v1/groups/gpu", headers, &body.to_string())
            .await;
        (code, response)
    };
    assert_eq!(
        put(&api, json!({"target": 2})).await.0,
        404,
        "the group does not exist"
    );
    let (code, detail) = put(
        &api,
        json!({"target": 2, "image": "cuda:1", "scale_down": "never"}),
    )
    .await;
    assert_eq!(code, 422);
    assert!(
        detail.contains("scale_down: \\\"never\\\" is not one of manual, idle"),
        "{detail}"
    );

    let gpu = json!({"target": 2, "image": "cuda:1", "scale_down": "idle", "idle_timeout": "0s",
        "claims": {"size": "1Gi", "mount_path": "/spill"}, "resources": {"memory": "8Gi"}});
    assert_eq!(put(&api, gpu.clone()).await.0, 204);
    api.settle().await;
    let first = api.members("gpu").await;
    assert_eq!(first.len(), 2);
    api.cluster.world(|world| {
        assert_eq!(world.claims().count(), 2);
        let pod = world.pod(&format!("demo-exec-{}", first.first().expect("one")));
        let text = serde_json::to_string(&**pod.expect("it exists")).expect("JSON");
        assert!(text.contains("cuda:1"), "{text}");
    });
    // The group's config applies: lowering the target removes the idle executor.
    let idle = first.last().expect("one");
    api.send_ok("POST /v1/executors", &json!({"idle": {idle: 0}}))
        .await;
    assert_eq!(put(&api, json!({"target": 1})).await.0, 204);
    let lost = api.settle().await;
    assert!(
        matches!(&lost[..], [(id, Cause::Shrunk | Cause::Released)] if id.to_string() == *idle),
        "{lost:?}"
    );

    // Repeating a spec changes nothing. A new image replaces the executors, and an omitted target
    // stays unchanged.
    let mut again = gpu.clone();
    again.as_object_mut().expect("a map").remove("target");
    assert_eq!(put(&api, again.clone()).await.0, 204);
    tokio::time::sleep(Duration::from_millis(200)).await;
    assert!(api.settle().await.is_empty());
    again["image"] = "cuda:2".into();
    assert_eq!(put(&api, again.clone()).await.0, 204);
    let renewed = async {
        while api
            .members("gpu")
            .await
            .intersection(&first)
            .next()
            .is_some()
        {
            api.settle().await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(TIMEOUT, renewed).await.expect("no timeout");
    api.settle().await;
    let second = api.members("gpu").await;
    assert_eq!(second.len(), 1);
    // Repeating the spec after a rollout does not replace the executors again.
    api.send_ok("POST /v1/groups/gpu/roll", &json!(null)).await;
    let rolled = async {
        while api.members("gpu").await == second {
            api.settle().await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    timeout(TIMEOUT, rolled).await.expect("no timeout");
    api.settle().await;
    let third = api.members("gpu").await;
    assert_eq!(put(&api, again).await.0, 204);
    tokio::time::sleep(Duration::from_millis(200)).await;
    assert!(api.settle().await.is_empty());
    assert_eq!(api.members("gpu").await, third);

    let (code, _, _) = api.request("DELETE /v1/groups/gpu", "", "").await;
    assert_eq!(code, 204);
    api.settle().await;
    assert!(api.members("gpu").await.is_empty());
    assert_eq!(api.members("small").await.len(), 2);

    // The flight record contains all of this, and replays identically.
    let (_, _, record) = api.request("GET /v1/flight", "", "").await;
    assert!(
        record.contains("\n{\"knobs\":"),
        "the groups' config is recorded"
    );
    evenkeel::runtime::replay(record.as_bytes()).expect("the replay matches");
    let past = api.get("/v1/past").await;
    let summary = past["verdict"]["says"].as_str().expect("a sentence");
    assert!(
        summary.contains("the replay matches the record"),
        "{summary}"
    );
}

#[tokio::test]
async fn scale_down_and_release_are_atomic() {
    let mut config = WorldConfig::default();
    config.fault_profile.start = evenkeel::core::Span(3000);
    let mut api = serve_on(
        FakeCluster::new(World::new(config), "demo"),
        Options::default(),
    )
    .await;
    api.send_ok("PUT /v1/groups/small", &json!({"target": 4}))
        .await;
    api.settle().await;
    let running = api.members("small").await;
    api.send_ok("PUT /v1/groups/small", &json!({"target": 6}))
        .await;
    let six = async {
        while api.members("small").await.len() < 6 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(TIMEOUT, six).await.expect("two are pending");
    let all = api.members("small").await;
    let to_release: Vec<&String> = running.iter().take(2).collect();
    let one_by_number = api
        .running
        .handle
        .number_of(to_release[1].parse().expect("an id"));
    let change = json!({"target": 4, "release": [to_release[0], one_by_number]});
    api.send_ok("PUT /v1/groups/small", &change).await;
    let lost = api.settle().await;
    let lost: BTreeSet<String> = lost.iter().map(|(id, _)| id.to_string()).collect();
    let named: BTreeSet<String> = to_release.into_iter().cloned().collect();
    assert_eq!(lost, named, "no other executor is removed");
    let remaining = api.members("small").await;
    assert_eq!(
        remaining,
        all.difference(&named).cloned().collect(),
        "no executor is created"
    );

    // Without a new target, removed executors are replaced.
    let first = remaining.first().expect("one").clone();
    api.send_ok("PUT /v1/groups/small", &json!({"kill": [first]}))
        .await;
    let lost = api.settle().await;
    assert!(
        matches!(&lost[..], [(id, Cause::Killed)] if id.to_string() == first),
        "{lost:?}"
    );
    assert_eq!(api.members("small").await.len(), 4);
    for unknown in [json!({"release": [77_777]}), json!({"release": ["77777"]})] {
        assert_eq!(api.send_json("PUT /v1/groups/small", &unknown).await, 404);
    }
    // The target applies even if the request also names an unknown executor id.
    let stale = json!({"target": 4, "release": ["1-77777"]});
    api.send_ok("PUT /v1/groups/small", &stale).await;
    // Killing or releasing an executor that has just terminated is not an error.
    for (executor, code) in [(&*first, 204), ("1-77777", 404)] {
        for action in ["kill", "release"] {
            let action = format!("POST /v1/executors/{executor}/{action}");
            assert_eq!(api.send_json(&action, &json!(null)).await, code, "{action}");
        }
    }
    for invalid in [json!({"release": ["x"]}), json!({"kill": "1-1"}), json!({})] {
        assert_eq!(
            api.send_json("PUT /v1/groups/small", &invalid).await,
            422,
            "{invalid}"
        );
    }
}

/// Returns the number and id of every executor, as the API reports them.
async fn numbers(api: &TestServer) -> Vec<(u64, String)> {
    let all = api.get("/v1/executors").await;
    let mut found = Vec::new();
    for executor in all["executors"].as_array().expect("a list") {
        let (id, number) = (&executor["id"], &executor["number"]);
        let id = id.as_str().expect("an id");
        let by_number = api.get(&format!("/v1/executors/{number}")).await;
        assert_eq!(by_number["id"], id);
        found.push((number.as_u64().expect("a number"), id.to_owned()));
    }
    found
}

#[tokio::test]
async fn executor_numbers_are_never_reused() {
    let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
    let (mut issued, mut fleets) = (BTreeSet::new(), 0);
    for end in [
        Shutdown::Leave,
        Shutdown::Delete,
        Shutdown::Delete,
        Shutdown::Drain,
    ] {
        let mut api = serve_on(cluster.clone(), Options::default()).await;
        api.settle().await;
        let before = numbers(&api).await;
        let one = &before[0].1;
        api.send_ok("PUT /v1/groups/small", &json!({"kill": [one]}))
            .await;
        api.wait_for_losses(1).await;
        let after = numbers(&api).await;
        issued.extend(
            before
                .into_iter()
                .chain(after)
                .map(|(number, id)| (number, id, fleets)),
        );
        api.running
            .handle
            .shutdown(end)
            .expect("the fleet is running");
        while let Some(event) = api.running.events.recv().await {
            if let Event::Notice(Notice::Drain { executor, .. }) = event {
                let _ = api.running.handle.drained(executor);
            }
        }
        api.running.finished().await.expect("a clean shutdown");
        fleets += u32::from(end != Shutdown::Leave);
    }
    let numbers: BTreeSet<u64> = issued.iter().map(|(number, ..)| *number).collect();
    assert_eq!(issued.len(), numbers.len(), "{issued:?}");
    assert_eq!(
        numbers.last(),
        Some(&(numbers.len() as u64)),
        "no number is skipped"
    );
}

#[tokio::test]
async fn executors_can_be_reported_in_batches() {
    let mut api = serve(Options::default()).await;
    let mut notices = api.listen("").await;
    let started = api.started().await;
    let (_, notice) = crate::http::next(&mut notices).await;
    assert!(notice["number"].is_u64(), "{notice}");
    let report =
        json!({"registered": started, "idle": {started[0].to_string(): 3, "2": 0}, "busy": []});
    api.send_ok("POST /v1/executors", &report).await;
    let handle = api.running.handle.clone();
    handle
        .wait_until_at_target()
        .await
        .expect("both have registered");
    let unknown = json!({"registered": [started[0], 99]});
    assert_eq!(api.send_json("POST /v1/executors", &unknown).await, 404);
    assert_eq!(
        api.send_json("POST /v1/executors", &json!({"lost": []}))
            .await,
        422
    );
    // A batch the size of a large fleet.
    let many: Vec<_> = (0..50_000).map(|_| started[0]).collect();
    api.send_ok("POST /v1/executors", &json!({"registered": many}))
        .await;
}

#[tokio::test]
async fn failed_executor_may_exit_within_grace_period() {
    let mut api = serve(Options::default()).await;
    api.settle().await;
    let both: Vec<String> = api.members("small").await.into_iter().collect();
    for id in &both {
        let failed = format!("POST /v1/executors/{id}/failed");
        // The earliest deadline applies.
        for within in [3_600_000, 1500, 60_000] {
            let body = json!({"reason": "connection lost", "within_ms": within});
            api.send_ok(&failed, &body).await;
        }
    }
    api.cluster.world(|world| {
        let pod = format!("demo-exec-{}", both[0]);
        world
            .kill_container(&pod, 137, None)
            .expect("the container is running");
    });
    let lost = api.wait_for_losses(2).await;
    let cause = |id: &String| {
        lost.iter()
            .find(|entry| entry.0.to_string() == *id)
            .map(|entry| &entry.1)
    };
    assert_eq!(
        cause(&both[0]),
        Some(&Cause::AppFailed {
            exit_code: Some(137)
        })
    );
    assert!(
        matches!(cause(&both[1]), Some(Cause::Unhealthy { .. })),
        "{lost:?}"
    );
}

/// An engine may add groups later, but can only reach a driver that is ready.
#[tokio::test]
async fn a_fleet_without_groups_is_ready_until_it_ends() {
    let mut api = serve(Options::default()).await;
    api.settle().await;
    api.send_ok("DELETE /v1/groups/small", &json!(null)).await;
    api.wait_for_losses(2).await;
    assert_eq!(api.get("/v1/fleet").await["groups"], json!({}));
    assert_eq!(api.request("GET /readyz", "", "").await.0, 200);
    let end = json!({"executors": "delete"});
    api.send_ok("POST /v1/fleet/shutdown", &end).await;
    api.running.finished().await.expect("a clean shutdown");
    assert_eq!(api.request("GET /readyz", "", "").await.0, 503);
}
