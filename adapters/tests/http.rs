//! The control API of a fleet on the fake cluster, tested with a plain HTTP client.

use crate::valid;
use evenkeel::{
    Event, Fleet, PodTemplate, Running,
    core::{ExecutorId, output::Notice},
    fake::{FakeCluster, Percent, World, WorldConfig},
    http::{Options, ServeError, Server},
    port::Cluster,
};
use serde_json::{Value, json};
use std::{collections::BTreeSet, net::SocketAddr, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Lines},
    net::{TcpListener, TcpStream},
    time::timeout,
};

/// Timeout for something that should happen eventually.
pub const TIMEOUT: Duration = Duration::from_secs(120);

pub struct TestServer {
    pub running: Running,
    pub server: Server,
    pub cluster: FakeCluster,
    pub address: SocketAddr,
}

pub async fn serve(options: Options) -> TestServer {
    serve_world(WorldConfig::default(), options).await
}

async fn serve_world(world: WorldConfig, options: Options) -> TestServer {
    serve_on(FakeCluster::new(World::new(world), "demo"), options).await
}

pub async fn serve_on(cluster: FakeCluster, options: Options) -> TestServer {
    serve_through(Arc::new(cluster.clone()), cluster, options).await
}

/// Like `serve_on`, but the fleet accesses the fake cluster through the wrapper `seen`.
pub async fn serve_through(
    seen: Arc<dyn Cluster>,
    cluster: FakeCluster,
    options: Options,
) -> TestServer {
    let pod = json!({"spec": {"containers": [{"name": "worker", "image": "worker:1"}]}});
    let template = PodTemplate::from_value(pod).expect("a valid template");
    let running = Fleet::builder("demo")
        .group("small", 2, template)
        .record_in_memory(1 << 20);
    let running = running.start(seen).expect("the fleet starts");
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    let server =
        Server::start(listener, running.handle.clone(), options).expect("the server is listening");
    TestServer {
        running,
        server,
        cluster,
        address,
    }
}

impl TestServer {
    /// Forwards events to the server until both executors have started.
    pub async fn started(&mut self) -> Vec<ExecutorId> {
        let mut started = Vec::new();
        while started.len() < 2 {
            let event = self
                .running
                .events
                .recv()
                .await
                .expect("the fleet is running");
            if let Event::Notice(Notice::Started { executor, .. }) = &event {
                started.push(*executor);
            }
            self.server.publish(&event);
        }
        started
    }

    async fn send(&self, request: &str, headers: &str, body: &str) -> TcpStream {
        let mut stream = TcpStream::connect(self.address).await.expect("connected");
        let text = format!(
            "{request} HTTP/1.1\r\nHost: {}\r\n{headers}Content-Length: {}\r\n\r\n{body}",
            self.address,
            body.len()
        );
        stream.write_all(text.as_bytes()).await.expect("sent");
        stream
    }

    /// Sends a request, and returns the status code, head and body of the response.
    pub async fn request(&self, request: &str, headers: &str, body: &str) -> (u16, String, String) {
        let headers = format!("Connection: close\r\n{headers}");
        let mut stream = self.send(request, &headers, body).await;
        let mut response = String::new();
        stream
            .read_to_string(&mut response)
            .await
            .expect("a response");
        let (head, body) = response.split_once("\r\n\r\n").expect("a head and a body");
        let code = head[9..12].parse().expect("a status");
        (code, head.to_ascii_lowercase(), body.to_owned())
    }

    /// Gets `path`, and checks that the response is JSON that conforms to the OpenAPI document.
    pub async fn get(&self, path: &str) -> Value {
        let (code, _, body) = self.request(&format!("GET {path}"), "", "").await;
        assert_eq!(code, 200, "{path}: {body}");
        let response = serde_json::from_str(&body).expect("JSON");
        assert_eq!(
            valid::schema_violations(path, &response),
            [""; 0],
            "{path}: {body}"
        );
        response
    }

    /// Sends a JSON request and asserts that it succeeds with 204.
    pub async fn send_ok(&self, request: &str, body: &Value) {
        assert_eq!(self.send_json(request, body).await, 204, "{request} {body}");
    }

    pub async fn send_json(&self, request: &str, body: &Value) -> u16 {
        let headers = "Content-Type: application/json\r\n";
        let (code, _, _) = self.request(request, headers, &body.to_string()).await;
        code
    }

    pub async fn listen(&self, headers: &str) -> Lines<BufReader<TcpStream>> {
        BufReader::new(self.send("GET /v1/notices", headers, "").await).lines()
    }
}

