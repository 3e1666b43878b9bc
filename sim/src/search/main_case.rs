//! Makes the [`TestCase`] of the main simulation a [`Case`].

use super::{Case, RunResult, RunSummary, Simplify, play, play_recorded};
use crate::{
    engine::EngineBehavior,
    test_case::{Cluster, DriverPlace, Event, ExpectedViolation, Happening, ParseError, TestCase},
    timeline,
};
use evenkeel::core::{Span, Time};

impl From<RunResult> for RunSummary {
    fn from(result: RunResult) -> Self {
        Self {
            violation: result.violation,
            digest: u128::from_str_radix(&result.report.digest, 16).unwrap_or(0),
            inputs: result.report.inputs,
            virtual_ms: result.report.virtual_ms,
            status: Some(result.report.status),
            counts: result.report.situations,
            ..Self::default()
        }
    }
}

impl Case for TestCase {
    type Event = Event;

    fn run(&self, with_timeline: bool) -> RunSummary {
        if !with_timeline {
            return play(self).into();
        }
        let (result, recorder) = play_recorded(self);
        RunSummary {
            timeline: timeline::lines(&recorder, usize::MAX),
            ..result.into()
        }
    }

    fn events(&self) -> Vec<(Time, Event)> {
        let events = self.happenings.iter();
        events.map(|it| (it.at, it.what.clone())).collect()
    }

    fn set_events(&mut self, events: Vec<(Time, Event)>) {
        let events = events.into_iter();
        self.happenings = events.map(|(at, what)| Happening { at, what }).collect();
    }

    fn truncate(&mut self, at: Time) {
        if at.0 < self.lasts.0 {
            self.happenings.retain(|it| it.at <= at);
            self.lasts = Span(at.0 + 1);
        }
    }

    fn simplifications(&self) -> Vec<Simplify<Self>> {
        let mut simplifications: Vec<Simplify<Self>> = vec![
            Box::new(|case| case.ends_at = None),
            Box::new(|case| {
                case.ends = None;
                case.ends_at = None;
            }),
            Box::new(|case| case.config = default_config(case)),
            Box::new(|case| case.cluster = Cluster::default()),
            Box::new(|case| case.engine = EngineBehavior::PROMPT),
            Box::new(|case| case.owner = false),
            Box::new(|case| case.protections.secrets = false),
            Box::new(|case| case.protections.annotations = false),
            Box::new(|case| case.protections.driver = DriverPlace::Outside),
            Box::new(|case| case.config.jitter = false),
            Box::new(|case| case.config.seeing = default_config(case).seeing),
            Box::new(|case| case.config.growing = default_config(case).growing),
            Box::new(|case| case.config.shrinking = default_config(case).shrinking),
            Box::new(|case| case.config.ending = default_config(case).ending),
            Box::new(|case| case.config.failing = default_config(case).failing),
            Box::new(|case| case.config.living = default_config(case).living),
        ];
        for group in self.groups.keys().cloned() {
            let (a, b, c, d) = (group.clone(), group.clone(), group.clone(), group);
            // A Fleet is its one group, with that group's config.
            if self.protections.fleet.is_none() {
                simplifications.push(Box::new(move |case| {
                    case.groups.remove(&a);
                    case.config.groups.remove(&a);
                }));
                simplifications.push(Box::new(move |case| {
                    case.config.groups.remove(&b);
                }));
            }
            simplifications.push(Box::new(move |case| {
                if let Some(spec) = case.groups.get_mut(&c) {
                    spec.target /= 2;
                }
            }));
            simplifications.push(Box::new(move |case| {
                if let Some(spec) = case.groups.get_mut(&d) {
                    spec.target = spec.target.saturating_sub(1);
                    spec.sidecar = false;
                }
            }));
        }
        simplifications
    }

    fn from_yaml(text: &str) -> Result<(Self, Option<ExpectedViolation>), ParseError> {
        Self::parse(text)
    }

    fn to_yaml(&self, expected: Option<&ExpectedViolation>, timeline: &[String]) -> String {
        self.write(expected, timeline)
    }
}

/// Returns the default config with the test case's engine mode and seed.
fn default_config(case: &TestCase) -> evenkeel::core::Config {
    // The operator chooses a Fleet's config.
    if case.protections.fleet.is_some() {
        return case.config.clone();
    }
    evenkeel::core::Config {
        engine: case.config.engine,
        seed: case.config.seed,
        ..evenkeel::defaults::config()
    }
}
