//! One case's fleet: starts its jobs, waits for their states, and stops them afterward.

use super::{CaseResult, Harness, Program, ensure};
use async_trait::async_trait;
use evenkeel::{
    PodTemplate,
    backend::{Backend, BackendCluster, Error, Feature, Job, JobState, Launch},
    core::{ExecutorId, observed::Outcome},
    port::{Cluster, Request},
    template::PodContext,
};
use evenkeel_backend::MemoryStorage;
use std::{
    collections::BTreeSet,
    hash::{BuildHasher, RandomState},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};
use tokio::time::{Instant, sleep, timeout};

/// The jobs that the instances of the back end have started.
#[derive(Default)]
struct Starts {
    jobs: Mutex<Vec<(String, Launch)>>,
    lose_next_response: AtomicBool,
}

/// Forwards all calls to a back end, and records its starts.
struct Recorded {
    backend: Arc<dyn Backend>,
    starts: Arc<Starts>,
}

#[async_trait]
impl Backend for Recorded {
    async fn start(&self, launch: &Launch) -> Result<String, Error> {
        let id = self.backend.start(launch).await?;
        let mut jobs = (self.starts.jobs.lock()).unwrap_or_else(PoisonError::into_inner);
        jobs.push((id.clone(), launch.clone()));
        match self
            .starts
            .lose_next_response
            .swap(false, Ordering::Relaxed)
        {
            true => Err(Error::unclear("the suite has dropped this response")),
            false => Ok(id),
        }
    }

    async fn stop(&self, id: &str) -> Result<(), Error> {
        self.backend.stop(id).await
    }

    async fn list(&self) -> Result<Vec<Job>, Error> {
        self.backend.list().await
    }

    fn features(&self) -> &[Feature] {
        self.backend.features()
    }

    async fn stop_if_queued(&self, id: &str) -> Result<(), Error> {
        self.backend.stop_if_queued(id).await
    }
}

pub(super) struct Fixture<'a> {
    pub harness: &'a dyn Harness,
    pub fleet: String,
    /// The instance for direct calls.
    pub backend: Arc<dyn Backend>,
    starts: Arc<Starts>,
    storage: MemoryStorage,
    is_unreachable: AtomicBool,
    is_queue_held: AtomicBool,
}

impl<'a> Fixture<'a> {
    pub fn new(harness: &'a dyn Harness) -> Self {
        // The names of the fleet and the group are as long as possible, and so is the tag.
        let fleet = format!("conformance-{:028x}", RandomState::new().hash_one(()));
        let starts = Arc::<Starts>::default();
        let backend = Recorded {
            backend: harness.backend(&fleet),
            starts: Arc::clone(&starts),
        };
        Self {
            harness,
            fleet,
            backend: Arc::new(backend),
            starts,
            storage: MemoryStorage::default(),
            is_unreachable: AtomicBool::new(false),
            is_queue_held: AtomicBool::new(false),
        }
    }

    /// Wraps a new instance of the back end, as a new driver with the same state directory does.
    pub fn open_cluster(&self) -> BackendCluster {
        let backend = Recorded {
            backend: self.harness.backend(&self.fleet),
            starts: Arc::clone(&self.starts),
        };
        let (storage, options) = (self.storage.clone(), self.harness.options());
        BackendCluster::in_memory(backend, &self.fleet, storage, options)
    }

    pub fn template(&self, program: Program) -> CaseResult<PodTemplate> {
        let template = self.harness.template(program).build();
        template.map_err(|error| format!("the harness's template is invalid: {error}"))
    }

    /// Returns the request that creates executor `1-sequence`.
    pub fn create_request(&self, sequence: u32, program: Program) -> CaseResult<Request> {
        let context = PodContext {
            fleet: self.fleet.as_str().into(),
            group: format!("Group_{}.1", "x-".repeat(27) + "x").into(),
            owner: None,
            url: None,
            claim: None,
        };
        let executor = ExecutorId::new(1, sequence);
        Ok(Request::Create {
            name: executor.pod_name(&self.fleet),
            manifest: self.template(program)?.manifest(&context, executor),
        })
    }

