//! Runs the lifecycle against a scripted fleet.

use super::*;
use crate::tally::Summary;
use async_trait::async_trait;
use evenkeel_core::{
    output::Notice,
    plan::{Class, GroupStatus, Reason, Unfilled, Unmet},
};
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Mutex,
};
use tokio::{
    sync::mpsc::{UnboundedSender, unbounded_channel},
    time::sleep,
};

/// A fake fleet that emits scripted updates and stops one second after `shutdown`.
struct Script {
    updates: VecDeque<(u64, Update)>,
    started: Instant,
    hangs: bool,
    /// When another client requests a shutdown, and with which policy.
    external_shutdown: Option<(Duration, Shutdown)>,
    recorded: Mutex<Vec<String>>,
    ended: Mutex<Option<Instant>>,
}

impl Script {
    fn new(updates: impl IntoIterator<Item = (u64, Update)>) -> Self {
        Self {
            updates: updates.into_iter().collect(),
            started: Instant::now(),
            hangs: false,
            external_shutdown: None,
            recorded: Mutex::default(),
            ended: Mutex::default(),
        }
    }

    fn record(&self, call: String) {
        self.recorded
            .lock()
            .expect("lock is not poisoned")
            .push(call);
    }

    fn recorded(&self) -> Vec<String> {
        self.recorded.lock().expect("lock is not poisoned").clone()
    }
}

#[async_trait]
impl FleetControl for Script {
    async fn next(&mut self) -> Update {
        let end = *self.ended.lock().expect("lock is not poisoned");
        if let Some(end) = end {
            if self.hangs {
                std::future::pending::<()>().await;
            }
            sleep_until(end + Duration::from_secs(1)).await;
            return Update::Finished(Ok(()));
        }
        let Some((at, _)) = self.updates.front() else {
            return std::future::pending().await;
        };
        sleep_until(self.started + Duration::from_millis(*at)).await;
        self.updates
            .pop_front()
            .map(|(_, update)| update)
            .expect("script is not empty")
    }

    fn shutdown(&self, policy: Shutdown) {
        self.ended
            .lock()
            .expect("lock is not poisoned")
            .get_or_insert(Instant::now());
        self.record(format!("shutdown {policy:?}"));
    }

    fn default_shutdown(&self) -> Shutdown {
        Shutdown::Drain
    }

    fn requested_shutdown(&self) -> Option<Shutdown> {
        let at = self
            .external_shutdown
            .filter(|(at, _)| self.started.elapsed() >= *at);
        at.map(|(_, policy)| policy)
    }

    fn has_idled_out(&self) -> bool {
        false
    }

    fn stand_in(&self, mode: StandIn) {
        self.record(format!("stand in {mode:?}"));
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        BTreeMap::from([("list", 1)])
    }
}

/// A view that records what it is shown, and can fail after a given number of calls.
#[derive(Default)]
struct RecordingView {
    summary: Option<Summary>,
    notes: Vec<String>,
    /// The shutdown policy passed to `stopping`.
    policy: Option<Option<Shutdown>>,
    breaks_after: Option<u32>,
}

impl RecordingView {
    fn count(&mut self) -> io::Result<()> {
        match &mut self.breaks_after {
            None => Ok(()),
            Some(0) => Err(io::ErrorKind::BrokenPipe.into()),
            Some(remaining) => {
                *remaining -= 1;
                Ok(())
            }
        }
    }
}

impl RunView for RecordingView {
    fn begin(&mut self, _: &RunInfo) -> io::Result<()> {
        self.count()
    }

    fn event(&mut self, _: Span, _: &Event) -> io::Result<()> {
        self.count()
    }

    fn note(&mut self, _: Span, message: &str) -> io::Result<()> {
        self.notes.push(message.to_owned());
        self.count()
    }

    fn status(&mut self, _: Span, _: &Arc<Status>) -> io::Result<()> {
        self.count()
    }

    fn tick(&mut self, _: Span, _: &BTreeMap<&'static str, u64>) -> io::Result<()> {
        Ok(())
    }

    fn stopping(&mut self, _: Span, policy: Option<Shutdown>, _: &str) -> io::Result<()> {
        self.policy = Some(policy);
        self.count()
    }

