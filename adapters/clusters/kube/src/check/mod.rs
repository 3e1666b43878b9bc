//! Finds every permission, quota and policy that stands in a fleet's way, without changing anything.
//!
//! The check [rehearses](rehearsal) each operation with the code that a fleet runs. It then reviews the
//! permissions for the requests that it has seen, tries the creates as dry runs, and compares the
//! objects with the quotas.

mod creates;
mod purpose;
mod quota;
pub(super) mod rehearsal;
mod role;
mod steps;

use self::{
    creates::Trial,
    quota::Demand,
    rehearsal::{Call, Rehearsal},
    role::Needs,
    steps::{Existing, Step},
};
use crate::{KubeCluster, OwnerError};
use async_trait::async_trait;
use evenkeel_core::Group;
use evenkeel_port::admission::{Admission, Obstacle, Plan, Report};
use futures::{StreamExt, stream};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::time::{Instant, timeout_at};

/// The maximum number of reviews or dry runs in flight.
const MAX_CONCURRENT: usize = 8;
const UNREVIEWED: &str = "some permissions could not be checked: the API server has refused or not \
     answered a request to create selfsubjectaccessreviews; compare your Role with the one printed here";
/// The maximum number of groups that a message names.
const MAX_NAMED_GROUPS: usize = 10;

#[async_trait]
impl Admission for KubeCluster {
    async fn check(&self, plan: &Plan, timeout: Duration) -> Report {
        let deadline = Instant::now() + timeout;
        let existing = timeout_at(deadline, Existing::read(self, plan, timeout)).await;
        let steps = steps::steps(self, plan, &existing.unwrap_or_default());
        let (needs, creates) = self.rehearse(plan, &steps).await;

        let reviews = needs.permissions().map(|it| self.is_allowed(it));
        let reviews = run_until(deadline, reviews.collect()).await;
        let reviewed = needs.permissions().zip(&reviews);
        let denied = BTreeSet::from_iter(
            reviewed.filter_map(|(it, is_allowed)| (*is_allowed == Some(false)).then_some(it)),
        );
        let mut obstacles = needs.obstacles(|it| denied.contains(it));
        obstacles.extend(
            timeout_at(deadline, self.check_owner(plan))
                .await
                .ok()
                .flatten(),
        );
        let quotas = timeout_at(deadline, self.read_quotas())
            .await
            .unwrap_or_default();

        let is_denied = |call: &Call| denied.contains(&call.permission);
        let trials = creates.iter().map(|(step, call)| {
            let trial = (!is_denied(call)).then(|| Trial::run(self, plan, step));
            async { trial?.await }
        });
        let trials = run_until(deadline, trials.collect()).await;
        let tried = || creates.iter().zip(&trials);
        let demands = Vec::from_iter(tried().map(|((step, call), trial)| Demand {
            resource: call.permission.qualified_resource(),
            object: &trial.as_ref().map_or(call, |trial| &trial.call).object,
            count: step.count,
            purpose: step.purpose,
            is_required: step.is_required,
        }));
        let shortages = quota::shortages(&quotas, &demands);
        let objections = tried().filter_map(|((step, _), trial)| {
            Some((
                *step,
                trial.as_ref()?.obstacles(step, &self.namespace, &shortages),
            ))
        });
        obstacles.extend(merge(objections));
        obstacles.extend(shortages.into_iter().map(|it| it.obstacle));

        let untried = tried().filter(|((_, call), trial)| trial.is_none() && !is_denied(call));
        let unchecked =
            BTreeSet::from_iter(untried.map(|((_, call), _)| &*call.permission.resource));
        obstacles.extend(reviews.contains(&None).then(|| Obstacle {
            is_blocking: false,
            message: UNREVIEWED.to_owned(),
        }));
        obstacles.extend(unchecked.into_iter().map(|subject| Obstacle {
            is_blocking: false,
            message: format!(
                "{subject} could not be checked: a request has failed, or had no response within {} s",
                timeout.as_secs()
            ),
        }));
        obstacles.sort_by_key(|obstacle| !obstacle.is_blocking);
        let role = needs.role(&self.namespace, &self.fleet);
        Report { obstacles, role }
    }
}

