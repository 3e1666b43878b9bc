//! Probes the workers that don't report themselves, and passes on what the probes find.

use super::{
    probe::{Activity, Failure, Probe},
    status::Sources,
};
use crate::{Event, Handle, http::worker_api::Endpoint};
use evenkeel_core::{
    ExecutorId, Snapshot,
    observed::{RecordedState, Stopped, WorkReport},
    output::Notice,
    work::WorkState,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::Duration,
};
use tokio::{task::JoinSet, time::Instant};

/// The interval between probes.
pub(super) const INTERVAL: Duration = Duration::from_secs(5);
/// Maximum number of concurrent probes of one Fleet.
const MAX_PROBES: usize = 256;

#[derive(Default)]
struct Worker {
    ip: Option<IpAddr>,
    /// When its latest probe began.
    probed_at: Option<Instant>,
    is_being_probed: bool,
    has_responded: bool,
    /// Whether it gets the spec's probe instead of its template's. Each failure switches between them.
    tries_latest: bool,
    /// The restart count of the process that has accepted the drain request.
    drained_process: Option<u32>,
    /// Why its latest probe has failed.
    probe_error: Option<String>,
}

/// The result of one probe.
struct Probed {
    id: ExecutorId,
    /// The restart count of the process that had accepted the drain request before the poll.
    drained_process: Option<u32>,
    result: Result<Activity, Failure>,
}

pub(super) struct Workers {
    handle: Handle,
    pub endpoint: Arc<Endpoint>,
    /// The running workers that have not reported themselves.
    running: BTreeMap<ExecutorId, Worker>,
    pub sources: Sources,
    /// The probes in flight.
    probes: JoinSet<Probed>,
}

impl Workers {
    pub fn new(handle: Handle, endpoint: Arc<Endpoint>, sources: Sources) -> Self {
        Self {
            handle,
            endpoint,
            running: BTreeMap::new(),
            sources,
            probes: JoinSet::new(),
        }
    }

    /// Returns whether a probed worker has been chosen for removal, and should be probed at once.
    pub fn on_event(&mut self, event: &Event) -> bool {
        match event {
            Event::Notice(Notice::Started { executor, ip, .. }) => {
                let worker = Worker {
                    ip: ip.as_ref().and_then(|ip| ip.parse().ok()),
                    ..Worker::default()
                };
                self.running.insert(*executor, worker);
                false
            }
            Event::Notice(Notice::Drain { executor, .. }) => {
                let worker = self.running.get(executor);
                worker.is_some_and(|worker| worker.probed_at.is_some())
            }
            _ => false,
        }
    }

    /// Records which templates report, and forgets the templates that are not `in_use` by the spec or
    /// by a worker.
    pub fn refresh(&mut self, snapshot: &Snapshot, in_use: impl IntoIterator<Item = u64>) {
        let live = snapshot.executors().filter(|(_, state)| !state.has_ended());
        let templates: BTreeMap<_, _> = live.map(|(id, state)| (id, state.template())).collect();
        let reporters = self.endpoint.reporters(|id| templates.contains_key(id));
        self.running
            .retain(|id, _| templates.contains_key(id) && !reporters.contains(id));
        let in_use: BTreeSet<u64> = templates.values().copied().chain(in_use).collect();
        let Sources { reporting, probed } = &mut self.sources;
        reporting.retain(|hash| in_use.contains(hash));
        probed.retain(|hash, _| in_use.contains(hash));
        reporting.extend(reporters.iter().filter_map(|id| templates.get(id)));
    }

