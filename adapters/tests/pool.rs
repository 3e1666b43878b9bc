//! A pool on the fake cluster, over HTTP: authorization, and the responses to executors and
//! clients. The simulator covers ordering and crashes.

use crate::{http::serve, on_fake::template};
use evenkeel::{
    GroupSpec,
    core::config::GroupConfig,
    http::{Options, PoolUser},
};
use serde_json::{Value, json};
use std::{net::SocketAddr, time::Duration};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines},
    net::TcpStream,
    time::timeout,
};

/// More connections than the control API has slots for ordinary clients.
const MANY: u64 = 300;

struct StreamingResponse(u16, Lines<BufReader<TcpStream>>);

impl StreamingResponse {
    /// Returns the next JSON object of the response, or null at its end.
    async fn next(&mut self) -> Value {
        loop {
            let line = timeout(Duration::from_secs(120), self.1.next_line()).await;
            match line.expect("no timeout").expect("read") {
                Some(line) if line.starts_with('{') => return line.parse().expect("JSON"),
                Some(_) => {}
                None => return Value::Null,
            }
        }
    }
}

async fn post(address: SocketAddr, token: &str, path: &str, body: &Value) -> StreamingResponse {
    let mut stream = TcpStream::connect(address).await.expect("connected");
    let body = body.to_string();
    let head = format!("Authorization: Bearer {token}\r\nContent-Type: application/json");
    let length = body.len();
    let text =
        format!("POST /v1/{path} HTTP/1.0\r\n{head}\r\nContent-Length: {length}\r\n\r\n{body}");
    stream.write_all(text.as_bytes()).await.expect("sent");
    let mut lines = BufReader::new(stream).lines();
    let first = lines.next_line().await.expect("read").expect("a response");
    StreamingResponse(first[9..12].parse().expect("a status"), lines)
}

/// Starts a fleet with an additional pool of `size` executors, and returns their standby
/// connections. Ada may hold two executors, Bob any number.
async fn pool(size: u64) -> (SocketAddr, Vec<StreamingResponse>) {
    let token = Some("all".to_owned());
    let mut api = serve(Options {
        token,
        ..Options::default()
    })
    .await;
    api.started().await;
    let mut ada = PoolUser::new("ada", "a");
    ada.limit = Some(2);
    api.server.set_users(vec![ada, PoolUser::new("bob", "b")]);
    let config = GroupConfig {
        pool: true,
        ..evenkeel::defaults::group()
    };
    let (address, handle) = (api.address, api.running.handle.clone());
    let spec = GroupSpec::new(template()).config(config).target(size);
    handle
        .set_group("warm", spec)
        .expect("the fleet is running");
    tokio::spawn(async move {
        while let Some(event) = api.running.events.recv().await {
            api.server.publish(&event);
        }
    });
    let created = handle.wait_until(|state| {
        state
            .groups
            .get("warm")
            .is_some_and(|state| state.counting == size)
    });
    created.await.expect("the fleet is running");
    let mut waiting = Vec::new();
    for number in 3..3 + size {
        let path = format!("executors/1-{number}/standby");
        waiting.push(post(address, "all", &path, &Value::Null).await);
    }
    let ready = handle.wait_until(|status| status.groups["warm"].serving == size);
    ready.await.expect("the fleet is running");
    (address, waiting)
}

#[tokio::test]
async fn executors_get_their_clients_arguments_and_limits_apply() {
    let (address, mut waiting) = pool(MANY).await;
    let request = json!({"count": 3, "args": ["of ada"], "env": {"A": "1"}});
    let mut ada = post(address, "a", "hires", &request).await;
    for executor in ["1-3", "1-4"] {
        assert_eq!(ada.next().await["executor"], executor);
    }
    // Ada's third executor, which exceeds her limit, does not block other users.
    let request = json!({"count": MANY - 3, "args": ["of bob"]});
    let _bob = post(address, "b", "hires", &request).await;
    let mut last = waiting.pop().expect("there are many");
    for (nth, executor) in waiting.iter_mut().enumerate() {
        let launch_spec = match nth {
            0 | 1 => json!({"args": ["of ada"], "env": {"A": "1"}}),
            _ => json!({"args": ["of bob"], "env": {}}),
        };
        assert_eq!(executor.next().await, launch_spec);
        assert_eq!(executor.next().await, Value::Null);
    }
    let returned = post(address, "a", "executors/1-3/kill", &Value::Null).await;
    assert_eq!(returned.0, 204);
    let lost = ada.next().await;
    assert_eq!(
        (&lost["executor"], &lost["cause"]),
        (&json!("1-3"), &json!("killed"))
    );
    assert_eq!(ada.next().await["notice"], "hired");
    assert_eq!(last.next().await["args"][0], "of ada");
}

#[tokio::test]
async fn user_token_only_covers_that_users_executors() {
    let (address, _waiting) = pool(2).await;
    let mut ada = post(address, "a", "hires", &json!({})).await;
    let receipt = ada.next().await["receipt"].clone();
    let stolen = receipt.as_str().expect("text");
    for (token, path, body, status, expected) in [
        (
            "b",
            "executors/1-3/kill",
            json!({}),
            403,
            "token of user bob",
        ),
        (
            "a",
            "executors/1-4/kill",
            json!({}),
            403,
            "token of user ada",
        ),
        (
            "a",
            "executors/1-3/standby",
            json!({}),
            403,
            "token of user ada",
        ),
        ("a", "fleet/resume", json!({}), 403, "token of user ada"),
        (
            "b",
            "hires",
            json!({"keep": [receipt]}),
            403,
            "receipt is invalid",
        ),
        (
            "b",
            "hires",
            json!({"keep": ["1-3"]}),
            403,
            "receipt is invalid",
        ),
        (stolen, "executors/1-3/busy", json!({}), 401, "Bearer"),
        (
            "a",
            "hires",
            json!({"group": "small"}),
            409,
            "pool groups: warm",
        ),
        ("a", "hires", json!({"env": {"A=": ""}}), 422, "contain ="),
        (
            "all",
            "executors/1-1/standby",
            json!({}),
            409,
            "is not a pool",
        ),
        ("all", "executors/1-9/standby", json!({}), 404, "1-9"),
    ] {
        let mut response = post(address, token, path, &body).await;
        let detail = response.next().await["detail"].to_string();
        assert_eq!(response.0, status, "{path} {body}: {detail}");
        assert!(detail.contains(expected), "{path} {body}: {detail}");
    }
    // Ada's next connection takes over the executor, and her first connection ends.
    let mut again = post(address, "a", "hires", &json!({"keep": [receipt]})).await;
    assert_eq!(again.next().await["notice"], "kept");
    assert_eq!(ada.next().await, Value::Null);
}
