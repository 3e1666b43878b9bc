//! `evenkeel validate` submits a fleet file's pods to the cluster as dry runs. A mock server acts
//! as the cluster. The suite `obstacles` tests permissions and quotas on a real one.

use crate::{
    kit::{assert_can_finish_within, assert_contains},
    server::{kubeconfig, serve},
};
use serde_json::{Value, json};
use std::{
    fs,
    net::SocketAddr,
    process::Command,
    sync::{Arc, Mutex},
    thread,
    time::Duration,
};
use tempfile::TempDir;

/// Returns the server's response to a pod: a status code, a rejection message, and a warning.
type Responder = fn(&Value) -> (u16, String, &'static str);

struct Server {
    address: SocketAddr,
    /// The request lines of the creates of pods and claims.
    requests: Arc<Mutex<Vec<String>>>,
}

impl Server {
    fn start(respond: Responder) -> Self {
        let requests = Arc::new(Mutex::new(Vec::new()));
        let recorded = requests.clone();
        let address = serve(move |first, body| {
            let pod: Value = serde_json::from_slice(body).unwrap_or_default();
            if !matches!(pod["kind"].as_str(), Some("Pod" | "PersistentVolumeClaim")) {
                assert!(
                    !first.starts_with("POST")
                        || first.contains("dryRun=All")
                        || first.contains("reviews")
                );
                let other = json!({"gitVersion": "v1.34.3", "status": {"allowed": true}});
                return (200, String::new(), other.to_string());
            }
            recorded.lock().expect("no panic").push(first.to_owned());
            let (code, message, warning) = respond(&pod);
            let body = if code == 201 {
                pod
            } else {
                json!({"kind": "Status", "code": code, "reason": "Forbidden", "message": message})
            };
            let warning = match warning {
                "" => String::new(),
                text => format!("Warning: 299 - {}\r\n", Value::from(text)),
            };
            (code, warning, body.to_string())
        });
        Self { address, requests }
    }

    fn requests(&self) -> Vec<String> {
        self.requests.lock().expect("no panic").clone()
    }
}

/// Creates a directory with a fleet file and a kubeconfig for `server`.
fn fleet_dir(groups: &str, server: &Server) -> TempDir {
    let dir = tempfile::tempdir().expect("a directory");
    let file = format!("fleet: demo\ncluster: kube\nnamespace: engines\ngroups: {{{groups}}}\n");
    fs::write(dir.path().join("fleet.yaml"), file).expect("written");
    let config = kubeconfig(server.address);
    fs::write(dir.path().join("kubeconfig"), config).expect("written");
    dir
}

/// Runs `validate`, asserts that the file is accepted, and returns standard error.
fn validate(dir: &TempDir, args: &[&str]) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
    let command = command.args(["validate", "fleet.yaml"]).args(args);
    let command = command.current_dir(dir.path()).env_remove("KUBECONFIG");
    let command = command.env_remove("KUBERNETES_SERVICE_HOST");
    // Connections to this machine must bypass the proxy.
    let command = command.envs(["HTTP_PROXY", "HTTPS_PROXY"].map(|name| (name, "127.0.0.1:1")));
    let command = command.env("NO_PROXY", "example.org,");
    let output = command
        .env("HOME", "/nonexistent")
        .output()
        .expect("the process runs");
    let out = String::from_utf8(output.stdout).expect("text");
    assert!(
        out.starts_with("fleet.yaml: valid: fleet demo (cluster: kube)"),
        "{out}"
    );
    assert_eq!(output.status.code(), Some(0));
    String::from_utf8(output.stderr).expect("text")
}

const KUBECONFIG: &[&str] = &["--kubeconfig", "kubeconfig"];

/// Returns the exit status for a fleet that wants a pod, which the cluster rejects.
pub fn status_of_rejected_fleet() -> i32 {
    let server = Server::start(|_| (403, "no".to_owned(), ""));
    let dir = fleet_dir("a: {image: i, target: 1}", &server);
    let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
    let command = command.args(["validate", "fleet.yaml"]).args(KUBECONFIG);
    let output = command.current_dir(dir.path()).output();
    let status = output.expect("the process runs").status;
    status.code().expect("an exit status")
}

fn runs_as_non_root(pod: &Value) -> bool {
    let spec = &pod["spec"];
    let contexts =
        [spec, &spec["containers"][0]].map(|spec| &spec["securityContext"]["runAsNonRoot"]);
    contexts.contains(&&Value::Bool(true))
}

#[test]
fn restricted_namespace_warning_suggests_the_right_key() {
    let server = Server::start(|pod| {
        let violates = r#"pods "p" is forbidden: violates PodSecurity "restricted:latest": runAsNonRoot != true"#;
        if runs_as_non_root(pod) {
            (201, String::new(), "")
        } else {
            (403, violates.to_owned(), "")
        }
    });
    let groups = "a: {image: i}, b: {image: i}, c: {image: i, run_as_root: true}, d: {image: i, restricted: true}";
    let stderr = validate(&fleet_dir(groups, &server), KUBECONFIG);
    let lines: Vec<&str> = stderr.lines().collect();
    assert_eq!(lines.len(), 2, "{stderr}");
    let starts = |with: &str| lines.iter().find(|line| line.starts_with(with));
    let ordinary = starts("warning: groups a, b: namespace engines ").expect("a warning");
    assert!(
        ordinary.contains("set `restricted: true` to make this explicit"),
        "{stderr}"
    );
    let as_root = starts("warning: group c: namespace engines ").expect("a warning");
    assert!(as_root.contains("instead of `run_as_root`"), "{stderr}");
    assert!(as_root.contains("runAsNonRoot != true"), "{stderr}");
    let requests = server.requests();
    // Groups a and b share a template, which is also tried in its restricted form.
    assert_eq!(requests.len(), 4, "{requests:?}");
    for line in requests {
        let path = "POST /api/v1/namespaces/engines/pods?";
        assert!(
            line.starts_with(path) && line.contains("&dryRun=All "),
            "{line}"
        );
    }
}