    /// Probes each running worker that has not reported itself. `latest` is the spec's probe.
    pub fn probe(&mut self, snapshot: &Snapshot, latest: Option<&Probe>) {
        let mut workers: Vec<_> = self.running.iter_mut().collect();
        // If there are too many workers to probe at once, they take turns.
        workers.sort_by_key(|(_, worker)| worker.probed_at);
        for (&id, worker) in workers {
            let Some(state) = snapshot.executor(id) else {
                continue;
            };
            // An outdated pod serves the probe that its template had. If that record is lost, the
            // latest one is the best guess, except for a pod from before there was a probe.
            let guess = latest.filter(|_| state.worker().recorded != RecordedState::Silent);
            let own = self.sources.probed.get(&state.template());
            // The spec may have a fix for that probe.
            let probe = guess.filter(|_| worker.tries_latest).or(own).or(guess);
            let has_room = !worker.is_being_probed && self.probes.len() < MAX_PROBES;
            let Some((probe, ip)) = probe.zip(worker.ip).filter(|_| has_room) else {
                continue;
            };
            (worker.probed_at, worker.is_being_probed) = (Some(Instant::now()), true);
            let (probe, view) = (probe.clone(), state.worker());
            let chosen_process = state.leaves_by().map(|_| view.restarts.unwrap_or(0));
            let needs_request =
                chosen_process.is_some() && chosen_process != worker.drained_process;
            // Some programs exit once they have drained, and the pod may not say which container that was.
            let may_have_exited = chosen_process.is_some()
                && !needs_request
                && probe.has_drain()
                && view.stopped != Stopped::None;
            self.probes.spawn(async move {
                let (drained_process, result) =
                    if needs_request && let Err(failure) = probe.drain(ip).await {
                        (None, Err(failure))
                    } else {
                        (chosen_process, probe.poll(ip).await)
                    };
                let result = match result {
                    Err(failure) if may_have_exited && failure.is_connect() => Ok(Activity::Idle),
                    result => result,
                };
                Probed {
                    id,
                    drained_process,
                    result,
                }
            });
        }
    }

    /// Waits for a probe to finish, and passes its result on. Cancellation-safe.
    pub async fn next_probe(&mut self) {
        match self.probes.join_next().await {
            Some(Ok(probed)) => self.on_probed(probed),
            Some(Err(_)) => {}
            None => std::future::pending().await,
        }
    }

    /// Reports on behalf of a worker. Only a poll that began after the worker was chosen confirms that
    /// it has no task.
    fn on_probed(&mut self, probed: Probed) {
        let Some(worker) = self.running.get_mut(&probed.id) else {
            return;
        };
        (worker.is_being_probed, worker.drained_process) = (false, probed.drained_process);
        worker.has_responded |= probed.result.is_ok();
        worker.tries_latest ^= probed.result.is_err();
        worker.probe_error = probed.result.as_ref().err().map(Failure::to_string);
        let state = match probed.result {
            Ok(Activity::Idle) if probed.drained_process.is_some() => WorkState::Drained,
            Ok(Activity::Idle) => WorkState::Idle,
            // A single-threaded worker cannot respond during a task.
            _ if worker.has_responded => WorkState::Busy,
            // A report would also make the worker available.
            _ => return,
        };
        let _ = self
            .handle
            .send_work(WorkReport::new(probed.id, state, None));
    }

    /// Returns why the latest probe has failed, for the oldest worker to which that applies.
    pub fn probe_error(&self) -> Option<String> {
        self.running
            .values()
            .find_map(|worker| worker.probe_error.clone())
    }
}

#[cfg(all(test, feature = "fake"))]
mod tests {
    use super::*;
    use crate::{
        Fleet,
        fake::{FakeCluster, World, WorldConfig},
        file,
    };

    #[tokio::test(start_paused = true)]
    async fn failed_probe_counts_as_busy_at_once_but_registers_no_worker() {
        let text = "fleet: f\ngroups: {a: {target: 2, image: i, self_reporting: true}}";
        let file = file::parse(text, "").expect("valid");
        let builder = Fleet::builder("f").config(file.config.clone());
        let builder = builder
            .templates(file.templates())
            .desired_groups(file.desired_groups());
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), "f");
        let mut running = builder.start(Arc::new(cluster)).expect("fleet starts");
        let handle = running.handle.clone();
        let endpoint = Endpoint::without_hooks(handle.clone());
        let mut workers = Workers::new(handle.clone(), endpoint, Sources::default());
        while workers.running.len() < 2 {
            workers.on_event(&running.events.recv().await.expect("fleet is running"));
        }
        let ids: Vec<_> = workers.running.keys().copied().collect();
        let failure = || {
            let (request, cause) = ("the probe".to_owned(), "no response".to_owned());
            Err(Failure { request, cause })
        };
        for (id, result, ready, is_idle) in [
            (ids[0], Ok(Activity::Idle), 1, true),
            (ids[0], failure(), 1, false),
            (ids[1], failure(), 1, false),
        ] {
            workers.on_probed(Probed {
                id,
                drained_process: None,
                result,
            });
            let group = &handle.fleet_status().await.groups["a"];
            assert_eq!((group.ready, group.idle), (ready, u64::from(is_idle)));
            assert_eq!(workers.probe_error().is_none(), is_idle);
        }
    }
}
