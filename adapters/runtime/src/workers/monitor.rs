//! The background task that passes a fleet's events and the time to the scheduler.

use super::{
    blocked::{reject_blocked_tasks, target_of},
    state::{Shared, State},
};
use crate::Event;
use evenkeel_core::{ExecutorId, Time, input::Shutdown, output::Notice, plan::Finding};
use std::{
    collections::BTreeMap,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};
use tokio::{
    sync::mpsc::{UnboundedReceiver, UnboundedSender},
    time::{Instant, sleep_until},
};

/// The interval of idle reports, autoscaling, and the checks for blocked groups and a shutdown.
const TICK: Duration = Duration::from_millis(250);
/// While nothing changes, the interval is this fraction of the time since the last change, so the
/// autoscaler's timeouts are late by at most that fraction.
const QUIET_FRACTION: u32 = 8;
const MAX_TICK: Duration = Duration::from_secs(2);

/// Runs until the fleet ends, and passes each event on to `forward`.
pub(super) async fn run<C>(
    shared: Arc<Shared<C>>,
    mut events: UnboundedReceiver<Event>,
    forward: UnboundedSender<Event>,
    mut releases: UnboundedReceiver<ExecutorId>,
) {
    let mut last_change = Instant::now();
    let mut next_tick = last_change + TICK;
    loop {
        tokio::select! {
            biased;
            () = sleep_until(next_tick) => {
                let deadline = tick(&shared).await;
                let interval = last_change.elapsed() / QUIET_FRACTION;
                next_tick = Instant::now() + interval.clamp(TICK, MAX_TICK);
                next_tick = deadline.map_or(next_tick, |deadline| deadline.min(next_tick));
            }
            event = events.recv() => {
                let Some(event) = event else {
                    return shared.update(|state| state.scheduler.close());
                };
                // This comes first, so that the losses of a shutdown are not failed attempts.
                follow_shutdown(&shared);
                if let Event::Notice(notice) = &event {
                    shared.update(|state| on_notice(state, notice));
                }
                let _ = forward.send(event);
                shared.activity.report();
            }
            Some(executor) = releases.recv() => {
                shared.update(|state| state.release_holder(executor));
                shared.activity.report();
            }
            () = shared.connected.notified() => shared.activity.report(),
            () = shared.activity.wake.notified() => {
                last_change = Instant::now();
                next_tick = next_tick.min(last_change + TICK);
            }
        }
        follow_shutdown(&shared);
        if events.is_empty() {
            look_up(&shared).await;
        }
    }
}

/// Does the periodic work, and returns the scheduler's next deadline. One that is set later is further
/// away than the tick that its activity causes.
async fn tick<C>(shared: &Shared<C>) -> Option<Instant> {
    shared.activity.is_reported.swap(false, Ordering::AcqRel);
    shared.update(|state| state.scheduler.tick());
    autoscale(shared);
    reject_blocked_tasks(shared).await;
    let deadline = shared.with(|state| state.scheduler.wake_at())?;
    shared.handle.clock.instant_of(deadline)
}

fn on_notice<C>(state: &mut State<C>, notice: &Notice) {
    let scheduler = &mut state.scheduler;
    match notice {
        Notice::Drain {
            executor, deadline, ..
        } if scheduler.knows(*executor) => scheduler.on_drain(*executor, *deadline),
        Notice::Started { executor, .. } if !scheduler.knows(*executor) => {}
        Notice::Started { executor, .. } | Notice::Drain { executor, .. } => {
            state.lookups.insert(*executor);
        }
        Notice::Raised(Finding::NodeUnreachable(executor)) => scheduler.on_unreachable(*executor),
        Notice::Refuse { executor } => scheduler.on_refused(*executor),
        Notice::Lost {
            executor, cause, ..
        } => scheduler.on_lost(*executor, cause),
        _ => {}
    }
}

fn follow_shutdown<C>(shared: &Shared<C>) {
    match shared.handle.requested_shutdown() {
        Some(Shutdown::Drain) => shared.update(|state| state.scheduler.stop()),
        Some(Shutdown::Delete | Shutdown::Leave) => shared.update(|state| state.scheduler.close()),
        None => {}
    }
}

/// Finds the groups of new executors, which often connect before their `Started` notice, and confirms
/// the drains of executors that have never connected.
async fn look_up<C>(shared: &Shared<C>) {
    let ids = shared.with(|state| std::mem::take(&mut state.lookups));
    if ids.is_empty() {
        return;
    }
    let Ok(snapshot) = shared.handle.snapshot().await else {
        return;
    };
    shared.update(|state| {
        for id in ids {
            // For any other executor, the notice `Started`, `Refuse` or `Lost` follows.
            let Some(executor) = snapshot.executor(id).filter(|it| !it.has_ended()) else {
                continue;
            };
            if executor.leaves_by().is_some() {
                // A registered executor that is unknown here gets its tasks from other code.
                if !state.scheduler.knows(id) && !executor.is_registered() {
                    let _ = shared.handle.drained(id);
                }
                state.scheduler.on_drain(id, Time::NEVER);
            }
            (state.scheduler).on_accepted(id, executor.group(), executor.node());
        }
    });
}

fn autoscale<C>(shared: &Shared<C>) {
    let (handle, now) = (&shared.handle, shared.handle.now());
    let groups = shared.with(|state| Vec::from_iter(state.autoscalers.groups().cloned()));
    let current = groups
        .iter()
        .filter_map(|it| Some((it, target_of(handle, it)?)));
    let current = BTreeMap::from_iter(current);
    let targets = shared.with(|state| {
        (state.autoscalers).targets(now, &state.scheduler, |group| current.contains_key(group))
    });
    for (group, target) in targets {
        // An unchanged target is skipped, because every call of `scale` is recorded.
        if current[&group] != target {
            let _ = handle.scale(group, target);
        }
    }
}
