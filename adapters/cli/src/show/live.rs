//! The live terminal view of a run, redrawn several times per second.

use super::{
    RunInfo, RunView, describe_shutdown,
    lines::{listen_message, summary_lines},
    terminal::{Row, Screen, TextStyle},
};
use crate::{escape, messages, streams};
use evenkeel::core::plan::State;
use evenkeel::{
    Event, Handle,
    core::{ActionId, Span, Status, input::Shutdown, output::Notice},
};
use evenkeel_driver::command::Summary;
use evenkeel_runtime::verdict::headline;
use std::{
    collections::{BTreeMap, VecDeque},
    io::{self, Write},
    sync::Arc,
};

/// Maximum number of event lines to keep.
const MAX_EVENT_LINES: usize = 200;
/// The width of a group's progress bar.
const BAR_WIDTH: u64 = 20;
/// Number of rows that are always shown: the header, a blank line, one event line and the two
/// footer lines.
const FIXED_ROWS: usize = 5;

/// The live view of a run.
pub struct Live {
    /// The terminal to draw on. `None` after the terminal has been restored.
    screen: Option<Screen>,
    /// Whether a redraw is needed because an event arrived or the clock advanced by a second.
    stale: bool,
    info: RunInfo,
    /// Used to look up queue lengths.
    fleet: Option<Handle>,
    use_color: bool,
    now: Span,
    status: Arc<Status>,
    calls: BTreeMap<&'static str, u64>,
    events: VecDeque<(Span, String, TextStyle)>,
    in_flight: BTreeMap<ActionId, String>,
    stopping: Option<String>,
    /// The error that ended the run, if any.
    failed: Option<String>,
}

/// The styles of good and bad events.
const GOOD: TextStyle = TextStyle::Green;
const BAD: TextStyle = TextStyle::Red;

impl Live {
    /// Creates an empty view that is not attached to a terminal.
    fn detached(info: RunInfo, use_color: bool, fleet: Option<Handle>) -> Self {
        Self {
            screen: None,
            stale: true,
            info,
            fleet,
            use_color,
            now: Span(0),
            status: Arc::default(),
            calls: BTreeMap::new(),
            events: VecDeque::new(),
            in_flight: BTreeMap::new(),
            stopping: None,
            failed: None,
        }
    }

    /// Creates a view and takes over the terminal.
    ///
    /// # Errors
    /// Fails if the terminal does not support the live view.
    pub fn new(info: RunInfo, use_color: bool, fleet: Option<Handle>) -> io::Result<Self> {
        let mut live = Self::detached(info, use_color, fleet);
        live.screen = Some(Screen::enter()?);
        Ok(live)
    }

    fn draw(&mut self) -> io::Result<()> {
        let Some(mut screen) = self.screen.take() else {
            return Ok(());
        };
        let drawn = screen.write(|height| self.rows(height));
        self.screen = Some(screen);
        drawn
    }

    fn push(&mut self, text: String, style: TextStyle) {
        let lines = text.lines().map(|line| (self.now, line.to_owned(), style));
        self.events.extend(lines);
        while self.events.len() > MAX_EVENT_LINES {
            self.events.pop_front();
        }
    }

    fn style(&self, style: TextStyle) -> TextStyle {
        if self.use_color {
            style
        } else {
            TextStyle::Plain
        }
    }

    /// Renders the whole view into `height` rows, or more if the fixed rows do not fit.
    fn rows(&self, height: usize) -> Vec<Row> {
        let mut rows = vec![self.header_row(), Vec::new()];
        let mut groups = self.groups();
        groups.push(Vec::new());
        groups.truncate(height.saturating_sub(FIXED_ROWS));
        rows.append(&mut groups);
        let fits = height.saturating_sub(rows.len() + 2);
        let newest = self
            .events
            .iter()
            .skip(self.events.len().saturating_sub(fits));
        rows.extend(newest.map(|(at, text, style)| {
            let (seconds, tenths) = (at.0 / 1000, at.0 % 1000 / 100);
            vec![(
                self.style(*style),
                format!("{seconds:>5}.{tenths}s  {text}"),
            )]
        }));
        rows.resize(rows.len().max(height.saturating_sub(2)), Vec::new());
        let calls = messages::counts(&self.calls);
        let keys = "Ctrl-C or q to shut down, again to exit immediately";
        rows.push(vec![(TextStyle::Plain, format!("API calls: {calls}"))]);
        rows.push(vec![(TextStyle::Dim, keys.to_owned())]);
        rows
    }

