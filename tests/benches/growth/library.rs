//! The Rust API, in virtual time. The costs include the fake cluster.

use crate::{Costs, Size, fleet::Workload};
use cpu_time::ProcessTime;
use evenkeel::{
    Fleet, GroupSpec, Handle, Running,
    core::{ExecutorId, defaults},
    fake::{FakeCluster, World, WorldConfig},
    file,
    template::PodTemplate,
};
use serde_json::json;
use std::{fmt::Debug, sync::Arc, time::Duration};
use tokio::time::sleep;

/// How often a change to one executor or group is repeated.
const CHANGES: u32 = 100;
const REPORTS: u32 = 5_000;

fn start(workload: &Workload, keeps_targets: bool) -> (Running, FakeCluster) {
    let file = file::parse(&workload.file().to_string(), "growth").expect("the file is valid");
    let profile = file.fault_profile().cloned().unwrap_or_default();
    let world = World::new(WorldConfig::default().with_fault_profile(profile));
    let cluster = FakeCluster::new(world, "growth");
    let builder = Fleet::builder("growth").desired_groups(file.desired_groups());
    let builder = builder
        .templates(file.templates())
        .config(file.config.clone())
        .keep_targets(keeps_targets);
    let started = builder.start(Arc::new(cluster.clone()));
    (started.expect("the fleet starts"), cluster)
}

/// Records the cost of `work`, and of the fleet's return to its target.
async fn time(
    (costs, fleet): (&mut Costs, &Handle),
    [feature, unit]: [&'static str; 2],
    units: u32,
    work: impl Future<Output = ()>,
) {
    let started = ProcessTime::now();
    work.await;
    fleet.wait_until_at_target().await.expect("the fleet runs");
    let seconds = started.elapsed().as_secs_f64();
    costs.record(["Rust", feature, unit], seconds, units);
}

/// Calls `change` repeatedly, and lets the fleet return to its target after each.
async fn in_turn<E: Debug>(
    fleet: &Handle,
    count: u32,
    mut change: impl FnMut(u32) -> Result<(), E>,
) {
    for nth in 0..count {
        change(nth).expect("the change is accepted");
        sleep(Duration::from_millis(10)).await;
        fleet.wait_until_at_target().await.expect("the fleet runs");
    }
}

/// Adds an executor to a group, or removes the one that was last added.
fn scale(fleet: &Handle, workload: &mut Workload) -> impl Future<Output = ()> {
    let groups = Vec::from_iter((0..CHANGES / 2).map(|_| workload.any_group()));
    in_turn(fleet, CHANGES, move |nth| {
        let (group, target) = &groups[nth as usize / 2];
        fleet.scale(&**group, (target + 1 - nth % 2).into())
    })
}

fn report(fleet: &Handle, workload: &mut Workload) -> impl Future<Output = ()> {
    let ids = (0..REPORTS).map(|_| workload.any_executor().parse().expect("an ID"));
    let ids: Vec<ExecutorId> = ids.collect();
    async move {
        for (nth, id) in ids.into_iter().enumerate() {
            let sent = if nth % 2 == 0 {
                fleet.idle(id, 0)
            } else {
                fleet.busy(id)
            };
            sent.expect("the fleet runs");
            sleep(Duration::from_millis(1)).await;
        }
    }
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn one_group(size: Size, costs: &mut Costs) {
    let mut workload = Workload::one_group(size);
    let ((running, _), all) = (start(&workload, false), workload.executors());
    let fleet = &running.handle;
    time((costs, fleet), ["start", "executor"], all, async {}).await;
    let reports = report(fleet, &mut workload);
    time((costs, fleet), ["report", "report"], REPORTS, reports).await;
    let roll = in_turn(fleet, 1, |_| fleet.roll("g0"));
    time((costs, fleet), ["roll", "executor"], all, roll).await;
    let remove = in_turn(fleet, 1, |_| fleet.scale("g0", 0));
    time((costs, fleet), ["scale to 0", "executor"], all, remove).await;
}

#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn many_groups(size: Size, costs: &mut Costs) {
    let mut workload = Workload::many_groups(size);
    let ((running, cluster), all) = (start(&workload, false), workload.executors());
    let fleet = &running.handle;
    time((costs, fleet), ["start groups", "executor"], all, async {}).await;
    let reports = report(fleet, &mut workload);
    time(
        (costs, fleet),
        ["report among groups", "report"],
        REPORTS,
        reports,
    )
    .await;
    let count = CHANGES.min(all / 2);
    let kills = in_turn(fleet, count, |nth| {
        fleet.kill([ExecutorId::new(1, nth + 1)])
    });
    time(
        (costs, fleet),
        ["kill among groups", "executor"],
        count,
        kills,
    )
    .await;
    let crashes = in_turn(fleet, count, |nth| {
        let pod = ExecutorId::new(1, all - nth).pod_name("growth");
        cluster.world(|world| world.kill_container(&pod, 1, None))
    });
    time(
        (costs, fleet),
        ["crash among groups", "executor"],
        count,
        crashes,
    )
    .await;
    let changes = scale(fleet, &mut workload);
    time(
        (costs, fleet),
        ["scale one group", "change"],
        CHANGES,
        changes,
    )
    .await;
    let pod = json!({"spec": {"containers": [{"name": "main", "image": "worker:1"}]}});
    let template = PodTemplate::from_value(pod).expect("the template is valid");
    let add = in_turn(fleet, CHANGES, |nth| {
        // Every other group has a config of its own.
        let mut config = defaults::group();
        config.max_pending = (nth % 2 == 0).then_some(5);
        let spec = GroupSpec::new(template.clone()).target(1).config(config);
        fleet.set_group(format!("job{nth}"), spec)
    });
    time((costs, fleet), ["add a group", "change"], CHANGES, add).await;
    let remove = in_turn(fleet, CHANGES, |nth| {
        fleet.remove_group(format!("job{nth}"))
    });
    time(
        (costs, fleet),
        ["remove a group", "change"],
        CHANGES,
        remove,
    )
    .await;
    let all = fleet
        .snapshot()
        .await
        .expect("the fleet runs")
        .executors()
        .count();
    let started = ProcessTime::now();
    fleet.suspend(true).expect("the fleet runs");
    while fleet
        .snapshot()
        .await
        .is_ok_and(|it| it.executors().next().is_some())
    {
        sleep(Duration::from_secs(1)).await;
    }
    let all = u32::try_from(all).expect("a fleet's size");
    costs.record(
        ["Rust", "suspend groups", "executor"],
        started.elapsed().as_secs_f64(),
        all,
    );
}

/// The command saves its targets in the Lease, unless it runs on the fake cluster.
#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn saved_targets(size: Size, costs: &mut Costs) {
    let mut workload = Workload::many_groups(size);
    let (running, _) = start(&workload, true);
    let fleet = &running.handle;
    fleet.wait_until_at_target().await.expect("the fleet runs");
    let changes = scale(fleet, &mut workload);
    time(
        (costs, fleet),
        ["scale and save", "change"],
        CHANGES,
        changes,
    )
    .await;
}

/// Each fleet has a runtime of its own, so that it does not shut down during the next measurement.
pub fn measure(size: Size, costs: &mut Costs) {
    one_group(size, costs);
    many_groups(size, costs);
    saved_targets(size, costs);
}
