//! Scheduler and executors as pods of real nodes, by the commands at the head of scheduler.yaml.

use crate::{PROGRAM, Scheduler, folder, random};
use std::process::{Command, Output};

/// The image that the Dockerfile makes, and the scheduler's rights.
pub(crate) fn prepare() {
    // `image` comes first: it fails outside of the tests' cluster, where kubectl would ask another.
    says(&format!(
        r#"cd "${{CLUSTER:?run this by way of tests/node/up.sh}}"
        mkdir -p context/root/data
        cp '{PROGRAM}' context/ballista
        cp -r '{}/tables' context/root/data
        image registry.example/ballista:1 context/ballista context/root --user 1000 --workdir /tmp -- /ballista
        rm -r context"#,
        folder().display()
    ));
    says("kubectl create namespace engines");
    says("kubectl apply -f ../kubernetes/driver-rights.yaml");
}

pub(crate) struct Deployment;

impl Deployment {
    pub(crate) fn start() -> Self {
        says("kubectl apply -f scheduler.yaml");
        says("kubectl rollout status -n engines deployment/ballista --timeout 5m");
        Self
    }
}

impl Scheduler for Deployment {
    fn client(&self) -> Command {
        let query = r#"/ballista --folder /data --address $POD_IP:50050 query "$0""#;
        let mut client = Command::new("kubectl");
        client.args(["exec", "-n", "engines", "deployment/ballista"]);
        client.args(["--", "sh", "-c", query]);
        client
    }

    fn executors(&self) -> Vec<String> {
        let pods = says("kubectl get pods -n engines -l evenkeel.dev/fleet=ballista -o name");
        pods.lines().map(|pod| pod.replace("pod/", "")).collect()
    }

    /// As the kernel does it, or as one who drains its node.
    fn kill(&self, pod: &str) -> bool {
        let how = match random(3) {
            0 => format!("kubectl delete pod {pod} -n engines --wait=false"),
            _ => "kill -9 $running".to_owned(),
        };
        let running = format!("running=$(processes {pod} executor -n engines)");
        let killed = shell(&format!(r#"{running} && [ "$running" ] && {how}"#));
        killed.status.success()
    }

    fn told(&self) -> String {
        says("kubectl logs -n engines deployment/ballista; kubectl get pods -n engines -o wide")
    }

    fn end(self) {
        let restarts = "jsonpath={..containerStatuses[0].restartCount}";
        let restarts = says(&format!("kubectl get pods -n engines -o '{restarts}'"));
        assert_eq!(restarts, "0", "{}", self.told());
        says("kubectl delete -f scheduler.yaml --cascade=foreground --timeout 5m");
    }
}

fn shell(lines: &str) -> Output {
    let output = Command::new("bash").args(["-euc", lines]).output();
    output.expect("there is a shell")
}

/// What these lines write, which must not fail.
fn says(lines: &str) -> String {
    let output = shell(lines);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{lines}: {errors}");
    String::from_utf8(output.stdout).expect("text")
}
