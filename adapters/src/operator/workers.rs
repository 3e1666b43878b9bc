//! Reports on behalf of the workers that don't report themselves.
//!
//! With a probe, the operator passes on what the probe finds. Without one, the workers of a template
//! count as idle until the first of them reports, so that a program that never reports is scaled as
//! in a Deployment. From then on, a silent worker of that template counts as busy.

use super::probe::{Activity, Probe};
use crate::{Event, Handle, http::worker_api::Endpoint};
use evenkeel_core::{ExecutorId, output::Notice};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::Duration,
};
use tokio::{task::JoinSet, time::Instant};

/// The interval between probes, and between reports on a worker's behalf.
pub(super) const INTERVAL: Duration = Duration::from_secs(5);
/// How long a new worker must be silent before it counts as idle.
const NEW_WORKER_DELAY: Duration = Duration::from_secs(10);
/// The same for an adopted worker, which first has to find the new operator.
const ADOPTED_WORKER_DELAY: Duration = Duration::from_secs(30);
/// Maximum number of concurrent probes of one Fleet.
const MAX_PROBES: usize = 256;

struct Worker {
    ip: Option<IpAddr>,
    /// When the worker begins to count as idle, if its template has never reported.
    idle_from: Instant,
    /// When its latest probe began.
    probed_at: Option<Instant>,
}

pub(super) struct Workers {
    handle: Handle,
    endpoint: Arc<Endpoint>,
    running: BTreeMap<ExecutorId, Worker>,
    /// The hashes of the templates whose workers report or respond to the probe.
    pub reporting: BTreeSet<u64>,
    /// The probes in flight, each with the hash of its worker's template.
    probes: JoinSet<(ExecutorId, u64, Option<Activity>)>,
}

impl Workers {
    pub fn new(handle: Handle, endpoint: Arc<Endpoint>, reporting: BTreeSet<u64>) -> Self {
        Self {
            handle,
            endpoint,
            running: BTreeMap::new(),
            reporting,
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
                idle_from: Instant::now() + delay,
                probed_at: None,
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
        self.running.retain(|id, _| templates.contains_key(id));
        let in_use: BTreeSet<u64> = templates.values().copied().chain([template]).collect();
        self.reporting.retain(|hash| in_use.contains(hash));
        let reporters = self.endpoint.reporters(|id| templates.contains_key(id));
        self.reporting
            .extend(reporters.iter().filter_map(|id| templates.remove(id)));
        templates
    }

    /// Probes or reports on each running worker that has not reported itself.
    pub async fn poll(&mut self, template: u64, probe: Option<&Probe>) {
        let (silent, now) = (self.refresh(template).await, Instant::now());
        let running = self.running.iter_mut();
        let mut silent: Vec<_> = running
            .filter_map(|(id, worker)| Some((*id, *silent.get(id)?, worker)))
            .collect();
        // If there are too many workers to probe at once, they take turns.
        silent.sort_by_key(|(.., worker)| worker.probed_at);
        for (id, hash, worker) in silent {
            // Pods from before the probe was added may not serve it.
            let must_respond = probe.is_some() && hash == template;
            if !must_respond && !self.reporting.contains(&hash) && worker.idle_from <= now {
                let _ = self.handle.idle(id, 0);
            }
            if let Some((probe, ip)) = probe.cloned().zip(worker.ip)
                && self.probes.len() < MAX_PROBES
            {
                worker.probed_at = Some(now);
                self.probes
                    .spawn(async move { (id, hash, probe.poll(ip).await) });
            }
        }
    }

    /// Waits for a probe to succeed, and passes its result on. Cancellation-safe.
    pub async fn next_probe(&mut self) {
        while let Some(result) = self.probes.join_next().await {
            if let Ok((id, hash, Some(activity))) = result {
                self.reporting.insert(hash);
                let _ = match activity {
                    Activity::Busy => self.handle.busy(id),
                    Activity::Idle => self.handle.idle(id, 0),
                };
                return;
            }
        }
        std::future::pending().await
    }
}
