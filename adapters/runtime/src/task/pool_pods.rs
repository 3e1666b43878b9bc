//! POOL: keeps the finished pods of pools for their clients, and their output from everyone else.
//!
//! The controller cleans up a finished pod immediately (END-2), but the pod is the only record of
//! a hire's output and exit status that survives a crash of the driver. So the runtime tells the
//! controller that the pod is gone, hides it, and sends the actual request later. If the driver
//! dies in the meantime, the next one finds the pod, reports its end again, and retains it too.
//!
//! The last lines of a hired executor's output are removed from its pod before the controller sees
//! it. They therefore reach no notice, log or flight record.

use super::{Task, TaskResult};
use crate::Internals;
use evenkeel_core::{
    ExecutorId, Name, Uid, ends,
    input::{ContainerView, Shutdown},
    observed::{Input, Outcome, PodView, WatchEvent},
    output::Action,
    plan::Class,
};
use evenkeel_port::{Cluster, Request, util::lock};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep, sleep_until, timeout},
};

/// How long a finished pod is kept after its end, or after its log was last in use.
const RETENTION: Duration = Duration::from_secs(20);
/// How long a pod stays hidden after its cleanup was sent, so that the resulting events are hidden.
const HIDE_AFTER_CLEANUP: Duration = Duration::from_secs(60);
/// Number of attempts at a cleanup. If all fail, the controller finds the pod with its next list.
const CLEANUP_ATTEMPTS: u32 = 5;
/// Maximum number of executors whose last output is kept until the pool takes it.
const MAX_PRIVATE_OUTPUTS: usize = 1024;

/// The state that the fleet's task shares with its handles.
#[derive(Debug, Default)]
pub(crate) struct SharedPoolPods {
    /// The number of [`PodRetention`] guards of each executor.
    readers: BTreeMap<ExecutorId, usize>,
    /// When each retained pod is due for cleanup.
    due: BTreeMap<ExecutorId, Instant>,
    /// The last lines of output that were removed from each pod.
    private_outputs: BTreeMap<ExecutorId, Name>,
}

/// The state that only the fleet's task uses.
#[derive(Default)]
pub(crate) struct RetainedPods {
    /// The pods that the controller considers gone, each with its cleanup until that is sent.
    hidden: BTreeMap<Uid, Option<(ExecutorId, Request)>>,
    cleanups: JoinSet<()>,
}

/// Keeps an executor's pod, and so its log, after the executor has exited.
pub struct PodRetention(Arc<std::sync::Mutex<SharedPoolPods>>, ExecutorId);

impl Drop for PodRetention {
    fn drop(&mut self) {
        let mut pods = lock(&self.0);
        if let Some(readers) = pods.readers.remove(&self.1).filter(|readers| *readers > 1) {
            pods.readers.insert(self.1, readers - 1);
        }
        if let Some(due) = pods.due.get_mut(&self.1) {
            *due = Instant::now() + RETENTION;
        }
    }
}

impl crate::Handle {}

/// Returns whether the pod's message is the main container's own, and not the cluster's.
fn has_container_message(pod: &PodView) -> bool {
    let disruption = pod.disruption.as_deref().unwrap_or_default();
    let is_explained = disruption == "TerminationByKubelet" || ends::is_by_queue(disruption);
    let has_exited = matches!(pod.main, Some(ContainerView::Terminated { .. }));
    pod.message.is_some() && has_exited && pod.reason.is_none() && !is_explained
}

impl Task {
    /// Removes retained pods and private output from an input of the controller.
    pub(super) fn filter_pool_pods(&self, input: &mut Input) {
        let is_hidden = |pod: &PodView| self.retained_pods.hidden.contains_key(&pod.uid);
        match input {
            Input::Watched { event, .. } => match event {
                WatchEvent::Seen(pod) | WatchEvent::Left(pod) if is_hidden(pod) => {
                    *event = WatchEvent::Bookmark(pod.revision);
                }
                WatchEvent::Seen(pod) | WatchEvent::Left(pod) => self.take_private_output(pod),
                _ => {}
            },
            Input::Listed {
                outcome: Ok(listing),
                ..
            } => {
                listing.pods.retain(|pod| !is_hidden(pod));
                let pods = listing.pods.iter_mut();
                pods.for_each(|pod| self.take_private_output(pod));
            }
            Input::Answered {
                outcome: Outcome::Exists(Some(pod)),
                ..
            } => self.take_private_output(pod),
            _ => {}
        }
    }

    fn take_private_output(&self, pod: &mut PodView) {
        if !has_container_message(pod) {
            return;
        }
        let executor = pod.labels.executor.as_ref().and_then(|id| id.parse().ok());
        let Some((executor, group)) = executor.zip(pod.labels.group.as_ref()) else {
            return;
        };
        let (executor, snapshot): (ExecutorId, _) = (executor, self.controller.snapshot());
        // The pool reports an executor as busy before it sends the arguments. The output of one
        // that was never hired explains the pool's own failures, so its owner needs it.
        let state = snapshot.executor(executor);
        let was_never_hired = executor.incarnation == snapshot.incarnation()
            && state.is_some_and(|state| state.is_idle() || !state.is_registered());
        if was_never_hired || !self.controller.config().group(group).pool {
            return;
        }
        let outputs = &mut lock(&self.handle.pool_pods).private_outputs;
        outputs.extend(pod.message.take().map(|output| (executor, output)));
        if outputs.len() > MAX_PRIVATE_OUTPUTS {
            outputs.pop_first();
        }
    }

