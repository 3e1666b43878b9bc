//! Value types of fleet files and their parsers: durations, numbers and quantities.

use evenkeel_api::quantity::{ParseQuantityError, Quantity};
use evenkeel_core::{ID_PART_MAX, Span};
use serde::{
    Deserialize, Deserializer,
    de::{Error, MapAccess, Unexpected, Visitor, value::MapAccessDeserializer},
};
use serde_json::Value;
use std::{fmt, str::FromStr};

/// The largest allowed target, which is the number of available executor sequence numbers.
pub const MOST_EXECUTORS: u64 = ID_PART_MAX as u64;

/// A duration written as `500ms`, `90s`, `1h30m` or `2d`. `0` needs no unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Duration(pub Span);

/// A duration, or `never` (`None`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OrNever(pub Option<Span>);

/// SHRINK-2: how long an executor must be idle before a lower target removes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IdleTimeout {
    /// The timeout follows the executors' startup time. It is written as `auto`.
    Auto,
    /// The timeout is this duration.
    Fixed(Span),
}

/// A limit: a whole number, or `none` (`None`) for no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Bound(pub Option<u64>);

/// A Kubernetes quantity as it was written, either as a string or as a plain number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuantityText(pub String);

/// A fraction such as `0.5`, stored as a percentage, or `never` (`None`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Share(pub Option<u32>);

/// A multiplier such as `1.5`, stored as a percentage. It is greater than 1 and at most 10.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Factor(pub u32);

/// A non-negative number such as `0.25` or `100`, stored in millionths, or `none` (`None`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Amount(pub Option<u64>);

/// Implements `From` in both directions between a key's newtype and the core's type.
macro_rules! stands_for {
    ($($key:ident: $core:ty),+) => {$(
        impl From<$core> for $key {
            fn from(core: $core) -> Self {
                Self(core)
            }
        }

        impl From<$key> for $core {
            fn from(key: $key) -> Self {
                key.0
            }
        }
    )+};
}

pub(super) use stands_for;

stands_for!(Duration: Span, OrNever: Option<Span>, Bound: Option<u64>, Share: Option<u32>, Amount: Option<u64>);

impl Default for Factor {
    fn default() -> Self {
        Self(150)
    }
}

impl Duration {
    /// Parses a duration such as `500ms`, `90s`, `1h30m` or `2d`.
    ///
    /// # Errors
    /// Returns a message with the expected format if `text` is not a valid duration.
    pub fn parse(text: &str) -> Result<Self, String> {
        match text.parse::<i128>() {
            Ok(0) => return Ok(Self(Span(0))),
            Ok(1..) => return Err(format!("{text} has no unit; write {text}s for seconds")),
            Ok(..0) => {
                return Err(format!(
                    "{text} is negative; use a duration of 0 or more, such as 90s"
                ));
            }
            Err(_) => {}
        }
        // Each term is parsed by itself, because humantime would read `1 30m` as `130m`.
        let is_same_term = |a: &u8, b: &u8| a.is_ascii_digit() || *a == b'.' || !b.is_ascii_digit();
        let mut terms = text.trim().as_bytes().chunk_by(is_same_term).peekable();
        let sum = terms.peek().ok_or(INVALID_DURATION).map(|_| 0_u64);
        let sum = terms.fold(sum, |sum, term| {
            let millis = term_millis(&String::from_utf8_lossy(term))?;
            sum?.checked_add(millis).ok_or(TOO_LONG)
        });
        sum.map(|millis| Self(Span(millis)))
            .map_err(|problem| format!("{} {problem}", quote(text)))
    }
}

const INVALID_DURATION: &str =
    "is not a valid duration; use a number followed by ms, s, m, h or d, such as 90s";
const TOO_LONG: &str = "is too long or too precise a duration; use whole milliseconds";

