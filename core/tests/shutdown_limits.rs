//! LIVE-4: the short limits of a shutdown that cannot reach the cluster.

use evenkeel_core::{
    Output, Span, Time, defaults,
    fleet::{Abandoned, Command, Event, FleetController, Settings},
    input::{Checkpoint, DesiredChange, Failure, LeaseResult, Shutdown},
    observed::Input,
};

/// Returns why and after how many seconds a shutdown is abandoned whose lists all fail.
fn abandon(lease: &LeaseResult) -> (Abandoned, u64) {
    let mut fleet = FleetController::new(defaults::config(), "f".into(), Settings::default());
    let shutdown = Input::Desired(DesiredChange {
        shutdown: Some(Shutdown::Delete),
        ..DesiredChange::default()
    });
    let mut events = vec![Event::LimitShutdown(Span::AUTO), shutdown.into()];
    for second in 0..1000 {
        let now = Time(second * 1000);
        events.push(Input::Wake.into());
        // Each response takes a second.
        for event in std::mem::take(&mut events) {
            fleet.observe(now, event);
            loop {
                let input = fleet.next_input();
                while let Some(command) = fleet.poll() {
                    let response = match command {
                        Command::Abandon(reason) => return (reason, second),
                        Command::Output(Output::Lease(_)) => Input::Lease(lease.clone()),
                        Command::Output(Output::List { request, .. }) => Input::Listed {
                            request,
                            started: now,
                            outcome: Err(Failure::Unreachable.into()),
                        },
                        _ => continue,
                    };
                    events.push(response.into());
                }
                let Some(input) = input else { break };
                fleet.step(input);
            }
        }
    }
    panic!("the shutdown is never abandoned");
}

#[test]
fn shutdown_without_the_lease_is_abandoned_after_2_seconds() {
    let lease = LeaseResult::Failed(Failure::Unreachable);
    assert_eq!(abandon(&lease), (Abandoned::NeverLed, 2));
}

#[test]
fn shutdown_without_a_list_is_abandoned_after_15_seconds() {
    let lease = LeaseResult::Held {
        incarnation: 1,
        until: Time(60_000),
        memory: Checkpoint::default(),
    };
    assert_eq!(abandon(&lease), (Abandoned::NeverListed, 15));
}
