//! A simulated batch scheduler. It accepts any name twice, keeps ended jobs listed for a while, and
//! has no watch.

use super::plan::{CallFault, Profile};
use evenkeel::{
    backend::{End, Job, JobState, Launch},
    core::{ExecutorId, Group, Span, Time},
};
use fastrand::Rng;
use std::{collections::BTreeMap, time::Duration};

const NODES: [&str; 3] = ["node-1", "node-2", "node-3"];

/// The actual state of a job. Its id is its index in [`Scheduler::jobs`].
#[derive(Clone, Debug)]
pub(super) struct ActualJob {
    pub executor: ExecutorId,
    pub group: Group,
    /// The version of the template.
    pub version: usize,
    tag: String,
    avoid_nodes: Vec<String>,
    /// The driver that received the job's id, if any did.
    pub acknowledged_to: Option<u32>,
    /// `None` while the request is under way.
    pub state: Option<JobState>,
    pub node: Option<&'static str>,
    submitted_at: Time,
    pub listed_from: Time,
    pub started_at: Option<Time>,
    pub run_time: Option<Span>,
    /// Whether the scheduler has accepted a stop.
    pub is_stopping: bool,
    pub is_canceled_by_other: bool,
    pub forgotten_at: Option<Time>,
}

impl ActualJob {
    pub fn is_live(&self) -> bool {
        self.state.is_some_and(|state| !state.has_ended())
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    Arrive,
    Place,
    Run,
    Stop,
    StopIfQueued,
    End(End),
    Forget,
}

/// The active faults. Each `Time` is the end of its fault.
#[derive(Debug, Default)]
pub(super) struct Faults {
    pub calls: Option<(u8, Vec<CallFault>, Time)>,
    pub outage: Time,
    pub stops_fail: Time,
    pub queue_held: Time,
    pub short_lives: Option<(i32, Span, Time)>,
}

#[derive(Debug)]
pub(super) struct Scheduler {
    pub profile: Profile,
    pub faults: Faults,
    pub rng: Rng,
    pub jobs: Vec<ActualJob>,
    /// The changes that the simulation has not seen yet, each with the job's new state.
    pub changes: Vec<(usize, ActualJob)>,
    /// When each driver last called `list`, and the shortest time between two such calls.
    pub last_list: BTreeMap<u32, Time>,
    pub shortest_list_gap: Span,
    pub counts: BTreeMap<&'static str, u64>,
    now: Time,
    steps: BTreeMap<(Time, u64), (usize, Step)>,
    step_count: u64,
}

impl Scheduler {
    pub fn new(profile: Profile, seed: u64) -> Self {
        Self {
            profile,
            faults: Faults::default(),
            rng: Rng::with_seed(seed),
            jobs: Vec::new(),
            changes: Vec::new(),
            last_list: BTreeMap::new(),
            shortest_list_gap: Span::NEVER,
            counts: BTreeMap::new(),
            now: Time(0),
            steps: BTreeMap::new(),
            step_count: 0,
        }
    }

    pub fn now(&self) -> Time {
        self.now
    }

    pub fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    pub fn up_to(&mut self, max: Span) -> Span {
        Span(self.rng.u64(..=max.0))
    }

    pub fn schedule(&mut self, after: Span, index: usize, step: Step) {
        self.step_count += 1;
        let key = (self.now.after(after), self.step_count);
        self.steps.insert(key, (index, step));
    }

    pub fn next_due(&self) -> Option<Time> {
        self.steps.keys().next().map(|(at, _)| *at)
    }

    pub fn advance(&mut self, to: Time) {
        while let Some(entry) = self.steps.first_entry().filter(|entry| entry.key().0 <= to) {
            let ((at, _), (index, step)) = entry.remove_entry();
            self.now = at;
            self.apply(index, step);
        }
        self.now = to;
    }

