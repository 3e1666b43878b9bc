//! Plain-text output of a run, with one line per event.

use super::{RunInfo, RunView, describe_shutdown, level};
use crate::{escape, messages};
use evenkeel::{
    Event, Handle,
    core::{
        ActionId, Span, Status,
        input::Shutdown,
        plan::{Reason, State},
    },
};
use evenkeel_driver::command::Summary;
use evenkeel_runtime::verdict::headline;
use std::{
    collections::BTreeMap,
    io::{self, Write},
    sync::Arc,
};
use tracing::Level;
use tracing_subscriber::filter::LevelFilter;

/// Minimum interval between status lines.
const STATUS_INTERVAL: Span = Span::seconds(1);

/// Writes plain lines.
pub struct Lines<W> {
    out: W,
    /// Used to look up queue lengths.
    fleet: Option<Handle>,
    /// Lines that are less severe than this level are omitted.
    level_filter: LevelFilter,
    /// Descriptions of the actions in flight, for reporting the ones that fail.
    in_flight: BTreeMap<ActionId, String>,
    /// The latest status, if it has not been printed yet.
    pending_status: Option<Arc<Status>>,
    /// The last status line without its countdowns, and the time at which it was printed.
    last_status: (String, Option<Span>),
    /// The status of that line. In a fleet with many groups, a line lists only the changes since.
    printed_status: Arc<Status>,
    is_healthy: bool,
    /// Whether the shutdown has begun. From then on, the status is only printed while executors
    /// remain.
    stopping: bool,
}

impl<W: Write> Lines<W> {
    /// Creates a view that writes lines of the given level or a more severe one to `out`.
    pub fn new(out: W, level_filter: LevelFilter, fleet: Option<Handle>) -> Self {
        Self {
            out,
            fleet,
            level_filter,
            in_flight: BTreeMap::new(),
            pending_status: None,
            last_status: (String::new(), None),
            printed_status: Arc::default(),
            is_healthy: false,
            stopping: false,
        }
    }

    fn write_line(&mut self, level: Level, now: Span, text: &str) -> io::Result<()> {
        if level > self.level_filter {
            return Ok(());
        }
        let (seconds, tenths) = (now.0 / 1000, now.0 % 1000 / 100);
        // Indent further lines, so that a quoted text cannot pass for an event.
        let text = escape::controls(text).replace('\n', "\n          ");
        writeln!(self.out, "{seconds:>5}.{tenths}s  {text}")?;
        self.out.flush()
    }

    fn print_status(&mut self, now: Span, force: bool) -> io::Result<()> {
        let is_early = |last: Span| now.0 < last.0.saturating_add(STATUS_INTERVAL.0);
        if self.last_status.1.is_some_and(is_early) && !force {
            return Ok(());
        }
        // Every run begins without the lease and the list, which is only worth a line if it lasts.
        if now < STATUS_INTERVAL && self.pending_status.as_deref().is_some_and(is_starting) {
            return Ok(());
        }
        let status = self.pending_status.take();
        // A fleet that has shut down wants no executors and has none. Do not report that as "at
        // target".
        let Some(status) = status.filter(|status| !self.stopping || has_executors(status)) else {
            return Ok(());
        };
        // Compare without countdowns, so that the passing of time alone does not print a new line.
        let queued = self.fleet.as_ref().map(Handle::queued).unwrap_or_default();
        let line = |now| {
            if status.groups.len() <= messages::MAX_GROUPS_IN_LINE {
                return messages::status(&status, &queued, now);
            }
            let changed = status.changes_since(&self.printed_status);
            messages::status_of(&status, changed.map(|(group, ..)| group), &queued, now)
        };
        let state = line(None);
        if state == self.last_status.0 {
            return Ok(());
        }
        let text = line(Some(now));
        self.write_line(Level::INFO, now, &text)?;
        (self.last_status, self.printed_status) = ((state, Some(now)), status);
        Ok(())
    }
}