/// Returns the sequence number and data of the next event.
pub async fn next(stream: &mut Lines<BufReader<TcpStream>>) -> (u64, Value) {
    let event = timeout(TIMEOUT, event(stream));
    event.await.expect("no timeout")
}

async fn event(stream: &mut Lines<BufReader<TcpStream>>) -> (u64, Value) {
    let (mut id, mut data) = (None, None);
    loop {
        let line = stream.next_line().await.expect("the stream is open");
        let line = line.expect("a line");
        if let Some(text) = line.strip_prefix("id: ") {
            id = text
                .split_once('-')
                .and_then(|(_, number)| number.parse().ok());
        } else if let Some(text) = line.strip_prefix("data: ") {
            data = serde_json::from_str(text).ok();
        }
        if let (Some(id), Some(data)) = (id, &data) {
            return (id, Value::clone(data));
        }
    }
}

#[tokio::test]
async fn engine_reports_and_receives_notices_over_http() {
    let mut api = serve(Options::default()).await;
    let mut notices = api.listen("").await;
    let started = api.started().await;
    let (first, notice) = next(&mut notices).await;
    assert_eq!((first, &notice["notice"]), (1, &json!("started")));
    assert_eq!(notice["executor"], json!(started[0]));
    let timestamp = notice["at"].as_u64().expect("a timestamp");
    assert!(timestamp <= api.running.handle.now().0);
    assert_eq!(next(&mut notices).await.0, 2);

    // A reconnecting client resumes or starts over. A client with another server's id gets a
    // `missed` event.
    let mut other = api.listen("Last-Event-ID: 123-1\r\n").await;
    assert_eq!(next(&mut other).await, (0, json!({"notice": "missed"})));
    assert_eq!(next(&mut other).await.0, 1);
    let mut from_start = api.listen("Last-Event-ID: 0\r\n").await;
    assert_eq!(next(&mut from_start).await.0, 1);

    for executor in &started {
        let registered = format!("POST /v1/executors/{executor}/registered");
        api.send_ok(&registered, &json!(null)).await;
    }
    let handle = api.running.handle.clone();
    handle
        .wait_until_at_target()
        .await
        .expect("the fleet reaches its target");
    let (code, _, fleet) = api.request("GET /v1/fleet", "", "").await;
    let fleet: Value = serde_json::from_str(&fleet).expect("JSON");
    assert_eq!((code, &fleet["at_target"]), (200, &json!(true)));
    assert_eq!(fleet["groups"]["small"]["by_class"], json!({"running": 2}));
    let status = handle.status().borrow().clone();
    let mut groups = fleet["groups"].clone();
    let group = groups["small"].as_object_mut().expect("a group");
    assert_eq!(group.remove("verdict").as_ref(), Some(&fleet["verdict"]));
    assert_eq!(
        groups,
        evenkeel::json::status(&status)["groups"],
        "the JSON matches the CLI's output"
    );
    assert_eq!(api.request("GET /readyz", "", "").await.0, 200);

    let headers = "Content-Type: application/json\r\n";
    let smaller = api.request("PUT /v1/groups/small", headers, r#"{"target": 1}"#);
    let (code, head, _) = smaller.await;
    assert_eq!(code, 204);
    assert!(
        head.contains("evenkeel-effect: the target of small changes from 2 to 1."),
        "{head}"
    );
    let idle = format!("POST /v1/executors/{}/release", started[0]);
    api.send_ok(&idle, &json!(null)).await;
    loop {
        let event = api
            .running
            .events
            .recv()
            .await
            .expect("the fleet is running");
        api.server.publish(&event);
        let (_, notice) = next(&mut notices).await;
        if notice["notice"] == "drain" {
            assert_eq!(notice["executor"], json!(started[0]));
            break;
        }
    }

    api.send_ok("POST /v1/fleet/shutdown", &json!({"executors": "drain"}))
        .await;
    let larger = json!({"target": 5});
    assert_eq!(api.send_json("PUT /v1/groups/small", &larger).await, 409);

    // Subscribers receive the notices of the shutdown.
    let shutdown = json!({"executors": "delete"});
    api.send_ok("POST /v1/fleet/shutdown", &shutdown).await;
    while let Some(event) = api.running.events.recv().await {
        api.server.publish(&event);
    }
    api.running.finished().await.expect("a clean shutdown");
    assert_eq!(
        api.send_json("POST /v1/fleet/shutdown", &shutdown).await,
        410
    );
    api.server.close().await;
    let mut rest = Vec::<Value>::new();
    while let Ok(Some(line)) = notices.next_line().await {
        let data = line.strip_prefix("data: ");
        rest.extend(data.map(|data| serde_json::from_str::<Value>(data).expect("JSON")));
    }
    let [.., lost, stopped] = &rest[..] else {
        panic!("too few notices: {rest:?}");
    };
    assert_eq!(lost["notice"], "lost");
    assert_eq!(stopped["verdict"]["state"], "stopped");
}

#[tokio::test]
async fn client_can_resume_before_receiving_any_notice() {
    let mut api = serve(Options::default()).await;
    let mut joined = api.listen("").await;
    let resume_header = loop {
        let line = joined.next_line().await.expect("the stream is open");
        let line = line.expect("a line");
        assert_ne!(line, "", "the response has a Last-Event-ID header");
        if let Some(id) = line.strip_prefix("last-event-id: ") {
            break format!("Last-Event-ID: {id}\r\n");
        }
    };
    drop(joined);
    api.started().await;
    let mut back = api.listen(&resume_header).await;
    assert_eq!(next(&mut back).await.0, 1);
}

/// Invalid requests with their header and body, followed by the expected status code and part of
/// the error detail.
const INVALID_REQUESTS: &str = r#"
GET /v2/fleet |  |  | 404 | /openapi.json
POST /v1/fleet |  |  | 405 | method not allowed
PUT /v1/groups/none | Content-Type: application/json | {"target": 1} | 404 | no group
PUT /v1/groups/small | Content-Type: application/json | {"target": -1} | 422 | target
PUT /v1/groups/small | Content-Type: application/json | {"traget": 1} | 422 | traget
PUT /v1/groups/small | Content-Type: application/json | {"target": 99999999999} | 422 | from 0 to 1073741824
PUT /v1/groups/small | Content-Type: application/json | { | 400 | JSON
PUT /v1/groups/small | Content-Type: application/json | {"image": "a", "maximum": 1, "target": 2} | 422 | maximum: 1 is less than target
PUT /v1/groups/small | Content-Type: application/json | {"image": "a", "roll": {"every": 5}} | 422 | roll.every: 5 has no unit
PUT /v1/groups/small | Content-Type: application/json | {"image": "a", "claims": {"size": "1Gi", "path": "here"}} | 422 | claims.path:
PUT /v1/groups/small | Content-Type: application/json | {"image": "a", "claims": {"size": "1Gi", "mount_path": "here"}} | 422 | claims.mount_path:
PUT /v1/groups/small | Content-Type: application/json | {"template": {"spec": {"containers": []}}} | 422 | template.spec.containers
PUT /v1/groups/small | Content-Type: application/json | {"target": 1, "maximum": 2} | 422 | image or template is required
PUT /v1/groups/small |  | {"target": 1} | 415 | application/json
POST /v1/executors/seven/busy |  |  | 404 | 1-17
GET /v1/notices | Last-Event-ID: ä |  | 400 | Last-Event-ID
GET /metrics |  |  | 404 | metrics are not enabled
GET /v1/fleet | Origin: https://example.com |  | 403 | only accepts local requests
"#;

#[tokio::test]
async fn invalid_requests_return_problem_details() {
    let api = serve(Options::default()).await;
    for row in INVALID_REQUESTS.trim().lines() {
        let [request, headers, body, expected, expected_detail] =
            row.split(" | ").collect::<Vec<_>>()[..]
        else {
            panic!("{row}");
        };
        let headers = match headers {
            "" => String::new(),
            header => format!("{header}\r\n"),
        };
        let (code, head, body) = api.request(request, &headers, body).await;
        assert_eq!(code.to_string(), expected, "{request}: {body}");
        assert!(
            head.contains("application/problem+json"),
            "{request}: {head}"
        );
        let problem: Value = serde_json::from_str(&body).expect("JSON");
        assert_eq!(problem["status"], code, "{request}");
        let detail = problem["detail"].as_str().expect("a detail");
        assert!(detail.contains(expected_detail), "{request}: {detail}");
    }
}

#[tokio::test]
async fn dashboard_needs_no_token_and_contains_no_data() {
    let options = Options {
        token: Some("secret".to_owned()),
        ..Options::default()
    };
    let api = serve(options).await;
    assert_eq!(api.request("GET /v1/fleet", "", "").await.0, 401);
    for page in ["/", "/past"] {
        let (code, head, body) = api.request(&format!("GET {page}"), "", "").await;
        assert_eq!(code, 200, "{page}");
        assert!(
            head.contains("content-security-policy: default-src 'none'"),
            "{head}"
        );
        assert!(!body.contains("demo"), "{body}");
        // Every file that the page references is served.
        let (mut rest, mut files) = (&*body, 0);
        while let Some((_, after)) = rest.split_once("=\"/") {
            let (file, after) = after.split_once('"').expect("the end of it");
            let (code, _, text) = api.request(&format!("GET /{file}"), "", "").await;
            assert!(code == 200 && !text.is_empty(), "{page}: /{file}: {code}");
            (rest, files) = (after, files + 1);
        }
        assert!(files >= 5, "{page}: {files}");
    }
}

#[tokio::test]
async fn openapi_document_matches_routes() {
    let mut api = serve(Options::default()).await;
    let one = api.started().await[0].to_string();
    let document = api.get("/openapi.json").await;
    assert_eq!(valid::validation_errors(&document), [""; 0]);
    let paths = document["paths"].as_object().expect("paths");
    let routes = include_str!("../http/src/lib.rs").split(".route(").skip(1);
    let routes = routes.filter_map(|route| route.split('"').nth(1));
    let own = ["/openapi.json", "/healthz", "/readyz"];
    let served: BTreeSet<_> = routes.filter(|route| !own.contains(route)).collect();
    assert_eq!(served, paths.keys().map(String::as_str).collect());
    let responses = &document["paths"]["/v1/fleet"]["get"]["responses"];
    assert!(responses["200"].is_object() && responses["default"].is_object());
    assert_eq!(document["security"], json!([{"token": []}, {}]));
    // Two types with the same name would collapse into one schema.
    let schemas = &document["components"]["schemas"];
    assert!(schemas["Shutdown"]["properties"]["executors"].is_object());
    assert!(schemas["End"]["properties"]["cause"].is_object());
    // Every documented route is served.
    for (path, methods) in paths {
        for method in methods.as_object().expect("methods").keys() {
            if path == "/v1/notices" || path == "/metrics" {
                continue;
            }
            let path = path.replace("{group}", "small").replace("{id}", &one);
            let request = format!("{} {path}", method.to_uppercase());
            let (code, _, body) = api.request(&request, "", "").await;
            assert_ne!(code, 405, "{request}");
            assert!(!body.contains("unknown path"), "{request}");
        }
    }
}

#[tokio::test]
async fn configured_token_is_required() {
    let options = Options {
        token: Some("canary".to_owned()),
        metrics: Some(Arc::new(|| "some 1\n".to_owned())),
    };
    assert!(!format!("{options:?}").contains("canary"));
    let api = serve(options).await;
    assert_eq!(api.request("GET /v1/fleet", "", "").await.0, 401);
    assert_eq!(api.request("GET /healthz", "", "").await.0, 200);
    let token = "Authorization: Bearer canary\r\n";
    assert_eq!(api.request("GET /v1/fleet", token, "").await.0, 200);
    assert_eq!(api.request("GET /metrics", token, "").await.2, "some 1\n");

    let listener = TcpListener::bind("0.0.0.0:0").await.expect("a port");
    let open = Server::start(listener, api.running.handle.clone(), Options::default());
    assert!(matches!(open, Err(ServeError::NoToken(_))));
}

#[tokio::test]
async fn docs_page_mentions_every_route() {
    let page = include_str!("../../docs/reference/http.md");
    let api = serve(Options::default()).await;
    let document = api.get("/openapi.json").await;
    for path in document["paths"].as_object().expect("paths").keys() {
        let word = path.rsplit('/').next().unwrap_or_default();
        let is_documented = page.contains(path.as_str()) || page.contains(&format!("`{word}`"));
        assert!(is_documented, "{path}");
    }
}

#[tokio::test]
async fn executors_and_their_history_are_served() {
    let mut api = serve(Options::default()).await;
    let started = api.started().await;
    let handle = api.running.handle.clone();
    for executor in &started {
        handle.registered(*executor).expect("the fleet is running");
    }
    handle
        .wait_until_at_target()
        .await
        .expect("the fleet reaches its target");
    let mut listed = api.get("/v1/executors").await;
    for executor in listed["executors"].as_array_mut().expect("a list") {
        assert!(executor["age_ms"].take().is_u64());
    }
    let one = json!({
        "id": started[0], "number": handle.number_of(started[0]), "group": "small", "class": "running", "registered": true, "counting": true, "leaves_by": null, "age_ms": null,
    });
    let all = listed["executors"].as_array().expect("a list");
    assert!(all.len() == 2 && all.contains(&one), "{listed}");

    // Replace all executors, one after another. The first one is then gone, but its history is
    // still available.
    api.send_ok("POST /v1/groups/small/roll", &json!(null))
        .await;
    assert_eq!(
        api.send_json("POST /v1/groups/other/roll", &json!(null))
            .await,
        404
    );
    let path = format!("GET /v1/executors/{}", started[0]);
    let details = loop {
        let event = api
            .running
            .events
            .recv()
            .await
            .expect("the fleet is running");
        match event {
            Event::Notice(Notice::Started { executor, .. }) => {
                handle.registered(executor).expect("the fleet is running");
            }
            Event::Notice(Notice::Drain { executor, .. }) => {
                handle.drained(executor).expect("the fleet is running");
            }
            Event::Notice(Notice::Lost { executor, .. }) if executor == started[0] => {
                // The history page is cached for a second.
                tokio::time::sleep(Duration::from_millis(1100)).await;
                break api.request(&path, "", "").await.2;
            }
            _ => {}
        }
    };
    let details: Value = serde_json::from_str(&details).expect("JSON");
    assert_eq!(details["class"], "gone", "{details}");
    assert_eq!(details["end"]["cause"], "rolled", "{details}");
    assert!(details["node"].is_string(), "{details}");
    let messages = details["life"].as_array().expect("a list").iter();
    let messages: Vec<&str> = messages
        .filter_map(|entry| entry["says"].as_str())
        .collect();
    for step in ["pending", "running", "registered", "terminating", "gone"] {
        assert!(messages.contains(&step), "{step} is not in {messages:?}");
    }
    let (code, _, _) = api.request("GET /v1/executors/7-7", "", "").await;
    assert_eq!(code, 404);

    let (_, head, record) = api.request("GET /v1/flight", "", "").await;
    assert!(head.contains("attachment; filename=\"demo.flight.jsonl\""));
    evenkeel::runtime::replay(record.as_bytes()).expect("a flight record");
    let past = api.get("/v1/past").await;
    assert_eq!(past["groups"][0]["name"], "small");
}

#[tokio::test]
async fn pending_reasons_quote_the_cluster() {
    let mut world = WorldConfig::default();
    world.fault_profile.pull_errors = Percent::new(100);
    let api = serve_world(world, Options::default()).await;
    let get_reasons = async || {
        let fleet = api.get("/v1/fleet").await;
        fleet["groups"]["small"]["unmet"]["starting"]["says"].clone()
    };
    let both = async {
        loop {
            let reasons = get_reasons().await;
            if reasons[0]["executors"] == 2 {
                return reasons;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let reasons = timeout(TIMEOUT, both).await;
    let reasons = reasons.expect("both executors are pending for the same reason");
    assert_eq!(
        reasons.as_array().map(Vec::len),
        Some(1),
        "identical reasons are merged"
    );
    let message = reasons[0]["says"].as_str().expect("a sentence");
    assert!(
        message.starts_with("image `worker:1` can't be pulled"),
        "{message}"
    );

    let all = api.get("/v1/executors").await;
    let id = all["executors"][0]["id"].as_str().expect("an id");
    let one = api.get(&format!("/v1/executors/{id}")).await;
    let pending_reason = one["waits"].as_str().expect("a sentence");
    assert!(
        pending_reason.starts_with("image `worker:1` can't be pulled"),
        "{pending_reason}"
    );
}

/// Returns the rows of the table of causes in docs/reference/rules.md, as plain text.
fn causes() -> Vec<Vec<String>> {
    let rules = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/rules.md");
    let rules = std::fs::read_to_string(rules).expect("the page");
    let (_, table) = rules.split_once("\n## Causes\n").expect("it exists");
    let rows = table.lines();
    let rows = rows.filter_map(|line| line.strip_prefix("| `")?.strip_suffix('|'));
    let plain = |cell: &str| cell.trim().replace('`', "");
    rows.map(|row| row.split('|').map(plain).collect())
        .collect()
}

/// The dashboard must describe each cause exactly as docs/reference/rules.md does.
#[test]
fn dashboard_cause_texts_match_the_docs() {
    let mut lines = Vec::new();
    for row in causes() {
        let [name, _, meaning, todo] = &row[..] else {
            panic!("{row:?}");
        };
        lines.push(match &**todo {
            "nothing" => format!("  {name}: [{meaning:?}],\n"),
            _ => format!("  {name}: [{meaning:?}, {todo:?}],\n"),
        });
    }
    let script = include_str!("../http/src/dashboard/script/causes.js");
    let missing: String = lines
        .iter()
        .filter(|line| !script.contains(*line))
        .cloned()
        .collect();
    assert_eq!(missing, "", "not in script/causes.js");
    let listed = script.lines().filter(|line| line.starts_with("  "));
    assert_eq!(listed.count(), lines.len());
}
