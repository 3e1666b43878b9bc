//! Makes a [`Plan`] a [`Case`], and stores the back end's types in its file.

use super::{Plan, plan::Event, simulation};
use crate::{
    case_file::{self, ExpectedViolation, ParseError},
    engine::EngineBehavior,
    search::{Case, RunSummary, Simplify},
};
use evenkeel::core::Time;
use serde::de::Error;
use std::fmt::Debug;

const TARGET: &str = "backend";

impl Case for Plan {
    type Event = Event;

    /// # Panics
    /// Panics if it is called within a tokio runtime.
    fn run(&self, with_timeline: bool) -> RunSummary {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).build();
        let runtime = runtime.expect("a runtime without I/O needs no resources");
        runtime.block_on(simulation::run(self.clone(), with_timeline))
    }

    fn events(&self) -> Vec<(Time, Event)> {
        self.events.clone()
    }

    fn set_events(&mut self, events: Vec<(Time, Event)>) {
        self.events = events;
    }

    fn simplifications(&self) -> Vec<Simplify<Self>> {
        let mut all: Vec<Simplify<Self>> = vec![
            Box::new(|plan| plan.engine = EngineBehavior::PROMPT),
            Box::new(|plan| plan.config.jitter = false),
        ];
        for group in self.targets.clone().into_keys() {
            all.push(Box::new(move |plan| {
                let target = plan.targets.entry(group.clone()).or_default();
                *target = target.saturating_sub(1);
            }));
        }
        all
    }

    fn from_yaml(text: &str) -> Result<(Self, Option<ExpectedViolation>), ParseError> {
        case_file::deserialize(TARGET, text)
    }

    fn to_yaml(&self, expected: Option<&ExpectedViolation>, timeline: &[String]) -> String {
        case_file::serialize(TARGET, self, expected, timeline)
    }
}

/// Returns the one of `values` whose debug form is `name`.
fn by_name<T: Copy + Debug, E: Error>(values: &[T], name: &str) -> Result<T, E> {
    let found = values.iter().find(|value| format!("{value:?}") == name);
    let unknown = || E::custom(format!("unknown value {name}, expected one of {values:?}"));
    found.copied().ok_or_else(unknown)
}

pub(super) mod end {
    use crate::backend::plan::ENDS;
    use evenkeel::backend::End;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(end: &End, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("{end:?}"))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<End, D::Error> {
        super::by_name(&ENDS, &String::deserialize(deserializer)?)
    }
}

pub(super) mod features {
    use crate::backend::plan::FEATURES;
    use evenkeel::backend::Feature;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(all: &[Feature], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(all.iter().map(|feature| format!("{feature:?}")))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<Feature>, D::Error> {
        let names = Vec::<String>::deserialize(deserializer)?;
        let features = names.iter().map(|name| super::by_name(&FEATURES, name));
        features.collect()
    }
}

pub(super) mod options {
    use evenkeel::{backend::Options, core::Span};
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    /// The options that the generators vary.
    #[derive(Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case", deny_unknown_fields)]
    struct Stored {
        poll_interval: Span,
        min_poll_interval: Span,
        list_lag: Span,
        missing_timeout: Span,
        unknown_timeout: Span,
        call_timeout: Span,
        max_concurrent_stops: usize,
    }

    pub fn serialize<S: Serializer>(options: &Options, serializer: S) -> Result<S::Ok, S::Error> {
        let stored = Stored {
            poll_interval: options.poll_interval.into(),
            min_poll_interval: options.min_poll_interval.into(),
            list_lag: options.list_lag.into(),
            missing_timeout: options.missing_timeout.into(),
            unknown_timeout: options.unknown_timeout.into(),
            call_timeout: options.call_timeout.into(),
            max_concurrent_stops: options.max_concurrent_stops,
        };
        stored.serialize(serializer)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Options, D::Error> {
        let (stored, mut options) = (Stored::deserialize(deserializer)?, Options::default());
        options.poll_interval = stored.poll_interval.into();
        options.min_poll_interval = stored.min_poll_interval.into();
        options.list_lag = stored.list_lag.into();
        options.missing_timeout = stored.missing_timeout.into();
        options.unknown_timeout = stored.unknown_timeout.into();
        options.call_timeout = stored.call_timeout.into();
        options.max_concurrent_stops = stored.max_concurrent_stops;
        Ok(options)
    }
}
