//! The simulation settings: cluster size, timing and random fault rates. This is the `simulation`
//! key of a fleet file.

use evenkeel_api::quantity::Quantity;
use evenkeel_core::Span;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};
use serde_json::Value;
use std::{fmt, str::FromStr};

/// The size, timing and fault rates of a simulated cluster. The default has small delays and no
/// faults.
///
/// Durations are written as `500ms`, `90s`, `10m` or `1h`, rates as `2/min`, fractions as
/// percentages, and quantities as in Kubernetes. A mean duration varies randomly between 0.5 and
/// 1.5 times its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FaultProfile {
    /// The random seed. Default 1.
    pub seed: u64,
    /// The number of nodes, up to 100,000. Default 10.
    #[serde(deserialize_with = "node_count")]
    pub nodes: u32,
    /// The CPUs of each node. Default 16.
    #[serde(with = "amount")]
    pub node_cpu: Quantity,
    /// The memory of each node. Default 64Gi.
    #[serde(with = "amount")]
    pub node_memory: Quantity,
    /// Maximum number of pods on each node. Default 110.
    pub node_pods: u32,
    /// The time to schedule one pod; pods are scheduled sequentially. Default 16ms, as measured on
    /// a real scheduler.
    #[serde(with = "span")]
    pub schedule: Span,
    /// Mean time from binding a pod until it runs. Default 2s.
    #[serde(with = "span")]
    pub start: Span,
    /// Mean time that containers take to exit after SIGTERM, capped by the pod's grace period.
    /// Default 1s.
    #[serde(with = "span")]
    pub stop: Span,
    /// How often a container fails with an exit code or an OOM kill, across all running pods.
    /// Default 0/min.
    pub crash_rate: Rate,
    /// How often a node is lost. Default 0/min.
    pub node_loss: Rate,
    /// Time until a new node replaces a lost one. Default 2m.
    #[serde(with = "span")]
    pub node_return: Span,
    /// Time until the pods of a lost node are garbage-collected. Default 58s, as measured on a real
    /// control plane.
    #[serde(with = "span")]
    pub pod_gc: Span,
    /// How often a running pod is evicted by its node, the eviction API, preemption, or a node
    /// taint. Default 0/min.
    pub evictions: Rate,
    /// The percentage of pods that take ten times as long to start. Default 0.
    pub slow_start: Percent,
    /// The percentage of pods whose image pull fails: half of them permanently, the others for a
    /// few attempts. Default 0.
    pub pull_errors: Percent,
    /// The percentage of requests that fail with 500, 503, 429 or a broken connection. Some of them
    /// still take effect. Default 0.
    pub api_errors: Percent,
    /// Mean request latency. Default 5ms.
    #[serde(with = "span")]
    pub api_latency: Span,
    /// How often a watch is disconnected. Default 0/min.
    pub watch_drops: Rate,
    /// How often the API server discards its history and ends a watch with 410. Default 0/min.
    pub expiries: Rate,
}

impl Default for FaultProfile {
    fn default() -> Self {
        Self {
            seed: 1,
            nodes: 10,
            node_cpu: Quantity::units(16),
            node_memory: Quantity::units(64 << 30),
            node_pods: 110,
            schedule: Span(16),
            start: Span::seconds(2),
            stop: Span::seconds(1),
            crash_rate: Rate::NEVER,
            node_loss: Rate::NEVER,
            node_return: Span::seconds(120),
            pod_gc: Span::seconds(58),
            evictions: Rate::NEVER,
            slow_start: Percent(0),
            pull_errors: Percent(0),
            api_errors: Percent(0),
            api_latency: Span(5),
            watch_drops: Rate::NEVER,
            expiries: Rate::NEVER,
        }
    }
}

fn node_count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    let count = u64::deserialize(deserializer)?;
    let nodes = u32::try_from(count).ok().filter(|it| *it <= 100_000);
    nodes.ok_or_else(|| D::Error::custom(format!("{count} exceeds the limit of 100,000 nodes")))
}

/// An average number of events per unit of time, such as `2/min`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    count: u32,
    per: Span,
}

impl Rate {
    /// A rate of zero.
    pub const NEVER: Rate = Rate {
        count: 0,
        per: Span::seconds(60),
    };

    const UNITS: [(&str, Span); 3] = [
        ("s", Span::seconds(1)),
        ("min", Span::seconds(60)),
        ("h", Span::seconds(3600)),
    ];

    /// `count` times a second.
    #[must_use]
    pub const fn per_second(count: u32) -> Self {
        let per = Span::seconds(1);
        Self { count, per }
    }

    /// `count` times a minute.
    #[must_use]
    pub const fn per_minute(count: u32) -> Self {
        let per = Span::seconds(60);
        Self { count, per }
    }

    /// `count` times an hour.
    #[must_use]
    pub const fn per_hour(count: u32) -> Self {
        let per = Span::seconds(3600);
        Self { count, per }
    }

    /// Returns the count and its interval, or `None` if the rate is zero.
    pub(super) fn parts(self) -> Option<(u32, Span)> {
        (self.count > 0).then_some((self.count, self.per))
    }
}

/// The error for text that is not a valid rate, duration or quantity.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not a valid {expected}")]
pub struct ParseValueError {
    text: String,
    expected: &'static str,
}

impl FromStr for Rate {
    type Err = ParseValueError;