/// Converts one number with its unit to milliseconds.
fn term_millis(term: &str) -> Result<u64, &'static str> {
    // humantime counts milliseconds in nanoseconds, which overflow long before a `Span` does.
    if let Some(Ok(millis)) = term.strip_suffix("ms").map(str::parse) {
        return Ok(millis);
    }
    match humantime::parse_duration(term) {
        // humantime reads `M` as months, but people who type it mean minutes.
        Ok(_) if term.contains('M') => Err(INVALID_DURATION),
        Ok(duration) if duration.subsec_nanos() % 1_000_000 == 0 => {
            duration.as_millis().try_into().map_err(|_| TOO_LONG)
        }
        Ok(_) | Err(humantime::DurationError::NumberOverflow) => Err(TOO_LONG),
        Err(_) => Err(INVALID_DURATION),
    }
}

impl fmt::Display for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Converts `value` to an integer, if it represents one exactly.
pub(super) fn exact_integer(value: f64) -> Option<i64> {
    // 2^53: below this, `f64` represents every integer exactly.
    const MAX_EXACT: f64 = 9_007_199_254_740_992.0;
    #[allow(
        clippy::cast_possible_truncation,
        reason = "`as` saturates, and the range is checked below"
    )]
    let integer = value as i64;
    (value.fract() == 0.0 && value.abs() < MAX_EXACT).then_some(integer)
}

/// Deserializes a scalar of any type by passing its text to `parse`, because other tools quote
/// every value, including numbers. `expects` describes the expected value for errors.
fn scalar<'de, D: Deserializer<'de>, T>(
    deserializer: D,
    expects: &str,
    parse: impl FnOnce(&str) -> Result<T, String>,
) -> Result<T, D::Error> {
    let type_error = |found| Err(D::Error::invalid_type(found, &expects));
    let text = match Value::deserialize(deserializer)? {
        Value::Null => return type_error(Unexpected::Unit),
        Value::Array(_) => return type_error(Unexpected::Seq),
        Value::Object(_) => return type_error(Unexpected::Map),
        Value::String(text) => text,
        Value::Bool(value) => value.to_string(),
        // Some tools write every number as a float, such as `10.0`.
        Value::Number(number) => match number.as_f64().filter(|_| number.is_f64()) {
            Some(real) => real.to_string(),
            None => number.to_string(),
        },
    };
    parse(&text).map_err(D::Error::custom)
}

/// Parses `text` as a number, accepting only its canonical form (`10`, but not `010` or `+10`).
fn parse_canonical<N: FromStr + ToString>(text: &str) -> Option<N> {
    let number = text.parse().ok();
    number.filter(|number: &N| number.to_string() == text)
}

/// Parses a non-negative number and multiplies it by `scale`. With a `scale` of 100, `0.5` becomes
/// 50.
fn parse_scaled(text: &str, scale: u32) -> Option<u64> {
    if let Some(integer) = parse_canonical::<u64>(text) {
        return integer.checked_mul(scale.into());
    }
    let scaled = parse_canonical::<f64>(text)? * f64::from(scale);
    u64::try_from(exact_integer(scaled.round())?).ok()
}

/// Quotes `text` for an error message, unless it is a number or a boolean.
fn quote(text: &str) -> String {
    match parse_canonical::<f64>(text).is_some() || parse_canonical::<bool>(text).is_some() {
        true => text.to_owned(),
        false => format!("{text:?}"),
    }
}

impl<'de> Deserialize<'de> for Duration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        scalar(deserializer, "a duration such as 90s", Self::parse)
    }
}

/// Deserializes a duration, or `keyword` as `None`.
fn duration_or<'de, D: Deserializer<'de>>(
    deserializer: D,
    keyword: &str,
) -> Result<Option<Span>, D::Error> {
    let parse = |text: &str| match Duration::parse(text) {
        _ if text == keyword => Ok(None),
        Ok(duration) => Ok(Some(duration.0)),
        Err(message) => Err(format!("{message}, or {keyword}")),
    };
    let expects = format!("a duration such as 90s, or {keyword}");
    scalar(deserializer, &expects, parse)
}

impl<'de> Deserialize<'de> for OrNever {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        duration_or(deserializer, "never").map(Self)
    }
}

impl<'de> Deserialize<'de> for IdleTimeout {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(duration_or(deserializer, "auto")?.map_or(Self::Auto, Self::Fixed))
    }
}

