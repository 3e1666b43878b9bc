//! The background task that applies a fleet's events and status to the state of [`Workers`](super::Workers).

use super::{error::TaskErrorKind, state::State};
use crate::{Event, Handle};
use evenkeel_core::{
    Group, Status, Time,
    input::Shutdown,
    output::Notice,
    plan::{Class, Finding, GroupStatus},
};
use evenkeel_port::util::lock;
use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::{
        Notify,
        mpsc::{UnboundedReceiver, UnboundedSender},
    },
    time::{Instant, sleep_until},
};

/// The interval of idle reports, autoscaling, and the checks for blocked groups and a shutdown.
const TICK: Duration = Duration::from_millis(250);
/// While nothing changes, the interval is this fraction of the time since the last change, so the
/// autoscaler's timeouts are late by at most that fraction.
const QUIET_FRACTION: u32 = 8;
const MAX_TICK: Duration = Duration::from_secs(2);

/// The state that the monitor shares with every clone of [`Workers`](super::Workers).
pub(super) struct Shared<C> {
    pub state: Mutex<State<C>>,
    /// Wakes the monitor to look up the executors that have connected.
    pub connected: Notify,
    pub activity: Activity,
}

/// Tells the monitor about changes of the tasks. It wakes the monitor at most once per tick.
#[derive(Default)]
pub(super) struct Activity {
    is_reported: AtomicBool,
    wake: Notify,
}

impl Activity {
    pub fn report(&self) {
        if !self.is_reported.swap(true, Ordering::AcqRel) {
            self.wake.notify_one();
        }
    }
}

/// Runs until the fleet ends, and passes each event on to `forward`.
pub(super) async fn run<C>(
    shared: Arc<Shared<C>>,
    handle: Handle,
    mut events: UnboundedReceiver<Event>,
    forward: UnboundedSender<Event>,
) {
    let state = &shared.state;
    let mut last_change = Instant::now();
    let mut next_tick = last_change + TICK;
    loop {
        tokio::select! {
            biased;
            () = sleep_until(next_tick) => {
                shared.activity.is_reported.swap(false, Ordering::AcqRel);
                lock(state).settle();
                autoscale(state, &handle);
                reject_blocked_tasks(state, &handle).await;
                let interval = last_change.elapsed() / QUIET_FRACTION;
                next_tick = Instant::now() + interval.clamp(TICK, MAX_TICK);
            }
            event = events.recv() => {
                let Some(event) = event else {
                    return lock(state).close();
                };
                // This comes first, so that the losses of a shutdown are not failed attempts.
                follow_shutdown(state, &handle);
                if let Event::Notice(notice) = &event {
                    on_notice(&mut lock(state), notice);
                }
                let _ = forward.send(event);
                shared.activity.report();
            }
            () = shared.connected.notified() => shared.activity.report(),
            () = shared.activity.wake.notified() => {
                last_change = Instant::now();
                next_tick = next_tick.min(last_change + TICK);
            }
        }
        follow_shutdown(state, &handle);
        if events.is_empty() {
            look_up(state, &handle).await;
        }
    }
}

fn on_notice<C>(state: &mut State<C>, notice: &Notice) {
    match notice {
        Notice::Drain { executor, .. } if state.knows(*executor) => state.on_drain(*executor),
        Notice::Started { executor, .. } if !state.knows(*executor) => {}
        Notice::Started { executor, .. } | Notice::Drain { executor, .. } => {
            state.lookups.insert(*executor);
        }
        Notice::Raised(Finding::NodeUnreachable(executor)) => state.on_unreachable(*executor),
        Notice::Refuse { executor } => state.on_refused(*executor),
        Notice::Lost {
            executor, cause, ..
        } => state.on_lost(*executor, cause),
        _ => {}
    }
}

fn follow_shutdown<C>(state: &Mutex<State<C>>, handle: &Handle) {
    match handle.requested_shutdown() {
        Some(Shutdown::Drain) => lock(state).stop_accepting_tasks(),
        Some(Shutdown::Delete | Shutdown::Leave) => lock(state).close(),
        None => {}
    }
}

/// Finds the groups of new executors, which often connect before their `Started` notice, and confirms
/// the drains of executors that have never connected.
async fn look_up<C>(state: &Mutex<State<C>>, handle: &Handle) {
    let ids = std::mem::take(&mut lock(state).lookups);
    if ids.is_empty() {
        return;
    }
    let Ok(snapshot) = handle.snapshot().await else {
        return;
    };
    let mut state = lock(state);
    for id in ids {
        // For any other executor, the notice `Started`, `Refuse` or `Lost` follows.
        let Some(executor) = snapshot.executor(id).filter(|it| !it.has_ended()) else {
            continue;
        };
        let is_leaving = executor.leaves_by().is_some();
        state.on_accepted(id, executor.group(), is_leaving);
        // A registered executor that is unknown here gets its tasks from other code.
        if is_leaving && !executor.is_registered() {
            let _ = handle.drained(id);
        }
    }
}

fn autoscale<C>(state: &Mutex<State<C>>, handle: &Handle) {
    let targets = lock(state).queues.targets(handle.now());
    for (group, target) in targets {
        // An unchanged target is skipped, because every call of `scale` is recorded.
        if target_of(handle, &group).is_some_and(|current| current != target) {
            let _ = handle.scale(group, target);
        }
    }
}

fn target_of(handle: &Handle, group: &Group) -> Option<u64> {
    let desired = lock(&handle.desired);
    desired.groups.get(group).map(|group| group.target)
}

/// Fails the tasks that wait for a group that does not exist, or that will get no executors.
async fn reject_blocked_tasks<C>(state: &Mutex<State<C>>, handle: &Handle) {
    let queues = lock(state).queues.with_waiting_tasks();
    for group in queues {
        let kind = match &group {
            Some(group) if target_of(handle, group).is_none() => {
                Some(TaskErrorKind::NoSuchGroup(group.clone()))
            }
            group => permanent_block(handle, group.as_ref()).await,
        };
        if let Some(kind) = kind {
            lock(state).reject(group.as_ref(), &kind);
        }
    }
}

/// Returns the block of `group` or, for `None`, that of the first group if all with a target have one.
async fn permanent_block(handle: &Handle, group: Option<&Group>) -> Option<TaskErrorKind> {
    let is_selected = |name: &Group| group.is_none_or(|group| group == name);
    // The full status is too costly to read while the queue has executors.
    let has_pods = |status: &Status| {
        let has_pods = |it: &GroupStatus| {
            it.counting > it.by_class.get(&Class::Requested).copied().unwrap_or(0)
        };
        let mut groups = status.groups.iter();
        groups.any(|(name, status)| is_selected(name) && has_pods(status))
    };
    if has_pods(&handle.status.get()) {
        return None;
    }
    let groups = handle.fleet_status().await.groups.into_iter();
    let groups = groups.filter(|(name, view)| is_selected(name) && view.desired > 0);
    let blocks = groups.map(|(group, view)| {
        view.blocked.as_ref()?;
        // With this time, a failed probe is no obstacle, so only permanent ones remain.
        let blocked = handle
            .pending_reasons
            .obstacle(&group, &view, Time::NEVER)?;
        Some(TaskErrorKind::Blocked {
            group,
            reason: blocked.reason,
            message: blocked.message,
        })
    });
    blocks.collect::<Option<Vec<_>>>()?.into_iter().next()
}