    fn from_str(text: &str) -> Result<Self, ParseValueError> {
        let rate = text.split_once('/').and_then(|(count, per)| {
            let count = count.trim().parse().ok()?;
            let (_, per) = Self::UNITS.into_iter().find(|unit| unit.0 == per.trim())?;
            Some(Self { count, per })
        });
        let expected = match rate {
            // The simulated clock counts milliseconds.
            Some(rate) if u64::from(rate.count) <= rate.per.0 => return Ok(rate),
            Some(_) => "rate, because it exceeds the limit of 1000/s",
            None => "rate; use a whole number per s, min or h, such as 2/min",
        };
        let text = text.to_owned();
        Err(ParseValueError { text, expected })
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unit = Self::UNITS.iter().find(|unit| unit.1 == self.per);
        write!(f, "{}/{}", self.count, unit.map_or("h", |unit| unit.0))
    }
}

impl Serialize for Rate {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Rate {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?
            .parse()
            .map_err(D::Error::custom)
    }
}

/// A percentage from 0 to 100.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Percent(u8);

impl Percent {
    /// Creates a percentage, clamping values above 100.
    #[must_use]
    pub const fn new(percent: u8) -> Self {
        Self(if percent > 100 { 100 } else { percent })
    }

    pub(super) fn get(self) -> u8 {
        self.0
    }
}

impl<'de> Deserialize<'de> for Percent {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let percent = u64::deserialize(deserializer)?;
        match u8::try_from(percent) {
            Ok(percent @ ..=100) => Ok(Self(percent)),
            _ => Err(D::Error::custom(format!(
                "{percent} is not a valid percentage; use 0 to 100"
            ))),
        }
    }
}

/// Deserializes a quantity or duration as a string. A bare number is accepted for values that need
/// no unit.
fn scalar_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(match Value::deserialize(deserializer)? {
        Value::String(text) => text,
        other => other.to_string(),
    })
}

/// Serde helpers for quantities.
mod amount {
    use super::{ParseValueError, Quantity, scalar_text};
    use serde::{Deserializer, Serializer, de::Error as _};

    pub fn serialize<S: Serializer>(quantity: &Quantity, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(quantity)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Quantity, D::Error> {
        let text = scalar_text(deserializer)?;
        let parsed = text.parse::<Quantity>().ok();
        parsed
            .filter(|quantity| !quantity.is_negative())
            .ok_or_else(|| {
                let expected =
                    "quantity; use a number with an optional unit, such as 500m, 2 or 1Gi";
                D::Error::custom(ParseValueError { text, expected })
            })
    }
}

/// Serde helpers for durations.
mod span {
    use super::{ParseValueError, scalar_text};
    use evenkeel_core::Span;
    use serde::{Deserializer, Serializer, de::Error as _};

    const UNITS: [(&str, u64); 4] = [("ms", 1), ("s", 1000), ("m", 60_000), ("h", 3_600_000)];

    pub fn serialize<S: Serializer>(span: &Span, serializer: S) -> Result<S::Ok, S::Error> {
        let fits = |(_, size): &&(&str, u64)| span.0 > 0 && span.0.is_multiple_of(*size);
        match UNITS.iter().rev().find(fits) {
            Some((unit, size)) => serializer.collect_str(&format_args!("{}{unit}", span.0 / size)),
            None => serializer.serialize_str("0s"),
        }
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Span, D::Error> {
        let text = scalar_text(deserializer)?;
        let end = text.find(|c: char| !c.is_ascii_digit());
        let (number, unit) = text.split_at(end.unwrap_or(text.len()));
        let size = UNITS.iter().find(|(name, _)| *name == unit);
        let span = size.and_then(|(_, size)| number.parse::<u64>().ok()?.checked_mul(*size));
        let span = span.or_else(|| (text == "0").then_some(0));
        span.map(Span).ok_or_else(|| {
            let expected = "duration; use a whole number followed by ms, s, m or h, such as 90s";
            D::Error::custom(ParseValueError { text, expected })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_parse_and_round_trip() {
        let text = r#"{"seed": 7, "crash_rate": "2/min", "node_loss": "1/h", "start": "500ms", "node_return": "10m",
            "node_cpu": 4, "node_memory": "8Gi", "pull_errors": 5, "stop": 0}"#;
        let profile: FaultProfile = serde_json::from_str(text).expect("valid settings");
        assert_eq!(profile.crash_rate, Rate::per_minute(2));
        assert_eq!(profile.node_loss, Rate::per_hour(1));
        assert_eq!(profile.start, Span(500));
        assert_eq!(profile.node_return, Span::seconds(600));
        assert_eq!(profile.node_cpu, Quantity::units(4));
        assert_eq!((profile.nodes, profile.stop), (10, Span(0)));
        let json = serde_json::to_string(&profile).expect("text");
        assert_eq!(
            serde_json::from_str::<FaultProfile>(&json).ok(),
            Some(profile)
        );
    }

    #[test]
    fn invalid_settings_are_rejected() {
        for text in [
            r#"{"rain": 1}"#,
            r#"{"crash_rate": "2/day"}"#,
            r#"{"crash_rate": "-1/s"}"#,
            r#"{"start": "5"}"#,
            r#"{"start": "1.5s"}"#,
            r#"{"start": "99999999999999999h"}"#,
            r#"{"pull_errors": 101}"#,
            r#"{"node_cpu": "lots"}"#,
            r#"{"node_cpu": "-1"}"#,
            r#"{"start": 5}"#,
        ] {
            assert!(
                serde_json::from_str::<FaultProfile>(text).is_err(),
                "{text}"
            );
        }
    }
}