    /// Adds a job that arrives after `delay`, and returns its index.
    pub fn submit(&mut self, launch: &Launch, delay: Span) -> usize {
        let variable = |name: &str| launch.env.get(name).map_or("", String::as_str);
        let submitted_at = self.now.after(delay);
        let job = ActualJob {
            executor: (variable("EVENKEEL_EXECUTOR_ID").parse()).expect("the job has an executor"),
            group: variable("EVENKEEL_GROUP").into(),
            version: variable("VERSION").parse().expect("the job has a version"),
            tag: launch.tag.clone(),
            avoid_nodes: launch.avoid_nodes.clone(),
            acknowledged_to: None,
            state: None,
            node: None,
            submitted_at,
            listed_from: submitted_at.after(self.up_to(self.profile.list_lag)),
            started_at: None,
            run_time: None,
            is_stopping: false,
            is_canceled_by_other: false,
            forgotten_at: None,
        };
        if self.jobs.iter().any(|other| other.executor == job.executor) {
            self.count("duplicate job");
        }
        self.jobs.push(job);
        self.schedule(delay, self.jobs.len() - 1, Step::Arrive);
        self.jobs.len() - 1
    }

    pub fn list(&self) -> Vec<Job> {
        let duration = |span: Span| Duration::from_millis(span.0);
        let listed = self.jobs.iter().enumerate().filter_map(|(index, actual)| {
            let is_listed = actual.listed_from <= self.now && actual.forgotten_at.is_none();
            let state = actual.state.filter(|_| is_listed)?;
            let mut job = Job::new(index.to_string(), &actual.tag, state);
            job.age = Some(duration(self.now.since(actual.submitted_at)));
            let node = actual.node.filter(|_| self.profile.reports_nodes);
            job.node = node.map(str::to_owned);
            let run_time = actual.run_time.filter(|_| self.profile.reports_run_time);
            job.run_time = run_time.map(duration);
            // A reason that changes on every poll.
            job.message = (state == JobState::Queued).then(|| format!("at {}", self.now.0));
            Some(job)
        });
        listed.collect()
    }

    pub fn apply(&mut self, index: usize, step: Step) {
        let (state, is_stopping) = (self.jobs[index].state, self.jobs[index].is_stopping);
        match (step, state) {
            (Step::Arrive, None) => {
                self.jobs[index].state = Some(JobState::Queued);
                let wait = self.up_to(self.profile.queue);
                self.schedule(wait, index, Step::Place);
            }
            (Step::Place, Some(JobState::Queued)) => self.place(index),
            (Step::Run, Some(JobState::Starting)) if !is_stopping => self.run(index),
            (Step::Stop | Step::StopIfQueued, Some(JobState::Queued)) => {
                self.jobs[index].is_stopping = true;
                self.end(index, End::Canceled(None));
            }
            (Step::Stop, Some(JobState::Starting | JobState::Running)) if !is_stopping => {
                self.jobs[index].is_stopping = true;
                let end = match self.profile.reports_cancellation {
                    true => End::Canceled(Some(143)),
                    false => End::Exited(143),
                };
                let wait = self.up_to(self.profile.stop);
                self.schedule(wait, index, Step::End(end));
            }
            (Step::End(end), Some(JobState::Starting | JobState::Running)) => self.end(index, end),
            (Step::Forget, _) => self.jobs[index].forgotten_at = Some(self.now),
            _ => return,
        }
        self.changes.push((index, self.jobs[index].clone()));
    }

    fn place(&mut self, index: usize) {
        let job = &mut self.jobs[index];
        let is_allowed = |node: &&str| !job.avoid_nodes.iter().any(|avoided| avoided == node);
        let nodes = Vec::from_iter(NODES.into_iter().filter(is_allowed));
        if self.now < self.faults.queue_held {
            self.schedule(Span::seconds(5), index, Step::Place);
        } else if let Some(node) = self.rng.choice(nodes) {
            (job.state, job.node) = (Some(JobState::Starting), Some(node));
            let wait = self.up_to(self.profile.start);
            self.schedule(wait, index, Step::Run);
        }
    }

    fn run(&mut self, index: usize) {
        let job = &mut self.jobs[index];
        (job.state, job.started_at) = (Some(JobState::Running), Some(self.now));
        if let Some((code, lifetime, until)) = self.faults.short_lives
            && self.now < until
        {
            self.schedule(lifetime, index, Step::End(End::Exited(code)));
        }
    }

    fn end(&mut self, index: usize, end: End) {
        let job = &mut self.jobs[index];
        job.state = Some(JobState::Ended(end));
        job.run_time = job.started_at.map(|at| self.now.since(at));
        self.schedule(self.profile.retention, index, Step::Forget);
    }
}
