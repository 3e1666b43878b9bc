//! The Rust API, in virtual time. The costs include the fake cluster.

use crate::{Costs, Size, fleet::Workload};
use cpu_time::ProcessTime;
use evenkeel::{
    Fleet, Handle, Running,
    core::ExecutorId,
    fake::{FakeCluster, World, WorldConfig},
    file,
    template::PodTemplate,
};
use serde_json::json;
use std::{sync::Arc, time::Duration};
use tokio::time::sleep;

/// How often a change to one executor or group is repeated.
const CHANGES: u32 = 100;
const REPORTS: u32 = 5_000;

fn start(workload: &Workload) -> Running {
    let file = file::parse(&workload.file().to_string(), "growth").expect("the file is valid");
    let profile = file.fault_profile().cloned().unwrap_or_default();
    let world = World::new(WorldConfig::default().with_fault_profile(profile));
    let builder = Fleet::builder("growth").desired_groups(file.desired_groups());
    let builder = builder
        .templates(file.templates())
        .config(file.config.clone());
    let started = builder.start(Arc::new(FakeCluster::new(world, "growth")));
    started.expect("the fleet starts")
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

/// Calls `change` repeatedly, and lets the fleet handle each change by itself.
async fn in_turn<E: std::fmt::Debug>(count: u32, mut change: impl FnMut(u32) -> Result<(), E>) {
    for nth in 0..count {
        change(nth).expect("the change is accepted");
        sleep(Duration::from_millis(1)).await;
    }
}

fn report(fleet: &Handle, workload: &mut Workload) -> impl Future<Output = ()> {
    let ids = (0..REPORTS).map(|_| workload.any_executor().parse().expect("an ID"));
    let ids: Vec<ExecutorId> = ids.collect();
    in_turn(REPORTS, move |nth| match nth % 2 {
        0 => fleet.idle(ids[nth as usize], 0),
        _ => fleet.busy(ids[nth as usize]),
    })
}

async fn one_group(size: Size, costs: &mut Costs) {
    let mut workload = Workload::one_group(size);
    let (running, all) = (start(&workload), workload.executors());
    let fleet = &running.handle;
    time((costs, fleet), ["start", "executor"], all, async {}).await;
    let reports = report(fleet, &mut workload);
    time((costs, fleet), ["report", "report"], REPORTS, reports).await;
    let roll = in_turn(1, |_| fleet.roll("g0"));
    time((costs, fleet), ["roll", "executor"], all, roll).await;
    let remove = in_turn(1, |_| fleet.scale("g0", 0));
    time((costs, fleet), ["scale to 0", "executor"], all, remove).await;
}

async fn many_groups(size: Size, costs: &mut Costs) {
    let mut workload = Workload::many_groups(size);
    let (running, all) = (start(&workload), workload.executors());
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
    let count = CHANGES.min(all);
    let kills = in_turn(count, |nth| fleet.kill([ExecutorId::new(1, nth + 1)]));
    time(
        (costs, fleet),
        ["replace among groups", "executor"],
        count,
        kills,
    )
    .await;
    let mut targets = std::collections::BTreeMap::new();
    let scale = in_turn(CHANGES, |_| {
        let (group, initial) = workload.any_group();
        let target = targets.entry(group.clone()).or_insert(initial);
        *target += 1;
        fleet.scale(group, (*target).into())
    });
    time(
        (costs, fleet),
        ["scale one group", "change"],
        CHANGES,
        scale,
    )
    .await;
    let pod = json!({"spec": {"containers": [{"name": "main", "image": "worker:1"}]}});
    let template = PodTemplate::from_value(pod).expect("the template is valid");
    let add = in_turn(CHANGES, |nth| {
        fleet.add_group(format!("job{nth}"), 1, template.clone())
    });
    time((costs, fleet), ["add a group", "change"], CHANGES, add).await;
    let remove = in_turn(CHANGES, |nth| fleet.remove_group(format!("job{nth}")));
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
    let suspend = in_turn(1, |_| fleet.suspend(true));
    let started = ProcessTime::now();
    suspend.await;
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

#[tokio::main(flavor = "current_thread", start_paused = true)]
pub async fn measure(size: Size, costs: &mut Costs) {
    one_group(size, costs).await;
    many_groups(size, costs).await;
}
