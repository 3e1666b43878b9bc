//! Fails the tasks that wait for a group that does not exist, or that gets no executors.

use super::{error::TaskErrorKind, state::Shared};
use crate::{Handle, status::BlockedReason};
use evenkeel_core::{
    Group, Snapshot, Time,
    input::LastFailure,
    plan::{Class, GroupStatus},
};
use evenkeel_port::util::lock;
use std::collections::BTreeMap;

/// An error, and the time up to which a task must have been submitted to get it.
type Rejection = (TaskErrorKind, Time);

pub(super) async fn reject_blocked_tasks<C>(shared: &Shared<C>) {
    let queues = shared.with(|state| {
        let (scheduler, queues) = (&state.scheduler, state.scheduler.waiting());
        Vec::from_iter(queues.map(|(queue, _)| (queue.cloned(), scheduler.is_starved(queue))))
    });
    for (queue, is_starved) in queues {
        let rejection = match &queue {
            Some(group) if target_of(&shared.handle, group).is_none() => {
                Some((TaskErrorKind::NoSuchGroup(group.clone()), Time::NEVER))
            }
            queue if is_starved => rejection(shared, queue.as_ref()).await,
            _ => None,
        };
        if let Some((kind, until)) = rejection {
            shared.update(|state| state.reject(queue.as_ref(), until, &kind));
        }
    }
}

pub(super) fn target_of(handle: &Handle, group: &Group) -> Option<u64> {
    let desired = lock(&handle.desired);
    desired.groups.get(group).map(|group| group.target)
}

/// Returns the rejection for a group's queue. The tasks of any group get one only if each group that
/// has a target or may get one is blocked.
async fn rejection<C>(shared: &Shared<C>, queue: Option<&Group>) -> Option<Rejection> {
    let snapshot = shared.handle.snapshot().await.ok()?;
    let status = shared.handle.status.get();
    let mut permanent = None;
    let mut earliest: Option<Rejection> = None;
    let groups: Vec<_> = match queue {
        Some(group) => Vec::from_iter(status.groups.get(group).map(|it| (group, it))),
        None => status.groups.iter().collect(),
    };
    for (group, status) in groups {
        if status.target == 0 {
            match shared.with(|state| state.autoscalers.can_grow(group)) {
                true => return None,
                false => continue,
            }
        }
        // The full status is too costly to read while the group has pods.
        if permanent.is_none() && !has_pods(status) {
            permanent = Some(permanent_blocks(shared).await);
        }
        let block = permanent.as_mut().and_then(|blocks| blocks.remove(group));
        let block = block.or_else(|| start_failure(shared, queue, group, &snapshot))?;
        earliest = earliest.filter(|it| it.1 <= block.1).or(Some(block));
    }
    earliest
}

fn has_pods(status: &GroupStatus) -> bool {
    status.counting > status.by_class.get(&Class::Requested).copied().unwrap_or(0)
}

/// Returns the groups that get no executors until someone intervenes.
async fn permanent_blocks<C>(shared: &Shared<C>) -> BTreeMap<Group, Rejection> {
    let handle = &shared.handle;
    let groups = handle.fleet_status().await.groups.into_iter();
    let blocks = groups.filter_map(|(group, view)| {
        view.blocked.as_ref()?;
        // With this time, failed probes don't count, so only permanent obstacles remain.
        let blocked = (handle.pending_reasons).obstacle(&group, &view, Time::NEVER)?;
        let until = match blocked.reason {
            BlockedReason::Halted => {
                let requests = lock(&handle.desired).requests.clone();
                shared.with(|state| state.scheduler.halt_applies_until(&requests.config))
            }
            _ => Time::NEVER,
        };
        let kind = TaskErrorKind::Blocked {
            group: group.clone(),
            reason: blocked.reason,
            message: blocked.message,
        };
        Some((group, (kind, until)))
    });
    blocks.collect()
}

fn start_failure<C>(
    shared: &Shared<C>,
    queue: Option<&Group>,
    group: &Group,
    snapshot: &Snapshot,
) -> Option<Rejection> {
    let (LastFailure { cause, message, .. }, until) =
        shared.with(|state| state.scheduler.start_failure(queue, group, snapshot))?;
    let detail = message.as_ref().map(|it| format!(": {}", it.trim()));
    let kind = TaskErrorKind::Blocked {
        group: group.clone(),
        reason: match snapshot.is_halted() {
            true => BlockedReason::Halted,
            false => BlockedReason::ProbeFailed,
        },
        message: format!(
            "executors fail to start: {cause}{}",
            detail.unwrap_or_default()
        ),
    };
    Some((kind, until))
}
