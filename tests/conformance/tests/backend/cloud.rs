//! Tests the safeguards of `BackendCluster` against outdated and incomplete lists, and against jobs
//! that come back.

use super::{
    rig::{Rig, secs},
    scheduler::{OnStop, Scheduler},
};
use evenkeel::{
    backend::{End, Error, Feature, JobState, Options},
    core::{input::Phase, observed::Outcome},
    port::{Cluster, ListParams},
};
use tokio::time::{sleep, timeout};

const RUNNING: Option<JobState> = Some(JobState::Running);
const QUEUED: Option<JobState> = Some(JobState::Queued);

/// Returns a rig with a running job that has been listed.
async fn running(configure: fn(&mut Options)) -> Rig {
    let mut options = Options::default();
    configure(&mut options);
    let rig = Rig::with(Scheduler::new(), options);
    rig.create().await;
    assert_eq!(rig.pod().await.phase, Phase::Running);
    rig
}

/// Checks that the job and its pod are untouched after five minutes.
async fn assert_survives(rig: &Rig) {
    sleep(secs(300)).await;
    let pod = rig.pod().await;
    assert_eq!(
        (pod.phase, pod.deleting, rig.live()),
        (Phase::Running, None, vec![0])
    );
}

trials! {
    async fn single_empty_lists_end_no_job() {
        let rig = running(|_| ()).await;
        rig.script_lists(&[None, RUNNING, None, RUNNING, None]);
        assert_survives(&rig).await;
    }

    async fn empty_lists_in_quick_succession_end_no_job() {
        let rig = running(|_| ()).await;
        rig.script_lists(&[None; 5]);
        for _ in 0..5 {
            rig.pods().await;
        }
        assert_survives(&rig).await;
    }

    async fn job_may_be_missing_for_the_missing_timeout() {
        let rig = running(|options| options.missing_timeout = secs(60)).await;
        rig.script_lists(&[None; 6]);
        assert_survives(&rig).await;
    }

    async fn new_job_may_flicker_within_the_list_lag() {
        let rig = running(|options| options.list_lag = secs(60)).await;
        rig.script_lists(&[None; 6]);
        assert_survives(&rig).await;
    }

    async fn new_driver_waits_for_a_job_that_its_first_list_lacks() {
        let mut rig = running(|_| ()).await;
        rig.reopen();
        rig.script_lists(&[None]);
        assert_eq!(rig.pods().await.len(), 1);
    }

    async fn new_driver_waits_for_a_start_in_flight() {
        let mut rig = Rig::new();
        rig.scheduler.state().start_delay = secs(5);
        assert!(timeout(secs(1), rig.create()).await.is_err());
        rig.reopen();
        rig.script_lists(&[None; 3]);
        assert_eq!(rig.pods().await.len(), 1);
    }

    async fn driver_that_regains_the_lease_waits_for_the_jobs_of_others() {
        let (rig, other) = (Rig::new(), running(|_| ()).await);
        rig.pods().await;
        let launch = other.scheduler.state().records[0].launch.clone();
        rig.scheduler.state().submit(&launch);
        std::fs::rename(other.dir.path().join("live"), rig.dir.path().join("live")).unwrap();
        rig.script_lists(&[None]);
        rig.acquire_lease(600).await;
        assert_eq!(rig.pods().await.len(), 1);
    }

    async fn new_driver_does_not_wait_for_ever_for_a_forgotten_job() {
        let mut rig = running(|_| ()).await;
        rig.reopen();
        rig.scheduler.state().records[0].is_forgotten = true;
        assert!(rig.can_shut_down(25).await);
        assert_eq!(rig.dir.path().join("live").read_dir().unwrap().count(), 0);
        assert_eq!(rig.scheduler.state().stop_calls, 0, "another job may have the id by now");
    }

    async fn unclear_start_may_take_effect_until_the_call_timeout() {
        let rig = Rig::new();
        rig.create_unclear().await;
        rig.script_lists(&[None; 4]);
        assert!(matches!(rig.create().await, Outcome::Exists(Some(_))));
    }

    async fn no_list_is_complete_while_a_start_is_unclear() {
        let rig = Rig::with_list_lag();
        rig.create_unclear().await;
        assert!(rig.cluster.list(ListParams::default(), secs(3)).await.is_err());
        assert_eq!(rig.pods().await.len(), 1);
    }

    async fn job_of_an_earlier_run_does_not_explain_an_unclear_start() {
        let rig = running(|_| ()).await;
        rig.delete(None).await;
        assert!(rig.can_shut_down(60).await);
        sleep(secs(60)).await;
        rig.scheduler.state().list_lag = secs(15);
        rig.create_unclear().await;
        assert!(matches!(rig.create().await, Outcome::Exists(Some(_))));
    }

    async fn job_that_may_come_back_is_stopped_once_also_by_the_next_driver() {
        for end in [End::NodeLost, End::Preempted, End::Unknown] {
            let mut rig = running(|_| ()).await;
            rig.scheduler.state().end(0, end);
            rig.scheduler.state().on_stop = OnStop::Fail;
            rig.pods().await;
            rig.delete(None).await;
            assert!(rig.pods().await.is_empty(), "the replacement must not wait");
            rig.reopen();
            assert!(!rig.can_shut_down(60).await, "{end:?}");
            rig.scheduler.state().on_stop = OnStop::Cancel;
            rig.scheduler.state().stop_calls = 0;
            assert!(rig.can_shut_down(120).await);
            sleep(secs(300)).await;
            assert_eq!(rig.scheduler.state().stop_calls, 1);
        }
    }

    async fn exited_job_is_stopped_only_if_the_back_end_needs_that() {
        for (features, stops) in [(&[][..], 0), (&[Feature::StopEnded], 1)] {
            let mut scheduler = Scheduler::new();
            scheduler.features = features;
            let rig = Rig::with(scheduler, Options::default());
            rig.create().await;
            rig.scheduler.state().end(0, End::Exited(1));
            rig.pods().await;
            rig.delete(None).await;
            assert!(rig.can_shut_down(60).await);
            assert_eq!(rig.scheduler.state().stop_calls, stops);
        }
    }

    async fn stop_within_the_list_lag_is_repeated() {
        let rig = running(|options| options.list_lag = secs(20)).await;
        rig.scheduler.state().end(0, End::NodeLost);
        rig.pods().await;
        rig.delete(None).await;
        assert!(rig.can_shut_down(25).await);
        assert_eq!(rig.scheduler.state().stop_calls, 2);
    }

    async fn ended_job_stays_hidden_in_outdated_lists() {
        let rig = running(|options| options.list_lag = secs(60)).await;
        rig.delete(None).await;
        assert!(rig.can_shut_down(60).await);
        rig.script_lists(&[RUNNING]);
        assert_eq!(rig.pods().await, []);
    }

    async fn tombstone_survives_an_empty_list() {
        let rig = running(|_| ()).await;
        rig.scheduler.state().on_stop = OnStop::Exit;
        rig.delete(None).await;
        sleep(secs(60)).await;
        rig.script_lists(&[None]);
        sleep(secs(60)).await;
        assert_eq!(rig.pods().await, []);
    }

    async fn tombstone_outlasts_the_outdated_lists() {
        let rig = running(|options| options.list_lag = secs(60)).await;
        rig.scheduler.state().on_stop = OnStop::Exit;
        rig.delete(None).await;
        sleep(secs(300)).await;
        rig.script_lists(&[None; 4]);
        sleep(secs(60)).await;
        assert_eq!(rig.pods().await, []);
    }

    async fn job_survives_a_short_loss_of_contact() {
        let rig = running(|_| ()).await;
        for _ in 0..2 {
            rig.set_state(JobState::Unknown);
            sleep(secs(280)).await;
            let pod = rig.pod().await;
            assert_eq!((pod.phase, pod.ready), (Phase::Unknown, false));
            rig.set_state(JobState::Running);
            rig.pods().await;
        }
        assert_survives(&rig).await;
    }

    async fn shutdown_needs_only_the_stop_of_an_unreachable_job() {
        let rig = running(|_| ()).await;
        rig.set_state(JobState::Unknown);
        rig.scheduler.state().on_stop = OnStop::Fail;
        rig.delete(None).await;
        assert!(!rig.can_shut_down(60).await);
        rig.scheduler.state().on_stop = OnStop::Ignore;
        assert!(rig.can_shut_down(120).await);
    }

    async fn outdated_lists_requeue_no_job() {
        let rig = running(|options| options.list_lag = secs(60)).await;
        rig.script_lists(&[QUEUED; 6]);
        assert_survives(&rig).await;
    }

    async fn only_the_leader_stops_a_requeued_job() {
        let rig = running(|_| ()).await;
        rig.acquire_lease(3).await;
        rig.set_state(JobState::Queued);
        sleep(secs(60)).await;
        assert_eq!(rig.live(), [0]);
    }

    async fn scale_down_spares_a_job_that_outdated_lists_show_as_queued() {
        let (mut scheduler, mut options) = (Scheduler::new(), Options::default());
        (scheduler.features, options.list_lag) = (&[], secs(60));
        let rig = Rig::with(scheduler, options);
        rig.create().await;
        rig.script_lists(&[QUEUED; 4]);
        let revision = Some(rig.pod().await.revision);
        assert_eq!((rig.delete(revision).await, rig.live()), (Outcome::Conflict, vec![0]));
    }

    async fn late_list_answers_the_next_request() {
        let rig = running(|_| ()).await;
        rig.scheduler.state().list_delay = secs(25);
        let mut answers = 0;
        for _ in 0..3 {
            answers += u32::from(rig.cluster.list(ListParams::default(), secs(10)).await.is_ok());
        }
        assert_eq!(answers, 1);
    }

    async fn failing_lists_back_off() {
        let rig = running(|_| ()).await;
        rig.scheduler.state().next_lists = vec![Err(Error::throttled("slow down")); 100].into();
        for _ in 0..600 {
            let _ = rig.cluster.list(ListParams::default(), secs(1)).await;
        }
        assert!(rig.scheduler.state().list_calls.len() < 20);
    }
}
