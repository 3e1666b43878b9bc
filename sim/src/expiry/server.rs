//! The model of the API server and of the controllers that act on an anchor and its timers.

use evenkeel::core::input::Failure;
use evenkeel_api::{
    expiry::{Anchor, DEADLINE, LifetimeError, Objects, Parent, TIME_TO_LIVE, Timer, TimerState},
    pod::OwnerReference,
};
use fastrand::Rng;
use std::{
    cell::RefCell,
    collections::BTreeSet,
    future::{pending, poll_fn},
    rc::Rc,
    task::Poll,
    time::Duration,
};

type Result<T> = std::result::Result<T, LifetimeError>;
type LateRequest = Box<dyn FnOnce(&mut Server)>;

const CONFLICT: LifetimeError = LifetimeError::Failed(Failure::Server(409));

/// Something that keeps a driver from using Jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    Forbidden,
    QuotaOfOne,
    Suspended,
    WebhookDown,
    /// Creates and updates of Jobs get no response.
    WebhookHangs,
    /// No request for a Job gets a response.
    Hanging,
    /// Every request for a Job fails.
    Unavailable,
}

impl Obstacle {
    pub const ALL: [(Self, &str); 7] = [
        (Self::Forbidden, "Jobs forbidden"),
        (Self::QuotaOfOne, "quota of one Job"),
        (Self::Suspended, "Jobs suspended"),
        (Self::WebhookDown, "webhook down"),
        (Self::WebhookHangs, "webhook hangs"),
        (Self::Hanging, "Jobs hang"),
        (Self::Unavailable, "Jobs unavailable"),
    ];
}

#[derive(Debug)]
struct Job {
    reference: OwnerReference,
    revision: u64,
    pod: Option<OwnerReference>,
    is_suspended: bool,
    started_at: Option<u64>,
    deadline: u64,
    failed_at: Option<u64>,
}

pub(super) struct Server {
    /// The time in seconds.
    pub now: u64,
    pub obstacle: Option<Obstacle>,
    /// How many more requests may go wrong.
    pub faults_left: u8,
    /// The UIDs of the drivers' pods, including finished ones.
    pub pods: BTreeSet<String>,
    rng: Rng,
    revision: u64,
    anchor: Option<Anchor>,
    jobs: Vec<Job>,
    late: Vec<(u64, LateRequest)>,
}

impl Server {
    pub fn new(seed: u64) -> Self {
        Self {
            now: 0,
            obstacle: None,
            faults_left: 0,
            pods: BTreeSet::new(),
            rng: Rng::with_seed(seed),
            revision: 0,
            anchor: None,
            jobs: Vec::new(),
            late: Vec::new(),
        }
    }

    fn next_revision(&mut self) -> u64 {
        self.revision += 1;
        self.revision
    }

    fn new_reference(&mut self, kind: &str) -> OwnerReference {
        OwnerReference {
            kind: kind.to_owned(),
            uid: self.next_revision().to_string(),
            ..OwnerReference::default()
        }
    }

    pub fn add_pod(&mut self) -> OwnerReference {
        let pod = self.new_reference("Pod");
        self.pods.insert(pod.uid.clone());
        pod
    }

    pub fn has_anchor(&self, uid: &str) -> bool {
        self.anchor
            .as_ref()
            .is_some_and(|it| it.reference.uid == uid)
    }

    /// Describes the anchor and the timers, if there are any. A suspended Job that a driver could not
    /// delete owns nothing, and is left out.
    pub fn describe_objects(&self) -> Option<String> {
        let jobs = Vec::from_iter(self.jobs.iter().filter(|job| !job.is_suspended));
        (self.anchor.is_some() || !jobs.is_empty())
            .then(|| format!("{:?} and {jobs:?}", self.anchor))
    }

    /// Advances the time by a second. The controllers lag by a random time.
    pub fn tick(&mut self) {
        self.now += 1;
        let now = self.now;
        while let Some(index) = self.late.iter().position(|(at, _)| *at <= now) {
            let (_, request) = self.late.remove(index);
            request(self);
        }
        if self.rng.u8(0..3) != 0 {
            return;
        }
        for job in self.jobs.iter_mut().filter(|job| !job.is_suspended) {
            match job.started_at {
                None => job.started_at = Some(now),
                Some(at) if job.failed_at.is_none() && now >= at + job.deadline => {
                    job.failed_at = Some(now);
                }
                Some(_) => continue,
            }
            self.revision += 1;
            job.revision = self.revision;
        }
        self.jobs.retain(|job| {
            job.failed_at
                .is_none_or(|at| now < at + TIME_TO_LIVE.as_secs())
                && job
                    .pod
                    .as_ref()
                    .is_none_or(|pod| self.pods.contains(&pod.uid))
        });
        let exists = |owner: &OwnerReference| {
            self.pods.contains(&owner.uid)
                || self.jobs.iter().any(|it| it.reference.uid == owner.uid)
        };
        self.anchor
            .take_if(|anchor| !anchor.owner.as_ref().is_none_or(exists));
    }

    fn timer(&self, job: &Job) -> Timer {
        let since = |at| Duration::from_secs(self.now - at);
        let state = match job.failed_at {
            Some(at) => TimerState::Finished {
                left: TIME_TO_LIVE.saturating_sub(since(at)),
            },
            None if job.is_suspended => TimerState::Suspended,
            None => TimerState::Running {
                age: job.started_at.map_or(Duration::ZERO, since),
                deadline: Duration::from_secs(job.deadline),
            },
        };
        Timer {
            reference: job.reference.clone(),
            revision: job.revision.to_string(),
            pod: job.pod.clone(),
            state,
        }
    }

