//! Basic types: times, durations, ids and revisions.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};
use std::{
    fmt,
    hash::{Hash, Hasher},
    num::NonZeroU64,
    str::FromStr,
    sync::Arc,
};

/// The name of a group: a set of identical executors with one pod template and one target.
pub type Group = Arc<str>;

/// Any other name, such as that of a pod or a node, or a reason that the cluster reported.
pub type Name = Arc<str>;

/// A point in time: milliseconds since this controller started, on a monotonic clock.
///
/// All deadlines use this type, so wall clock changes have no effect.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Time(pub u64);

impl Time {
    /// A time that is never reached.
    pub const NEVER: Time = Time(u64::MAX);

    /// Returns this time plus `span`, saturating at [`Time::NEVER`].
    #[must_use]
    pub const fn after(self, span: Span) -> Time {
        Time(self.0.saturating_add(span.0))
    }

    /// Returns this time minus `span`, saturating at 0.
    #[must_use]
    pub const fn before(self, span: Span) -> Time {
        Time(self.0.saturating_sub(span.0))
    }

    /// Returns the time elapsed since `earlier`, or 0 if `earlier` is later.
    #[must_use]
    pub const fn since(self, earlier: Time) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }
}

/// A compact [`Time`] for per-executor records: wrapping it in an `Option` takes no extra space.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "Time", into = "Time")]
pub(crate) struct Stamp(NonZeroU64);

impl From<Time> for Stamp {
    fn from(time: Time) -> Self {
        Self(NonZeroU64::MIN.saturating_add(time.0))
    }
}

impl From<Stamp> for Time {
    fn from(stamp: Stamp) -> Self {
        match stamp.0.get() {
            u64::MAX => Self::NEVER,
            number => Self(number - 1),
        }
    }
}

/// A signed time on the runtime's clock. It is negative for objects that were created before this
/// controller started.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub(crate) struct Moment(i64);

impl Moment {
    /// The earliest representable time.
    pub const FIRST: Moment = Moment(i64::MIN);
    /// The latest representable time.
    pub const LAST: Moment = Moment(i64::MAX);

    /// Returns this time minus `span`.
    pub fn before(self, span: Span) -> Self {
        Self(self.0.saturating_sub(signed(span)))
    }

    /// Returns this time plus `span`, clamped to this controller's start if the result is earlier.
    pub fn after(self, span: Span) -> Time {
        Time(u64::try_from(self.0.saturating_add(signed(span))).unwrap_or(0))
    }

    /// Returns the time elapsed from this time until `now`, or 0 if `now` is earlier.
    pub fn age(self, now: Time) -> Span {
        let now = Self::from(now).0;
        Span(u64::try_from(now.saturating_sub(self.0)).unwrap_or(0))
    }

    /// Returns the time one millisecond later.
    pub fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }
}

impl From<Time> for Moment {
    fn from(time: Time) -> Self {
        Self(i64::try_from(time.0).unwrap_or(i64::MAX))
    }
}

fn signed(span: Span) -> i64 {
    i64::try_from(span.0).unwrap_or(i64::MAX)
}

/// A duration in milliseconds.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Span(pub u64);

impl Span {
    /// A duration that never elapses.
    pub const NEVER: Span = Span(u64::MAX);

    /// The value `auto` of a timeout that has one: it does not elapse while an executor is busy.
    pub const AUTO: Span = Span(u64::MAX - 1);

    /// Returns a duration of `n` seconds.
    #[must_use]
    pub const fn seconds(n: u64) -> Span {
        Span(n.saturating_mul(1000))
    }

    /// Returns the exponential backoff delay after `tries` attempts: `self` doubled `tries` times,
    /// capped at `max`.
    #[must_use]
    pub fn doubled(self, tries: u8, max: Span) -> Span {
        let factor = 1u64.checked_shl(u32::from(tries)).unwrap_or(u64::MAX);
        Span(self.0.saturating_mul(factor)).min(max)
    }
}

/// Returns a deterministic pseudo-random number derived from `seed` (the splitmix64 finalizer).
pub(crate) fn mix(seed: u64) -> u64 {
    let mut z = seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// The largest incarnation or sequence number allowed in a pod's label (SEE-1).
pub const ID_PART_MAX: u32 = 1 << 30;

/// An executor's id: the incarnation that created it, and its number in that incarnation.
///
/// An id is written as `2-17`, is ordered by incarnation and then sequence, and is never reused
/// within a fleet. `u64::from` packs it into one integer. Each executor also gets a 31-bit number
/// in its environment.
// The field order matches the packed `u64` that comparisons use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)]
pub struct ExecutorId {
    /// The executor's number in its incarnation: 1, 2, …
    pub sequence: u32,
    /// The incarnation, which is one run of the controller: 1, 2, …
    pub incarnation: u32,
}

impl ExecutorId {
    /// Creates the id `incarnation-sequence`.
    #[must_use]
    pub const fn new(incarnation: u32, sequence: u32) -> Self {
        Self {
            incarnation,
            sequence,
        }
    }

    /// Returns the name of this executor's pod in `fleet`. The name is deterministic, so a create
    /// is safe to retry (GROW-3).
    #[must_use]
    pub fn pod_name(self, fleet: &str) -> Name {
        format!("{fleet}-exec-{self}").into()
    }
}

impl Hash for ExecutorId {
    /// Hashes the incarnation first. The order must not change, because trace hashes are compared
    /// across versions.
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.incarnation, self.sequence).hash(state);
    }
}

