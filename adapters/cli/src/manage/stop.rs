//! `evenkeel stop`: shuts down a fleet and reports what happened to its executors.

use super::args::{Format, StopArgs};
use crate::{
    client::{
        api::{Api, ResponseStream},
        responses::{self, Executor, Executors},
    },
    exit::{CliError, Exit},
    messages::{self, executors},
    print,
};
use evenkeel::core::{input::Shutdown, plan::Unmet};
use http::Method;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    thread::sleep,
    time::{Duration, Instant},
};

/// How long to wait for the run's process to exit after its last notice.
const EXIT_WAIT: Duration = Duration::from_secs(5);

/// Shuts down the fleet and, unless `--no-wait` is given, waits for the shutdown to finish.
pub fn stop(args: &StopArgs) -> Result<Exit, CliError> {
    let (api, fleet) = args.whom.leader()?;
    let name = &fleet.fleet;
    let policy = args.executors.map(Shutdown::from).or(fleet.shutdown);
    let policy = policy.ok_or_else(|| {
        let hint = "pass --executors delete, drain or leave";
        format!("{name} has no default shutdown policy; {hint}")
    })?;
    // Subscribe before requesting the shutdown, so that no notice is lost.
    let notices = api.get_stream("notices")?;
    let all: Executors = api.get("executors")?;
    let may_have_task = |it: &&Executor| it.is_alive() && it.registered && !it.idle;
    let busy = all.executors.iter().filter(may_have_task).count() as u64;
    let mut progress = ShutdownProgress {
        policy,
        remaining: live_ids(all),
        lost: BTreeMap::new(),
        live_after_gap: None,
    };
    let effect = api.change(
        Method::POST,
        "fleet/shutdown",
        &json!({"executors": policy}),
    )?;
    if args.no_wait {
        return Ok(print::line(&match args.format {
            Format::Text => format!("{name} is shutting down. {effect}"),
            Format::Json => json!({"fleet": name, "shutdown": policy}).to_string(),
        }));
    }
    if policy == Shutdown::Drain && busy > 0 {
        print::info(&format!(
            "waiting for the tasks of {}; to end them now, stop {name} with --executors delete",
            executors(busy)
        ));
    }
    progress.read_notices(&api, notices)?;
    let ShutdownProgress {
        remaining, lost, ..
    } = &progress;
    let exit = print::line(&match args.format {
        Format::Text if responses::has_unmet(&fleet, Unmet::NoLease) => {
            format!(
                "this run of {name} has stopped; it did not hold the lease, so the fleet is \
                 unchanged"
            )
        }
        Format::Text => format!("{name} has stopped: {}", progress.summary()),
        Format::Json => {
            json!({"fleet": name, "shutdown": policy, "lost": lost, "left": remaining}).to_string()
        }
    });
    // Wait last: if the run is PID 1 of this container, this process is killed when the run exits.
    wait_until_gone(&api);
    Ok(match policy {
        Shutdown::Delete | Shutdown::Drain if !remaining.is_empty() => Exit::Failed,
        _ => exit,
    })
}

/// Returns the IDs of the executors that have not exited yet.
fn live_ids(response: Executors) -> BTreeSet<String> {
    let all = response.executors.into_iter();
    all.filter(Executor::is_alive)
        .map(|executor| executor.id)
        .collect()
}

/// Tracks the executors during a shutdown.
struct ShutdownProgress {
    policy: Shutdown,
    remaining: BTreeSet<String>,
    /// Number of terminated executors, by cause.
    lost: BTreeMap<String, u64>,
    /// The executors that were still alive when notices were last missed.
    live_after_gap: Option<BTreeSet<String>>,
}

