//! Executor logs: read from a mock Kubernetes API server, and served over the control API.

use crate::http::{TestServer, serve, serve_through};
use evenkeel::{
    Event,
    core::output::Notice,
    fake::{FakeCluster, World, WorldConfig},
    http::Options,
    kube::{KubeCluster, KubeOptions},
    port::{Cluster, Inspect, LogError, LogParams, LogText, Wrapper, async_trait},
};
use futures::{StreamExt, TryStreamExt, stream};
use std::{
    sync::{Arc, mpsc},
    time::Duration,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, UnixListener, UnixStream},
    time::{sleep, timeout},
};

const POD: &str = r#"{"metadata": {"name": "p", "annotations": {"kubectl.kubernetes.io/default-container": "worker"}},
    "spec": {"nodeName": "n", "containers": [{"name": "sidecar"}, {"name": "worker"}]}}"#;

/// Starts a mock server that sends each response after its delay. The receiver yields the requested
/// paths.
async fn server(
    responses: Vec<(u16, &'static str, Duration)>,
) -> (KubeCluster, mpsc::Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let (paths_tx, paths) = mpsc::channel();
    tokio::spawn(async move {
        for (code, body, after) in responses {
            let (mut stream, _) = listener.accept().await.expect("a connection");
            let mut head = Vec::new();
            while !head.ends_with(b"\r\n\r\n") {
                head.push(stream.read_u8().await.expect("a request"));
            }
            let head = String::from_utf8(head).expect("text");
            let path = head.split(' ').nth(1).expect("a path");
            paths_tx
                .send(path.to_owned())
                .expect("the test is receiving");
            sleep(after).await;
            let length = body.len();
            let response = format!(
                "HTTP/1.1 {code} Said\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}"
            );
            stream
                .write_all(response.as_bytes())
                .await
                .expect("written");
        }
    });
    let file = tempfile::NamedTempFile::new().expect("a file");
    let config = format!(
        "{{apiVersion: v1, kind: Config, current-context: c, clusters: [{{name: c, cluster: {{server: 'http://127.0.0.1:{port}'}}}}], \
         contexts: [{{name: c, context: {{cluster: c, user: u}}}}], users: [{{name: u, user: {{}}}}]}}"
    );
    std::fs::write(file.path(), config).expect("written");
    let options = KubeOptions {
        kubeconfig: Some(file.path().to_owned()),
        ..KubeOptions::default()
    };
    let cluster = KubeCluster::connect(&options, "demo").await;
    (cluster.expect("a valid kubeconfig"), paths)
}

async fn text(cluster: &KubeCluster, options: LogParams) -> Result<String, LogError> {
    let chunks: Vec<Vec<u8>> = cluster
        .log("p", options)
        .await?
        .try_collect()
        .await
        .expect("whole");
    Ok(String::from_utf8(chunks.concat()).expect("text"))
}

#[tokio::test]
async fn a_pods_log_is_that_of_its_main_container() {
    let immediate = Duration::ZERO;
    // When following, a kubelet responds only with the first line, however late that is.
    let late = Duration::from_millis(1500);
    let responses = vec![
        (200, POD, immediate),
        (200, "one\ntwo\n", immediate),
        (200, POD, immediate),
        (200, "three\n", late),
    ];
    let (cluster, paths) = server(responses).await;
    assert_eq!(
        text(&cluster, LogParams::default()).await.as_deref(),
        Ok("one\ntwo\n")
    );
    let options = LogParams {
        follow: true,
        tail: Some(5),
    };
    assert_eq!(text(&cluster, options).await.as_deref(), Ok("three\n"));
    let pod = "/api/v1/namespaces/default/pods/p";
    let log = format!("{pod}/log?container=worker");
    let follow = format!("{log}&follow=true&tailLines=5");
    assert_eq!(
        Vec::from_iter(paths.try_iter()),
        [pod, &*log, pod, &*follow]
    );
}

#[tokio::test]
async fn log_errors_explain_the_reason() {
    let waiting = r#"{"kind": "Status", "code": 400, "message": "container \"worker\" in pod \"p\" is waiting to start: ContainerCreating"}"#;
    let forbidden = r#"{"kind": "Status", "code": 403, "message": "pods \"p\" is forbidden: User \"u\" cannot get resource \"pods/log\""}"#;
    let immediate = |code, body| (code, body, Duration::ZERO);
    let late = Duration::from_millis(1500);
    let responses = vec![
        immediate(404, "{}"),
        immediate(200, POD),
        immediate(400, waiting),
        immediate(200, POD),
        immediate(403, forbidden),
        immediate(200, POD),
        (403, forbidden, late),
        immediate(200, POD),
        (403, forbidden, late),
    ];
    let (cluster, _paths) = server(responses).await;
    let log_error = async || {
        text(&cluster, LogParams::default())
            .await
            .expect_err("there is no log")
    };
    assert_eq!(log_error().await, LogError::Gone);
    assert!(
        matches!(log_error().await, LogError::None(reason) if reason.contains("is waiting to start"))
    );
    for _ in 0..2 {
        assert!(
            matches!(log_error().await, LogError::Failed(reason) if reason.contains("pods/log") && reason.contains("driver-rights.yaml"))
        );
    }
    // When following, the stream is already open by then, so it ends with the error message.
    let options = LogParams {
        follow: true,
        tail: None,
    };
    let text = text(&cluster, options).await.expect("a text");
    assert!(text.contains("pods/log"), "{text}");
}

#[tokio::test]
async fn pod_lookup_times_out() {
    let (cluster, paths) = server(vec![(200, POD, Duration::from_secs(3600))]).await;
    let log = tokio::spawn(async move { text(&cluster, LogParams::default()).await });
    while paths.try_recv().is_err() {
        sleep(Duration::from_millis(10)).await;
    }
    tokio::time::pause();
    let error = log.await.expect("no panic").expect_err("there is no log");
    assert!(
        matches!(&error, LogError::Failed(reason) if reason.contains("no response")),
        "{error}"
    );
}

#[tokio::test]
async fn http_log_is_plain_text_with_note_if_missing() {
    let mut api = serve(Options::default()).await;
    let id = api.started().await[0];
    let (code, head, body) = api
        .request(&format!("GET /v1/executors/{id}/log"), "", "")
        .await;
    // The body is chunked, so an empty log is only the terminating chunk.
    assert_eq!((code, body.trim_end()), (200, "0"), "{head}");
    for line in [
        "content-type: text/plain; charset=utf-8",
        "x-content-type-options: nosniff",
        "evenkeel-note: the fake cluster runs no containers",
    ] {
        assert!(head.contains(line), "{head}");
    }
    for (path, status, expected) in [
        ("7-7/log", 404, "executor 7-7 not found"),
        (&*format!("{id}/log?tail=all"), 400, "tail=NUMBER"),
    ] {
        let (code, _, body) = api
            .request(&format!("GET /v1/executors/{path}"), "", "")
            .await;
        assert!(
            code == status && body.contains(expected),
            "{path}: {code} {body}"
        );
    }
}

/// A fake cluster whose executors have the given log. Following is supported only for the `ENDLESS`
/// log.
struct ClusterWithLogs(FakeCluster, String);

const ENDLESS: &str = "for ever";

#[async_trait]
impl Wrapper for ClusterWithLogs {
    fn inner(&self) -> &dyn Cluster {
        &self.0
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

#[async_trait]
impl Inspect for ClusterWithLogs {
    async fn log_tail(&self, _: &str) -> Option<String> {
        Some(self.1.clone())
    }

    async fn log(&self, _: &str, options: LogParams) -> Result<LogText, LogError> {
        let text = stream::iter([Ok(self.1.clone().into_bytes())]);
        match (options.follow, &*self.1) {
            (_, ENDLESS) => Ok(text.chain(stream::pending()).boxed()),
            (true, _) => Err(LogError::NotFollowed),
            (false, _) => Ok(text.boxed()),
        }
    }
}

/// Starts two executors with the log `written`, and requests to follow the log of the first.
async fn follow(written: &str) -> (TestServer, String, UnixStream) {
    let fake = FakeCluster::new(World::new(WorldConfig::default()), "demo");
    let cluster = Arc::new(ClusterWithLogs(fake.clone(), written.to_owned()));
    let mut api = serve_through(cluster, fake, Options::default()).await;
    let id = api.started().await[0].to_string();
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("demo.sock");
    let listener = UnixListener::bind(&path).expect("bound");
    api.server.add_local(listener);
    let mut stream = UnixStream::connect(&path).await.expect("connected");
    let request = format!(
        "GET /v1/executors/{id}/log?follow=true HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).await.expect("sent");
    sleep(Duration::from_secs(600)).await;
    (api, id, stream)
}

#[tokio::test(start_paused = true)]
async fn slow_reader_gets_whole_log_and_note_if_not_followable() {
    // Larger than the socket buffer.
    let (_api, _, mut stream) = follow(&"0123456789\n".repeat(50_000)).await;
    let mut response = String::new();
    stream.read_to_string(&mut response).await.expect("text");
    assert!(response.contains("evenkeel-note: its log can't be followed"));
    assert_eq!(response.matches("0123456789\n").count(), 50_000);
}

#[tokio::test(start_paused = true)]
async fn log_of_lost_executor_ends() {
    let (mut api, id, mut stream) = follow(ENDLESS).await;
    let mut response = Vec::new();
    let hour = Duration::from_secs(3600);
    let all = timeout(hour, stream.read_to_end(&mut response)).await;
    assert!(all.is_err(), "the log of a running executor stays open");
    // The executor never registers, so it is eventually lost.
    let is_lost = |event: &Event| matches!(event, Event::Notice(Notice::Lost { executor, .. }) if executor.to_string() == id);
    loop {
        let event = api
            .running
            .events
            .recv()
            .await
            .expect("the fleet is running");
        api.server.publish(&event);
        if is_lost(&event) {
            break;
        }
    }
    let end = timeout(hour, stream.read_to_end(&mut response)).await;
    end.expect("the log ends").expect("text");
    assert!(String::from_utf8_lossy(&response).contains(ENDLESS));
}
