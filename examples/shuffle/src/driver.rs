use evenkeel::{Autoscaler, Cluster, Fleet, GroupSpec, Held, Shutdown, TaskErrorKind, Workers};
use futures::{StreamExt, future::join_all, future::try_join_all};
use shuffle::{BoxError, Connection, Listener, Output, PARTITIONS, PARTS, Reduced, template};
use std::{collections::BTreeMap, sync::Arc};

pub async fn run(cluster: Arc<dyn Cluster>, listener: Listener) -> Result<[u64; 2], BoxError> {
    let mut fleet = Fleet::builder(cluster.fleet())
        .group("map", 0, template(1)?)
        .group("reduce", 0, template(1)?)
        .url(&listener.address)
        .start(cluster)?;
    let workers = Workers::new(&mut fleet);
    workers.autoscale("map", Autoscaler::new(1).at_most(3));
    workers.autoscale("reduce", Autoscaler::new(1).at_most(2));
    let (registry, (handle, events, ended)) = (workers.clone(), fleet.split());
    tokio::spawn(listener.accept(move |id, connection| registry.add(id, connection)));
    tokio::spawn(events.for_each(async |event| eprintln!("{event}")));

    let first = run_job(&workers, 1).await?;
    handle.set_group("map", GroupSpec::new(template(2)?))?;
    let second = run_job(&workers, 2).await?;
    handle.shutdown(Shutdown::Delete)?;
    ended.await?;
    Ok([first, second])
}

async fn run_job(workers: &Workers<Connection>, job: u64) -> Result<u64, BoxError> {
    let (mappers, reducers) = (workers.group("map"), workers.group("reduce"));
    let (mut outputs, mut sums) = (Vec::<Held<Output>>::new(), BTreeMap::new());
    while sums.len() < PARTITIONS {
        // Compute the outputs that are missing. Each one keeps its mapper until it is dropped.
        outputs.retain(|output| !output.is_lost());
        let parts = (0..PARTS).filter(|part| outputs.iter().all(|it| it.part != *part));
        let maps = parts.map(|part| mappers.run_and_hold(async move |it| it.map(job, part).await));
        outputs.extend(try_join_all(maps).await?);

        let (reducers, inputs) = (reducers.needing(&outputs), &outputs);
        let open = (0..PARTITIONS).filter(|partition| !sums.contains_key(partition));
        let reduces = open.map(|n| reducers.run(async move |it| it.reduce(job, n, inputs).await));
        for result in join_all(reduces).await {
            match result {
                Ok(Reduced::Sum { partition, sum }) => _ = sums.insert(partition, sum),
                Ok(Reduced::FetchFailed { part }) => outputs.retain(|it| it.part != part),
                Err(error) if matches!(error.kind, TaskErrorKind::DataLost { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
    Ok(sums.values().sum())
}
