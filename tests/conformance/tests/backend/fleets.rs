//! Tests what a fleet on a back end reports: causes, errors, and missing features.

use super::scheduler::Scheduler;
use evenkeel::{
    Event, Fleet, FleetBuilder, Running, StartError,
    backend::{BackendCluster, End, Error, JobTemplate, Options},
    core::{
        Config, Span,
        config::EngineMode,
        output::{Cause, Evidence, Notice},
    },
};
use evenkeel_backend::MemoryStorage;
use std::{sync::Arc, time::Duration};
use tokio::time::{sleep, timeout};

fn builder(config: Config, template: JobTemplate) -> FleetBuilder {
    let engine = EngineMode::None;
    let builder = Fleet::builder("demo").config(Config { engine, ..config });
    builder.group("small", 1, template.build().unwrap())
}

fn start(builder: FleetBuilder, scheduler: &Scheduler, poll_s: u64) -> Result<Running, StartError> {
    let options = Options::default().with_poll_interval(Duration::from_secs(poll_s));
    let storage = MemoryStorage::default();
    let cluster = BackendCluster::in_memory(scheduler.clone(), "demo", storage, options);
    builder.start(Arc::new(cluster))
}

fn run(command: &[&str], scheduler: &Scheduler, poll_s: u64) -> Running {
    let template = JobTemplate::new(command.iter().copied());
    start(builder(Config::default(), template), scheduler, poll_s).unwrap()
}

async fn next<T>(fleet: &mut Running, find: impl Fn(Event) -> Option<T>) -> T {
    let found = async {
        loop {
            if let Some(found) = find(fleet.events.recv().await.unwrap()) {
                return found;
            }
        }
    };
    timeout(Duration::from_secs(600), found).await.unwrap()
}

async fn next_loss(fleet: &mut Running) -> (Cause, Arc<Evidence>) {
    let loss = |event| match event {
        Event::Notice(Notice::Lost {
            cause, evidence, ..
        }) => Some((cause, evidence)),
        _ => None,
    };
    next(fleet, loss).await
}

async fn await_diagnostic(fleet: &mut Running, text: &str) {
    let has_text = |event: Event| event.diagnostic()?.to_string().contains(text).then_some(());
    next(fleet, has_text).await;
}

fn app_failed(exit_code: Option<i32>) -> Cause {
    Cause::AppFailed { exit_code }
}

fn start_failed(reason: &str) -> Cause {
    let reason = reason.into();
    Cause::StartFailed { reason }
}

trials! {
    async fn polling_interval_does_not_change_the_cause() {
        for (seconds, code, cause) in [
            ("24", "0", Cause::Completed),
            ("24", "137", app_failed(Some(137))),
            ("9", "0", start_failed("exited")),
            ("9", "137", app_failed(Some(137))),
        ] {
            for poll_s in [1, 2, 7, 30, 60] {
                let mut fleet = run(&["exit", seconds, code], &Scheduler::new(), poll_s);
                assert_eq!(next_loss(&mut fleet).await.0, cause, "{seconds} s, polls of {poll_s} s");
            }
        }
    }

    async fn each_end_has_its_cause() {
        for (end, cause, exit_code) in [
            (End::Exited(0), Cause::Completed, Some(0)),
            (End::Exited(3), app_failed(Some(3)), Some(3)),
            (End::Canceled(Some(143)), Cause::DeletedByOther, Some(143)),
            (End::Canceled(None), Cause::DeletedByOther, None),
            (End::OutOfMemory, Cause::OomKilled, Some(137)),
            (End::TimeLimit, Cause::Completed, None),
            (End::Preempted, Cause::Preempted, None),
            (End::NodeLost, Cause::NodeLost, None),
            (End::StartFailed, start_failed("StartError"), Some(128)),
            (End::Unknown, app_failed(None), None),
        ] {
            // The job is seen running with the first interval, but not with the second.
            for poll_s in [2, 60] {
                let scheduler = Scheduler::new();
                let mut fleet = run(&["wait"], &scheduler, poll_s);
                sleep(Duration::from_secs(30)).await;
                scheduler.state().end(0, end);
                scheduler.state().records[0].job.message = Some("details".to_owned());
                let (actual, evidence) = next_loss(&mut fleet).await;
                assert_eq!(
                    (&actual, evidence.exit_code, evidence.message.as_deref()),
                    (&cause, exit_code, Some("details")),
                    "{end:?}, polls of {poll_s} s"
                );
            }
        }
    }

    async fn error_text_reaches_the_operator() {
        let scheduler = Scheduler::new();
        scheduler.state().is_down = true;
        let mut fleet = run(&["wait"], &scheduler, 2);
        await_diagnostic(&mut fleet, "listing the jobs failed: connection refused").await;
        scheduler.state().next_start = Some(Err(Error::unavailable("sbatch is missing")));
        scheduler.state().is_down = false;
        await_diagnostic(&mut fleet, "starting a job failed: sbatch is missing").await;
        await_diagnostic(&mut fleet, "starting a job works again").await;
    }

    async fn queue_reason_reaches_the_operator() {
        let scheduler = Scheduler::new();
        scheduler.state().is_queue_held = true;
        let mut fleet = run(&["wait"], &scheduler, 2);
        sleep(Duration::from_secs(1)).await;
        scheduler.state().records[0].job.message = Some("Resources".to_owned());
        await_diagnostic(&mut fleet, "queued: Resources").await;
    }

    async fn missing_features_are_refused_at_startup() {
        let plain = || JobTemplate::new(["wait"]);
        let with = |change: fn(&mut Config)| {
            let mut config = Config::default();
            change(&mut config);
            builder(config, plain())
        };
        let fallback = plain().image("worker:1").build().unwrap();
        for (builder, expected) in [
            (with(|config| config.ending.keep_finished = true), "keep_finished"),
            (with(|config| config.other_groups.pool = true), "pool"),
            (with(|config| config.growing.request_timeout = Span(900)), "request_timeout"),
            (builder(Config::default(), plain().memory_bytes(1)), "group small: the template needs Feature::Memory"),
            (with(|_| ()).fallback("small", Span(1), fallback), "group small: the template needs Feature::Image"),
            (with(|_| ()).owner(Some(Default::default())), "group small: a back end's jobs cannot have an owner"),
        ] {
            let error = start(builder, &Scheduler::new(), 2).err().unwrap();
            assert!(error.to_string().starts_with(expected), "{error}");
            assert!(matches!(error, evenkeel::StartError::Unsupported(_)), "{error:?}");
        }
    }
}
