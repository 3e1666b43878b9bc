//! Scheduler and executors as processes of this machine.

use crate::{PATIENCE, Scheduler, folder, program};
use std::{
    fs,
    net::{SocketAddr, TcpListener, TcpStream},
    process::{Child, Command},
    thread::sleep,
    time::{Duration, Instant},
};

const LOG: &str = "scheduler.log";

pub(crate) struct Process {
    child: Child,
    address: SocketAddr,
}

impl Process {
    pub(crate) fn start() -> Self {
        // What a run that failed has left would be adopted.
        let _ = fs::remove_dir_all(folder().join("executors"));
        let port = TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr());
        let address = port.expect("a free port");
        let child = program()
            .args(["--address", &address.to_string(), "scheduler"])
            .stderr(fs::File::create(folder().join(LOG)).expect("a file"))
            .spawn();
        let child = child.expect("it starts");
        let (process, began) = (Self { child, address }, Instant::now());
        while TcpStream::connect(address).is_err() {
            let in_time = began.elapsed() < PATIENCE;
            assert!(in_time, "it does not listen\n{}", process.told());
            sleep(Duration::from_millis(50));
        }
        process
    }
}

impl Scheduler for Process {
    fn client(&self) -> Command {
        let mut client = program();
        client.args(["--address", &self.address.to_string(), "query"]);
        client
    }

    /// By the numbers of their process groups.
    fn executors(&self) -> Vec<String> {
        let pods = fs::read_dir(folder().join("executors/pods"));
        let pods = pods.into_iter().flatten().flatten();
        let told = pods.filter_map(|pod| fs::read_to_string(pod.path().join("process")).ok());
        let pid = |told: String| {
            let rest = told.split_once("\"pid\":")?.1.trim_start();
            let end = rest.find(|c: char| !c.is_ascii_digit())?;
            Some(rest[..end].to_owned())
        };
        told.filter_map(pid).collect()
    }

    fn kill(&self, executor: &str) -> bool {
        signal("-KILL", &format!("-{executor}"))
    }

    fn told(&self) -> String {
        fs::read_to_string(folder().join(LOG)).expect("its lines")
    }

    fn end(mut self) {
        assert!(signal("-INT", &self.child.id().to_string()));
        let ended = self.child.wait().expect("it ends");
        assert!(ended.success(), "{ended}\n{}", self.told());
    }
}

impl Drop for Process {
    /// After a failure. Its executors end when they miss it.
    fn drop(&mut self) {
        let _ = (self.child.kill(), self.child.wait());
    }
}

fn signal(name: &str, to: &str) -> bool {
    let status = Command::new("kill").args([name, "--", to]).status();
    status.is_ok_and(|status| status.success())
}