/// Deserializes a duration, `never` as [`Span::NEVER`], or `auto` as [`Span::AUTO`].
pub(super) fn drain_timeout<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Duration, D::Error> {
    let parse = |text: &str| match text {
        "auto" => Ok(Duration(Span::AUTO)),
        "never" => Ok(Duration(Span::NEVER)),
        _ => Duration::parse(text).map_err(|message| format!("{message}, or never")),
    };
    scalar(deserializer, "a duration such as 90s, auto or never", parse)
}

impl<'de> Deserialize<'de> for Share {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let parse = |text: &str| match parse_scaled(text, 100) {
            None if text == "never" => Ok(Self(None)),
            Some(percent @ 1..=100) => Ok(Self(Some(percent as u32))),
            _ => Err(format!(
                "{} is not a valid fraction; use a number from 0.01 to 1, such as 0.5, or never",
                quote(text)
            )),
        };
        scalar(deserializer, "a fraction such as 0.5, or never", parse)
    }
}

impl<'de> Deserialize<'de> for Amount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let parse = |text: &str| match parse_scaled(text, 1_000_000) {
            None if text != "none" => Err(format!(
                "{} is not a valid amount; use a non-negative number such as 0.25, or none",
                quote(text)
            )),
            amount => Ok(Self(amount)),
        };
        scalar(deserializer, "a number such as 0.25, or none", parse)
    }
}

impl<'de> Deserialize<'de> for Factor {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let parse = |text: &str| match parse_scaled(text, 100) {
            Some(percent @ 101..=1000) => Ok(Self(percent as u32)),
            _ => Err(format!(
                "{} is not a valid factor; use a number above 1 and up to 10, such as 1.5",
                quote(text)
            )),
        };
        scalar(deserializer, "a number such as 1.5", parse)
    }
}

impl fmt::Display for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            None => f.write_str("never"),
            Some(percent) => write!(f, "{}", f64::from(percent) / 100.0),
        }
    }
}

/// Parses a whole number from 0 to `max`. `name` describes the value in errors.
fn parse_integer<N: TryFrom<i128>>(text: &str, name: &str, max: u64) -> Result<N, String> {
    let problem = match parse_canonical::<i128>(text) {
        None => "not a whole number",
        Some(..0) => "negative",
        Some(number) => match N::try_from(number) {
            Ok(value) if number <= max.into() => return Ok(value),
            _ => "too large",
        },
    };
    Err(format!(
        "{} is {problem}; {name} must be a whole number from 0 to {max}",
        quote(text)
    ))
}

impl<'de> Deserialize<'de> for Bound {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let parse = |text: &str| match text {
            "none" => Ok(Self(None)),
            _ if parse_canonical::<i128>(text).is_none() => Err(format!(
                "{} is not a valid limit; use a whole number, or none for no limit",
                quote(text)
            )),
            _ => parse_integer(text, "a limit", MOST_EXECUTORS).map(|bound| Self(Some(bound))),
        };
        scalar(deserializer, "a whole number, or none", parse)
    }
}

/// Deserializes a group's target number of executors.
pub(super) fn target<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let parse = |text: &str| parse_integer(text, "a target", MOST_EXECUTORS);
    scalar(deserializer, "a whole number", parse)
}

/// Deserializes the whole number of an optional key.
pub(super) fn number<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let parse = |text: &str| parse_integer(text, "the value", MOST_EXECUTORS).map(Some);
    scalar(deserializer, "a whole number", parse)
}

/// Deserializes a count that may be 0.
pub(super) fn count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    let parse = |text: &str| parse_integer(text, "the value", MOST_EXECUTORS);
    scalar(deserializer, "a whole number", parse)
}

/// Deserializes a count for which 0 would make no sense.
pub(super) fn at_least_one<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    let parse = |text: &str| match parse_integer(text, "the value", MOST_EXECUTORS)? {
        0 => Err("0 is not allowed; use 1 or more".to_owned()),
        number => Ok(number),
    };
    scalar(deserializer, "a whole number", parse)
}

/// Deserializes a non-negative number of tasks.
pub(super) fn tasks<'de, D: Deserializer<'de>>(deserializer: D) -> Result<i64, D::Error> {
    let parse = |text: &str| parse_integer(text, "a number of tasks", i64::MAX.unsigned_abs());
    scalar(deserializer, "a whole number", parse)
}