impl<W: Write + Send> RunView for Lines<W> {
    fn begin(&mut self, info: &RunInfo) -> io::Result<()> {
        let groups = messages::pluralize(info.groups as u64, "group");
        let groups = format!("{groups}, {} desired", messages::executors(info.desired));
        let text = format!("fleet {} on {}: {groups}", info.fleet, info.cluster);
        self.write_line(Level::INFO, Span(0), &text)?;
        if let Some(message) = listen_message(info) {
            self.write_line(Level::INFO, Span(0), &message)?;
        }
        Ok(())
    }

    fn event(&mut self, now: Span, event: &Event) -> io::Result<()> {
        let text = match event {
            Event::Notice(notice) => messages::notice(notice),
            Event::Action { id, action } => {
                let text = messages::action(action);
                self.in_flight.insert(*id, text.clone());
                text
            }
            Event::Answer { id, outcome } => {
                let action = self.in_flight.remove(id).unwrap_or_default();
                let Some(warning) = messages::outcome_error(outcome) else {
                    return Ok(());
                };
                format!("{action}: {warning}")
            }
            Event::Trouble(warning) => warning.to_string(),
            other => other.to_string(),
        };
        self.write_line(level::for_event(event), now, &text)
    }

    fn failed(&mut self, now: Span, reason: &str) -> io::Result<()> {
        self.write_line(Level::ERROR, now, reason)
    }

    fn note(&mut self, now: Span, message: &str) -> io::Result<()> {
        self.write_line(Level::INFO, now, message)
    }

    fn status(&mut self, now: Span, status: &Arc<Status>) -> io::Result<()> {
        let is_healthy = status.assessment.state == State::Healthy;
        let target_changed = is_healthy != std::mem::replace(&mut self.is_healthy, is_healthy);
        self.pending_status = Some(Arc::clone(status));
        self.print_status(now, target_changed)
    }

    fn tick(&mut self, now: Span, _: &BTreeMap<&'static str, u64>) -> io::Result<()> {
        self.print_status(now, false)?;
        self.out.flush()
    }

    fn stopping(&mut self, now: Span, policy: Option<Shutdown>, reason: &str) -> io::Result<()> {
        self.stopping = true;
        self.write_line(
            Level::INFO,
            now,
            &format!("{reason}: {}", describe_shutdown(policy)),
        )
    }

    fn end(&mut self, now: Span, summary: &Summary) -> io::Result<()> {
        self.print_status(now, true)?;
        let level = match summary.verdict.state {
            State::Healthy | State::WarmingUp | State::Suspended => Level::INFO,
            _ => Level::WARN,
        };
        for line in summary_lines(summary) {
            self.write_line(level, now, &line)?;
        }
        Ok(())
    }
}

fn is_starting(status: &Status) -> bool {
    let first = status.groups.values().next();
    let mut reasons = first.into_iter().flat_map(|group| group.reasons.keys());
    reasons.any(|reason| matches!(reason, Reason::NoLease | Reason::NotSynced))
}

fn has_executors(status: &Status) -> bool {
    let mut groups = status.groups.values();
    groups.any(|group| group.by_class.values().any(|count| *count > 0))
}

pub fn listen_message(info: &RunInfo) -> Option<String> {
    let url = info.url.as_ref()?;
    Some(format!("dashboard and control API at {url}"))
}