    /// Starts the job of executor `1-sequence`, drops the instance that started it, and returns the
    /// job's id.
    pub async fn start(&self, sequence: u32, program: Program) -> CaseResult<String> {
        let request = self.create_request(sequence, program)?;
        match self.open_cluster().submit(request).await {
            Outcome::Done { uid: Some(id), .. } => Ok(id.to_string()),
            other => Err(format!("start failed: {other:?}")),
        }
    }

    /// Like [`start`](Self::start), but also waits until the job is running.
    pub async fn start_running(&self, sequence: u32) -> CaseResult<String> {
        let id = self.start(sequence, Program::Wait).await?;
        self.wait_for(&id, "run", is_running).await?;
        Ok(id)
    }

    /// Returns the id and the launch of each job that was started so far.
    pub fn started(&self) -> Vec<(String, Launch)> {
        let jobs = self.starts.jobs.lock();
        jobs.unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub fn lose_next_response(&self) {
        let flag = &self.starts.lose_next_response;
        flag.store(true, Ordering::Relaxed);
    }

    /// Awaits a call of the back end that must succeed.
    pub async fn call<T>(
        &self,
        what: &str,
        call: impl Future<Output = Result<T, Error>>,
    ) -> CaseResult<T> {
        let result = timeout(self.harness.timeout(), call).await;
        let result = result.map_err(|_| format!("{what} did not return"))?;
        result.map_err(|error| format!("{what} failed: {error}"))
    }

    /// Lists the jobs, and returns the one with this id.
    pub async fn job(&self, id: &str) -> CaseResult<Option<Job>> {
        let jobs = self.call("list", self.backend.list()).await?;
        let mut jobs = jobs.into_iter().filter(|job| job.id == id);
        let job = jobs.next();
        ensure(jobs.next().is_none(), format!("job {id} is listed twice"))?;
        Ok(job)
    }

    /// Polls until the job, which is `None` while it is not listed, meets `condition`.
    pub async fn wait_for(
        &self,
        id: &str,
        verb: &str,
        condition: fn(Option<&Job>) -> bool,
    ) -> CaseResult<Option<Job>> {
        let deadline = Instant::now() + self.harness.timeout();
        loop {
            let job = self.job(id).await?;
            if condition(job.as_ref()) {
                return Ok(job);
            }
            let message = format!("job {id} did not {verb} in time; it is listed as {job:?}");
            ensure(Instant::now() < deadline, message)?;
            sleep(self.harness.options().poll_interval).await;
        }
    }

    /// Fails unless the job is running now and after a few polls.
    pub async fn expect_still_running(&self, id: &str, after: &str) -> CaseResult {
        for _ in 0..5 {
            let job = self.job(id).await?;
            let message = format!("job {id} must keep running after {after}, but is {job:?}");
            ensure(is_running(job.as_ref()), message)?;
            sleep(self.harness.options().poll_interval).await;
        }
        Ok(())
    }

    pub async fn set_reachable(&self, reachable: bool) {
        if self.is_unreachable.swap(!reachable, Ordering::Relaxed) == reachable {
            self.harness.set_reachable(reachable).await;
        }
    }

    pub async fn hold_queue(&self, held: bool) {
        if self.is_queue_held.swap(held, Ordering::Relaxed) != held {
            self.harness.hold_queue(held).await;
        }
    }

    /// Restores the system and stops the jobs, also after a failure.
    pub async fn clean_up(&self) {
        self.set_reachable(true).await;
        // A start that failed may have created a job too.
        let listed = self.call("list", self.backend.list()).await;
        let listed = listed.into_iter().flatten();
        let listed = listed.filter(|job| job.tag.contains(&self.fleet) && !job.state.has_ended());
        let started = self.started().into_iter().map(|(id, _)| id);
        for id in BTreeSet::from_iter(started.chain(listed.map(|job| job.id))) {
            let _ = self.call("stop", self.backend.stop(&id)).await;
        }
        self.hold_queue(false).await;
    }
}

pub(super) fn is_running(job: Option<&Job>) -> bool {
    job.is_some_and(|job| job.state == JobState::Running)
}

/// Returns whether the job has ended or is forgotten.
pub(super) fn is_over(job: Option<&Job>) -> bool {
    job.is_none_or(|job| job.state.has_ended())
}