    fn is_deleting_fleet(&self) -> bool {
        let shutdown = self.controller.desired().shutdown;
        shutdown.is_some_and(|mode| mode != Shutdown::Leave)
    }

    /// Postpones `request` if `action` deletes a finished pod of a pool. Returns whether it did.
    pub(super) fn retain_pool_pod(&mut self, action: &Action, request: &Request) -> bool {
        let Action::Delete {
            executor,
            uid: Some(uid),
            ..
        } = action
        else {
            return false;
        };
        let state = self.controller.snapshot().executor(*executor);
        let is_retained = state.is_some_and(|state| {
            let config = self.controller.config().group(state.group());
            // A finished pod would keep its claim, with the user's files, from being deleted.
            config.pool
                && config.claims.is_none()
                && state.has_ended()
                && matches!(state.class(), Some(Class::Failed | Class::Succeeded))
        });
        if !is_retained || self.is_deleting_fleet() {
            return false;
        }
        let mut request = request.clone();
        if let Request::Delete { revision, .. } = &mut request {
            *revision = None;
        }
        let hidden = &mut self.retained_pods.hidden;
        hidden.insert(uid.clone(), Some((*executor, request)));
        self.check_retention_at(*executor, uid.clone(), Instant::now() + RETENTION);
        true
    }

    fn check_retention_at(&mut self, executor: ExecutorId, uid: Uid, at: Instant) {
        lock(&self.handle.pool_pods).due.insert(executor, at);
        self.tasks.spawn(async move {
            sleep_until(at).await;
            TaskResult::RetentionExpired(uid)
        });
    }

    /// Cleans up a retained pod unless it is still needed, or stops hiding one that was cleaned up.
    pub(super) fn on_retention_expired(&mut self, uid: Uid) {
        let Some(Some((executor, _))) = self.retained_pods.hidden.get(&uid) else {
            self.retained_pods.hidden.remove(&uid);
            return;
        };
        let (executor, now) = (*executor, Instant::now());
        let due = {
            let pods = lock(&self.handle.pool_pods);
            match pods.readers.contains_key(&executor) {
                true => Some(now + RETENTION),
                false => pods.due.get(&executor).copied(),
            }
        };
        if let Some(due) = due.filter(|due| *due > now) {
            return self.check_retention_at(executor, uid, due);
        }
        self.clean_up(&uid);
        self.tasks.spawn(async move {
            sleep(HIDE_AFTER_CLEANUP).await;
            TaskResult::RetentionExpired(uid)
        });
    }

    /// Sends the postponed cleanup of a pod. Without the lease, leaves it to the lease's holder.
    fn clean_up(&mut self, uid: &Uid) {
        let time_limit = self.request_timeout();
        let RetainedPods { hidden, cleanups } = &mut self.retained_pods;
        let Some((executor, request)) = hidden.get_mut(uid).and_then(Option::take) else {
            return;
        };
        lock(&self.handle.pool_pods).due.remove(&executor);
        while cleanups.try_join_next().is_some() {}
        if self.controller.snapshot().is_acting() {
            let permit = self.write_permits.issue(self.controller.snapshot());
            let cleanup = send_cleanup(self.cluster.clone(), request, time_limit);
            cleanups.spawn(async move { _ = permit.run(cleanup).await });
        } else {
            hidden.remove(uid);
        }
    }

    /// Cleans up all retained pods if the fleet is deleting its executors.
    pub(super) fn clean_up_pool_pods_at_shutdown(&mut self) {
        if self.is_deleting_fleet() {
            let hidden = self.retained_pods.hidden.iter();
            let due = hidden.filter_map(|(uid, cleanup)| cleanup.as_ref().map(|_| uid.clone()));
            for uid in due.collect::<Vec<_>>() {
                self.clean_up(&uid);
            }
        }
    }

    /// Returns a future that waits for the cleanups in flight, for at most one request timeout.
    pub(super) fn finish_pool_cleanups(&mut self) -> impl Future<Output = ()> + use<> {
        let time_limit = self.request_timeout();
        let cleanups = std::mem::take(&mut self.retained_pods.cleanups);
        async move { _ = timeout(time_limit, cleanups.join_all()).await }
    }
}

async fn send_cleanup(cluster: Arc<dyn Cluster>, request: Request, time_limit: Duration) {
    for attempt in 0..CLEANUP_ATTEMPTS {
        let outcome = timeout(time_limit, cluster.submit(request.clone())).await;
        if let Ok(Outcome::Done { .. } | Outcome::Absent | Outcome::Conflict) = outcome {
            return;
        }
        sleep(Duration::from_secs(1 << attempt)).await;
    }
}

impl Internals<'_> {
    /// Keeps the pod of a pool's executor until 20 s after the guard is dropped, unless it is
    /// deleted while it runs.
    pub fn retain_pod(&self, executor: ExecutorId) -> PodRetention {
        *lock(&self.pool_pods).readers.entry(executor).or_default() += 1;
        PodRetention(self.pool_pods.clone(), executor)
    }

    /// Returns `notice` as the executor's client may see it: with the last lines of output.
    pub fn with_private_output(
        &self,
        notice: &evenkeel_core::output::Notice,
    ) -> evenkeel_core::output::Notice {
        let mut notice = notice.clone();
        if let evenkeel_core::output::Notice::Lost {
            executor, evidence, ..
        } = &mut notice
            && let Some(output) = lock(&self.pool_pods).private_outputs.remove(executor)
        {
            Arc::make_mut(evidence).message.get_or_insert(output);
        }
        notice
    }
}
