//! Reports on behalf of the workers that don't report themselves.
//!
//! With a probe, the operator passes on what the probe finds. Without one, the workers of a template
//! count as idle until the first of them reports, so that a program that never reports is scaled as
//! in a Deployment. From then on, a silent worker of that template counts as busy.

use super::{
    probe::{Activity, Probe},
    status::{Sources, Status},
};
use crate::{Event, Handle, http::worker_api::Endpoint};
use evenkeel_core::{ExecutorId, output::Notice};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::Duration,
};
use tokio::{task::JoinSet, time::Instant};

/// The interval between probes.
pub(super) const INTERVAL: Duration = Duration::from_secs(5);
/// The minimum interval between reports that silent workers are idle, which is every fourth poll. A
/// report expires after 30 s.
const IDLE_INTERVAL: Duration = Duration::from_secs(17);
/// How long a new worker must be silent before it counts as idle.
const NEW_WORKER_DELAY: Duration = Duration::from_secs(10);
/// The same for an adopted worker, which first has to find the new operator.
const ADOPTED_WORKER_DELAY: Duration = Duration::from_secs(30);
/// Maximum number of concurrent probes of one Fleet.
const MAX_PROBES: usize = 256;

struct Worker {
    ip: Option<IpAddr>,
    /// When the worker begins to count as idle, if its template has never reported. `None` after that.
    idle_from: Option<Instant>,
    /// When its latest probe began.
    probed_at: Option<Instant>,
    /// Whether the operator's last report on its behalf was `idle`.
    is_reported_idle: bool,
    /// Why its latest probe has failed, if it is expected to respond.
    probe_error: Option<String>,
}

impl Worker {
    /// Withdraws an `idle` report that no longer holds, instead of waiting until it expires. A worker
    /// without one is left alone, because `busy` would also register it.
    fn withdraw_idle(&mut self, id: ExecutorId, handle: &Handle) {
        if std::mem::take(&mut self.is_reported_idle) {
            let _ = handle.busy(id);
        }
    }
}

/// The result of one probe.
struct Probed {
    id: ExecutorId,
    /// The hash of the worker's template.
    template: u64,
    probe: Probe,
    /// Whether a failure means that the worker may be busy.
    is_expected: bool,
    result: Result<Activity, String>,
}

pub(super) struct Workers {
    handle: Handle,
    endpoint: Arc<Endpoint>,
    /// The running workers that have not reported themselves.
    running: BTreeMap<ExecutorId, Worker>,
    pub sources: Sources,
    /// When the reports on behalf of silent workers must be repeated.
    repeat_at: Instant,
    /// Whether the workers that are about to be adopted were all ready under the last controller.
    adopts_ready_workers: bool,
    /// The probes in flight.
    probes: JoinSet<Probed>,
}

impl Workers {
    pub fn new(handle: Handle, endpoint: Arc<Endpoint>, stored: &Status) -> Self {
        Self {
            handle,
            endpoint,
            running: BTreeMap::new(),
            sources: stored.sources(),
            repeat_at: Instant::now(),
            adopts_ready_workers: stored.are_all_workers_ready(),
            probes: JoinSet::new(),
        }
    }

    pub fn on_event(&mut self, event: &Event) {
        if let Event::Notice(Notice::Started {
            executor,
            ip,
            adopted,
            ..
        }) = event
        {
            let delay = match adopted {
                true => ADOPTED_WORKER_DELAY,
                false => NEW_WORKER_DELAY,
            };
            let worker = Worker {
                ip: ip.as_ref().and_then(|ip| ip.parse().ok()),
                idle_from: Some(Instant::now() + delay),
                probed_at: None,
                is_reported_idle: false,
                probe_error: None,
            };
            self.running.insert(*executor, worker);
        }
    }