    fn end(&mut self, _: Span, summary: &Summary) -> io::Result<()> {
        self.summary = Some(summary.clone());
        Ok(())
    }
}

fn default_options() -> RunOptions {
    RunOptions {
        info: RunInfo {
            fleet: "demo".into(),
            cluster: "a script".into(),
            groups: 1,
            desired: 1,
            url: None,
        },
        run_for: None,
        until_converged: false,
        shutdown: Some(Shutdown::Delete),
        stand_in: None,
        is_service: false,
        log: |_, _| {},
    }
}

fn at_target(at_target: bool) -> Update {
    let mut status = Status::default();
    status.at_target = at_target;
    Update::Status(Arc::new(status))
}

fn notice(notice: Notice) -> Update {
    Update::Event(Event::Notice(notice))
}

async fn play(options: &RunOptions, script: &mut Script) -> (Exit, Option<Summary>, Duration) {
    let (_stop, mut stops) = unbounded_channel();
    let mut view = RecordingView::default();
    let started = Instant::now();
    let exit = run(options, script, &mut view, &mut stops).await;
    (exit, view.summary, started.elapsed())
}

#[tokio::test(start_paused = true)]
async fn time_limit_stops_run_and_summary_has_state_at_shutdown() {
    let options = RunOptions {
        run_for: Some(Span::seconds(30)),
        ..default_options()
    };
    let mut script = Script::new([(5000, at_target(true)), (20_000, at_target(false))]);
    let (exit, summary, took) = play(&options, &mut script).await;
    assert_eq!((exit, took.as_secs()), (Exit::Success, 31));
    let summary = summary.expect("summary was shown");
    assert_eq!(
        (summary.at_target, summary.seconds_to_target),
        (false, Some(5.0))
    );
    assert_eq!(script.recorded(), ["shutdown Delete"]);

    let (exit, summary, _) = play(&options, &mut Script::new([])).await;
    assert_eq!(exit, Exit::Failed);
    assert_eq!(summary.and_then(|summary| summary.seconds_to_target), None);
}

#[tokio::test(start_paused = true)]
async fn run_stops_when_converged() {
    let options = RunOptions {
        until_converged: true,
        shutdown: Some(Shutdown::Leave),
        ..default_options()
    };
    let mut script = Script::new([(0, at_target(false)), (5000, at_target(true))]);
    let (exit, summary, took) = play(&options, &mut script).await;
    assert_eq!((exit, took.as_secs()), (Exit::Success, 6));
    assert!(summary.expect("summary was shown").at_target);
    assert_eq!(script.recorded(), ["shutdown Leave"]);
}

/// Returns a channel that receives a stop request after `span`.
fn stopped_after(span: Duration) -> UnboundedReceiver<Stop> {
    let (stop, stops) = unbounded_channel();
    tokio::spawn(async move {
        sleep(span).await;
        stop.send(Stop::Requested).expect("receiver is open");
    });
    stops
}

#[tokio::test(start_paused = true)]
async fn external_shutdown_counts_as_first_stop() {
    let mut script = Script::new([]);
    script.external_shutdown = Some((Duration::from_secs(5), Shutdown::Leave));
    script.hangs = true;
    let mut stops = stopped_after(Duration::from_secs(8));
    let mut view = RecordingView::default();
    let exit = run(&default_options(), &mut script, &mut view, &mut stops).await;
    // The shutdown has already begun, so one stop request exits immediately without requesting
    // another shutdown.
    assert_eq!(exit, Exit::Interrupted);
    assert!(script.recorded().is_empty());
}

#[tokio::test(start_paused = true)]
async fn shutdown_between_ticks_is_reported() {
    let resolved = (5050, Update::Finished(Ok(())));
    let mut script = Script::new([resolved]);
    script.external_shutdown = Some((Duration::from_millis(5020), Shutdown::Delete));
    let mut view = RecordingView::default();
    let exit = run(
        &default_options(),
        &mut script,
        &mut view,
        &mut unbounded_channel().1,
    )
    .await;
    assert_eq!(
        (exit, view.policy),
        (Exit::Success, Some(Some(Shutdown::Delete)))
    );
}

