//! Two drivers for the same fleet, started at the same time.

use crate::TIMEOUT;
use evenkeel_tests::end_to_end::{
    Child, TestEnv, created, duplicates, reads_until_leased, wait_until,
};
use jiff::Timestamp;
use rustix::process::Signal;
use serde_json::json;

const TARGET: usize = 50;

fn waits_for_the_lease(child: &Child) -> bool {
    let last = child.last(|line| line.is("status"));
    last.is_some_and(|line| line.json["groups"]["workers"]["unmet"]["no_lease"].is_object())
}

pub async fn two_drivers(env: &mut TestEnv) {
    let fleet = env.fleet("two").await;
    let file = fleet.file(TARGET, "delete", json!({}));
    let run = || fleet.run(&file).args(["--format", "json"]).start();
    let mut pair = [run(), run()];
    wait_until("one driver is at its target", TIMEOUT, async || {
        pair.iter()
            .any(|child| child.wrote(|line| line.at_target()))
    })
    .await;
    if !pair[0].wrote(|line| line.at_target()) {
        pair.swap(0, 1);
    }
    let [mut first, mut second] = pair;
    wait_until(
        "the other driver waits for the lease",
        TIMEOUT,
        async || waits_for_the_lease(&second),
    )
    .await;
    assert!(
        !second.wrote(|line| line.is("action") || line.at_target()),
        "{}",
        second.tail()
    );
    // The text output also mentions the lease.
    let third = fleet.run(&file).args(["--for", "2s"]).run(TIMEOUT).await;
    assert_eq!(third.code(), Some(1), "{}", third.errors());
    assert!(third.text().contains("lease"), "{}", third.text());
    fleet.observer.assert_live_and_peak(TARGET).await;

    first.kill().await;
    let killed = Timestamp::now();
    for pod in fleet.pods().await.iter().take(5) {
        let path = format!("{}/{pod}", fleet.pods_path());
        env.admin.delete(&path, &json!({})).await.expect("deleted");
    }
    second
        .wait_for_line(
            "the second driver replaces the deleted pods",
            TIMEOUT,
            |line| line.is("action"),
        )
        .await;
    second
        .wait_for_line("the second driver is at its target", TIMEOUT, |line| {
            line.at_target()
        })
        .await;
    fleet.observer.assert_live_and_peak(TARGET).await;
    let audit = env.plane.audit();
    // `None` means that the read was already in flight, so only a write followed.
    let reads = reads_until_leased(&audit, "two", killed);
    assert!(
        reads <= Some(1),
        "the second driver waited for a dead holder's lease: {reads:?}"
    );
    let successful = created(&audit, "two");
    assert_eq!(
        (successful.len(), duplicates(&successful)),
        (TARGET + 5, vec![])
    );

    second.signal(Signal::TERM);
    let output = second.wait_with_output(TIMEOUT).await;
    assert_eq!(output.code(), Some(0), "{}", output.errors());
    assert_eq!(fleet.leftovers().await, Vec::<String>::new());
}
