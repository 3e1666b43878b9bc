//! Tests each safeguard of `BackendCluster` against the fault that it exists for. `cloud.rs` has those
//! against outdated and incomplete lists.

use super::{
    rig::{Rig, create_request, secs},
    scheduler::{OnStop, Scheduler},
};
use evenkeel::{
    backend::{BackendCluster, End, Error, JobState, Options},
    core::{
        Revision,
        input::Phase,
        observed::{Outcome, Refusal, WatchEnd, WatchEvent},
    },
    port::{Cluster, Inspect as _, ListParams, Request},
};
use futures::{StreamExt as _, future::join_all};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Returns a rig whose job was queued in the last poll, and that poll's revision.
async fn queued(scheduler: Scheduler) -> (Rig, Option<Revision>) {
    scheduler.state().is_queue_held = true;
    let rig = Rig::with(scheduler, Options::default());
    rig.create().await;
    let revision = rig.pod().await.revision;
    (rig, Some(revision))
}

trials! {
    async fn repeated_create_finds_the_job() {
        let rig = Rig::with_job().await;
        assert!(matches!(rig.create().await, Outcome::Exists(Some(_))));
        assert_eq!(rig.scheduler.state().records.len(), 1);
    }

    async fn unclear_start_is_looked_up_before_a_retry() {
        let rig = Rig::new();
        rig.create_unclear().await;
        assert!(matches!(rig.create().await, Outcome::Exists(Some(_))));
        assert_eq!(rig.live(), [0]);
    }

    async fn unclear_start_is_not_retried_while_lists_fail() {
        let rig = Rig::new();
        rig.create_unclear().await;
        rig.scheduler.state().list_panics = true;
        assert!(matches!(rig.create().await, Outcome::Refused(_)));
        assert_eq!(rig.live(), [0]);
    }

    async fn unclear_start_is_looked_up_before_a_delete() {
        let rig = Rig::new();
        rig.create_unclear().await;
        assert!(matches!(rig.delete(None).await, Outcome::Done { .. }));
        assert!(rig.live().is_empty());
    }

    async fn dropped_start_is_unclear() {
        let rig = Rig::new();
        rig.scheduler.state().start_delay = secs(5);
        assert!(timeout(secs(1), rig.create()).await.is_err());
        assert!(matches!(rig.create().await, Outcome::Exists(Some(_))));
        assert_eq!(rig.live(), [0]);
    }

    async fn start_without_an_id_is_unclear() {
        let rig = Rig::new();
        rig.scheduler.state().next_start = Some(Ok(String::new()));
        assert!(matches!(rig.create().await, Outcome::Unclear(_)));
    }

    async fn unclear_start_is_looked_up_after_the_list_lag() {
        let rig = Rig::with_list_lag();
        rig.create_unclear().await;
        assert!(matches!(rig.create().await, Outcome::Exists(Some(_))));
        assert_eq!(rig.live(), [0]);
    }

    async fn new_job_may_be_missing_during_the_list_lag() {
        let rig = Rig::with_list_lag();
        rig.create().await;
        assert_eq!(rig.pod().await.phase, Phase::Pending);
    }

    async fn new_job_may_be_missing_from_a_list_under_way() {
        let rig = Rig::new();
        rig.scheduler.state().list_delay = secs(5);
        let create = async {
            // The list has begun, but in the same instant.
            tokio::task::yield_now().await;
            assert_eq!(rig.scheduler.state().list_calls.len(), 1);
            rig.create().await
        };
        let (pod, _) = tokio::join!(rig.pod(), create);
        assert_eq!(pod.phase, Phase::Pending);
    }

    async fn no_job_is_started_after_the_lease_has_expired() {
        let rig = Rig::new();
        rig.acquire_lease(3).await;
        sleep(Duration::from_millis(950)).await;
        rig.scheduler.state().next_start = Some(Err(Error::throttled("slow down")));
        rig.create().await;
        assert_eq!(rig.create().await, Outcome::Refused(Refusal::TooLate));
        assert!(rig.live().is_empty());
    }

    async fn late_duplicate_is_stopped() {
        let rig = Rig::with_job().await;
        rig.acquire_lease(60).await;
        rig.add_duplicate();
        assert_eq!(rig.pod().await.uid, "0".into());
        sleep(secs(1)).await;
        assert_eq!(rig.live(), [0]);
    }

    async fn start_that_loses_to_a_late_job_is_stopped_before_the_last_list() {
        let rig = Rig::with_list_lag();
        rig.scheduler.state().next_start = Some(Err(Error::unclear("timed out")));
        rig.create().await;
        rig.scheduler.state().records[0].is_forgotten = true;
        assert!(rig.pods().await.is_empty());
        rig.scheduler.state().start_delay = secs(3);
        let appear = async {
            sleep(secs(1)).await;
            rig.scheduler.state().records[0].is_forgotten = false;
            rig.pods().await
        };
        let (outcome, _) = tokio::join!(rig.create(), appear);
        assert!(matches!(outcome, Outcome::Exists(Some(view)) if view.uid == "0".into()));
        // The second job is not listed yet.
        rig.pods().await;
        sleep(Duration::from_millis(10)).await;
        assert_eq!(rig.live(), [0]);
    }

    async fn only_the_leader_stops_duplicates() {
        let rig = Rig::with_job().await;
        rig.acquire_lease(5).await;
        sleep(secs(5)).await;
        rig.add_duplicate();
        rig.pods().await;
        sleep(secs(30)).await;
        assert_eq!(rig.live(), [0, 1]);
    }

    async fn new_driver_keeps_the_duplicate_that_runs() {
        for (ended, running) in [(0, 1), (1, 0)] {
            let mut rig = Rig::with_job().await;
            rig.add_duplicate();
            rig.scheduler.state().end(ended, End::Exited(1));
            rig.reopen();
            assert_eq!(rig.pod().await.uid, running.to_string().as_str().into());
        }
    }

    async fn new_driver_keeps_the_duplicate_that_was_not_deleted() {
        let mut rig = Rig::with_job().await;
        rig.scheduler.state().on_stop = OnStop::Fail;
        rig.add_duplicate();
        rig.pods().await;
        rig.reopen();
        let pod = rig.pod().await;
        assert_eq!((pod.uid, pod.deleting), ("0".into(), None));
    }

    async fn deleted_job_that_appears_late_is_terminating_from_the_start() {
        let mut rig = Rig::with_job().await;
        rig.scheduler.state().on_stop = OnStop::Fail;
        rig.delete(None).await;
        rig.reopen();
        let mut watch = rig.cluster.watch(Revision::new(1).unwrap()).await.unwrap();
        let event = watch.next().await.unwrap();
        assert!(matches!(&event, WatchEvent::Seen(pod) if pod.deleting.is_some()), "{event:?}");
    }

    async fn deleted_job_stays_hidden_from_every_driver() {
        let mut rig = Rig::with_job().await;
        rig.scheduler.state().end(0, End::Exited(3));
        assert_eq!(rig.pod().await.phase, Phase::Failed);
        rig.delete(None).await;
        for _ in 0..2 {
            let listing = rig.cluster.list(ListParams::default(), secs(60)).await.unwrap();
            assert!(listing.pods.is_empty());
            let mut watch = rig.cluster.watch(listing.revision).await.unwrap();
            assert!(timeout(secs(40), watch.next()).await.is_err());
            rig.reopen();
        }
    }

    async fn job_that_ends_before_its_start_returns_does_not_come_back() {
        let rig = Rig::new();
        rig.scheduler.state().start_delay = secs(5);
        let cancel = async {
            sleep(secs(1)).await;
            rig.scheduler.state().end(0, End::Canceled(None));
            assert!(rig.pods().await.is_empty());
        };
        assert_eq!(tokio::join!(rig.create(), cancel).0, Outcome::Exists(None));
    }

    async fn tombstone_is_removed_once_the_job_is_forgotten() {
        let rig = Rig::with_job().await;
        rig.delete(None).await;
        sleep(secs(60)).await;
        assert_eq!(rig.tombstones(), 1);
        rig.scheduler.state().records[0].is_forgotten = true;
        sleep(secs(60)).await;
        assert_eq!(rig.tombstones(), 0);
    }

    async fn deleted_job_that_is_forgotten_before_its_end_loses_its_pod() {
        let rig = Rig::with_job().await;
        rig.scheduler.state().on_stop = OnStop::Fail;
        rig.delete(None).await;
        rig.scheduler.state().records[0].is_forgotten = true;
        sleep(secs(30)).await;
        assert_eq!(rig.pods().await, []);
    }

    async fn deleted_job_counts_while_it_may_still_leave_the_queue() {
        let (rig, _) = queued(Scheduler::new()).await;
        rig.scheduler.state().on_stop = OnStop::Fail;
        rig.delete(None).await;
        let pod = rig.pod().await;
        assert!(pod.deleting.is_some());
        assert!(pod.node.is_some(), "the core does not count a deleted pod without a node");
    }

    async fn new_driver_keeps_a_tombstone_during_the_list_lag() {
        let mut rig = Rig::with_list_lag();
        rig.scheduler.state().on_stop = OnStop::Fail;
        rig.create().await;
        rig.delete(None).await;
        rig.reopen();
        rig.scheduler.state().on_stop = OnStop::Cancel;
        assert!(rig.pod().await.deleting.is_some());
        sleep(secs(30)).await;
        assert!(rig.live().is_empty());
    }

    async fn reused_job_id_is_not_hidden() {
        let mut rig = Rig::with_job().await;
        rig.delete(None).await;
        {
            let job = &mut rig.scheduler.state().records[0].job;
            (job.tag, job.state) = (job.tag.replace("1-1", "1-2"), JobState::Running);
        }
        rig.reopen();
        assert_eq!(rig.pod().await.deleting, None);
    }

    async fn forgotten_job_has_failed() {
        let rig = Rig::with_job().await;
        rig.scheduler.state().records[0].job.run_time = Some(secs(1));
        assert!(rig.pod().await.node.is_some(), "the core needs a node for a pod that runs");
        rig.scheduler.state().records[0].is_forgotten = true;
        sleep(secs(30)).await;
        let pod = rig.pod().await;
        assert_eq!((pod.phase, pod.main, pod.run_time), (Phase::Failed, None, None));
    }

    async fn state_never_moves_backward() {
        let rig = Rig::with_job().await;
        rig.scheduler.state().end(0, End::Exited(3));
        let failed = rig.pod().await;
        for state in [JobState::Queued, JobState::Running] {
            rig.scheduler.state().records[0].job.state = state;
            assert_eq!(rig.pod().await.revision, failed.revision);
        }
    }

    async fn jobs_of_other_fleets_are_ignored() {
        let mut rig = Rig::with_job().await;
        rig.add_duplicate();
        {
            let job = &mut rig.scheduler.state().records[1].job;
            job.tag = job.tag.replace("demo", "other") + ":demo-exec-1-1";
        }
        rig.reopen();
        rig.pods().await;
        sleep(secs(30)).await;
        assert_eq!(rig.live(), [0, 1]);
    }

    async fn delete_checks_the_uid_and_the_revision() {
        let rig = Rig::with_job().await;
        let pod = rig.pod().await;
        assert_eq!(rig.delete(Revision::new(pod.revision.get() - 1)).await, Outcome::Conflict);
        let (name, uid, revision) = (pod.name, Some("7".into()), None);
        let outcome = rig.cluster.submit(Request::Delete { name, uid, revision }).await;
        assert_eq!((outcome, rig.live()), (Outcome::Conflict, vec![0]));
    }

    async fn scale_down_spares_a_job_that_started_since_the_last_poll() {
        let mut without_feature = Scheduler::new();
        without_feature.features = &[];
        for scheduler in [Scheduler::new(), without_feature] {
            let (rig, revision) = queued(scheduler).await;
            rig.scheduler.state().is_queue_held = false;
            assert_eq!((rig.delete(revision).await, rig.live()), (Outcome::Conflict, vec![0]));
        }
    }

    async fn scale_down_spares_a_job_that_starts_during_a_poll() {
        let (rig, revision) = queued(Scheduler::new()).await;
        rig.scheduler.state().list_delay = secs(5);
        let release = async {
            sleep(secs(3)).await;
            rig.scheduler.state().is_queue_held = false;
        };
        tokio::join!(rig.delete(revision), release);
        // The job was either stopped in the queue, or is still running.
        let job = rig.scheduler.state().records[0].job.clone();
        assert!(job.state == JobState::Running || job.run_time.is_none(), "{job:?}");
    }

    async fn dequeued_job_may_be_forgotten_at_once() {
        let (rig, revision) = queued(Scheduler::new()).await;
        rig.scheduler.state().on_stop = OnStop::Forget;
        rig.delete(revision).await;
        sleep(secs(30)).await;
        assert!(rig.pods().await.is_empty());
    }

    async fn dequeue_is_unclear_while_the_job_is_still_queued() {
        let (rig, revision) = queued(Scheduler::new()).await;
        rig.scheduler.state().on_stop = OnStop::Ignore;
        assert!(matches!(rig.delete(revision).await, Outcome::Unclear(_)));
    }

    async fn queue_reason_is_reported_without_a_new_revision() {
        let (rig, revision) = queued(Scheduler::new()).await;
        rig.scheduler.state().records[0].job.message = Some("position 4".to_owned());
        assert_eq!(Some(rig.pod().await.revision), revision);
        let reason = rig.cluster.waits_for("demo-exec-1-1").unwrap();
        assert_eq!((reason.unscheduled, &*reason.says), (true, "queued: position 4"));
    }

    async fn queued_job_shows_that_it_excludes_nodes() {
        let rig = Rig::new();
        rig.scheduler.state().is_queue_held = true;
        rig.cluster.submit(create_request().with_excluded_nodes(&["bad".into()])).await;
        assert!(rig.pod().await.conditions.nodes_excluded);
        rig.scheduler.state().is_queue_held = false;
        assert!(!rig.pod().await.conditions.nodes_excluded);
    }

    async fn exit_after_a_stop_belongs_to_the_delete() {
        let rig = Rig::with_job().await;
        rig.scheduler.state().on_stop = OnStop::Exit;
        let mut watch = rig.cluster.watch(rig.pod().await.revision).await.unwrap();
        rig.delete(None).await;
        loop {
            match watch.next().await.unwrap() {
                WatchEvent::Seen(pod) => assert!(pod.deleting.is_some()),
                WatchEvent::Left(pod) => return assert_eq!(pod.phase, Phase::Failed),
                other => panic!("{other:?}"),
            }
        }
    }

    async fn failed_stop_is_repeated_also_by_the_next_driver() {
        for reopens in [false, true] {
            let mut rig = Rig::with_job().await;
            rig.scheduler.state().on_stop = OnStop::Fail;
            rig.delete(None).await;
            if reopens {
                rig.reopen();
            }
            assert!(rig.pod().await.deleting.is_some());
            sleep(secs(1)).await;
            rig.scheduler.state().on_stop = OnStop::Cancel;
            sleep(secs(15)).await;
            assert!(rig.live().is_empty());
        }
    }

    async fn acknowledged_stop_is_repeated_only_after_the_grace_period() {
        let rig = Rig::with_job().await;
        rig.scheduler.state().on_stop = OnStop::Ignore;
        rig.delete(None).await;
        for (wait, calls) in [(29, 1), (15, 2)] {
            sleep(secs(wait)).await;
            assert_eq!(rig.scheduler.state().stop_calls, calls);
        }
    }

    async fn repeated_delete_sends_no_second_stop() {
        let rig = Rig::with_job().await;
        rig.scheduler.state().on_stop = OnStop::Ignore;
        rig.delete(None).await;
        rig.delete(None).await;
        assert_eq!(rig.scheduler.state().stop_calls, 1);
    }

    async fn last_list_fails_until_every_job_has_ended() {
        let rig = Rig::with_job().await;
        rig.scheduler.state().on_stop = OnStop::Fail;
        rig.delete(None).await;
        for (on_stop, has_ended) in [(OnStop::Fail, false), (OnStop::Ignore, false), (OnStop::Cancel, true)] {
            rig.scheduler.state().on_stop = on_stop;
            assert_eq!(rig.can_shut_down(120).await, has_ended, "{on_stop:?}");
        }
    }

    async fn failed_poll_ends_the_watch_and_changes_no_pod() {
        let rig = Rig::with_job().await;
        let pod = rig.pod().await;
        let mut watch = rig.cluster.watch(pod.revision).await.unwrap();
        rig.scheduler.state().is_down = true;
        let event = watch.next().await.unwrap();
        assert!(matches!(event, WatchEvent::Ended(WatchEnd::Failed(_))), "{event:?}");
        assert!(rig.cluster.watch(pod.revision).await.is_err());
        assert!(rig.cluster.list(ListParams::default(), secs(60)).await.is_err());
        rig.scheduler.state().is_down = false;
        assert_eq!(rig.pod().await.revision, pod.revision);
    }

    async fn polling_survives_a_list_that_hangs_or_panics() {
        for hangs in [true, false] {
            let rig = Rig::with_job().await;
            match hangs {
                true => rig.scheduler.state().list_delay = secs(86_400),
                false => rig.scheduler.state().list_panics = true,
            }
            assert!(rig.cluster.list(ListParams::default(), secs(60)).await.is_err());
            rig.scheduler.state().list_delay = Duration::ZERO;
            rig.scheduler.state().list_panics = false;
            assert_eq!(rig.pod().await.phase, Phase::Running);
        }
    }

    async fn requests_share_polls_and_keep_the_minimum_interval() {
        let rig = Rig::with_job().await;
        for _ in 0..3 {
            join_all((0..50).map(|_| rig.pods())).await;
        }
        let calls = rig.scheduler.state().list_calls.clone();
        assert_eq!(calls.len(), 3);
        assert!(calls.windows(2).all(|pair| pair[1] - pair[0] >= secs(1)));
        // Without requests, the regular interval applies.
        sleep(secs(35)).await;
        assert_eq!(rig.scheduler.state().list_calls.len(), 6);
    }

    async fn adopted_job_still_shows_that_it_avoids_nodes() {
        let scheduler = Scheduler::new();
        scheduler.state().is_queue_held = true;
        let mut rig = Rig::with(scheduler, Options::default());
        let Request::Create { name, manifest } = create_request() else {
            unreachable!()
        };
        let mut pod: serde_json::Value = serde_json::from_str(&manifest).unwrap();
        pod["metadata"]["annotations"]["evenkeel.dev/nodes-left-out"] = "node-1".into();
        let manifest = pod.to_string();
        rig.cluster.submit(Request::Create { name, manifest }).await;
        assert_eq!(rig.scheduler.state().records[0].launch.avoid_nodes, ["node-1"]);
        rig.reopen();
        assert!(rig.pod().await.conditions.nodes_excluded);
    }

    async fn polling_ends_with_the_cluster() {
        let rig = Rig::with_job().await;
        rig.pods().await;
        drop(rig.cluster);
        sleep(secs(60)).await;
        assert_eq!(rig.scheduler.state().list_calls.len(), 1);
    }

    async fn invalid_options_and_foreign_directories_are_refused() {
        let rig = Rig::new();
        rig.acquire_lease(5).await;
        let open = |fleet, options| BackendCluster::open(Scheduler::new(), fleet, &rig.dir, options);
        let error = open("other", Options::default()).unwrap_err();
        assert!(error.to_string().contains("backend/demo"), "{error}");
        let error = open("demo", Options::default().with_poll_interval(secs(0))).unwrap_err();
        assert!(error.to_string().contains("poll_interval"), "{error}");
    }
}
