//! A broken cluster configuration produces a one-line error, and an exit code that distinguishes
//! usage errors from cluster errors.

use evenkeel_tests::end_to_end::{Command, Fleet, Line, TestEnv};
use rustix::process::Signal;
use serde_json::{Value, json};
use std::{net::TcpListener, path::Path, time::Duration};

/// Maximum time until the error is reported.
const ERROR_TIMEOUT: Duration = Duration::from_secs(10);

async fn assert_fails_with(fleet: &Fleet, kubeconfig: &Path, code: i32, fragments: &[&str]) {
    let file = fleet.file(1, "delete", json!({}));
    let output = fleet
        .run_with_kubeconfig(&file, kubeconfig)
        .args(["--connect-timeout", "0s"])
        .run(ERROR_TIMEOUT)
        .await;
    let errors = output.errors();
    assert_eq!(output.code(), Some(code), "{errors}");
    // If the server is slow to respond, a waiting message precedes the error.
    let waiting_message = "waiting for the cluster to respond; press Ctrl-C to cancel";
    let errors = errors.trim_start_matches(waiting_message).trim_start();
    assert_eq!(errors.trim_end().lines().count(), 1, "one line: {errors}");
    assert!(errors.starts_with("error: "), "{errors}");
    for fragment in fragments {
        assert!(errors.contains(fragment), "{fragment} is not in: {errors}");
    }
    assert!(
        !errors.contains("fleet-controller"),
        "the error leaks a token: {errors}"
    );
    assert_eq!(output.text(), "", "nothing must have been started");
}

/// A service mesh sidecar starts after the driver: at first, connections are refused.
pub async fn proxy_starts_late(env: &mut TestEnv) {
    let fleet = env.fleet("meshed").await;
    let text = std::fs::read_to_string(env.kubeconfig()).expect("a kubeconfig");
    let mut config: Value = serde_json::from_str(&text).expect("JSON");
    let server = &mut config["clusters"][0]["cluster"]["server"];
    let upstream = server.as_str().and_then(|url| url.strip_prefix("https://"));
    let upstream = upstream.expect("the server's address").to_owned();
    // A socket that is bound but not listening refuses connections.
    let socket = tokio::net::TcpSocket::new_v4().expect("a socket");
    socket
        .bind(([127, 0, 0, 1], 0).into())
        .expect("a free port");
    *server = json!(format!(
        "https://{}",
        socket.local_addr().expect("its address")
    ));
    let kubeconfig = fleet.write("meshed", &config.to_string());
    let proxy = tokio::spawn(async move {
        tokio::time::sleep(Duration::from_secs(4)).await;
        let listener = socket.listen(128).expect("the socket listens");
        while let Ok((mut client, _)) = listener.accept().await {
            let server = tokio::net::TcpStream::connect(&upstream).await;
            let mut server = server.expect("the server accepts");
            tokio::spawn(
                async move { tokio::io::copy_bidirectional(&mut client, &mut server).await },
            );
        }
    });
    let file = fleet.file(2, "delete", json!({}));
    let run = fleet
        .run_with_kubeconfig(&file, &kubeconfig)
        .arg("--until-converged");
    let output = run.run(crate::TIMEOUT).await;
    proxy.abort();
    let errors = output.errors();
    assert_eq!(output.code(), Some(0), "{errors}");
    assert!(errors.starts_with("retrying for up to 10s: "), "{errors}");
}

pub async fn bad_kubeconfigs(env: &mut TestEnv) {
    let fleet = env.fleet("nowhere").await;
    let good: Value = {
        let text = std::fs::read_to_string(env.kubeconfig()).expect("a kubeconfig");
        serde_json::from_str(&text).expect("JSON")
    };
    let with = |name: &str, key: &str, value: Value| {
        let mut config = good.clone();
        *config.pointer_mut(key).expect("the key exists") = value;
        fleet.write(name, &config.to_string())
    };
    let server = "/clusters/0/cluster/server";

    let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a port");
    let port = listener.local_addr().expect("its address").port();
    let black_hole = with(
        "black-hole",
        server,
        json!(format!("https://127.0.0.1:{port}")),
    );
    assert_fails_with(&fleet, &black_hole, 3, &[&format!("127.0.0.1:{port}")]).await;
    drop(listener);
    assert_fails_with(
        &fleet,
        &black_hole,
        3,
        &[&format!("127.0.0.1:{port}"), "refused"],
    )
    .await;

    // A CA that did not sign the server's certificate.
    let other =
        rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
    let other = fleet.write("other.crt", &other.cert.pem());
    let kubeconfig = with(
        "certificate",
        "/clusters/0/cluster/certificate-authority",
        json!(other),
    );
    assert_fails_with(&fleet, &kubeconfig, 3, &["certificate"]).await;

    let kubeconfig = with("token", "/users/0/user", json!({"token": "wrong"}));
    assert_fails_with(&fleet, &kubeconfig, 3, &["401", "credentials"]).await;
    let kubeconfig = with("name", server, json!("https://nowhere.invalid"));
    assert_fails_with(&fleet, &kubeconfig, 3, &["nowhere.invalid"]).await;

    assert_fails_with(
        &fleet,
        &fleet.path("absent"),
        2,
        &["absent", "No such file"],
    )
    .await;
    let kubeconfig = fleet.write("no-yaml", "clusters: [\nusers: }");
    assert_fails_with(&fleet, &kubeconfig, 2, &["no-yaml"]).await;
    let kubeconfig = with("context", "/current-context", json!("elsewhere"));
    assert_fails_with(&fleet, &kubeconfig, 2, &["elsewhere"]).await;

    let file = fleet.file(1, "delete", json!({}));
    let run = || {
        let run = Command::new().arg("run").arg(&file);
        let run = run.args(["--namespace", "missing", "--kubeconfig"]);
        // Only a user with permissions in all namespaces learns that one is missing.
        run.arg(env.plane.kubeconfig())
    };
    let output = run().args(["--for", "3s"]).run(ERROR_TIMEOUT).await;
    let text = output.text();
    assert_eq!(output.code(), Some(1), "{text}");
    assert!(text.contains("the namespace does not exist"), "{text}");
    assert!(
        text.contains("time limit reached: this controller does not hold the lease"),
        "{text}"
    );
    let mut run = run().start();
    let missing = |line: &Line| line.text.contains("the namespace does not exist");
    run.wait_for_line(
        "the command reports the missing namespace",
        crate::TIMEOUT,
        missing,
    )
    .await;
    run.signal(Signal::INT);
    assert!(run.wait_with_output(ERROR_TIMEOUT).await.code().is_some());
}