    fn header_row(&self) -> Row {
        let (state, style) = match (&self.stopping, self.status.assessment.state) {
            (Some(text), _) => (text.as_str(), TextStyle::Plain),
            (None, state @ State::Healthy) => (headline(state), GOOD),
            (None, state) => (headline(state), TextStyle::Plain),
        };
        let RunInfo { fleet, cluster, .. } = &self.info;
        let now = messages::span(Span(self.now.0 / 1000 * 1000));
        let title = format!("fleet {fleet} on {cluster}   {now}   ");
        vec![
            (TextStyle::Bold, title),
            (self.style(style), state.to_owned()),
        ]
    }

    /// Renders the table of groups with its header.
    fn groups(&self) -> Vec<Row> {
        let names = self.status.groups.keys().map(|name| name.chars().count());
        let name_width = names.max().unwrap_or(0).clamp(5, 24);
        let header = format!(
            "{:name_width$} {:20} {:>7} {:>7} {:>7} {:>7} {}",
            "group", "", "desired", "current", "ready", "pending", "why"
        );
        let mut rows = vec![vec![(TextStyle::Bold, header)]];
        let views = super::group_views(self.fleet.as_ref(), &self.status);
        rows.extend(self.status.groups.iter().map(|(name, group)| {
            let pending = messages::pending(group);
            let (desired, current, ready) = (group.target, group.counting, group.serving);
            let style = match ready >= desired {
                true => GOOD,
                false => TextStyle::Plain,
            };
            let reason = messages::why(&views[name], Some(self.now));
            let numbers = format!(" {desired:>7} {current:>7} {ready:>7} {pending:>7} {reason}");
            vec![
                (
                    TextStyle::Plain,
                    format!("{:name_width$.name_width$} ", &**name),
                ),
                (self.style(style), bar(ready, current, desired)),
                (TextStyle::Plain, numbers),
            ]
        }));
        rows
    }
}

/// Renders a progress bar on a scale of `desired`: full cells for `ready`, and dots for the rest of
/// `current`.
fn bar(ready: u64, current: u64, desired: u64) -> String {
    let cells = |n: u64| match desired {
        0 => 0,
        _ => n.min(desired).saturating_mul(BAR_WIDTH) / desired,
    };
    let (full, both) = (cells(ready), cells(current));
    let cell = |at| match at {
        at if at < full => '█',
        at if at < both => '·',
        _ => ' ',
    };
    (0..BAR_WIDTH).map(cell).collect()
}

impl RunView for Live {
    fn begin(&mut self, info: &RunInfo) -> io::Result<()> {
        if let Some(message) = listen_message(info) {
            self.push(message, TextStyle::Plain);
        }
        self.draw()
    }

    fn event(&mut self, now: Span, event: &Event) -> io::Result<()> {
        (self.now, self.stale) = (now, true);
        match event {
            Event::Notice(notice) => {
                let style = match notice {
                    Notice::Started { .. } | Notice::Cleared(_) => GOOD,
                    Notice::Lost { .. } | Notice::Raised(_) | Notice::Halted => BAD,
                    Notice::Backoff { until, .. } if until.is_some() => BAD,
                    _ => TextStyle::Plain,
                };
                self.push(messages::notice(notice), style);
            }
            Event::Action { id, action } => {
                self.in_flight.insert(*id, messages::action(action));
            }
            Event::Answer { id, outcome } => {
                let action = self.in_flight.remove(id).unwrap_or_default();
                if let Some(warning) = messages::outcome_error(outcome) {
                    self.push(format!("{action}: {warning}"), BAD);
                }
            }
            Event::Trouble(warning) => self.push(warning.to_string(), BAD),
            _ => {}
        }
        Ok(())
    }

    fn failed(&mut self, _: Span, reason: &str) -> io::Result<()> {
        // The live view is about to disappear, so `end` prints the error after it.
        self.failed = Some(reason.to_owned());
        Ok(())
    }

    fn note(&mut self, now: Span, message: &str) -> io::Result<()> {
        (self.now, self.stale) = (now, true);
        self.push(message.to_owned(), TextStyle::Plain);
        Ok(())
    }

    fn status(&mut self, now: Span, status: &Arc<Status>) -> io::Result<()> {
        (self.now, self.stale) = (now, true);
        self.status = Arc::clone(status);
        Ok(())
    }

