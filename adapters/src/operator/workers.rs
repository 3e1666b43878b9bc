//! Probes the workers that don't report themselves, and passes on what the probes find.

use super::{
    probe::{Activity, Probe},
    status::Sources,
};
use crate::{Event, Handle, http::worker_api::Endpoint};
use evenkeel_core::{ExecutorId, Snapshot, observed::RecordedState, output::Notice};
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
    /// Whether its latest probe found it idle.
    is_idle: bool,
    /// Why its latest probe has failed.
    probe_error: Option<String>,
}

pub(super) struct Workers {
    handle: Handle,
    pub endpoint: Arc<Endpoint>,
    /// The running workers that have not reported themselves.
    running: BTreeMap<ExecutorId, Worker>,
    pub sources: Sources,
    /// The probes in flight.
    probes: JoinSet<(ExecutorId, Result<Activity, String>)>,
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

    pub fn on_event(&mut self, event: &Event) {
        if let Event::Notice(Notice::Started { executor, ip, .. }) = event {
            let worker = Worker {
                ip: ip.as_ref().and_then(|ip| ip.parse().ok()),
                ..Worker::default()
            };
            self.running.insert(*executor, worker);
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
            let probe = self.sources.probed.get(&state.template()).or(guess);
            if let Some((probe, ip)) = probe.cloned().zip(worker.ip)
                && self.probes.len() < MAX_PROBES
            {
                worker.probed_at = Some(Instant::now());
                self.probes.spawn(async move { (id, probe.poll(ip).await) });
            }
        }
    }

    /// Waits for a probe to finish, and passes its result on. Cancellation-safe.
    pub async fn next_probe(&mut self) {
        match self.probes.join_next().await {
            Some(Ok((id, result))) => self.on_probed(id, result),
            Some(Err(_)) => {}
            None => std::future::pending().await,
        }
    }

    fn on_probed(&mut self, id: ExecutorId, result: Result<Activity, String>) {
        let Some(worker) = self.running.get_mut(&id) else {
            return;
        };
        let was_idle = std::mem::replace(&mut worker.is_idle, result == Ok(Activity::Idle));
        let _ = match result {
            Ok(Activity::Idle) => self.handle.idle(id, 0),
            Ok(Activity::Busy) => self.handle.busy(id),
            // A single-threaded worker cannot respond during a task. One that has never responded is
            // left alone, because `busy` would also make it available.
            Err(_) if was_idle => self.handle.busy(id),
            Err(_) => Ok(()),
        };
        worker.probe_error = result.err();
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
        let failure = || Err("no response".to_owned());
        for (id, result, ready, is_idle) in [
            (ids[0], Ok(Activity::Idle), 1, true),
            (ids[0], failure(), 1, false),
            (ids[1], failure(), 1, false),
        ] {
            workers.on_probed(id, result);
            let group = &handle.fleet_status().await.groups["a"];
            assert_eq!((group.ready, group.idle), (ready, u64::from(is_idle)));
            assert_eq!(workers.probe_error().is_none(), is_idle);
        }
    }
}
