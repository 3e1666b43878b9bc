//! The operations on a fleet that only Evenkeel's own front ends need.

use super::Handle;
use crate::{
    error::Closed,
    message::{Message, query},
    pool_pods::PodRetention,
};
use evenkeel_core::{
    ExecutorId, Group, Span,
    fleet::{Event, StandIn},
    output::Notice,
    verdict::{Fact, Request},
};
use evenkeel_port::{
    template::PodTemplate,
    util::{inspect, lock},
};
use std::ops::Deref;

/// A [`Handle`] with the additional methods for the control API, the driver and the operator. The
/// crate `evenkeel` does not export it.
#[derive(Clone, Copy)]
pub struct Internals<'a>(pub &'a Handle);

impl Internals<'_> {
    /// Makes a drop of the fleet return without waiting for the shutdown.
    pub fn abandon(self) {
        lock(&self.desired).is_abandoned = true;
    }

    /// Makes the fleet fail if its shutdown takes longer than `limit`. [`Span::AUTO`] is 10 minutes
    /// after the last drain.
    pub fn limit_shutdown(self, limit: Span) {
        let _ = self.send(Message::Event(Event::LimitShutdown(limit)));
    }

    /// Makes the fleet register executors and confirm their drains in place of an engine.
    pub fn stand_in(self, mode: StandIn) {
        let _ = self.send(Message::Event(Event::StandIn(mode)));
    }

    /// Returns what `request` would do if it were made now, or else why it can have no effect.
    ///
    /// # Errors
    /// The fleet has ended.
    pub async fn effect(self, request: Request) -> Result<Result<String, String>, Closed> {
        query(&self.inputs, |reply| Message::Effect(request, reply)).await
    }

    /// Adds a front end's problem, with its message and its remedy, to the fleet's verdict. `None`
    /// clears the problem of that name.
    pub fn set_problem(self, name: &'static str, problem: Option<(&str, &str)>) {
        let fact = problem.map(|(message, remedy)| Fact::Misconfigured {
            name: name.into(),
            message: message.into(),
            remedy: remedy.into(),
        });
        let _ = self.send(Message::Problem(name, fact));
    }

    /// Returns the verdict with which the fleet has ended, or `None` while it runs.
    pub fn last_verdict(self) -> Option<crate::verdict::VerdictView> {
        lock(&self.desired).last_verdict.clone()
    }

    /// Returns whether the executors are processes on this machine.
    pub fn runs_processes(self) -> bool {
        self.cluster.info().runs_processes
    }

    /// Returns the names of the variables that the group's newest template sets.
    pub fn variable_names(self, group: &Group) -> Vec<String> {
        let requests = lock(&self.desired).requests.clone();
        let templates = &requests.templates;
        let newest = templates.newest(group).and_then(|hash| templates.get(hash));
        let newest = newest.map(|template| template.of(ExecutorId::new(1, 1)));
        let names = newest.iter().flat_map(PodTemplate::variable_names);
        names.map(str::to_owned).collect()
    }

    /// Returns the files that are deleted with a pool's terminated executor.
    pub fn discarded_files(self, executor: ExecutorId) -> Vec<String> {
        inspect(&*self.cluster).discarded_files(&executor.pod_name(&self.fleet))
    }

    /// Keeps the pod of a pool's executor until 20 s after the guard is dropped, unless it is
    /// deleted while it runs.
    pub fn retain_pod(&self, executor: ExecutorId) -> PodRetention {
        PodRetention::new(self.pool_pods.clone(), self.inputs.clone(), executor)
    }

    /// Returns `notice` as the executor's client may see it: with the last lines of output.
    pub fn with_private_output(&self, notice: &Notice) -> Notice {
        let mut notice = notice.clone();
        lock(&self.pool_pods).add_private_output(&mut notice);
        notice
    }
}

impl Deref for Internals<'_> {
    type Target = Handle;

    fn deref(&self) -> &Handle {
        self.0
    }
}
