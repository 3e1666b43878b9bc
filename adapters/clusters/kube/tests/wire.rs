//! How the Kubernetes adapter handles a server that disconnects, stalls, or is not an API server. A
//! local socket acts as the server.

use evenkeel_api::pod::OwnerReference;
use evenkeel_core::{
    Revision,
    input::Failure,
    observed::{Outcome, Refusal, WatchEnd, WatchEvent},
};
use evenkeel_kube::{KubeCluster, KubeOptions};
use evenkeel_port::{
    AvoidedNodes, Cluster, Inspect as _, LeaseError, LeaseRequest, ListParams, Ownership as _,
    Request,
};
use futures::StreamExt;
use std::{
    io::{Read, Write},
    net::{Shutdown, TcpListener},
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    thread,
    time::{Duration, Instant},
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Starts a mock server that sends one of `responses` per connection, and connects to it. Also
/// returns the request counter.
async fn server(responses: &[&str]) -> (KubeCluster, Arc<AtomicU64>) {
    let (port, requests) = slow_server(responses, Duration::ZERO);
    (connect(port).await, requests)
}

/// Starts a mock server that delays each response by `delay`. Returns its port and the request
/// counter.
fn slow_server(responses: &[&str], delay: Duration) -> (u16, Arc<AtomicU64>) {
    let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let requests = Arc::new(AtomicU64::new(0));
    let counted = Arc::clone(&requests);
    let responses: Vec<String> = responses
        .iter()
        .map(|response| (*response).to_owned())
        .collect();
    thread::spawn(move || {
        for response in responses {
            let (mut stream, _) = listener.accept().expect("a connection");
            let mut head = Vec::new();
            let mut buffer = [0; 4096];
            while !head.windows(4).any(|end| end == b"\r\n\r\n") {
                let read = stream.read(&mut buffer).unwrap_or(0);
                head.extend_from_slice(&buffer[..read]);
                if read == 0 {
                    break;
                }
            }
            counted.fetch_add(1, Ordering::SeqCst);
            thread::sleep(delay);
            // These calls fail if the client has canceled its request.
            let _ = stream.write_all(response.as_bytes());
            let _ = stream.shutdown(Shutdown::Write);
            // Read all remaining input. Otherwise closing would reset the connection before the
            // client has the response.
            while stream.read(&mut buffer).is_ok_and(|read| read > 0) {}
        }
    });
    (port, requests)
}

/// Connects to the server on `port` through a temporary kubeconfig.
async fn connect(port: u16) -> KubeCluster {
    let file = tempfile::NamedTempFile::new().expect("a file");
    connect_with_config(file.path(), port, "{}").await
}

/// Writes a kubeconfig for the server on `port`, with the given `user` entry.
fn write_config(path: &Path, port: u16, user: &str) {
    let cluster = format!("{{name: c, cluster: {{server: 'http://127.0.0.1:{port}'}}}}");
    let context = "{name: c, context: {cluster: c, user: u}}";
    let config = format!(
        "{{apiVersion: v1, kind: Config, current-context: c, clusters: [{cluster}], contexts: [{context}], users: [{{name: u, user: {user}}}]}}"
    );
    std::fs::write(path, config).expect("written");
}

async fn connect_with_config(path: &Path, port: u16, user: &str) -> KubeCluster {
    write_config(path, port, user);
    let options = KubeOptions {
        kubeconfig: Some(path.to_owned()),
        ..KubeOptions::default()
    };
    let connected = KubeCluster::connect(&options, "demo").await;
    connected.expect("a valid kubeconfig")
}

fn http_response(status: &str, headers: &str, body: &str) -> String {
    let length = body.len();
    format!(
        "HTTP/1.1 {status}\r\n{headers}Content-Length: {length}\r\nConnection: close\r\n\r\n{body}"
    )
}

/// The API server's response body for a missing object.
const ABSENT: &str = r#"{"kind":"Status","reason":"NotFound","code":404}"#;

fn absent() -> String {
    http_response("404 Not Found", "", ABSENT)
}

async fn create(cluster: &KubeCluster) -> Outcome {
    let (name, manifest) = ("p".into(), r#"{"metadata":{"name":"p"}}"#.to_owned());
    cluster.submit(Request::Create { name, manifest }).await
}

/// Returns the outcome of one create, and the number of requests that it took.
async fn outcome_of(response: &str) -> (Outcome, u64) {
    let (cluster, requests) = server(&[response]).await;
    let outcome = create(&cluster).await;
    let counted = requests.load(Ordering::SeqCst);
    assert_eq!(cluster.calls().get("create"), Some(&counted));
    (outcome, counted)
}

fn revision(n: u64) -> Revision {
    Revision::new(n).expect("not 0")
}

#[tokio::test]
async fn broken_connection_makes_outcome_unclear() {
    let unclear = Outcome::Unclear(Failure::Unreachable.into());
    assert_eq!(outcome_of("").await, (unclear.clone(), 1));
    let half = "HTTP/1.1 201 Created\r\nContent-Length: 900\r\n\r\n{\"kind\":\"Pod\"";
    assert_eq!(outcome_of(half).await, (unclear.clone(), 1));
    // If the body of a rejection is cut off, its reason is unknown.
    let half = "HTTP/1.1 403 Forbidden\r\nContent-Length: 900\r\n\r\n{\"kind\":\"Status\"";
    assert_eq!(outcome_of(half).await, (unclear, 1));
}

#[tokio::test]
async fn refused_connection_is_not_sent_and_not_counted() {
    let (cluster, _) = server(&[]).await;
    // The listener is closed shortly, when its thread exits.
    let not_sent = Outcome::Refused(Refusal::NotSent(Failure::Unreachable.into()));
    let mut outcome = create(&cluster).await;
    for _ in 0..100 {
        if outcome == not_sent {
            break;
        }
        outcome = create(&cluster).await;
    }
    assert_eq!(outcome, not_sent);
    let before = cluster.calls();
    assert_eq!(create(&cluster).await, not_sent);
    assert_eq!(cluster.calls(), before);
    let lease = cluster.lease(LeaseRequest::Get).await;
    assert_eq!(lease, Err(LeaseError::Failed(Failure::Unreachable)));
}

#[tokio::test]
async fn server_errors_are_not_retried() {
    for (code, head) in [
        (500, "Retry-After: 1\r\n"),
        (502, "Retry-After: 1\r\n"),
        (503, ""),
        (504, "Retry-After: 1\r\n"),
    ] {
        let error = http_response(&format!("{code} Trouble"), head, "later");
        let (outcome, requests) = outcome_of(&error).await;
        assert_eq!(
            (outcome, requests),
            (Outcome::Unclear(Failure::Server(code).into()), 1)
        );
    }
    let throttled = http_response(
        "429 Too Many Requests",
        "Retry-After: 3\r\n",
        "Too many requests, please try again later.\n",
    );
    let retry_after_ms = Some(3000);
    let refused = Outcome::Refused(Refusal::Throttled { retry_after_ms });
    assert_eq!(outcome_of(&throttled).await, (refused.clone(), 1));
    // An API server that is shutting down responds like this, without applying the request.
    let shuts_down = http_response("503 Service Unavailable", "Retry-After: 3\r\n", "later");
    assert_eq!(outcome_of(&shuts_down).await, (refused, 1));
}

/// An API server responds like this when its storage times out.
#[tokio::test]
async fn server_timeout_honors_retry_after() {
    let body = r#"{"kind":"Status","reason":"ServerTimeout","code":500,"details":{"retryAfterSeconds":1}}"#;
    let timeout = http_response("500 Internal Server Error", "Retry-After: 1\r\n", body);
    let retry_after_ms = Some(1000);
    let refused = Outcome::Refused(Refusal::Throttled { retry_after_ms });
    assert_eq!(outcome_of(&timeout).await, (refused, 1));
    let (cluster, _) = server(&[&timeout]).await;
    let began = Instant::now();
    let listed = cluster.list(ListParams::default(), Duration::MAX).await;
    assert_eq!(listed, Err(Failure::Server(500).into()));
    assert!(began.elapsed() >= Duration::from_secs(1));
}

#[tokio::test]
async fn oversized_response_is_rejected() {
    let huge_body = format!(r#"{{"gitVersion":"{}"}}"#, "x".repeat(17 << 20));
    let long = http_response("200 OK", "", &huge_body);
    assert_eq!(
        outcome_of(&long).await.0,
        Outcome::Unclear(Failure::Undecodable.into())
    );
    let (cluster, _) = server(&[&long]).await;
    let message = cluster.probe().await.expect_err("too long").to_string();
    assert!(message.contains("larger than 16 MiB"), "{message}");
}

#[tokio::test]
async fn non_api_server_response_is_not_a_success() {
    let page = http_response(
        "200 OK",
        "Content-Type: text/html\r\n",
        "<html>please sign in</html>",
    );
    assert_eq!(
        outcome_of(&page).await.0,
        Outcome::Unclear(Failure::Undecodable.into())
    );
    let elsewhere = http_response("302 Found", "Location: http://127.0.0.1:1/\r\n", "");
    assert_eq!(
        outcome_of(&elsewhere).await.0,
        Outcome::Unclear(Failure::Server(302).into())
    );
    let denied = http_response("403 Forbidden", "", "<html>403 Forbidden</html>");
    assert_eq!(
        outcome_of(&denied).await,
        (Outcome::Unclear(Failure::Server(403).into()), 1)
    );
    let (cluster, _) = server(&[&page]).await;
    assert_eq!(
        cluster.list(ListParams::default(), Duration::MAX).await,
        Err(Failure::Undecodable.into())
    );
}

#[tokio::test]
async fn a_taken_name_that_cannot_be_read_is_unclear() {
    let exists = http_response(
        "409 Conflict",
        "",
        r#"{"kind":"Status","reason":"AlreadyExists","message":"pods \"p\" already exists","code":409}"#,
    );
    let (cluster, _) = server(&[&exists, &http_response("500 Trouble", "", "")]).await;
    assert_eq!(
        create(&cluster).await,
        Outcome::Unclear(Failure::Server(500).into())
    );
    let (cluster, _) = server(&[&exists, &absent()]).await;
    assert_eq!(create(&cluster).await, Outcome::Exists(None));
}

const POD: &str = r#"{"metadata":{"name":"p","uid":"u","resourceVersion":"5","creationTimestamp":"2026-11-22T21:38:30Z"}}"#;

#[tokio::test]
async fn list_with_mixed_revisions_is_expired() {
    let page = |revision: u64, next: &str| {
        let body = format!(
            r#"{{"metadata":{{"resourceVersion":"{revision}","continue":"{next}"}},"items":[{POD}]}}"#
        );
        http_response("200 OK", "Date: Sun, 22 Nov 2026 21:38:32 GMT\r\n", &body)
    };
    let (cluster, _) = server(&[&page(8631, "more"), &page(8643, "")]).await;
    assert_eq!(
        cluster.list(ListParams::default(), Duration::MAX).await,
        Err(Failure::Expired.into())
    );
    let (cluster, _) = server(&[&page(8631, "more"), &page(8631, "")]).await;
    let listing = cluster
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list");
    let ages: Vec<_> = listing.pods.iter().map(|pod| pod.age_ms / 1000).collect();
    assert_eq!((listing.revision, ages), (revision(8631), vec![2, 2]));
    // The continue token has expired. The fresh token in the response belongs to a different
    // revision.
    let expired = http_response(
        "410 Gone",
        "",
        r#"{"kind":"Status","reason":"Expired","metadata":{"continue":"fresh"},"code":410}"#,
    );
    let (cluster, _) = server(&[&page(8631, "more"), &expired]).await;
    assert_eq!(
        cluster.list(ListParams::default(), Duration::MAX).await,
        Err(Failure::Expired.into())
    );
}

#[tokio::test]
async fn timeout_applies_per_page() {
    let page = |next: &str| {
        let body = format!(
            r#"{{"metadata":{{"resourceVersion":"9","continue":"{next}"}},"items":[{POD}]}}"#
        );
        http_response("200 OK", "", &body)
    };
    let (more, last) = (page("more"), page(""));
    let delay = Duration::from_secs(20);
    let listener = tokio::net::TcpListener::bind(("127.0.0.1", 0))
        .await
        .expect("a port");
    let cluster = connect(listener.local_addr().expect("an address").port()).await;
    let pages = [vec![more; 9], vec![last.clone()]].concat();
    tokio::spawn(async move {
        for page in pages {
            let (mut stream, _) = listener.accept().await.expect("a connection");
            let mut head = Vec::new();
            while !head.ends_with(b"\r\n\r\n") {
                head.push(stream.read_u8().await.expect("a request"));
            }
            // The delay passes on tokio's clock only.
            tokio::time::pause();
            tokio::time::advance(delay).await;
            tokio::time::resume();
            stream.write_all(page.as_bytes()).await.expect("written");
        }
    });
    let listing = cluster.list(ListParams::default(), delay * 9).await;
    assert_eq!(listing.expect("no page took too long").pods.len(), 10);

    let (port, _) = slow_server(&[&last], Duration::from_secs(3600));
    let (cluster, within) = (connect(port).await, Duration::from_millis(100));
    let listing = cluster.list(ListParams::default(), within).await;
    assert_eq!(listing, Err(Failure::TimedOut.into()));
}

/// Returns a kubeconfig user with an exec plugin whose credentials expire after up to `lifetime`
/// seconds. In `dir`, the plugin appends a line to `runs`, runs `prelude`, and waits while `gate`
/// exists. After 45 seconds, it creates `gave-up` and continues.
fn plugin(dir: &Path, prelude: &str, lifetime: u32) -> String {
    let script = format!(
        r#"cd {}; echo >> runs; {prelude}
        timeout 45 sh -c 'while [ -e gate ]; do sleep 0.05; done' || touch gave-up
        echo "{{status: {{token: t, expirationTimestamp: $(date -u -d '+{lifetime} seconds' +%Y-%m-%dT%H:%M:%SZ)}}}}""#,
        dir.display()
    );
    let script = serde_json::to_string(&script).expect("text");
    format!(
        "{{exec: {{apiVersion: client.authentication.k8s.io/v1, command: sh, args: [-c, {script}], interactiveMode: Never}}}}"
    )
}

/// The runtime is single-threaded, as in the CLI. The plugin can finish only if another task runs.
#[tokio::test]
async fn exec_plugin_does_not_block_the_runtime() {
    let dir = tempfile::tempdir().expect("a directory");
    let gone = absent();
    let (port, _) = slow_server(&[&*gone; 600], Duration::ZERO);
    let released = Arc::new(AtomicU64::new(0));
    let (gate, counted) = (dir.path().join("gate"), Arc::clone(&released));
    tokio::spawn(async move {
        loop {
            if std::fs::remove_file(&gate).is_ok() {
                counted.fetch_add(1, Ordering::SeqCst);
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    });
    let (path, user) = (
        dir.path().join("kubeconfig"),
        plugin(dir.path(), ": > gate", 2),
    );
    let cluster = connect_with_config(&path, port, &user).await;
    // The credentials expire, so the plugin runs again.
    while released.load(Ordering::SeqCst) < 2 {
        assert_eq!(
            cluster.lease(LeaseRequest::Get).await,
            Err(LeaseError::Absent)
        );
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    assert!(!dir.path().join("gave-up").exists());
}

#[tokio::test]
async fn canceled_request_does_not_cancel_exec_plugin() {
    let dir = tempfile::tempdir().expect("a directory");
    let [path, runs, gate] = ["kubeconfig", "runs", "gate"].map(|name| dir.path().join(name));
    let runs = || std::fs::read(&runs).expect("the plugin ran").len();
    let unauthorized = http_response("401 Unauthorized", "", "{}");
    let (port, _) = slow_server(&[&unauthorized, &absent()], Duration::ZERO);
    // Only the 401 may cause a refresh, because the plugin does not run again right after one.
    let cluster = connect_with_config(&path, port, &plugin(dir.path(), "", 3600)).await;
    std::fs::write(&gate, "").expect("written");
    let refused = cluster.lease(LeaseRequest::Get).await;
    assert_eq!(refused, Err(LeaseError::Failed(Failure::Unauthorized)));
    let mut canceled_while_running = 0;
    for _ in 0..600 {
        let request = cluster.lease(LeaseRequest::Get);
        let attempt = tokio::time::timeout(Duration::from_millis(200), request).await;
        assert!(attempt.is_err(), "the request did not wait for the plugin");
        canceled_while_running += u32::from(runs() >= 2);
        if canceled_while_running == 2 {
            break;
        }
    }
    assert_eq!(canceled_while_running, 2, "the plugin never started");
    std::fs::remove_file(&gate).expect("the file exists");
    assert_eq!(
        cluster.lease(LeaseRequest::Get).await,
        Err(LeaseError::Absent)
    );
    assert_eq!(runs(), 2, "once to connect, and once after the 401");
}

#[tokio::test]
async fn a_cluster_that_has_moved_is_found_again() {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("kubeconfig");
    let closed_port =
        TcpListener::bind(("127.0.0.1", 0)).and_then(|listener| listener.local_addr());
    let closed_port = closed_port.expect("a free port").port();
    // A server that drops each connection, as one does that rejects the client's certificate.
    let (dropping_port, _) = slow_server(&[""], Duration::ZERO);
    for before in [closed_port, dropping_port] {
        let cluster = connect_with_config(&path, before, "{}").await;
        let unreachable = Err(LeaseError::Failed(Failure::Unreachable));
        assert_eq!(cluster.lease(LeaseRequest::Get).await, unreachable);
        let (port, _) = slow_server(&[&absent()], Duration::ZERO);
        write_config(&path, port, "{}");
        assert_eq!(
            cluster.lease(LeaseRequest::Get).await,
            Err(LeaseError::Absent)
        );
    }
}

/// The kubeconfig is also reloaded if its context has been renamed.
#[tokio::test]
async fn a_context_may_be_renamed() {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("kubeconfig");
    let refused = http_response("401 Unauthorized", "", "{}");
    let (port, _) = slow_server(&[&refused, &absent()], Duration::ZERO);
    let cluster = connect_with_config(&path, port, "{}").await;
    let unauthorized = Err(LeaseError::Failed(Failure::Unauthorized));
    assert_eq!(cluster.lease(LeaseRequest::Get).await, unauthorized);
    let config = std::fs::read_to_string(&path).expect("the path exists");
    let config = config.replace("current-context: c", "current-context: d");
    let config = config.replace("contexts: [{name: c", "contexts: [{name: d");
    std::fs::write(&path, config).expect("written");
    let absent = Err(LeaseError::Absent);
    assert_eq!(cluster.lease(LeaseRequest::Get).await, absent);
}

/// The credentials are rejected and reloaded. By then, kubectl's current context points to another
/// cluster.
#[tokio::test]
async fn switching_context_does_not_switch_cluster() {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("kubeconfig");
    let refused = http_response("401 Unauthorized", "", "{}");
    let (port, requests) = slow_server(&[&refused, &absent()], Duration::ZERO);
    let (other, other_requests) = slow_server(&[&absent()], Duration::ZERO);
    let cluster = connect_with_config(&path, port, "{}").await;
    let unauthorized = Err(LeaseError::Failed(Failure::Unauthorized));
    assert_eq!(cluster.lease(LeaseRequest::Get).await, unauthorized);

    let config = std::fs::read_to_string(&path).expect("the path exists");
    let config = config.replace("current-context: c", "current-context: d");
    let config = config.replace(
        "clusters: [",
        &format!("clusters: [{{name: d, cluster: {{server: 'http://127.0.0.1:{other}'}}}}, "),
    );
    let config = config.replace(
        "contexts: [",
        "contexts: [{name: d, context: {cluster: d, user: u}}, ",
    );
    std::fs::write(&path, config).expect("written");
    assert_eq!(
        cluster.lease(LeaseRequest::Get).await,
        Err(LeaseError::Absent)
    );
    let both = [requests, other_requests].map(|counter| counter.load(Ordering::SeqCst));
    assert_eq!(both, [2, 0]);
}

#[tokio::test]
async fn undecodable_pod_does_not_affect_others() {
    let body = format!(
        r#"{{"metadata":{{"resourceVersion":"9"}},"items":[{{"metadata":{{"name":"odd"}},"spec":7}},{POD}]}}"#
    );
    let (cluster, _) = server(&[&http_response("200 OK", "", &body)]).await;
    let listing = cluster
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list");
    assert_eq!(listing.undecodable, ["odd".into()]);
    assert_eq!(listing.pods.len(), 1);
}

#[tokio::test]
async fn huge_pod_does_not_break_list() {
    let container = r#"{"name":"c","image":"i","resources":{"limits":{"memory":"1Gi"}}}"#;
    let containers = vec![container; 10_000].join(",");
    let status =
        r#"{"name":"c","state":{"terminated":{"exitCode":-9223372036854775808,"reason":""}}}"#;
    let statuses = vec![status; 10_000].join(",");
    let note = "x".repeat(1 << 20);
    let giant = format!(
        r#"{{"metadata":{{"name":"giant","uid":"u","resourceVersion":"5","annotations":{{"note":"{note}"}}}},
            "spec":{{"containers":[{containers}]}},"status":{{"phase":"Nonsense","containerStatuses":[{statuses}]}}}}"#
    );
    let body = format!(r#"{{"metadata":{{"resourceVersion":"9"}},"items":[{giant},{POD}]}}"#);
    let (cluster, _) = server(&[&http_response("200 OK", "", &body)]).await;
    let listing = cluster
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list");
    // A pod that cannot be decoded is reported by name, and never hides the other pod.
    let names = listing.pods.iter().map(|pod| &pod.name);
    let all: Vec<_> = names.chain(&listing.undecodable).collect();
    assert_eq!(all.len(), 2, "{all:?}");
    assert!(listing.pods.iter().any(|pod| &*pod.name == "p"));
}

async fn events(response: &str) -> Vec<WatchEvent> {
    let (cluster, _) = server(&[response]).await;
    let watch = cluster.watch(revision(1)).await.expect("a watch");
    watch.collect().await
}

#[tokio::test]
async fn watch_continues_after_undecodable_event_and_ends_once() {
    let seen = format!(r#"{{"type":"ADDED","object":{POD}}}"#);
    let odd = r#"{"type":"ADDED","object":{"metadata":{"name":"odd"},"status":7}}"#;
    let whole = events(&http_response("200 OK", "", &format!("{odd}\n{seen}\n"))).await;
    assert_eq!(whole[0], WatchEvent::Undecodable("odd".into()));
    assert!(matches!(&whole[1], WatchEvent::Seen(view) if &*view.name == "p"));
    assert_eq!(whole[2..], [WatchEvent::Ended(WatchEnd::Closed)]);

    // A proxy may close an idle connection at any byte.
    let closed = WatchEvent::Ended(WatchEnd::Closed);
    let midway = events(&http_response(
        "200 OK",
        "",
        &format!("{seen}\n{{\"type\":\"MOD"),
    ))
    .await;
    assert_eq!(midway[1..], *std::slice::from_ref(&closed));
    let cut = events(&format!(
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{:x}\r\n{seen}\n\r\n",
        seen.len() + 1
    ))
    .await;
    assert_eq!(cut[1..], [closed]);

    let gone = r#"{"type":"ERROR","object":{"kind":"Status","code":410,"reason":"Expired"}}"#;
    let expired = events(&http_response("200 OK", "", &format!("{gone}\n{seen}\n"))).await;
    assert_eq!(expired, [WatchEvent::Ended(WatchEnd::Expired)]);
}

#[tokio::test]
async fn rejected_watch_reports_reason() {
    let (cluster, _) = server(&[&http_response(
        "410 Gone",
        "",
        r#"{"kind":"Status","reason":"Expired","code":410}"#,
    )])
    .await;
    assert_eq!(
        cluster.watch(revision(1)).await.err(),
        Some(WatchEnd::Expired)
    );
    let (cluster, _) = server(&[&http_response("429 Too Many Requests", "", "later")]).await;
    let end = WatchEnd::Failed(Failure::Throttled.into());
    assert_eq!(cluster.watch(revision(1)).await.err(), Some(end));
}

#[tokio::test(flavor = "multi_thread")]
async fn bursts_reuse_connections_which_close_when_idle() {
    const CONCURRENCY: usize = 60;
    let listener = tokio::net::TcpListener::bind(("127.0.0.1", 0)).await;
    let listener = listener.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let arrived = Arc::new(tokio::sync::Barrier::new(CONCURRENCY));
    let open = Arc::new(AtomicU64::new(0));
    let accepted = Arc::new(AtomicU64::new(0));
    let (counted, total) = (open.clone(), accepted.clone());
    tokio::spawn(async move {
        loop {
            let (mut stream, _) = listener.accept().await.expect("a connection");
            let (arrived, open) = (arrived.clone(), counted.clone());
            open.fetch_add(1, Ordering::SeqCst);
            total.fetch_add(1, Ordering::SeqCst);
            tokio::spawn(async move {
                let mut request = [0; 4096];
                // No request is answered until all have arrived, so each one needs its own
                // connection.
                while stream.read(&mut request).await.is_ok_and(|read| read > 0) {
                    arrived.wait().await;
                    let length = ABSENT.len();
                    let gone = format!(
                        "HTTP/1.1 404 Not Found\r\nContent-Length: {length}\r\n\r\n{ABSENT}"
                    );
                    let written = stream.write_all(gone.as_bytes()).await;
                    written.expect("written");
                }
                open.fetch_sub(1, Ordering::SeqCst);
            });
        }
    });
    let cluster = connect(port).await;
    for _ in 0..3 {
        let deletes = (0..CONCURRENCY).map(|_| {
            cluster.submit(Request::Delete {
                name: "p".into(),
                uid: None,
                revision: None,
            })
        });
        let outcomes = futures::future::join_all(deletes).await;
        assert!(outcomes.iter().all(|outcome| *outcome == Outcome::Absent));
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    // A connection returns to the pool in the background, so a few may miss the next burst.
    let accepted = accepted.load(Ordering::SeqCst);
    assert!(accepted < 2 * CONCURRENCY as u64, "{accepted} connections");
    let closed = async {
        while open.load(Ordering::SeqCst) > 0 {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    // The pool looks for connections that were idle for 15 s once every 15 s.
    let closed = tokio::time::timeout(Duration::from_secs(60), closed).await;
    closed.unwrap_or_else(|_| panic!("{open:?} connections are still open"));
}

#[tokio::test]
async fn owner_is_gone_only_on_api_server_not_found() {
    let owner = |uid: &str| OwnerReference {
        api_version: "apps/v1".to_owned(),
        kind: "Deployment".to_owned(),
        name: "app".to_owned(),
        uid: uid.to_owned(),
    };
    let recreated = http_response("200 OK", "", r#"{"metadata": {"uid": "second"}}"#);
    // A proxy's generic 404 page.
    let proxy_404 = http_response("404 Not Found", "", "no such page");
    let (cluster, _) = server(&[&recreated, &absent(), &proxy_404]).await;
    for expected in [
        Ok(Some(owner("second"))),
        Ok(None),
        Err(Failure::Undecodable),
    ] {
        assert_eq!(cluster.owner_now(&owner("first")).await, expected);
    }
}

/// GROW-7: Karpenter adds no node for a pod whose required affinity names a node.
#[tokio::test]
async fn avoided_nodes_are_only_deprioritized_for_additional_pods_with_karpenter() {
    let (name, manifest) = ("p".into(), r#"{"spec":{}}"#.to_owned());
    let (request, nodes) = (Request::Create { name, manifest }, vec!["bad".into()]);
    let required = request.clone().with_excluded_nodes(&nodes);
    let preferred = request.clone().with_deprioritized_nodes(&nodes);
    assert_ne!(required, preferred);
    let installed = http_response("200 OK", "", "{}");
    for (discovery, is_replacement, expected) in [
        (&installed, false, &preferred),
        (&installed, true, &required),
        (&absent(), false, &required),
    ] {
        let (cluster, _) = server(&[discovery]).await;
        let avoid = AvoidedNodes::new(nodes.clone(), is_replacement);
        assert_eq!(&cluster.prepare(request.clone(), &avoid).await, expected);
    }
}
