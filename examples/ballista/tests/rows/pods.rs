//! Runs the scheduler and executors as pods on real nodes, with the commands from the header of
//! scheduler.yaml.

use crate::{PROGRAM, Scheduler, data_dir, random};
use std::process::{Command, Output};

/// Builds the equivalent of the Dockerfile's image, and grants the scheduler its permissions.
pub(crate) fn prepare() {
    // Run `image` first: it fails outside the test cluster, where kubectl would contact another
    // cluster.
    run(&format!(
        r#"cd "${{CLUSTER:?run this under tests/node/up.sh}}"
        mkdir -p context/root/data
        cp '{PROGRAM}' context/ballista
        cp -r '{}/tables' context/root/data
        image registry.example/ballista:1 context/ballista context/root --user 1000 --workdir /tmp -- /ballista
        rm -r context"#,
        data_dir().display()
    ));
    run("kubectl create namespace engines");
    run("kubectl apply -f ../kubernetes/driver-rights.yaml");
}

pub(crate) struct Deployment;

impl Deployment {
    pub(crate) fn start() -> Self {
        run("kubectl apply -f scheduler.yaml");
        run("kubectl rollout status -n engines deployment/ballista --timeout 5m");
        Self
    }
}

impl Scheduler for Deployment {
    fn client(&self) -> Command {
        let query = r#"/ballista --folder /data --address "[$POD_IP]:50050" query "$0""#;
        let mut client = Command::new("kubectl");
        client.args(["exec", "-n", "engines", "deployment/ballista"]);
        client.args(["--", "sh", "-c", query]);
        client
    }

    fn executors(&self) -> Vec<String> {
        let pods = run("kubectl get pods -n engines -l evenkeel.dev/fleet=ballista -o name");
        pods.lines().map(|pod| pod.replace("pod/", "")).collect()
    }

    /// Sends SIGKILL like the OOM killer, or deletes the pod like a node drain.
    fn kill(&self, pod: &str) -> bool {
        let kill_command = match random(3) {
            0 => format!("kubectl delete pod {pod} -n engines --wait=false"),
            _ => "kill -9 $running".to_owned(),
        };
        let running = format!("running=$(processes {pod} executor -n engines)");
        let killed = shell(&format!(r#"{running} && [ "$running" ] && {kill_command}"#));
        killed.status.success()
    }

    fn logs(&self) -> String {
        run("kubectl logs -n engines deployment/ballista; kubectl get pods -n engines -o wide")
    }

    fn shut_down(self) {
        let restarts = "jsonpath={..containerStatuses[0].restartCount}";
        let restarts = run(&format!("kubectl get pods -n engines -o '{restarts}'"));
        assert_eq!(restarts, "0", "{}", self.logs());
        run("kubectl delete -f scheduler.yaml --cascade=foreground --timeout 5m");
    }
}

fn shell(script: &str) -> Output {
    let output = Command::new("bash").args(["-euc", script]).output();
    output.expect("bash should start")
}

/// Runs the script, asserts that it succeeds, and returns its standard output.
fn run(script: &str) -> String {
    let output = shell(script);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{script}: {errors}");
    String::from_utf8(output.stdout).expect("the output should be UTF-8")
}