    fn check_revision(&self, anchor: Option<&Anchor>) -> Result<()> {
        let revision = |anchor: Option<&Anchor>| anchor.map(|it| it.revision.clone());
        (revision(self.anchor.as_ref()) == revision(anchor))
            .then_some(())
            .ok_or(CONFLICT)
    }
}

/// A driver's connection to the server.
pub(super) struct Client(pub Rc<RefCell<Server>>);

impl Client {
    /// Sends a request, which takes until the next poll.
    async fn send<T>(&self, request: impl FnOnce(&mut Server) -> Result<T> + 'static) -> Result<T> {
        let mut is_sent = false;
        let pause = poll_fn(|_| match std::mem::replace(&mut is_sent, true) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        });
        pause.await;
        let server = &mut *self.0.borrow_mut();
        if server.faults_left == 0 || server.rng.u8(0..12) != 0 {
            return request(server);
        }
        server.faults_left -= 1;
        match server.rng.u8(0..3) {
            0 => {}
            1 => drop(request(server)),
            _ => {
                let at = server.now + server.rng.u64(1..=60);
                server
                    .late
                    .push((at, Box::new(move |server| drop(request(server)))));
            }
        }
        Err(Failure::TimedOut.into())
    }

    /// Sends a request for a Job. Only a create or an update passes the webhook.
    async fn send_for_job<T>(
        &self,
        has_webhook: bool,
        request: impl FnOnce(&mut Server) -> Result<T> + 'static,
    ) -> Result<T> {
        let obstacle = self.0.borrow().obstacle;
        let error = match obstacle {
            Some(Obstacle::Forbidden) => LifetimeError::Refused("forbidden".to_owned()),
            Some(Obstacle::WebhookDown) if has_webhook => Failure::Server(500).into(),
            Some(Obstacle::WebhookHangs) if has_webhook => return pending().await,
            Some(Obstacle::Hanging) => return pending().await,
            Some(Obstacle::Unavailable) => Failure::Server(503).into(),
            _ => return self.send(request).await,
        };
        self.send(|_| Err(error)).await
    }
}

impl Objects for Client {
    async fn anchor(&self) -> Result<Option<Anchor>> {
        self.send(|server| Ok(server.anchor.clone())).await
    }

    async fn write_anchor(&self, current: Option<&Anchor>, parent: Parent<'_>) -> Result<Anchor> {
        let (current, owner) = (current.cloned(), parent.reference().cloned());
        let has_timer = matches!(parent, Parent::Timer(_));
        let write = move |server: &mut Server| {
            server.check_revision(current.as_ref())?;
            let anchor = Anchor {
                reference: current.map_or_else(|| server.new_reference("Lease"), |it| it.reference),
                revision: server.next_revision().to_string(),
                owner,
                has_timer,
            };
            Ok(server.anchor.insert(anchor).clone())
        };
        self.send(write).await
    }

    async fn delete_anchor(&self, anchor: &Anchor) -> Result<()> {
        let anchor = anchor.clone();
        let delete = move |server: &mut Server| {
            server.check_revision(Some(&anchor))?;
            server.anchor = None;
            Ok(())
        };
        self.send(delete).await
    }

    async fn timer(&self, timer: &OwnerReference) -> Result<Option<Timer>> {
        let timer = timer.clone();
        let read = move |server: &mut Server| {
            let job = server.jobs.iter().find(|job| job.reference == timer);
            Ok(job.map(|job| server.timer(job)))
        };
        self.send_for_job(false, read).await
    }

    async fn create_timer(&self, pod: Option<&OwnerReference>) -> Result<Timer> {
        let pod = pod.cloned();
        let create = move |server: &mut Server| {
            if server.obstacle == Some(Obstacle::QuotaOfOne) && !server.jobs.is_empty() {
                return Err(LifetimeError::Refused("exceeded quota".to_owned()));
            }
            let job = Job {
                reference: server.new_reference("Job"),
                revision: server.next_revision(),
                pod,
                is_suspended: server.obstacle == Some(Obstacle::Suspended),
                started_at: None,
                deadline: DEADLINE.as_secs(),
                failed_at: None,
            };
            let timer = server.timer(&job);
            server.jobs.push(job);
            Ok(timer)
        };
        self.send_for_job(true, create).await
    }

    async fn extend_timer(&self, timer: &Timer, deadline: Duration) -> Result<()> {
        let expected = timer.revision.clone();
        let patch = move |server: &mut Server| {
            let revision = server.next_revision();
            let mut jobs = server.jobs.iter_mut();
            let job = jobs
                .find(|job| job.revision.to_string() == expected)
                .ok_or(CONFLICT)?;
            (job.deadline, job.revision) = (deadline.as_secs(), revision);
            Ok(())
        };
        self.send_for_job(true, patch).await
    }

    async fn delete_timer(&self, timer: &OwnerReference) -> Result<()> {
        let timer = timer.clone();
        let delete = move |server: &mut Server| {
            server.jobs.retain(|job| job.reference != timer);
            Ok(())
        };
        self.send_for_job(false, delete).await
    }
}
