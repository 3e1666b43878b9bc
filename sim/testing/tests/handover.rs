//! The checks distinguish controllers while a driver runs two of them.

use crate::kit::{secs, template};
use evenkeel::{Event, Fleet, Notice, Shutdown};
use evenkeel_testing::Simulation;
use tokio::time::sleep;

/// Starts a second controller, registers the executor with one of the two, and ends the first.
fn handover(registers_with_successor: bool) -> Simulation {
    let simulation = Simulation::new().faults([]);
    simulation.driver(move |cluster| async move {
        let start = || {
            let builder = Fleet::builder(cluster.fleet()).group("a", 1, template());
            builder.start(cluster.clone()).unwrap()
        };
        let mut first = start();
        let executor = loop {
            if let Event::Notice(Notice::Started { executor, .. }) =
                first.events.recv().await.unwrap()
            {
                break executor;
            }
        };
        let mut second = start();
        sleep(secs(1)).await;
        first.handle.registered(executor).unwrap();
        if registers_with_successor {
            second.handle.registered(executor).unwrap();
        }
        sleep(secs(1)).await;
        first.handle.shutdown(Shutdown::Leave).unwrap();
        first.finished().await.unwrap();
        sleep(secs(120)).await;
        second.handle.shutdown(Shutdown::Delete).unwrap();
        second.finished().await.unwrap();
    })
}

#[test]
fn registration_with_the_successor_outlasts_the_predecessor() {
    assert_eq!(handover(true).check(0..1).seeds(), 1);
}

#[test]
fn registration_with_the_predecessor_does_not_count_for_the_successor() {
    let failure = handover(false).try_check(0..1).unwrap_err();
    assert!(
        failure.message().contains("was not registered"),
        "{failure}"
    );
}