impl ShutdownProgress {
    /// Processes notices until the stream ends.
    fn read_notices(&mut self, api: &Api, mut notices: ResponseStream<'_>) -> Result<(), CliError> {
        let mut text = Vec::new();
        while let Some(chunk) = notices.next()? {
            text.extend_from_slice(&chunk);
            while let Some(end) = text.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = text.drain(..=end).collect();
                if let Some(notice) = line.strip_prefix(b"data: ") {
                    self.on_notice(&serde_json::from_slice(notice).unwrap_or_default(), || {
                        Some(live_ids(api.get("executors").ok()?))
                    });
                }
            }
        }
        self.count_missed();
        Ok(())
    }

    fn on_notice(&mut self, notice: &Value, fetch_live: impl FnOnce() -> Option<BTreeSet<String>>) {
        let executor = notice["executor"].as_str().unwrap_or_default();
        match notice["notice"].as_str() {
            Some("started") => drop(self.remaining.insert(executor.to_owned())),
            Some("lost") => {
                self.remaining.remove(executor);
                if !notice["evidence"]["cut"].is_null() {
                    print::warning(&notice["message"].as_str().unwrap_or_default());
                }
                let cause = &notice["cause"];
                let detailed_cause = || cause.as_object()?.keys().next().map(String::as_str);
                let cause = cause.as_str().or_else(detailed_cause).unwrap_or("lost");
                *self.lost.entry(cause.to_owned()).or_default() += 1;
            }
            // A fleet that has stopped does not respond. It has no executors unless its policy
            // leaves them running.
            Some("missed") => {
                self.live_after_gap = fetch_live().or_else(|| match self.policy {
                    Shutdown::Leave => None,
                    Shutdown::Delete | Shutdown::Drain => Some(BTreeSet::new()),
                });
            }
            _ => {}
        }
    }

    /// Counts executors whose `lost` notice was missed as terminated with an unknown cause.
    fn count_missed(&mut self) {
        if let Some(live) = &self.live_after_gap {
            let before = self.remaining.len();
            self.remaining.retain(|id| live.contains(id));
            let missed = (before - self.remaining.len()) as u64;
            if missed > 0 {
                *self.lost.entry("unknown".to_owned()).or_default() += missed;
            }
        }
    }

    fn summary(&self) -> String {
        let terminated = executors(self.lost.values().sum());
        let terminated = format!("{terminated} terminated ({})", messages::counts(&self.lost));
        let remaining = executors(self.remaining.len() as u64);
        let remaining = match self.policy {
            Shutdown::Leave => format!("{remaining} left running for the next run"),
            Shutdown::Delete | Shutdown::Drain => {
                let ids = messages::ids(self.remaining.iter().cloned().collect());
                format!("{remaining} not confirmed terminated: {ids}")
            }
        };
        match (self.lost.is_empty(), self.remaining.is_empty()) {
            (true, true) => "it had no executors".to_owned(),
            (true, false) => remaining,
            (false, true) => terminated,
            (false, false) => format!("{terminated}, {remaining}"),
        }
    }
}

/// Waits briefly for the run's process to finish exiting.
fn wait_until_gone(api: &Api) {
    let deadline = Instant::now() + EXIT_WAIT;
    while Instant::now() < deadline && api.is_reachable() {
        sleep(Duration::from_millis(20));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn executor_with_missed_notice_counts_as_terminated() {
        let all = ["running", "terminating", "failed", "succeeded", "running"];
        let all = all.iter().zip(1..).map(|(class, number)| {
            json!({"id": format!("1-{number}"), "group": "a", "class": class, "registered": false})
        });
        let all = json!({"executors": all.collect::<Vec<_>>()});
        let mut progress = ShutdownProgress {
            policy: Shutdown::Delete,
            remaining: live_ids(serde_json::from_value(all).expect("executors")),
            lost: BTreeMap::new(),
            live_after_gap: None,
        };
        assert_eq!(Vec::from_iter(&progress.remaining), ["1-1", "1-2", "1-5"]);
        let fetch_live = || Some(BTreeSet::from(["1-2".to_owned(), "1-5".to_owned()]));
        progress.on_notice(&json!({"notice": "missed"}), fetch_live);
        let lost = json!({"notice": "lost", "executor": "1-2", "cause": "killed"});
        progress.on_notice(&lost, || None);
        progress.count_missed();
        assert_eq!(
            progress.summary(),
            "2 executors terminated (1 killed, 1 unknown), 1 executor not confirmed terminated: \
             1-5"
        );
    }
}