#[test]
fn other_rejections_and_warnings_quote_the_server() {
    let server = Server::start(|pod| match pod["spec"]["containers"][0]["image"].as_str() {
        Some("full") => (403, "exceeded quota: few".to_owned(), ""),
        Some("hook") => (
            400,
            "admission webhook \"w\" denied the request:\n\n  no".to_owned(),
            "",
        ),
        Some("dry") => (
            400,
            "admission webhook \"w\" does not support dry run".to_owned(),
            "",
        ),
        Some("old") => (201, String::new(), "spec.x is deprecated"),
        Some("loose") => (
            201,
            String::new(),
            r#"would violate PodSecurity "restricted:latest": seccompProfile"#,
        ),
        other => panic!("{other:?}"),
    });
    let groups =
        ["full", "hook", "dry", "old", "loose"].map(|image| format!("{image}: {{image: {image}}}"));
    let stderr = validate(&fleet_dir(&groups.join(", "), &server), KUBECONFIG);
    for line in [
        "warning: group full: the API server rejects the pods: exceeded quota: few; raise that quota",
        "warning: group hook: the API server rejects the pods: admission webhook \"w\" denied the request: no; change the group accordingly",
        "warning: group old: the API server warns about the pods: spec.x is deprecated",
    ] {
        assert!(stderr.lines().any(|printed| printed == line), "{stderr}");
    }
    assert_contains(&stderr, "cannot be validated until they are created");
    assert_contains(
        &stderr,
        "group loose: namespace engines warns about pods that are not restricted",
    );
    assert_eq!(stderr.lines().count(), 5, "{stderr}");
}

#[test]
fn file_is_validated_without_a_cluster() {
    let server = Server::start(|_| (201, String::new(), ""));
    let dir = fleet_dir("a: {image: i}", &server);
    let unconfigured = validate(&dir, &[]);
    assert_eq!(
        unconfigured,
        "the file was not checked against the cluster: no cluster is configured\n"
    );
    assert_eq!(
        validate(&dir, &["--offline", "--kubeconfig", "kubeconfig"]),
        ""
    );
    assert_eq!(server.requests(), [""; 0]);
    let args = ["--kubeconfig", "kubeconfig", "--namespace", "other"];
    assert_eq!(validate(&dir, &args), "");
    assert!(server.requests()[0].contains("/namespaces/other/pods?"));
    let args = ["--kubeconfig", "kubeconfig", "--context", "gone"];
    let wrong = validate(&dir, &args);
    assert_contains(&wrong, "no context \"gone\"");
    assert_eq!(wrong.lines().count(), 1, "{wrong}");
}

#[test]
fn unresponsive_cluster_times_out() {
    let silent = Server {
        address: serve(|_, _| {
            thread::sleep(Duration::from_secs(60));
            Default::default()
        }),
        requests: Arc::default(),
    };
    let dir = fleet_dir("a: {image: i}, b: {image: i}", &silent);
    assert_can_finish_within(Duration::from_secs(10), || {
        let stderr = validate(&dir, KUBECONFIG);
        assert_contains(&stderr, "no response within 3 s");
        assert_eq!(stderr.lines().count(), 1, "{stderr}");
    });
}

#[test]
fn claims_are_validated_with_their_labels() {
    let server = Server::start(|object| {
        let is_labeled = object["metadata"]["labels"]["team"] == "data";
        if object["kind"] == "Pod" || is_labeled {
            return (201, String::new(), "");
        }
        let message = r#"persistentvolumeclaims "c" is forbidden: the label team is required"#;
        (403, message.to_owned(), "")
    });
    let groups = "a: {image: i, claims: {size: 1Gi}}, \
                  b: {image: i, claims: {size: 1Gi, labels: {team: data}}}, c: {image: i}, \
                  d: {claims: {size: 1Gi}, template: {metadata: {labels: {team: data}}, \
                  spec: {containers: [{name: main, image: i}]}}}";
    assert_eq!(
        validate(&fleet_dir(groups, &server), KUBECONFIG),
        "warning: group a: the API server rejects the claims: the label team is required; change the group accordingly\n"
    );
    let requests = server.requests();
    let path = "POST /api/v1/namespaces/engines/persistentvolumeclaims?";
    let claims = requests.iter().filter(|line| line.starts_with(path));
    assert_eq!(claims.count(), 3, "{requests:?}");
    assert!(requests.iter().all(|line| line.contains("&dryRun=All ")));
}

#[test]
fn admission_that_is_slower_than_the_request_timeout_is_reported() {
    let server = Server::start(|_| {
        thread::sleep(Duration::from_millis(1200));
        (201, String::new(), "")
    });
    let dir = fleet_dir("a: {image: i}", &server);
    let path = dir.path().join("fleet.yaml");
    let file = fs::read_to_string(&path).expect("a file") + "config: {request_timeout: 1s}\n";
    fs::write(path, file).expect("written");
    assert_contains(
        &validate(&dir, KUBECONFIG),
        "group a: the API server takes more than 1 s to admit the pods",
    );
}
