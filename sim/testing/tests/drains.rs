//! A task on a draining executor fails the run, but a late report of an earlier task does not.

use crate::kit::{secs, template};
use evenkeel::{Event, ExecutorId, Fleet, Notice, Shutdown};
use evenkeel_testing::Simulation;
use std::error::Error;
use tokio::time::sleep;

#[derive(Clone, Copy, Debug)]
enum Step {
    Wait,
    Busy,
    Idle,
    Drained,
    Reconnects,
    /// Another executor of the group becomes busy.
    OtherBusy,
}
use Step::*;

/// Returns whether a run fails in which these steps follow the notice of a drain.
fn fails(steps: &'static [Step]) -> bool {
    let simulation = Simulation::new()
        .faults([])
        .driver(move |cluster| async move {
            let mut fleet = Fleet::builder(cluster.fleet())
                .group("a", 2, template())
                .start(cluster)?;
            let [id, other] = [1, 2].map(|sequence| ExecutorId::new(1, sequence));
            let (handle, mut started) = (fleet.handle.clone(), 0);
            while let Some(event) = fleet.events.recv().await {
                match event {
                    Event::Notice(Notice::Started { executor, .. }) => {
                        handle.registered(executor)?;
                        started += 1;
                        if started == 2 {
                            handle.scale_and_release("a", 1, [id])?;
                        }
                    }
                    Event::Notice(Notice::Drain { .. }) => break,
                    _ => {}
                }
            }
            for step in steps {
                match step {
                    Wait => sleep(secs(2)).await,
                    Busy => handle.busy(id)?,
                    Idle => handle.idle(id, 0)?,
                    Drained => handle.drained(id)?,
                    Reconnects => handle.registered(id)?,
                    OtherBusy => handle.busy(other)?,
                }
            }
            sleep(secs(1)).await;
            handle.shutdown(Shutdown::Delete)?;
            Ok::<_, Box<dyn Error>>(fleet.finished().await?)
        });
    let failure = simulation.try_check(0..1).err();
    let expected = "a task started on executor 1-1, which is draining";
    failure
        .inspect(|it| assert!(it.message().contains(expected), "{it}"))
        .is_some()
}

#[test]
fn task_on_an_executor_that_was_idle_during_its_drain_fails() {
    assert!(fails(&[Busy, Wait, Idle, Busy]));
    assert!(fails(&[Drained, Busy]));
    assert!(fails(&[Wait, OtherBusy, Wait, Busy]));
}

#[test]
fn report_that_may_be_about_earlier_work_passes() {
    assert!(!fails(&[Idle, Busy]));
    assert!(!fails(&[Wait, OtherBusy, Busy, Wait, Busy]));
    assert!(!fails(&[Wait, Idle, Wait, Reconnects, Wait, Busy]));
}