/// Deserializes `on` or `off`, with `true` and `false` as synonyms.
pub(super) fn switch<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    let parse = |text: &str| match text {
        "on" | "true" => Ok(true),
        "off" | "false" => Ok(false),
        other => Err(format!("{} is neither on nor off", quote(other))),
    };
    scalar(deserializer, "on or off", parse)
}

/// A size of memory or storage in bytes, written as a Kubernetes quantity. It is rounded up and
/// must not be 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Bytes(pub u64);

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let parse = |text: &str| match quantity(text)?.bytes() {
            Some(bytes) if bytes > 0 => Ok(Self(bytes)),
            _ => Err(format!(
                "{text} is not a valid size; use a quantity above 0, such as 10Gi"
            )),
        };
        scalar(deserializer, "a quantity such as 10Gi", parse)
    }
}

fn quantity(text: &str) -> Result<Quantity, String> {
    text.parse()
        .map_err(|error: ParseQuantityError| error.to_string())
}

impl QuantityText {
    /// Returns the quantity in bytes, rounded up.
    ///
    /// # Errors
    /// Returns an error if the quantity is invalid, negative or too large.
    pub fn bytes(&self) -> Result<u64, String> {
        let bytes = quantity(&self.0)?.bytes();
        bytes.ok_or_else(|| format!("{} is too large a number of bytes", self.0))
    }
}

impl<'de> Deserialize<'de> for QuantityText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let parse = |text: &str| match quantity(text)?.is_negative() {
            true => Err(format!(
                "{text} is negative; a resource quantity must be 0 or more"
            )),
            false => Ok(Self(text.to_owned())),
        };
        scalar(deserializer, "a quantity such as 500m or 1Gi", parse)
    }
}

/// A visitor for a value that is either a keyword or a map.
struct KeywordOrMap<K, T> {
    expects: &'static str,
    keyword: fn(&str) -> Option<T>,
    map: fn(K) -> T,
}

impl<'de, K: Deserialize<'de>, T> Visitor<'de> for KeywordOrMap<K, T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.expects)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        (self.keyword)(text).ok_or_else(|| E::invalid_value(Unexpected::Str(text), &self))
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<T, A::Error> {
        K::deserialize(MapAccessDeserializer::new(map)).map(self.map)
    }
}

/// Deserializes either a keyword, which `keyword` converts, or a map, which `map` converts.
pub(super) fn keyword_or_map<'de, K: Deserialize<'de>, T, D: Deserializer<'de>>(
    deserializer: D,
    expects: &'static str,
    keyword: fn(&str) -> Option<T>,
    map: fn(K) -> T,
) -> Result<T, D::Error> {
    deserializer.deserialize_any(KeywordOrMap {
        expects,
        keyword,
        map,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_parse_and_round_trip() {
        for (text, millis) in [
            ("500ms", 500),
            ("90s", 90_000),
            ("10m", 600_000),
            ("1h", 3_600_000),
            ("1h30m", 5_400_000),
            ("0", 0),
            ("0s", 0),
            ("00", 0),
            ("010s", 10_000),
            ("30m1h", 5_400_000),
            ("1s1s", 2000),
            ("18446744073709551615ms", u64::MAX),
            ("1h9223372036854775807ms", 9_223_372_036_858_375_807),
            ("5124095576030h", 18_446_744_073_708_000_000),
            ("2d", 172_800_000),
            ("1.5s", 1500),
            ("1h 30 min", 5_400_000),
        ] {
            assert_eq!(Duration::parse(text), Ok(Duration(Span(millis))), "{text}");
        }
        for text in ["500ms", "90s", "10m", "1h", "0s"] {
            let back = Duration::parse(text).map(|duration| duration.to_string());
            assert_eq!(back.as_deref(), Ok(text));
        }
        for text in [
            "",
            "s",
            "5",
            "-1s",
            "5M",
            "1,5s",
            "1 30m",
            "500us",
            "18446744073709551615s1000ms",
            "1m30",
            "99999999999999999999s",
            "9999999999999999h",
        ] {
            assert!(Duration::parse(text).is_err(), "{text}");
        }
    }
}
