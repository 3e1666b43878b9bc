//! Reports the wait for the pool to the fleet of which this process is an executor, so that the
//! fleet's status shows it.

use crate::client::api::Api;
use http::Method;
use serde_json::{Value, json};
use std::{
    env,
    sync::mpsc::{self, Receiver, RecvTimeoutError, Sender},
    thread,
    time::Duration,
};

/// Interval at which a wait is reported again. The fleet's driver forgets it when it restarts.
const REPEAT_INTERVAL: Duration = Duration::from_secs(2);
/// How often the end of a wait is sent before it is left to expire.
const MAX_FINAL_ATTEMPTS: u32 = 15;

/// Sends reports from a separate thread, so that a slow driver cannot delay the job. Does nothing
/// if this process is not an executor.
pub struct WaitReporter {
    pool: String,
    reports: Option<Sender<Value>>,
}

impl WaitReporter {
    pub fn new(pool: &str) -> Self {
        let identity = env::var("EVENKEEL_FLEET").ok();
        let identity = identity.zip(env::var("EVENKEEL_EXECUTOR_ID").ok());
        let reports = identity.and_then(|(fleet, executor)| {
            let (sender, receiver) = mpsc::channel();
            let task = move || send_reports(&fleet, &executor, &receiver);
            thread::Builder::new().spawn(task).ok().map(|_| sender)
        });
        let pool = pool.to_owned();
        Self { pool, reports }
    }

    /// Reports a wait. `responded` is whether the pool has ever responded.
    pub fn waiting(&self, reason: &str, message: &str, responded: bool) {
        self.send(responded, &json!({"reason": reason, "message": message}));
    }

    /// Reports that the pool has provided an executor.
    pub fn done(&self) {
        self.send(true, &Value::Null);
    }

    fn send(&self, responded: bool, wait: &Value) {
        if let Some(reports) = &self.reports {
            let _ = reports.send(json!({"pool": self.pool, "responded": responded, "wait": wait}));
        }
    }
}

/// Sends the latest report, and repeats it while it describes a wait or has not been delivered.
fn send_reports(fleet: &str, executor: &str, reports: &Receiver<Value>) {
    let path = format!("executors/{executor}/pool-wait");
    let mut client = None;
    while let Ok(mut report) = reports.recv() {
        let mut attempts = 0;
        loop {
            if let Some(newer) = reports.try_iter().last() {
                (report, attempts) = (newer, 0);
            }
            let deliver = |api: &Api| api.send_json(Method::POST, &path, &report).is_ok();
            client = client
                .filter(deliver)
                .or_else(|| clients(fleet).find(deliver));
            if report["wait"].is_null() {
                attempts += 1;
                if client.is_some() || attempts == MAX_FINAL_ATTEMPTS {
                    break;
                }
            }
            match reports.recv_timeout(REPEAT_INTERVAL) {
                Ok(newer) => (report, attempts) = (newer, 0),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }
}

/// Returns the ways to reach the fleet's driver. The local socket is missing if no directory is
/// writable, and ambiguous if several fleets have the same name.
fn clients(fleet: &str) -> impl Iterator<Item = Api> {
    let by_url = || {
        let api = Api::from_url(&env::var("EVENKEEL_URL").ok()?, None).ok()?;
        Some(api.with_token(env::var("EVENKEEL_EXECUTOR_TOKEN").ok()))
    };
    let by_socket = Api::resolve(Some(fleet), None).ok().into_iter();
    by_socket.chain(std::iter::once_with(by_url).flatten())
}
