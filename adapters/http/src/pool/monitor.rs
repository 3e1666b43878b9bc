//! The task that keeps the pool's view of its fleet current, and runs the pool's timers.

use super::PoolService;
use evenkeel_core::{Status, plan::Unmet};
use evenkeel_runtime::{
    Handle, Internals,
    pool::{FleetView, GroupView, Pool, WaitReason},
};
use std::{
    sync::{Arc, Weak},
    time::Duration,
};
use tokio::{
    sync::{Notify, watch},
    time::sleep,
};

/// Interval at which an active pool's timers are checked.
const TICK: Duration = Duration::from_millis(250);
/// Minimum time between two updates, each of which visits all executors and requests.
const MIN_INTERVAL: Duration = Duration::from_millis(25);

/// The reasons why a group gets no new executors that clients are told about.
const OBSTACLES: [(Unmet, WaitReason); 3] = [
    (Unmet::Suspended, WaitReason::Suspended),
    (Unmet::Halted, WaitReason::Halted),
    (Unmet::BackingOff, WaitReason::Failing),
];

/// Runs until the service is dropped or the fleet has ended.
pub(super) async fn run(
    service: Weak<PoolService>,
    mut status: watch::Receiver<Arc<Status>>,
    changed: Arc<Notify>,
) {
    loop {
        let Some(is_active) = update(&service).await else {
            return;
        };
        sleep(MIN_INTERVAL).await;
        tokio::select! {
            biased;
            result = status.changed() => if result.is_err() {
                return;
            },
            () = changed.notified() => {}
            () = sleep(TICK), if is_active => {}
        }
    }
}

/// Updates the pool, and returns whether it is active. Returns `None` if the task should end.
async fn update(service: &Weak<PoolService>) -> Option<bool> {
    let service = service.upgrade()?;
    let snapshot = service.handle.snapshot().await.ok()?;
    let is_leader = snapshot.is_acting();
    service.observe(|pool, now| {
        pool.remove_leaving(|id| snapshot.executor(id).is_some_and(|state| !state.counts()));
        pool.observe(now, fleet_view(&service.handle, is_leader));
        pool.tick(now, is_leader);
    });
    Some(service.read(Pool::is_active))
}

pub(super) fn fleet_view(handle: &Handle, is_leader: bool) -> FleetView {
    let status = handle.status().borrow().clone();
    let groups = Internals(handle)
        .pools()
        .into_iter()
        .map(|(group, target, config)| {
            let state = status.groups.get(&group);
            let applies = |unmet| state.is_some_and(|state| state.unmet.contains_key(unmet));
            let obstacle = OBSTACLES.iter().find(|(unmet, _)| applies(unmet));
            let view = GroupView {
                target,
                size: config.pool_size,
                max_hire: config.max_hire,
                obstacle: obstacle.map(|(_, reason)| *reason),
            };
            (group, view)
        });
    FleetView {
        may_scale: is_leader && handle.requested_shutdown().is_none(),
        groups: groups.collect(),
    }
}
