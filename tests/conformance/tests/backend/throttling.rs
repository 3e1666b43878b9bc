//! Tests whole fleets on a back end that throttles, lacks capacity or loses contact.

use super::{
    rig::secs,
    scheduler::{Bucket, OnStop, Scheduler},
};
use evenkeel::{
    Event, Fleet, FleetBuilder, Running,
    backend::{BackendCluster, Error, JobState, JobTemplate, Options},
    core::{Config, Span, config::EngineMode, input::Shutdown, output::Notice, plan::Reason},
};
use evenkeel_backend::MemoryStorage;
use evenkeel_runtime::status_lines as messages;
use std::sync::Arc;
use tokio::time::{Instant, timeout_at};

struct Driver {
    scheduler: Scheduler,
    fleet: Running,
    /// The fleet's notices and warnings.
    lines: Vec<String>,
}

fn builder(command: &[&str], target: u64, config: Config) -> FleetBuilder {
    let template = JobTemplate::new(command.iter().copied()).build().unwrap();
    let engine = EngineMode::None;
    Fleet::builder("demo")
        .config(Config { engine, ..config })
        .group("small", target, template)
}

impl Driver {
    fn start(builder: FleetBuilder) -> Self {
        let (scheduler, storage) = (Scheduler::new(), MemoryStorage::default());
        let cluster =
            BackendCluster::in_memory(scheduler.clone(), "demo", storage, Options::default());
        let (fleet, lines) = (builder.start(Arc::new(cluster)).unwrap(), Vec::new());
        Self {
            scheduler,
            fleet,
            lines,
        }
    }

    async fn with_jobs(target: u64) -> Self {
        let mut driver = Self::start(builder(&["wait"], target, Config::default()));
        driver.run(30).await;
        driver
    }

    /// Runs the fleet, and checks that it speaks only of jobs.
    async fn run(&mut self, seconds: u64) {
        let deadline = Instant::now() + secs(seconds);
        while let Ok(Some(event)) = timeout_at(deadline, self.fleet.events.recv()).await {
            self.lines.push(match event {
                Event::Notice(notice) => messages::notice(&notice),
                event => event.diagnostic().unwrap().to_string(),
            });
        }
        let status = self.fleet.handle.fleet_status().await;
        let reasons = status.groups.values().flat_map(|group| &group.reasons);
        for line in reasons
            .flat_map(|it| [&it.message, &it.remedy])
            .chain(&self.lines)
        {
            assert!(!line.contains("pod") && !line.contains("watch"), "{line}");
        }
    }

    /// Returns the seconds until this many jobs are live.
    async fn seconds_until_live(&mut self, jobs: usize) -> u64 {
        for seconds in 0..900 {
            if self.scheduler.state().live().len() == jobs {
                return seconds;
            }
            self.run(1).await;
        }
        panic!("{:#?}", self.lines);
    }

    fn count(&self, text: &str) -> usize {
        self.lines.iter().filter(|line| line.contains(text)).count()
    }
}