/// Formats the summary of a run as lines of text.
pub fn summary_lines(summary: &Summary) -> Vec<String> {
    let state = summary.verdict.state;
    let target = match (state, summary.seconds_to_target) {
        (State::Healthy, Some(seconds)) => format!("at target, first reached after {seconds:.1} s"),
        (_, Some(seconds)) => format!(
            "{} at shutdown; first reached its target after {seconds:.1} s",
            headline(state)
        ),
        (State::WarmingUp, None) => {
            "had all its executors at shutdown, but they had only just started".to_owned()
        }
        (State::Unknown, None) => "never reached its target".to_owned(),
        _ => format!("never reached its target; {} at shutdown", headline(state)),
    };
    let counts = |numbers: &BTreeMap<&str, u64>| match numbers.is_empty() {
        true => "none".to_owned(),
        false => messages::counts(numbers),
    };
    let mut lines = vec![
        target,
        format!("created {}, deleted {}", summary.created, summary.deleted),
        format!("lost: {}", counts(&summary.lost)),
        format!("API calls: {}", counts(&summary.api_calls)),
    ];
    if summary.cut > 0 {
        let executors = messages::executors(summary.cut);
        lines.insert(1, format!("a deadline has cut the tasks of {executors}"));
    }
    let findings = summary.findings.iter().map(messages::finding);
    lines.extend(findings.map(|finding| format!("finding during this run: {finding}")));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel::core::{
        ExecutorId, Time,
        input::Failure,
        observed::Outcome,
        output::{Action, Cause, Evidence, Notice},
        plan::{Class, GroupStatus, Unfilled, Unmet},
    };
    use evenkeel_driver::command::Tally;

    fn status(running: u64, at_target: bool) -> Arc<Status> {
        let unmet = BTreeMap::from([(
            Unmet::Starting,
            Unfilled {
                executors: 3 - running,
                until: None,
            },
        )]);
        let mut group = GroupStatus::default();
        group.target = 3;
        group.counting = 3;
        group.by_class = BTreeMap::from([(Class::Running, running)]);
        group.unmet = if at_target { BTreeMap::new() } else { unmet };
        let mut status = Status::default();
        status.groups.insert("small".into(), group);
        status.at_target = at_target;
        status.assessment.state = if at_target {
            State::Healthy
        } else {
            State::Progressing
        };
        Arc::new(status)
    }

    #[test]
    fn summary_counts_the_tasks_that_were_cut() {
        let cut = r#"{"deadline": "grace_period", "after": 1000}"#;
        let cut = serde_json::from_str(cut).expect("a cut");
        let mut tally = Tally::default();
        for (number, cut) in [(1, None), (2, Some(cut))] {
            tally.record_event(&Event::Notice(Notice::Lost {
                executor: ExecutorId::new(1, number),
                cause: Cause::OomKilled,
                evidence: Arc::new(Evidence {
                    cut,
                    ..Evidence::default()
                }),
            }));
        }
        let lines = summary_lines(&tally.summary(false, BTreeMap::new()));
        assert_eq!(lines[1], "a deadline has cut the tasks of 1 executor");
    }

    #[test]
    fn run_is_printed_line_by_line() {
        let mut lines = Lines::new(Vec::new(), LevelFilter::INFO, None);
        let executor = ExecutorId::new(1, 1);
        let action = Action::Create {
            executor,
            group: "small".into(),
            template: 1,
            claims: Vec::new(),
        };
        let info = RunInfo {
            fleet: "demo".into(),
            cluster: "the fake".into(),
            groups: 1,
            desired: 3,
            url: None,
        };
        let cause = Cause::AppFailed { exit_code: Some(1) };
        let lost = Notice::Lost {
            executor,
            cause,
            evidence: Arc::new(Evidence::default()),
        };
        let (one, two) = (ActionId(1), ActionId(2));
        let done = Outcome::Done {
            revision: None,
            uid: None,
        };
        let play = |lines: &mut Lines<Vec<u8>>| -> io::Result<()> {
            lines.begin(&info)?;
            lines.event(
                Span(10),
                &Event::Action {
                    id: one,
                    action: action.clone(),
                },
            )?;
            lines.event(
                Span(20),
                &Event::Answer {
                    id: one,
                    outcome: done,
                },
            )?;
            lines.event(Span(30), &Event::Action { id: two, action })?;
            lines.event(
                Span(40),
                &Event::Answer {
                    id: two,
                    outcome: Outcome::Unclear(Failure::TimedOut.into()),
                },
            )?;
            lines.status(Span(100), &status(0, false))?;
            lines.status(Span(200), &status(1, false))?;
            lines.tick(Span(900), &BTreeMap::new())?;
            lines.tick(Span(1100), &BTreeMap::new())?;
            lines.status(Span(1200), &status(3, true))?;
            lines.event(Span(1300), &Event::Notice(lost))?;
            lines.stopping(Span(2000), Some(Shutdown::Delete), "time limit reached")?;
            lines.status(Span(2100), &status(2, false))?;
            lines.status(Span(2400), &status(0, true))?;
            lines.end(
                Span(2500),
                &Tally::default().summary(false, BTreeMap::from([("create", 2)])),
            )
        };
        play(&mut lines).expect("writing to a Vec cannot fail");
        assert_eq!(
            String::from_utf8(lines.out).expect("text"),
            "    0.0s  fleet demo on the fake: 1 group, 3 executors desired
    0.0s  create 1-1 (small)
    0.0s  create 1-1 (small)
    0.0s  create 1-1 (small): outcome unknown: the request timed out
    0.1s  small 0/3 (3 starting)
    1.1s  small 1/3 (2 starting)
    1.2s  at target: small 3/3
    1.3s  lost 1-1: app_failed, exit code 1
    2.0s  time limit reached: deleting all executors
    2.1s  small 2/3 (1 starting)
    2.5s  never reached its target
    2.5s  created 0, deleted 0
    2.5s  lost: none
    2.5s  API calls: 2 create
"
        );
    }

    #[test]
    fn countdown_alone_prints_no_new_line() {
        let mut lines = Lines::new(Vec::new(), LevelFilter::INFO, None);
        let backing_off = |executors, until| {
            let until = Some(Time(until));
            let unmet = BTreeMap::from([(Unmet::BackingOff, Unfilled { executors, until })]);
            let mut group = GroupStatus::default();
            group.target = 3;
            group.unmet = unmet;
            let mut status = Status::default();
            status.groups.insert("small".into(), group);
            Arc::new(status)
        };
        for (now, executors, until) in [
            (0, 3, 30_000),
            (1000, 3, 30_000),
            (9000, 3, 60_000),
            (11_000, 2, 60_000),
            (29_500, 2, 30_000),
        ] {
            let status = backing_off(executors, until);
            lines
                .status(Span(now), &status)
                .expect("writing to a Vec cannot fail");
            let tick = lines.tick(Span(now + 900), &BTreeMap::new());
            tick.expect("writing to a Vec cannot fail");
        }
        assert_eq!(
            String::from_utf8(lines.out).expect("text"),
            "    0.0s  small 0/3 (3 backing off (30s))
   11.0s  small 0/3 (2 backing off (49s))
"
        );
    }

    #[test]
    fn level_filters_less_severe_lines() {
        let executor = ExecutorId::new(1, 1);
        let lost = |cause| {
            let evidence = Arc::new(Evidence::default());
            Event::Notice(Notice::Lost {
                executor,
                cause,
                evidence,
            })
        };
        let count_lines = |level_filter| {
            let mut lines = Lines::new(Vec::new(), level_filter, None);
            let play = |lines: &mut Lines<Vec<u8>>| -> io::Result<()> {
                lines.event(Span(0), &Event::Notice(Notice::Refuse { executor }))?;
                lines.event(Span(0), &lost(Cause::Shrunk))?;
                lines.event(Span(0), &lost(Cause::Evicted))?;
                lines.event(Span(0), &Event::Notice(Notice::Halted))?;
                lines.status(Span(0), &status(1, false))?;
                lines.failed(Span(0), "a bug")
            };
            play(&mut lines).expect("writing to a Vec cannot fail");
            let text = String::from_utf8(lines.out).expect("text");
            text.lines().count()
        };
        let levels = [
            LevelFilter::INFO,
            LevelFilter::WARN,
            LevelFilter::ERROR,
            LevelFilter::OFF,
        ];
        assert_eq!(levels.map(count_lines), [6, 3, 2, 0]);
    }
}