#[tokio::test(start_paused = true)]
async fn summary_has_state_before_external_shutdown() {
    let mut script = Script::new([
        (1000, at_target(true)),
        (5030, at_target(false)),
        (5050, Update::Finished(Ok(()))),
    ]);
    script.external_shutdown = Some((Duration::from_millis(5020), Shutdown::Delete));
    let (_, summary, _) = play(&default_options(), &mut script).await;
    assert!(summary.expect("summary was shown").at_target);
}

#[tokio::test(start_paused = true)]
async fn stop_does_not_override_requested_policy() {
    let mut script = Script::new([(5080, Update::Finished(Ok(())))]);
    script.external_shutdown = Some((Duration::from_millis(5020), Shutdown::Leave));
    let mut stops = stopped_after(Duration::from_millis(5050));
    let mut view = RecordingView::default();
    let exit = run(&default_options(), &mut script, &mut view, &mut stops).await;
    assert_eq!(
        (exit, view.policy),
        (Exit::Success, Some(Some(Shutdown::Leave)))
    );
    assert!(script.recorded().is_empty());
}

#[tokio::test(start_paused = true)]
async fn standby_run_reports_no_shutdown_policy() {
    let unfilled = Unfilled {
        executors: 3,
        until: None,
    };
    let mut group = GroupStatus::default();
    group.unmet = BTreeMap::from([(Unmet::NoLease, unfilled)]);
    let mut standby = Status::default();
    standby.groups.insert("small".into(), group);
    let options = RunOptions {
        run_for: Some(Span::seconds(1)),
        ..default_options()
    };
    for (status, expected) in [(standby, None), (Status::default(), Some(Shutdown::Delete))] {
        let mut script = Script::new([(0, Update::Status(Arc::new(status)))]);
        let (_stop, mut stops) = unbounded_channel();
        let mut view = RecordingView::default();
        run(&options, &mut script, &mut view, &mut stops).await;
        assert_eq!(view.policy, Some(expected));
    }
}

#[tokio::test(start_paused = true)]
async fn halted_fleet_ends_wait_for_convergence() {
    let options = RunOptions {
        until_converged: true,
        ..default_options()
    };
    let mut script = Script::new([(5000, notice(Notice::Halted))]);
    let (exit, _, took) = play(&options, &mut script).await;
    assert_eq!((exit, took.as_secs()), (Exit::Failed, 6));
}

#[tokio::test(start_paused = true)]
async fn failed_fleet_prints_summary_and_exits_1() {
    let mut script = Script::new([(10, Update::Finished(Err("no".to_owned())))]);
    let (exit, summary, _) = play(&default_options(), &mut script).await;
    assert_eq!((exit, summary.is_some()), (Exit::Failed, true));
}

#[tokio::test(start_paused = true)]
async fn wait_message_depends_on_shutdown_policy() {
    for (shutdown, message) in [
        (Shutdown::Delete, "waiting for 3 executors to terminate;"),
        (Shutdown::Leave, "waiting for pending cluster requests;"),
    ] {
        let mut group = GroupStatus::default();
        group.by_class = BTreeMap::from([(Class::Running, 3)]);
        let mut status = Status::default();
        status.groups.insert("small".into(), group);
        let options = RunOptions {
            run_for: Some(Span::seconds(1)),
            shutdown: Some(shutdown),
            ..default_options()
        };
        let mut script = Script::new([(0, Update::Status(Arc::new(status)))]);
        script.hangs = true;
        let (_stop, mut stops) = unbounded_channel();
        let mut view = RecordingView::default();
        let run = run(&options, &mut script, &mut view, &mut stops);
        assert!(
            tokio::time::timeout(Duration::from_secs(60), run)
                .await
                .is_err()
        );
        assert!(view.notes[0].starts_with(message), "{:?}", view.notes);
    }
}

