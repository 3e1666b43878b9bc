//! Runs the scheduler and executors as local processes.

use crate::{Scheduler, TIMEOUT, data_dir, program};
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
        // Remove the state of a failed earlier run, whose executors would otherwise be adopted.
        let _ = fs::remove_dir_all(data_dir().join("executors"));
        let port = TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr());
        let address = port.expect("a port should be free");
        let child = program()
            .args(["--address", &address.to_string(), "scheduler"])
            .stderr(fs::File::create(data_dir().join(LOG)).expect("failed to create the log"))
            .spawn();
        let child = child.expect("the scheduler should start");
        let (process, started_at) = (Self { child, address }, Instant::now());
        while TcpStream::connect(address).is_err() {
            let in_time = started_at.elapsed() < TIMEOUT;
            assert!(
                in_time,
                "the scheduler is not listening\n{}",
                process.logs()
            );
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

    /// Identifies executors by their process group ids.
    fn executors(&self) -> Vec<String> {
        let pods = fs::read_dir(data_dir().join("executors/pods"));
        let pods = pods.into_iter().flatten().flatten();
        let records = pods.filter_map(|pod| fs::read_to_string(pod.path().join("process")).ok());
        let pid = |record: String| {
            let rest = record.split_once("\"pid\":")?.1.trim_start();
            let end = rest.find(|c: char| !c.is_ascii_digit())?;
            Some(rest[..end].to_owned())
        };
        records.filter_map(pid).collect()
    }

    fn kill(&self, executor: &str) -> bool {
        signal("-KILL", &format!("-{executor}"))
    }

    fn logs(&self) -> String {
        fs::read_to_string(data_dir().join(LOG)).expect("failed to read the log")
    }

    fn shut_down(mut self) {
        assert!(signal("-INT", &self.child.id().to_string()));
        let status = self.child.wait().expect("the scheduler should exit");
        assert!(status.success(), "{status}\n{}", self.logs());
    }
}

impl Drop for Process {
    /// Cleans up after a failed test. The executors exit when they lose the scheduler.
    fn drop(&mut self) {
        let _ = (self.child.kill(), self.child.wait());
    }
}

fn signal(name: &str, target: &str) -> bool {
    let status = Command::new("kill").args([name, "--", target]).status();
    status.is_ok_and(|status| status.success())
}