    fn tick(&mut self, now: Span, calls: &BTreeMap<&'static str, u64>) -> io::Result<()> {
        self.stale |= self.now.0 / 1000 != now.0 / 1000;
        self.now = now;
        // A terminal that has not taken the last frame yet skips this one.
        if !streams::stdout().is_idle() || !std::mem::take(&mut self.stale) {
            return Ok(());
        }
        self.calls.clone_from(calls);
        self.draw()
    }

    fn stopping(&mut self, now: Span, policy: Option<Shutdown>, reason: &str) -> io::Result<()> {
        self.now = now;
        self.stopping = Some(format!("{reason}: {}", describe_shutdown(policy)));
        self.draw()
    }

    fn end(&mut self, _: Span, summary: &Summary) -> io::Result<()> {
        self.screen = None;
        let mut out = streams::stdout().writer();
        for line in self.failed.take().into_iter().chain(summary_lines(summary)) {
            writeln!(out, "{}", escape::controls(&line))?;
        }
        out.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel::core::{
        ExecutorId, Time,
        output::{Cause, Evidence},
        plan::{Class, GroupStatus, Unfilled, Unmet},
    };

    fn view(use_color: bool) -> Live {
        let info = RunInfo {
            fleet: "demo".into(),
            cluster: "the fake".into(),
            groups: 2,
            desired: 35,
            url: None,
        };
        let mut view = Live::detached(info, use_color, None);
        let group = |target, running, pending, unmet| {
            let mut group = GroupStatus::default();
            (group.target, group.counting, group.serving) = (target, running + pending, running);
            group.by_class = BTreeMap::from([(Class::Running, running), (Class::Pending, pending)]);
            group.unmet = unmet;
            group
        };
        let unfilled = |executors, until| Unfilled { executors, until };
        let short = BTreeMap::from([
            (Unmet::Quota, unfilled(10, Some(Time(20_000)))),
            (Unmet::Starting, unfilled(5, None)),
        ]);
        Arc::make_mut(&mut view.status).groups = FromIterator::from_iter([
            (
                evenkeel::core::Group::from("large"),
                group(5, 5, 0, BTreeMap::new()),
            ),
            ("small".into(), group(30, 15, 5, short)),
        ]);
        Arc::make_mut(&mut view.status).assessment.state = State::Blocked;
        view.calls = BTreeMap::from([("create", 36), ("list", 1)]);
        let lost = Notice::Lost {
            executor: ExecutorId::new(1, 7),
            cause: Cause::OomKilled,
            evidence: Arc::new(Evidence::default()),
        };
        let result = view.event(Span(12_300), &Event::Notice(lost));
        result.expect("a detached view cannot fail");
        view
    }

    fn text(row: &Row) -> String {
        row.iter().map(|(_, text)| text.as_str()).collect()
    }

    #[test]
    fn view_shows_groups_reasons_and_events() {
        let lines = [
            "fleet demo on the fake   12s   blocked",
            "",
            "group                      desired current   ready pending why",
            "large ████████████████████       5       5       5       0 ",
            "small ██████████···             30      20      15       5 10 quota full (7s), 5 starting",
            "",
            "   12.3s  lost 1-7: oom_killed",
            "",
            "",
            "API calls: 36 create, 1 list",
            "Ctrl-C or q to shut down, again to exit immediately",
        ];
        let rows = view(false).rows(11);
        assert_eq!(rows.iter().map(text).collect::<Vec<_>>(), lines);
    }

    #[test]
    fn events_stay_visible_on_a_small_terminal() {
        for (height, event_row) in [(7, 4), (9, 6), (100, 6)] {
            let rows = view(true).rows(height);
            assert_eq!(rows.len(), height);
            assert!(
                text(&rows[event_row]).contains("lost 1-7"),
                "{height}: {rows:?}"
            );
        }
        // The fixed rows do not fit these heights. Rendering must not panic; `Screen::write` drops
        // the excess.
        for height in 0..5 {
            view(true).rows(height);
        }
    }

    #[test]
    fn colors_can_be_disabled() {
        let has_color = |use_color: bool| {
            let rows = view(use_color).rows(11);
            let mut styles = rows.iter().flatten().map(|(style, _)| style);
            styles.any(|style| matches!(style, TextStyle::Green | TextStyle::Red))
        };
        assert!(has_color(true) && !has_color(false));
    }
}