#[tokio::test(start_paused = true)]
async fn drain_waits_for_tasks_until_a_second_stop_request() {
    let mut group = GroupStatus::default();
    group.by_class = BTreeMap::from([(Class::Running, 3)]);
    let busy = group.reasons.entry(Reason::WaitingForTasks).or_default();
    busy.executors = 2;
    let mut status = Status::default();
    status.groups.insert("small".into(), group);
    let options = RunOptions {
        shutdown: None,
        ..default_options()
    };
    let mut script = Script::new([(0, Update::Status(Arc::new(status)))]);
    script.hangs = true;
    let (stop, mut stops) = unbounded_channel();
    let user = async {
        // The second signal is a copy of the first.
        for millis in [1000, 10, 3_600_000, 5000] {
            sleep(Duration::from_millis(millis)).await;
            stop.send(Stop::Requested).expect("the run continues");
        }
    };
    let mut view = RecordingView::default();
    let (exit, ()) = tokio::join!(run(&options, &mut script, &mut view, &mut stops), user);
    assert_eq!(exit, Exit::Interrupted);
    assert_eq!(script.recorded(), ["shutdown Drain", "shutdown Delete"]);
    assert_eq!(
        view.notes[0],
        "waiting for the tasks of 2 executors; press Ctrl-C to delete the executors immediately"
    );
}

#[tokio::test(start_paused = true)]
async fn edited_shutdown_settings_take_effect() {
    let edit = Edit {
        shutdown: Some((Some(Shutdown::Leave), Some(Span::seconds(4)))),
        ..Edit::default()
    };
    let mut script = Script::new([(2000, Update::Edited(edit))]);
    let (_, _, took) = play(&default_options(), &mut script).await;
    assert_eq!(took.as_secs(), 5);
    assert_eq!(script.recorded(), ["shutdown Leave"]);
}

async fn stopped(times: u32, hangs: bool) -> (Exit, Vec<String>) {
    let options = RunOptions {
        run_for: Some(Span::seconds(3600)),
        ..default_options()
    };
    let (stop, mut stops): (UnboundedSender<Stop>, _) = unbounded_channel();
    tokio::spawn(async move {
        for _ in 0..times {
            sleep(Duration::from_secs(1)).await;
            if stop.send(Stop::Requested).is_err() {
                return;
            }
        }
        std::future::pending::<()>().await;
    });
    let mut script = Script::new([]);
    script.hangs = hangs;
    let exit = run(
        &options,
        &mut script,
        &mut RecordingView::default(),
        &mut stops,
    )
    .await;
    (exit, script.recorded())
}

#[tokio::test(start_paused = true)]
async fn first_stop_shuts_down_and_second_aborts() {
    let recorded = vec!["shutdown Delete".to_owned()];
    assert_eq!(stopped(1, false).await, (Exit::Success, recorded.clone()));
    assert_eq!(stopped(2, true).await, (Exit::Interrupted, recorded));
}

/// An exiting parent may also close the terminal, which sends a signal.
#[tokio::test(start_paused = true)]
async fn orphaned_run_ignores_one_signal() {
    for (signals, expected) in [(1, Exit::Success), (2, Exit::Interrupted)] {
        let (stop, mut stops) = unbounded_channel();
        let signals = std::iter::repeat_n(Stop::Requested, signals);
        for stops in [Stop::Orphaned].into_iter().chain(signals) {
            stop.send(stops).expect("receiver is open");
        }
        let mut script = Script::new([]);
        script.hangs = expected == Exit::Interrupted;
        let exit = run(
            &default_options(),
            &mut script,
            &mut RecordingView::default(),
            &mut stops,
        )
        .await;
        assert_eq!(exit, expected);
        assert_eq!(script.recorded(), ["stand in Always", "shutdown Delete"]);
    }
}

#[tokio::test(start_paused = true)]
async fn broken_pipe_shuts_down_quietly() {
    let (_stop, mut stops) = unbounded_channel();
    let mut script = Script::new([(0, at_target(true)), (10, at_target(false))]);
    let mut view = RecordingView {
        breaks_after: Some(2),
        ..RecordingView::default()
    };
    let exit = run(&default_options(), &mut script, &mut view, &mut stops).await;
    assert_eq!(exit, Exit::Success);
    assert_eq!(script.recorded(), ["shutdown Delete"]);
    assert!(view.summary.is_none());
}