    /// Records which templates have reported, and returns the template of each worker that has not.
    /// `template` is the hash of the current one.
    pub async fn refresh(&mut self, template: u64) -> BTreeMap<ExecutorId, u64> {
        let snapshot = self.handle.snapshot().await.ok();
        let Some(snapshot) = snapshot.filter(|snapshot| snapshot.is_acting()) else {
            return BTreeMap::new();
        };
        let live = snapshot.executors().filter(|(_, state)| !state.has_ended());
        let mut templates: BTreeMap<_, _> =
            live.map(|(id, state)| (id, state.template())).collect();
        // Without this, a restart of the operator would make the Fleet unready until each worker has
        // reported again, which a busy one may not do for hours. Silence counts as busy anyway.
        let reporters = self.endpoint.reporters(|id| templates.contains_key(id));
        if std::mem::take(&mut self.adopts_ready_workers) {
            for id in templates.keys().filter(|id| !reporters.contains(id)) {
                let _ = self.handle.busy(*id);
            }
        }
        self.running
            .retain(|id, _| templates.contains_key(id) && !reporters.contains(id));
        let in_use: BTreeSet<u64> = templates.values().copied().chain([template]).collect();
        let Sources { reporting, probed } = &mut self.sources;
        reporting.retain(|hash| in_use.contains(hash));
        probed.retain(|hash, _| in_use.contains(hash));
        reporting.extend(reporters.iter().filter_map(|id| templates.remove(id)));
        templates
    }

    /// Returns whether no worker reports or is probed, and no report on their behalf is due.
    pub fn is_quiet(&self) -> bool {
        let now = Instant::now();
        let is_due = |worker: &Worker| worker.idle_from.is_some_and(|from| from <= now);
        self.sources == Sources::default()
            && self.endpoint.reporters(|_| true).is_empty()
            && now < self.repeat_at
            && !self.running.values().any(is_due)
    }

