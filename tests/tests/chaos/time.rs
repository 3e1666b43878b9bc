//! Jumps of the monotonic clock and the wall clock.

use crate::{TARGET, config};
use evenkeel::{
    Fleet, PodTemplate,
    core::{Span, input::Shutdown},
};
use evenkeel_tests::{
    end_to_end::{ManagedFleet, RECOVERY_TIMEOUT, TestEnv, wait_until},
    engine::Engine,
};
use jiff::{SignedDuration, Timestamp};
use serde_json::json;
use std::{collections::BTreeSet, path::PathBuf, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(60);

/// The runtime's monotonic clock jumps by an hour, so all deadlines expire at once, including the
/// lease's.
pub async fn clock_jumps(env: &mut TestEnv) {
    let fleet = env.fleet("jumps").await;
    let cluster = fleet.cluster(env.kubeconfig()).await;
    let pod =
        json!({"spec": {"containers": [{"name": "main", "image": "registry.example/worker:1"}]}});
    let template = PodTemplate::from_value(pod).expect("a valid template");
    let mut config = evenkeel::defaults::config();
    config.growing.request_timeout = Span::seconds(3);
    let builder = Fleet::builder(fleet.name.as_str()).config(config).group(
        "workers",
        TARGET as u64,
        template,
    );
    // Only a current-thread runtime supports pausing and advancing its clock.
    let thread = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build();
        runtime.expect("a runtime").block_on(async {
            let engine = Engine::start(builder, cluster);
            engine.wait_for_target(TIMEOUT).await;
            for _ in 0..3 {
                tokio::time::pause();
                tokio::time::advance(Duration::from_secs(3600)).await;
                tokio::time::resume();
                tokio::time::sleep(Duration::from_secs(1)).await;
                engine.wait_for_target(RECOVERY_TIMEOUT).await;
            }
            assert_eq!(engine.lost(), []);
            engine.shutdown(Shutdown::Delete, TIMEOUT).await;
        });
    });
    let ended = tokio::task::spawn_blocking(|| thread.join()).await;
    ended
        .expect("the join task completes")
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    assert_eq!(fleet.leftovers().await, Vec::<String>::new());
}

/// Finds the library of Debian's `faketime` package.
fn faketime() -> Option<PathBuf> {
    let dirs = std::fs::read_dir("/usr/lib").ok()?.flatten();
    let mut libraries = dirs.map(|dir| dir.path().join("faketime/libfaketime.so.1"));
    libraries.find(|library| library.exists())
}

/// The system date is set one day forward and then two days back. Only the timestamps in the lease
/// may be affected.
pub async fn wall_clock_steps(env: &mut TestEnv) {
    let Some(library) = faketime() else {
        return evenkeel_tests::skip("the package faketime is not installed");
    };
    let fleet = env.fleet("wall-clock").await;
    let file = fleet.file(TARGET, "delete", config());
    let date = fleet.write("date", "+0");
    let command = fleet.run(&file).args(["--format", "json"]);
    let command = command
        .env("LD_PRELOAD", library)
        .env("FAKETIME_TIMESTAMP_FILE", &date)
        .env("FAKETIME_NO_CACHE", "1")
        .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
        .env("DONT_FAKE_MONOTONIC", "1");
    let mut managed = ManagedFleet::from_child(fleet, TARGET, command.start());
    managed.wait_for_target().await;
    let mut killed = BTreeSet::new();
    for step in ["+1d", "-1d"] {
        std::fs::write(&date, step).expect("a file");
        let stepped = "the lease has the shifted date";
        wait_until(stepped, TIMEOUT, async || {
            let lease = managed.fleet.lease().await.unwrap_or_default();
            let renewed = lease["spec"]["renewTime"].as_str().unwrap_or_default();
            let renewed: Timestamp = renewed.parse().expect("a date");
            renewed.duration_since(Timestamp::now()).abs() > SignedDuration::from_hours(12)
        })
        .await;
        killed.extend(managed.delete_pods(&env.admin, 5).await);
        managed.wait_for_replacements(&killed).await;
    }
    managed.assert_recovers(env, &killed).await;
}
