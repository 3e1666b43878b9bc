//! A minimal cluster model: pods, a log of their changes, and the handling of requests.

use evenkeel::core::{
    ExecutorId, Group, Revision, Span, Time, Uid,
    input::{ContainerView, Labels, Phase},
    observed::{Outcome, PodView, Refusal},
    output::Action,
};
use serde::Serialize;
use std::collections::BTreeMap;

/// The fleet's name.
pub(super) const FLEET: &str = "sim";
/// Termination grace period of all pods, in seconds.
pub(super) const GRACE: u32 = 1;

/// The longest timeout in the model. Times that are further than this in the past or future are
/// treated as equal.
pub(super) const MAX_TIMEOUT: Span = Span::seconds(10);

/// The state of the cluster.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Cluster {
    pub pods: BTreeMap<ExecutorId, Pod>,
    /// Number of pods created so far for each executor ID, used to make UIDs unique.
    #[serde(rename = "made")]
    creation_counts: BTreeMap<ExecutorId, u32>,
    /// The latest revision, or `None` if nothing has changed yet.
    newest: Option<Revision>,
    /// The pod that changed at each revision, starting with revision 2.
    #[serde(skip)]
    changed_pods: Vec<ExecutorId>,
    /// Changes since the last call to `take_changes`.
    #[serde(skip)]
    changes: Vec<PodChange>,
}

/// A pod in the cluster model.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Pod {
    /// The pod at its latest revision. The age is not kept up to date.
    view: PodView,
    #[serde(rename = "made")]
    created_at: Time,
    /// Whether the pod will never start.
    pub stuck: bool,
}

/// A change to a pod.
#[derive(Clone, Debug)]
pub(super) struct PodChange {
    pub executor: ExecutorId,
    pub view: PodView,
    pub gone: bool,
}

impl Pod {
    pub fn phase(&self) -> Phase {
        self.view.phase
    }

    pub fn is_deleted(&self) -> bool {
        self.view.deleting.is_some()
    }

    /// Returns whether the main container is running.
    pub fn is_running(&self) -> bool {
        matches!(self.view.main, Some(ContainerView::Running))
    }

    /// Returns the view of the pod at `now`, with its age capped at the longest timeout.
    fn view_at(&self, now: Time) -> PodView {
        let mut view = self.view.clone();
        view.age_ms = now.since(self.created_at).min(MAX_TIMEOUT).0;
        view
    }
}

/// A mutable handle to the cluster at a given time.
pub(super) struct ClusterAt<'a> {
    cluster: &'a mut Cluster,
    now: Time,
}

impl Cluster {
    /// Returns a handle for changing the cluster at time `now`.
    pub fn at(&mut self, now: Time) -> ClusterAt<'_> {
        ClusterAt { cluster: self, now }
    }

    /// Returns and clears the changes since the previous call.
    pub fn take_changes(&mut self) -> Vec<PodChange> {
        std::mem::take(&mut self.changes)
    }

    /// Returns the latest revision, which is also the revision of a list.
    pub fn revision(&self) -> Revision {
        self.newest.unwrap_or(FIRST_REVISION)
    }

    /// Returns the ID of the pod that changed at `revision`, as a number, or 0 if there is none.
    pub fn pod_changed_at(&self, revision: u64) -> u64 {
        let index = revision
            .checked_sub(2)
            .and_then(|index| usize::try_from(index).ok());
        let owner = index.and_then(|index| self.changed_pods.get(index));
        owner.map_or(0, |executor| (*executor).into())
    }

    /// Lists the pods. With `all`, includes retained pods that are labeled as finished.
    pub fn list(&self, now: Time, all: bool) -> Vec<PodView> {
        let pods = self.pods.values();
        let pods = pods.filter(|pod| all || !pod.view.labels.finished);
        pods.map(|pod| pod.view_at(now)).collect()
    }
}

/// The revision before any change.
const FIRST_REVISION: Revision = match std::num::NonZeroU64::new(1) {
    Some(first) => Revision(first),
    None => unreachable!(),
};