    /// Probes or reports on each running worker that has not reported itself.
    pub async fn poll(&mut self, template: u64, probe: Option<&Probe>) {
        let (silent, now) = (self.refresh(template).await, Instant::now());
        let must_repeat = self.repeat_at <= now;
        if must_repeat {
            self.repeat_at = now + IDLE_INTERVAL;
        }
        if probe.is_none() {
            self.sources.probed.remove(&template);
        }
        let running = self.running.iter_mut();
        let mut silent: Vec<_> = running
            .filter_map(|(id, worker)| Some((*id, *silent.get(id)?, worker)))
            .collect();
        // If there are too many workers to probe at once, they take turns.
        silent.sort_by_key(|(.., worker)| worker.probed_at);
        for (id, hash, worker) in silent {
            // Pods from before the probe was added may not serve it.
            let must_respond = probe.is_some() && hash == template;
            let is_due = worker.idle_from.map_or(must_repeat, |from| from <= now);
            let is_expected = must_respond || self.sources.probed.contains_key(&hash);
            if !is_expected {
                worker.probe_error = None;
                if self.sources.reporting.contains(&hash) {
                    worker.withdraw_idle(id, &self.handle);
                } else if is_due {
                    (worker.idle_from, worker.is_reported_idle) = (None, true);
                    let _ = self.handle.idle(id, 0);
                }
            }
            // An outdated pod serves the probe that it has responded to, which may not be the latest.
            let own = self.sources.probed.get(&hash).filter(|_| hash != template);
            if let Some((probe, ip)) = own.or(probe).cloned().zip(worker.ip)
                && self.probes.len() < MAX_PROBES
            {
                worker.probed_at = Some(now);
                self.probes.spawn(async move {
                    let result = probe.poll(ip).await;
                    Probed {
                        id,
                        template: hash,
                        probe,
                        is_expected,
                        result,
                    }
                });
            }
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

    fn on_probed(&mut self, probed: Probed) {
        let Some(worker) = self.running.get_mut(&probed.id) else {
            return;
        };
        match probed.result {
            Ok(activity) => {
                self.sources.probed.insert(probed.template, probed.probe);
                (worker.is_reported_idle, worker.probe_error) = (activity == Activity::Idle, None);
                let _ = match activity {
                    Activity::Busy => self.handle.busy(probed.id),
                    Activity::Idle => self.handle.idle(probed.id, 0),
                };
            }
            // A single-threaded worker cannot respond during a task.
            Err(error) if probed.is_expected => {
                worker.probe_error = Some(error);
                worker.withdraw_idle(probed.id, &self.handle);
            }
            Err(_) => {}
        }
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
    use serde_json::json;

    /// Starts two workers that never report and cannot be probed. `stored` returns the stored status
    /// for the template's hash, which is also returned.
    async fn start(stored: impl Fn(String) -> serde_json::Value) -> (Workers, u64) {
        let text = "fleet: f\ngroups: {a: {target: 2, image: i, self_reporting: true}}";
        let file = file::parse(text, "").expect("valid");
        let template = file.groups["a"].desired().template;
        let builder = Fleet::builder("f").config(file.config.clone());
        let builder = builder
            .templates(file.templates())
            .desired_groups(file.desired_groups());
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), "f");
        let mut running = builder.start(Arc::new(cluster)).expect("fleet starts");
        let handle = running.handle.clone();
        let stored = stored(crate::api::labels::template_value(template));
        let stored = serde_json::from_value(stored).expect("a status");
        let mut workers = Workers::new(
            handle.clone(),
            Endpoint::new(handle.clone(), "key"),
            &stored,
        );
        while workers.running.len() < 2 {
            workers.on_event(&running.events.recv().await.expect("fleet is running"));
        }
        // The addresses of simulated pods must not be contacted.
        workers
            .running
            .values_mut()
            .for_each(|worker| worker.ip = None);
        (workers, template)
    }

    /// Returns how many workers are ready and how many are busy.
    async fn counts(workers: &Workers) -> (u64, u64) {
        let group = &workers.handle.fleet_status().await.groups["a"];
        (group.ready, group.busy)
    }

    /// Polls new workers for a minute, and returns their counts.
    async fn run(
        probe: Option<&Probe>,
        stored: impl Fn(String) -> serde_json::Value,
    ) -> (u64, u64) {
        let (mut workers, template) = start(stored).await;
        for _ in 0..12 {
            tokio::time::sleep(INTERVAL).await;
            workers.poll(template, probe).await;
        }
        counts(&workers).await
    }

    #[tokio::test(start_paused = true)]
    async fn failed_probe_counts_as_busy_at_once_but_registers_no_worker() {
        let (mut workers, template) = start(|_| json!({})).await;
        let ids: Vec<_> = workers.running.keys().copied().collect();
        let failure = || Err("no response".to_owned());
        for (id, result, ready, is_idle) in [
            (ids[0], Ok(Activity::Idle), 1, true),
            (ids[0], failure(), 1, false),
            (ids[1], failure(), 1, false),
        ] {
            let probe = Probe::parse(&json!({"port": 80, "path": "/"})).expect("valid");
            workers.on_probed(Probed {
                id,
                template,
                probe,
                is_expected: true,
                result,
            });
            let group = &workers.handle.fleet_status().await.groups["a"];
            assert_eq!((group.ready, group.idle), (ready, u64::from(is_idle)));
            assert_eq!(workers.probe_error().is_none(), is_idle);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn silence_means_idle_only_if_nothing_else_is_expected() {
        let endpoint = json!({"port": 80, "path": "/"});
        let probe = Probe::parse(&endpoint).expect("valid");
        assert_eq!(run(None, |_| json!({})).await, (2, 0));
        assert_eq!(run(Some(&probe), |_| json!({})).await.0, 0);
        let has_reported = |hash| json!({"reportingTemplates": [hash]});
        assert_eq!(run(None, has_reported).await.0, 0);
        // The probe has been removed from the spec.
        let was_probed = |hash: String| json!({"probedTemplates": {hash: endpoint}});
        assert_eq!(run(None, was_probed).await, (2, 0));
    }

    #[tokio::test(start_paused = true)]
    async fn workers_that_were_ready_stay_ready_and_count_as_busy() {
        let stored =
            |hash| json!({"reportingTemplates": [hash], "replicas": 2, "readyReplicas": 2});
        assert_eq!(run(None, stored).await, (2, 2));
    }
}