trials! {
    async fn starts_follow_an_unknown_rate_limit() {
        for burst in [5, 1] {
            let mut driver = Driver::start(builder(&["wait"], 200, Config::default()));
            driver.scheduler.state().start_limit = Some(Bucket::new(burst, 2));
            let (seconds, least) = (driver.seconds_until_live(200).await, u64::from(200 - burst) / 2);
            let calls = driver.scheduler.state().start_calls;
            println!("burst of {burst}: {calls} calls in {seconds} s, and the least is {least} s");
            assert!(calls <= 400 && seconds <= least * 3 / 2, "{calls} calls in {seconds} s");
            driver.run(90).await;
            assert_eq!(driver.count("starting a job failed: request limit exceeded"), 1);
            assert_eq!(driver.count("works again"), 1);
        }
    }

    async fn stops_follow_an_unknown_rate_limit() {
        let mut driver = Driver::with_jobs(150).await;
        driver.scheduler.state().stop_limit = Some(Bucket::new(20, 5));
        driver.fleet.handle.shutdown(Shutdown::Delete).unwrap();
        let seconds = driver.seconds_until_live(0).await;
        let calls = driver.scheduler.state().stop_calls;
        assert!(calls <= 200 && seconds <= 39, "{calls} calls in {seconds} s");
    }

    async fn calls_are_rare_while_all_are_throttled() {
        let mut driver = Driver::start(builder(&["wait"], 50, Config::default()));
        driver.scheduler.state().start_limit = Some(Bucket::new(0, 1));
        driver.scheduler.state().start_delay = secs(1);
        driver.run(600).await;
        assert!(driver.scheduler.state().start_calls < 45);
        driver.scheduler.state().start_limit = None;
        assert!(driver.seconds_until_live(50).await < 50);
    }

    async fn concurrent_stops_are_limited() {
        let mut driver = Driver::with_jobs(40).await;
        driver.scheduler.state().stop_delay = secs(10);
        driver.fleet.handle.scale("small", 0).unwrap();
        driver.run(5).await;
        assert_eq!(driver.scheduler.state().stop_calls, 16);
    }

    async fn failing_stop_is_shown_until_it_works() {
        let mut driver = Driver::with_jobs(2).await;
        driver.scheduler.state().on_stop = OnStop::Fail;
        driver.fleet.handle.scale("small", 1).unwrap();
        driver.run(600).await;
        assert_eq!(driver.count("stopping a job failed: job 1: cannot cancel"), 1, "{:#?}", driver.lines);
        let status = driver.fleet.handle.fleet_status().await;
        assert_eq!(status.failing_operations[0].operation, "stop");
        assert!(driver.scheduler.state().stop_calls < 20);
        driver.scheduler.state().on_stop = OnStop::Cancel;
        driver.run(130).await;
        assert_eq!(driver.count("stopping a job works again"), 1);
    }

    async fn shutdown_names_the_job_that_it_waits_for() {
        let mut driver = Driver::with_jobs(1).await;
        driver.scheduler.state().on_stop = OnStop::Ignore;
        driver.fleet.handle.shutdown(Shutdown::Delete).unwrap();
        driver.run(600).await;
        assert_eq!(driver.count("job 0 may still be running"), 1, "{:#?}", driver.lines);
    }

    async fn failing_list_is_reported_once() {
        let mut driver = Driver::with_jobs(1).await;
        driver.scheduler.state().next_lists = vec![Err(Error::throttled("slow down")); 8].into();
        driver.run(600).await;
        assert_eq!(driver.lines[1..], ["listing the jobs failed: slow down; retrying", "listing the jobs works again"]);
    }

    async fn lack_of_capacity_selects_the_fallback() {
        let fallback = JobTemplate::new(["wait"]).build().unwrap();
        let builder = builder(&["sold-out"], 3, Config::default());
        let mut driver = Driver::start(builder.fallback("small", Span::seconds(60), fallback));
        assert!((60..65).contains(&driver.seconds_until_live(3).await));
        assert_eq!((driver.count("lost"), driver.count("starting a job failed: sold out")), (0, 1));
    }

    async fn late_lack_of_capacity_is_paced_and_not_a_failure() {
        let mut driver = Driver::start(builder(&["no-room"], 2, Config::default()));
        driver.run(3600).await;
        let status = driver.fleet.handle.fleet_status().await;
        let starts = driver.scheduler.state().start_calls;
        assert!((10..40).contains(&starts), "{starts}");
        assert_eq!((status.groups["small"].failures, driver.count("halted")), (0, 0));
    }

    async fn late_lack_of_capacity_selects_the_fallback() {
        let fallback = JobTemplate::new(["wait"]).build().unwrap();
        let builder = builder(&["no-room"], 3, Config::default());
        let mut driver = Driver::start(builder.fallback("small", Span::seconds(60), fallback));
        assert!(driver.seconds_until_live(3).await < 120);
    }

    async fn requeued_and_unreachable_jobs_are_replaced() {
        for (state, seconds, line) in [
            (JobState::Queued, 30, "lost 1-1: preempted"),
            (JobState::Unknown, 330, "lost 1-1: node_lost"),
        ] {
            let mut driver = Driver::with_jobs(1).await;
            driver.scheduler.state().records[0].job.state = state;
            driver.run(seconds).await;
            assert_eq!(driver.count(line), 1, "{:#?}", driver.lines);
            assert_eq!(driver.scheduler.state().live(), [1]);
        }
    }

    async fn unreachable_job_is_not_ready() {
        let mut driver = Driver::with_jobs(1).await;
        driver.scheduler.state().records[0].job.state = JobState::Unknown;
        driver.run(15).await;
        let status = driver.fleet.handle.fleet_status().await;
        let group = &status.groups["small"];
        assert_eq!((group.ready, group.reasons[0].reason), (0, Reason::StateUnknown));
    }

    async fn halted_fleet_announces_no_next_attempt() {
        let mut config = Config::default();
        config.failing.max_failures = Some(3);
        let mut driver = Driver::start(builder(&["exit", "0", "1"], 1, config));
        driver.run(900).await;
        let halted = messages::notice(&Notice::Halted);
        assert!(driver.count("next attempt") > 0);
        assert_eq!(driver.lines.last(), Some(&halted), "{:#?}", driver.lines);
    }
}
