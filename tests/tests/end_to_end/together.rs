//! Two commands of one fleet, started at once.

use crate::PATIENCE;
use evenkeel_tests::end_to_end::{Child, Stage, created, doubled, reads_until_leased, until};
use jiff::Timestamp;
use rustix::process::Signal;
use serde_json::json;

const TARGET: usize = 50;

fn waits_for_the_lease(child: &Child) -> bool {
    let last = child.last(|line| line.is("status"));
    last.is_some_and(|line| line.json["groups"]["workers"]["unmet"]["no_lease"].is_object())
}

pub async fn two_at_once(stage: &mut Stage) {
    let fleet = stage.fleet("two").await;
    let file = fleet.file(TARGET, "delete", json!({}));
    let run = || fleet.run(&file).args(["--format", "json"]).start();
    let mut pair = [run(), run()];
    until("one is at its target", PATIENCE, async || {
        pair.iter()
            .any(|child| child.wrote(|line| line.at_target()))
    })
    .await;
    if !pair[0].wrote(|line| line.at_target()) {
        pair.swap(0, 1);
    }
    let [mut first, mut second] = pair;
    until("the other waits for the lease", PATIENCE, async || {
        waits_for_the_lease(&second)
    })
    .await;
    assert!(
        !second.wrote(|line| line.is("action") || line.at_target()),
        "{}",
        second.tail()
    );
    // And in words.
    let told = fleet.run(&file).args(["--for", "2s"]).run(PATIENCE).await;
    assert_eq!(told.code(), Some(1), "{}", told.errors());
    assert!(told.text().contains("lease"), "{}", told.text());
    fleet.outside.has_and_had_at_most(TARGET).await;

    first.kill().await;
    let killed = Timestamp::now();
    for pod in fleet.pods().await.iter().take(5) {
        let path = format!("{}/{pod}", fleet.pods_path());
        stage
            .admin
            .delete(&path, &json!({}))
            .await
            .expect("deleted");
    }
    second
        .line("it makes good", PATIENCE, |line| line.is("action"))
        .await;
    second
        .line("it is at its target", PATIENCE, |line| line.at_target())
        .await;
    fleet.outside.has_and_had_at_most(TARGET).await;
    let audit = stage.plane.audit();
    // None: its look was under way, and all that came after is a write.
    let reads = reads_until_leased(&audit, "two", killed);
    assert!(reads <= Some(1), "it waited for a dead one: {reads:?}");
    let made = created(&audit, "two");
    assert_eq!((made.len(), doubled(&made)), (TARGET + 5, vec![]));

    second.signal(Signal::TERM);
    let ended = second.ended(PATIENCE).await;
    assert_eq!(ended.code(), Some(0), "{}", ended.errors());
    assert_eq!(fleet.left().await, Vec::<String>::new());
}