impl ClusterAt<'_> {
    /// Applies a request that has reached the server and returns its actual outcome.
    pub fn apply(&mut self, action: &Action) -> Outcome {
        match action {
            Action::Create {
                executor,
                group,
                template,
                ..
            } => self.create(*executor, group, *template),
            Action::Delete {
                executor,
                uid,
                revision,
            } => self.delete(*executor, uid.as_ref(), *revision),
            Action::MarkFinished { executor, uid } => self.mark_finished(*executor, uid),
            // The model has no claims or resizes.
            Action::Resize { .. } | Action::CreateClaim { .. } | Action::DeleteClaim { .. } => {
                Outcome::Refused(Refusal::Invalid(
                    "not supported by the explorer's cluster model".into(),
                ))
            }
        }
    }

    fn create(&mut self, executor: ExecutorId, group: &Group, template: u64) -> Outcome {
        if let Some(pod) = self.cluster.pods.get(&executor) {
            return Outcome::Exists(Some(Box::new(pod.view_at(self.now))));
        }
        let count = self.cluster.creation_counts.entry(executor).or_default();
        *count += 1;
        let uid = Uid::from(&*format!("{executor}/{count}"));
        let labels = Labels {
            executor: Some(executor.to_string().into()),
            group: Some(group.clone()),
            finished: false,
            template: Some(template),
        };
        let name = executor.pod_name(FLEET);
        let view = PodView::accepted(name, labels, uid.clone(), self.cluster.revision());
        let pod = Pod {
            view,
            created_at: self.now,
            stuck: false,
        };
        self.cluster.pods.insert(executor, pod);
        self.change(executor, |_| {});
        Outcome::Done {
            revision: Some(self.cluster.revision()),
            uid: Some(uid),
        }
    }

    fn delete(
        &mut self,
        executor: ExecutorId,
        uid: Option<&Uid>,
        revision: Option<Revision>,
    ) -> Outcome {
        let Some(pod) = self.cluster.pods.get(&executor) else {
            return Outcome::Absent;
        };
        let uid_differs = uid.is_some_and(|uid| *uid != pod.view.uid);
        let revision_differs = revision.is_some_and(|revision| revision != pod.view.revision);
        if uid_differs || revision_differs {
            return Outcome::Conflict;
        }
        let uid = pod.view.uid.clone();
        if pod.view.node.is_none() {
            self.remove(executor);
        } else if pod.view.deleting.is_none() {
            self.change(executor, |view| view.deleting = Some(GRACE));
        }
        // Deleting a pod that is already terminating returns its unchanged revision.
        let remaining = self.cluster.pods.get(&executor);
        let revision = remaining.map_or(self.cluster.revision(), |pod| pod.view.revision);
        Outcome::Done {
            revision: Some(revision),
            uid: Some(uid),
        }
    }

    fn mark_finished(&mut self, executor: ExecutorId, uid: &Uid) -> Outcome {
        let Some(pod) = self.cluster.pods.get(&executor) else {
            return Outcome::Absent;
        };
        if pod.view.uid != *uid {
            return Outcome::Conflict;
        }
        self.change(executor, |view| view.labels.finished = true);
        Outcome::Done {
            revision: Some(self.cluster.revision()),
            uid: Some(uid.clone()),
        }
    }

    /// Schedules a pod on a node without starting it.
    pub fn schedule_only(&mut self, executor: ExecutorId) {
        self.change(executor, |view| view.node = Some("node".into()));
    }

    /// Starts a pod.
    pub fn start(&mut self, executor: ExecutorId) {
        self.change(executor, |view| {
            view.phase = Phase::Running;
            view.node = Some("node".into());
            view.ip = Some("10.0.0.1".into());
            view.ready = true;
            view.main = Some(ContainerView::Running);
        });
    }

    /// Terminates a pod's main container with `exit_code`.
    pub fn fail(&mut self, executor: ExecutorId, exit_code: i32) {
        self.change(executor, |view| {
            view.phase = Phase::Failed;
            view.ready = false;
            view.main = Some(ContainerView::Terminated {
                exit_code,
                reason: "Error".into(),
            });
        });
    }

    /// Removes a pod from the cluster, completing its deletion.
    pub fn remove(&mut self, executor: ExecutorId) {
        self.change(executor, |view| view.deleting = Some(0));
        self.cluster.pods.remove(&executor);
        if let Some(change) = self.cluster.changes.last_mut() {
            change.gone = true;
        }
    }

    /// Deletes a pod on behalf of another client.
    pub fn delete_externally(&mut self, executor: ExecutorId) {
        self.delete(executor, None, None);
    }

    fn change(&mut self, executor: ExecutorId, change: impl FnOnce(&mut PodView)) {
        let next = Revision::new(self.cluster.revision().get() + 1);
        let Some(pod) = self.cluster.pods.get_mut(&executor) else {
            return;
        };
        change(&mut pod.view);
        pod.view.revision = next.unwrap_or(FIRST_REVISION);
        self.cluster.newest = next;
        self.cluster.changed_pods.push(executor);
        let view = pod.view_at(self.now);
        self.cluster.changes.push(PodChange {
            executor,
            view,
            gone: false,
        });
    }
}