impl Ord for ExecutorId {
    #[inline]
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        // Compare as a single integer: this is a hot path, used by every lookup.
        u64::from(*self).cmp(&u64::from(*other))
    }
}

impl PartialOrd for ExecutorId {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl From<ExecutorId> for u64 {
    #[inline]
    fn from(id: ExecutorId) -> u64 {
        u64::from(id.incarnation) << 32 | u64::from(id.sequence)
    }
}

impl fmt::Display for ExecutorId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.incarnation, self.sequence)
    }
}

/// The error returned when a string is not a valid executor id.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a valid executor id: expected incarnation-sequence, both from 1 to 2^30, such \
     as 2-17"
)]
pub struct ParseExecutorIdError(String);

impl FromStr for ExecutorId {
    type Err = ParseExecutorIdError;

    fn from_str(text: &str) -> Result<Self, ParseExecutorIdError> {
        // This is a hot path: every watch event has an id to parse.
        let dash = text.bytes().position(|byte| byte == b'-');
        let id = dash.and_then(|dash| {
            Some(Self::new(
                id_part(&text[..dash])?,
                id_part(&text[dash + 1..])?,
            ))
        });
        id.ok_or_else(|| ParseExecutorIdError(text.to_owned()))
    }
}

fn id_part(text: &str) -> Option<u32> {
    // Reject a sign or leading zeros.
    let is_canonical = matches!(text.as_bytes().first(), Some(b'1'..=b'9'));
    let number = text.parse().ok().filter(|_| is_canonical)?;
    (1..=ID_PART_MAX).contains(&number).then_some(number)
}

impl Serialize for ExecutorId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for ExecutorId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Unlike `from_str`, accept out-of-range ids: a flight record stores an engine's invalid
        // ids unchanged, and must still load.
        let text = std::borrow::Cow::<str>::deserialize(deserializer)?;
        let parts = text.split_once('-').and_then(|(incarnation, sequence)| {
            Some(Self::new(incarnation.parse().ok()?, sequence.parse().ok()?))
        });
        parts.ok_or_else(|| D::Error::custom(ParseExecutorIdError(text.into_owned())))
    }
}

/// The order of changes of one kind of object (Kubernetes: `resourceVersion`).
///
/// Revisions of different kinds are never compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Revision(pub NonZeroU64);

impl Revision {
    /// Returns revision `n`, or `None` if `n` is 0. Revisions start at 1.
    #[must_use]
    pub fn new(n: u64) -> Option<Self> {
        NonZeroU64::new(n).map(Self)
    }

    /// Returns the revision as an integer.
    #[must_use]
    pub fn get(self) -> u64 {
        self.0.get()
    }
}

impl FromStr for Revision {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse().map(Self)
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The unique id of an object in the cluster (in Kubernetes, `metadata.uid`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Uid {
    /// A UUID in the canonical form that API servers use, stored as an integer.
    Uuid(u128),
    /// Any other string.
    Other(Arc<str>),
}

impl From<&str> for Uid {
    fn from(text: &str) -> Self {
        let push_digit = |number: u128, (index, byte): (usize, u8)| match (index, byte) {
            (8 | 13 | 18 | 23, _) => (byte == b'-').then_some(number),
            (_, b'0'..=b'9') => Some(number << 4 | u128::from(byte - b'0')),
            (_, b'a'..=b'f') => Some(number << 4 | u128::from(byte - b'a' + 10)),
            _ => None,
        };
        let uuid = Some(text).filter(|text| text.len() == 36);
        let uuid = uuid.and_then(|text| text.bytes().enumerate().try_fold(0, push_digit));
        uuid.map_or_else(|| Self::Other(text.into()), Self::Uuid)
    }
}

impl fmt::Display for Uid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Other(text) => f.write_str(text),
            Self::Uuid(n) => {
                let part = |shift: u32| n >> shift & 0xffff;
                let (first, last) = (n >> 96, n & 0xffff_ffff_ffff);
                let (b, c, d) = (part(80), part(64), part(48));
                write!(f, "{first:08x}-{b:04x}-{c:04x}-{d:04x}-{last:012x}")
            }
        }
    }
}

impl Serialize for Uid {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Uid {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        std::borrow::Cow::<str>::deserialize(deserializer).map(|text| Self::from(text.as_ref()))
    }
}

/// The id of an action. A controller numbers its actions 1, 2, 3… in the order in which it issues
/// them.
///
/// Each action gets exactly one outcome. A retry is a new action with a new id.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct ActionId(pub u64);

/// The id of a list or watch request. Results for a canceled request are ignored.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct RequestId(pub u64);
