//! Builds HTML reports from recorded test case runs.

use crate::{
    recorder::Recorder,
    search::{self, FLEET, RunResult},
    test_case::{Event, ExpectedViolation, TestCase},
};
use evenkeel::{
    core::{Span, Time, flight::Head},
    timeline::{Builder, Page, Source, VerdictKind},
};

/// Builds the report for a completed run. `expected` is the violation that the test case file
/// records, if any.
#[must_use]
pub fn page(
    name: &str,
    case: &TestCase,
    expected: Option<&ExpectedViolation>,
    result: &RunResult,
    recorder: &Recorder,
) -> Page {
    let mut builder = builder(name, case, recorder);
    builder.verdict(verdict(expected, result));
    builder.finish()
}

/// Returns a page builder with the recorded steps and faults, but without the verdict.
#[must_use]
pub fn builder(name: &str, case: &TestCase, recorder: &Recorder) -> Builder {
    let mut builder = Builder::new(name, Source::Story, FLEET.into());
    let config = search::config(case);
    let mut starts = recorder.processes.iter().copied().peekable();
    let mut deaths: Vec<(Time, u32)> = recorder
        .processes
        .iter()
        .filter_map(|(process, _, died)| Some(((*died)?, *process)))
        .collect();
    deaths.sort_unstable();
    let mut deaths = deaths.into_iter().peekable();
    for step in &recorder.steps {
        while let Some((process, started, _)) =
            starts.next_if(|(_, started, _)| *started <= step.world)
        {
            let head = Head::new(config.clone(), FLEET.into());
            builder.begins(process, started, head);
        }
        while let Some((died, process)) = deaths.next_if(|(died, _)| *died < step.world) {
            builder.dies(process, died);
        }
        builder.record(step.process, step.world, &step.step);
    }
    for (died, process) in deaths {
        builder.dies(process, died);
    }
    for (at, event) in &recorder.struck {
        let duration = event.lasts();
        let duration = if duration == Span(u64::MAX) {
            Span(case.lasts.0.saturating_sub(at.0))
        } else {
            duration
        };
        let json = serde_json::to_string(event).unwrap_or_default();
        builder.struck(*at, describe_event(event), json, duration);
    }
    if let Some(healed_at) = recorder.calm {
        builder.calm(healed_at);
    }
    builder
}

/// Returns the name and description of the event's fault kind.
fn describe_event(event: &Event) -> String {
    match event.kind() {
        Some(kind) => format!("{}: {}", kind.name(), kind.description()),
        None => "engine: a routine request or report".to_owned(),
    }
}

fn verdict(
    expected: Option<&ExpectedViolation>,
    result: &RunResult,
) -> evenkeel::timeline::Verdict {
    let found = result.violation.as_ref();
    let same = expected.is_none_or(|expected| {
        found.is_some_and(|found| found.invariant == expected.invariant && found.at == expected.at)
    });
    let message = match found {
        Some(found) => format!("{} violated: {}", found.invariant, found.what),
        None => "no invariant was violated".to_owned(),
    };
    let (outcome, message) = match (expected.filter(|_| !same), found) {
        (Some(expected), _) => (
            VerdictKind::Differs,
            format!(
                "{message}. The test case expects a violation of {} at {} ms, but this version \
                 does not reproduce it",
                expected.invariant, expected.at.0
            ),
        ),
        (None, Some(_)) => (VerdictKind::Broken, message),
        (None, None) => (VerdictKind::Well, message),
    };
    evenkeel::timeline::Verdict {
        standing: outcome,
        invariant: found.map(|found| found.invariant.to_owned()),
        says: message,
        at: found
            .map(|found| found.at)
            .or(expected.map(|expected| expected.at)),
    }
}