impl KubeCluster {
    /// Returns the permissions that the steps need, and the steps that create an object.
    async fn rehearse<'a>(
        &self,
        plan: &Plan,
        steps: &'a [Step<'a>],
    ) -> (Needs, Vec<(&'a Step<'a>, Call)>) {
        let (rehearsal, cluster) = Rehearsal::of(self, &plan.samples, false);
        let (mut needs, mut creates) = (Needs::default(), Vec::new());
        for step in steps {
            step.operation.clone().perform(cluster.clone()).await;
            for call in rehearsal.take_calls() {
                needs.add(call.permission.clone(), step.purpose, step.is_required);
                if call.permission.verb == "create" {
                    creates.push((step, call));
                }
            }
        }
        (needs, creates)
    }

    async fn check_owner(&self, plan: &Plan) -> Option<Obstacle> {
        let owner = plan.owner.as_ref().filter(|_| plan.resolves_owner)?;
        let error = self.resolve_owner(owner).await.err()?;
        let is_blocking = match error {
            // The review reports this.
            OwnerError::Forbidden { .. } => return None,
            // A file that is meant for a pod is usually validated elsewhere.
            OwnerError::NotInPod | OwnerError::Failed { .. } => false,
            _ => true,
        };
        Some(Obstacle {
            is_blocking,
            message: error.to_string(),
        })
    }

    /// Returns the list of ResourceQuotas, or `null` if it cannot be read.
    async fn read_quotas(&self) -> Value {
        let list = self.transport.read("list", &steps::quotas_path(self)).await;
        let list = list
            .ok()
            .and_then(|(body, _)| serde_json::from_slice(&body).ok());
        list.unwrap_or_default()
    }
}

/// Returns the results in order, with `None` for the requests that miss the deadline.
async fn run_until<T>(
    deadline: Instant,
    requests: Vec<impl Future<Output = Option<T>>>,
) -> Vec<Option<T>> {
    let mut limited = Vec::new();
    for request in requests {
        limited.push(async move {
            let request = (Instant::now() < deadline).then(|| timeout_at(deadline, request));
            request?.await.ok()?
        });
    }
    stream::iter(limited)
        .buffered(MAX_CONCURRENT)
        .collect()
        .await
}

/// Returns whether no object at all can be created, whichever request has shown that.
fn is_about_namespace(obstacle: &Obstacle) -> bool {
    obstacle.message.ends_with(" `namespace`")
}

/// Joins equal objections, and names their groups. A fallback does not repeat the objections to its
/// group's main template.
fn merge<'a>(objections: impl Iterator<Item = (&'a Step<'a>, Vec<Obstacle>)>) -> Vec<Obstacle> {
    let mut merged: BTreeMap<_, (bool, BTreeSet<&Group>)> = BTreeMap::new();
    for (step, obstacles) in objections {
        let planned = step
            .planned
            .filter(|_| step.purpose == purpose::Purpose::Start);
        for obstacle in obstacles {
            let planned = planned.filter(|_| !is_about_namespace(&obstacle));
            let key = (obstacle.message, planned.and_then(|it| it.fallback));
            let (is_blocking, groups) = merged.entry(key).or_default();
            *is_blocking |= obstacle.is_blocking;
            groups.extend(
                planned
                    .iter()
                    .flat_map(|it| &it.groups)
                    .map(|(group, _)| group),
            );
        }
    }
    let obstacles = merged
        .iter()
        .filter_map(|((message, fallback), (is_blocking, groups))| {
            let main = fallback.and_then(|_| merged.get(&(message.clone(), None)));
            let is_new = |group: &&&Group| main.is_none_or(|(_, known)| !known.contains(*group));
            let names = Vec::from_iter(groups.iter().filter(is_new).map(|group| &***group));
            let prefix = match names.len() {
                0 if fallback.is_some() => return None,
                0 => String::new(),
                1 => format!("group {}: ", names[0]),
                2..=MAX_NAMED_GROUPS => format!("groups {}: ", names.join(", ")),
                count => {
                    let (named, more) = (
                        names[..MAX_NAMED_GROUPS].join(", "),
                        count - MAX_NAMED_GROUPS,
                    );
                    format!("groups {named} and {more} more: ")
                }
            };
            let fallback = fallback.map(|index| format!("fallbacks[{index}]: "));
            Some(Obstacle {
                is_blocking: *is_blocking,
                message: format!("{prefix}{}{message}", fallback.unwrap_or_default()),
            })
        });
    obstacles.collect()
}
