//! Sends requests to a `BackendCluster` directly, without a fleet.

use super::scheduler::Scheduler;
use evenkeel::{
    backend::{BackendCluster, Error, Job, JobState, JobTemplate, Options},
    core::{
        ExecutorId, Revision,
        observed::{Outcome, PodView, Refusal},
    },
    port::{Cluster, LeaseRequest, LeaseSpec, ListParams, Request},
    template::PodContext,
};
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::sleep;

pub const fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// A wrapped scheduler, with a state directory on disk.
pub struct Rig {
    pub scheduler: Scheduler,
    pub cluster: BackendCluster,
    pub dir: TempDir,
    options: Options,
}

impl Rig {
    pub fn new() -> Self {
        Self::with(Scheduler::new(), Options::default())
    }

    pub fn with(scheduler: Scheduler, options: Options) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let cluster =
            BackendCluster::open(scheduler.clone(), "demo", &dir, options.clone()).unwrap();
        Self {
            scheduler,
            cluster,
            dir,
            options,
        }
    }

    pub fn with_list_lag() -> Self {
        let (scheduler, mut options) = (Scheduler::new(), Options::default());
        (scheduler.state().list_lag, options.list_lag) = (secs(5), secs(5));
        Self::with(scheduler, options)
    }

    /// Returns a rig whose executor 1-1 has a job.
    pub async fn with_job() -> Self {
        let rig = Self::new();
        assert!(matches!(rig.create().await, Outcome::Done { .. }));
        rig
    }

    /// Replaces the wrapper, as a new driver does.
    pub fn reopen(&mut self) {
        let (scheduler, options) = (self.scheduler.clone(), self.options.clone());
        self.cluster = BackendCluster::open(scheduler, "demo", &self.dir, options).unwrap();
    }

    /// Repeats a request while the wrapper asks for that, for up to ten minutes.
    async fn submit(&self, request: Request) -> Outcome {
        for _ in 0..600 {
            match self.cluster.submit(request.clone()).await {
                Outcome::Refused(Refusal::QuotaRace) => sleep(secs(1)).await,
                outcome => return outcome,
            }
        }
        Outcome::Refused(Refusal::QuotaRace)
    }

    /// Returns whether the last list of a shutdown succeeds within this many seconds.
    pub async fn can_shut_down(&self, seconds: u64) -> bool {
        let last = ListParams {
            all: true,
            claims: false,
        };
        self.cluster.list(last, secs(seconds)).await.is_ok()
    }

    pub fn set_state(&self, state: JobState) {
        self.scheduler.state().records[0].job.state = state;
    }

    /// Makes the next lists show the first job in these states, or no job.
    pub fn script_lists(&self, states: &[Option<JobState>]) {
        let mut scheduler = self.scheduler.state();
        let tag = scheduler.records[0].job.tag.clone();
        let list =
            |state: &Option<JobState>| Ok(Vec::from_iter(state.map(|it| Job::new("0", &tag, it))));
        scheduler.next_lists.extend(states.iter().map(list));
    }

    pub async fn create(&self) -> Outcome {
        self.submit(create_request()).await
    }

    pub async fn create_unclear(&self) {
        self.scheduler.state().next_start = Some(Err(Error::unclear("timed out")));
        assert!(matches!(self.create().await, Outcome::Unclear(_)));
    }

    pub async fn delete(&self, revision: Option<Revision>) -> Outcome {
        let (name, uid) = ("demo-exec-1-1".into(), None);
        let request = Request::Delete {
            name,
            uid,
            revision,
        };
        self.submit(request).await
    }

    pub async fn pods(&self) -> Vec<PodView> {
        let listing = self.cluster.list(ListParams::default(), secs(3600));
        listing.await.unwrap().pods
    }

    pub async fn pod(&self) -> PodView {
        let [pod] = self.pods().await.try_into().unwrap();
        pod
    }

    /// Adds a second job for executor 1-1, as a start that arrives late does.
    pub fn add_duplicate(&self) {
        let mut state = self.scheduler.state();
        let launch = state.records[0].launch.clone();
        state.submit(&launch);
    }

    pub async fn acquire_lease(&self, duration_s: u32) {
        let spec = LeaseSpec {
            holder: Some("driver".to_owned()),
            transitions: 1,
            duration_s,
            acquired: None,
            renewed: None,
            annotations: [].into(),
        };
        self.cluster
            .lease(LeaseRequest::Create(spec))
            .await
            .unwrap();
    }

    pub fn live(&self) -> Vec<usize> {
        self.scheduler.state().live()
    }

    pub fn tombstones(&self) -> usize {
        self.dir.path().join("deleted").read_dir().unwrap().count()
    }
}

pub fn create_request() -> Request {
    let context = PodContext {
        fleet: "demo".into(),
        group: "small".into(),
        owner: None,
        url: None,
        claim: None,
    };
    let template = JobTemplate::new(["wait"]).build().unwrap();
    Request::Create {
        name: "demo-exec-1-1".into(),
        manifest: template.manifest(&context, ExecutorId::new(1, 1)),
    }
}
