//! Parsers for the values in scenario files: executor IDs, pods, replies and causes.

use evenkeel::{
    core::{ExecutorId, Group, observed::WorkerView},
    file::{Bytes, Duration},
};
use serde::{
    Deserialize, Deserializer,
    de::{Error, MapAccess, SeqAccess, Visitor, value::MapAccessDeserializer},
};
use std::{collections::BTreeMap, fmt, marker::PhantomData};

/// An executor ID in a scenario: `3` for the current incarnation, or `"1-3"` with an explicit
/// incarnation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Id {
    /// A sequence number in the incarnation that is running at that step.
    Sequence(u32),
    /// A complete ID that includes the incarnation.
    Full(ExecutorId),
}

impl Id {
    /// Returns the complete ID, given the current incarnation.
    pub fn resolve(self, incarnation: u32) -> ExecutorId {
        match self {
            Self::Sequence(sequence) => ExecutorId::new(incarnation, sequence),
            Self::Full(id) => id,
        }
    }
}

impl<'de> Deserialize<'de> for Id {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct IdVisitor;
        impl Visitor<'_> for IdVisitor {
            type Value = Id;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an executor ID such as 3, or \"1-3\" for executor 3 of incarnation 1")
            }

            fn visit_u64<E: Error>(self, number: u64) -> Result<Id, E> {
                self.visit_str(&number.to_string())
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Id, E> {
                let number = text.parse::<u32>().ok().filter(|number| *number > 0);
                let full = || text.parse().ok().map(Id::Full);
                number.map(Id::Sequence).or_else(full).ok_or_else(|| {
                    E::custom(format_args!(
                        "{text:?} is not a valid executor ID; use a number such as 3, or \"1-3\" \
                         for executor 3 of incarnation 1"
                    ))
                })
            }
        }
        deserializer.deserialize_any(IdVisitor)
    }
}

/// A list of executor IDs.
pub type Ids = Vec<Id>;

/// A map that preserves the order of its entries in the file.
#[derive(Clone, Debug)]
pub struct Ordered<K, V>(pub Vec<(K, V)>);

impl<K, V> Default for Ordered<K, V> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

struct OrderedVisitor<K, V>(PhantomData<(K, V)>);

impl<'de, K: Deserialize<'de>, V: Deserialize<'de>> Visitor<'de> for OrderedVisitor<K, V> {
    type Value = Ordered<K, V>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = map.next_entry()? {
            entries.push(entry);
        }
        Ok(Ordered(entries))
    }
}

impl<'de, K: Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for Ordered<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(OrderedVisitor(PhantomData))
    }
}

/// Executor IDs, either as one list or by group.
#[derive(Clone, Debug)]
pub enum GroupedIds {
    /// IDs from any group.
    All(Ids),
    /// IDs keyed by group.
    ByGroup(BTreeMap<Group, Ids>),
}

impl<'de> Deserialize<'de> for GroupedIds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct GroupedIdsVisitor;
        impl<'de> Visitor<'de> for GroupedIdsVisitor {
            type Value = GroupedIds;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a list of executors such as [1, 2], or a map of such lists by group")
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<GroupedIds, A::Error> {
                let mut ids = Vec::new();
                while let Some(id) = seq.next_element()? {
                    ids.push(id);
                }
                Ok(GroupedIds::All(ids))
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<GroupedIds, A::Error> {
                BTreeMap::deserialize(MapAccessDeserializer::new(map)).map(GroupedIds::ByGroup)
            }
        }
        deserializer.deserialize_any(GroupedIdsVisitor)
    }
}

/// A time in the past, written as `10s ago`.
#[derive(Clone, Copy, Debug)]
pub struct Ago(pub Duration);

impl<'de> Deserialize<'de> for Ago {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.strip_suffix(" ago")
            .and_then(|span| Duration::parse(span.trim()).ok())
            .map(Self)
            .ok_or_else(|| {
                D::Error::custom(format_args!(
                    "{text:?} is not a valid time; use the form 10s ago"
                ))
            })
    }
}

/// An old revision, written as `before 3`: the cluster's revision just before step 3.
#[derive(Clone, Copy, Debug)]
pub struct BeforeStep(pub usize);

impl<'de> Deserialize<'de> for BeforeStep {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.strip_prefix("before ")
            .and_then(|step| step.trim().parse().ok())
            .filter(|step| *step > 0)
            .map(Self)
            .ok_or_else(|| {
                D::Error::custom(format_args!(
                    "{text:?} is not a valid revision; use the form before 3, where 3 is a step \
                     number starting at 1"
                ))
            })
    }
}

/// The pods of a `pods` or `list` step, with an optional start time and revision to make the
/// observation stale.
#[derive(Clone, Debug, Default)]
pub struct Observations {
    pub started: Option<Ago>,
    pub revision: Option<BeforeStep>,
    pub pods: Vec<(Id, Pod)>,
}

impl<'de> Deserialize<'de> for Observations {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ObservationsVisitor)
    }
}

struct ObservationsVisitor;

impl<'de> Visitor<'de> for ObservationsVisitor {
    type Value = Observations;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "pods such as {1: running}, or {started: 10s ago, revision: before 3, pods: {…}}",
        )
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Observations, A::Error> {
        let mut observations = Observations::default();
        while let Some(key) = map.next_key::<String>()? {
            match key.as_str() {
                "started" => observations.started = Some(map.next_value()?),
                "revision" => observations.revision = Some(map.next_value()?),
                "pods" => observations
                    .pods
                    .extend(map.next_value::<Ordered<Id, Pod>>()?.0),
                id => {
                    let id = Id::deserialize(serde::de::value::StrDeserializer::new(id))?;
                    observations.pods.push((id, map.next_value()?));
                }
            }
        }
        Ok(observations)
    }
}

/// A pod in a scenario: its phase and optional details.
#[derive(Clone, Debug)]
pub struct Pod {
    pub phase: PodPhase,
    pub keys: PodKeys,
}

/// A pod's phase, extended with the deletion states `Terminating` and `Gone`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PodPhase {
    Pending,
    Running,
    Succeeded,
    Failed,
    Terminating,
    Gone,
    Unknown,
}

/// The optional details of a pod, in addition to its phase.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map of pod details such as {exit_code: 1}"
)]
pub struct PodKeys {
    pub group: Option<Group>,
    pub node: Option<String>,
    pub on_node: Option<bool>,
    pub created: Option<Ago>,
    pub uid: Option<String>,
    pub labels: Labels,
    pub sidecars: BTreeMap<String, ExitKeys>,
    pub main: Option<ExitKeys>,
    pub deleting: Option<bool>,
    pub grace: Option<Duration>,
    pub ready: Option<bool>,
    pub node_unreachable: bool,
    pub condition: Option<String>,
    pub waiting: Option<String>,
    pub exit_code: Option<i32>,
    pub reason: Option<String>,
    pub message: Option<String>,
    pub run_time: Option<Duration>,
    /// The memory limit that the node has granted, if the pod's spec asks for more.
    pub granted: Option<Bytes>,
    pub worker: WorkerView,
}

/// Overrides for a pod's labels. `None` removes the label.
pub type Labels = BTreeMap<String, Option<String>>;

/// A container's termination status.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map such as {exit_code: 1}")]
pub struct ExitKeys {
    pub exit_code: i32,
    #[serde(default)]
    pub reason: Option<String>,
}

impl<'de> Deserialize<'de> for Pod {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct PodVisitor;
        impl<'de> Visitor<'de> for PodVisitor {
            type Value = Pod;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a pod state such as running, or {failed: {exit_code: 1}}")
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Pod, E> {
                let phase = PodPhase::deserialize(serde::de::value::StrDeserializer::new(text))?;
                let keys = PodKeys::default();
                Ok(Pod { phase, keys })
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Pod, A::Error> {
                let Some(phase) = map.next_key()? else {
                    return Err(A::Error::custom(
                        "a pod needs a state such as {running: {node: a}}",
                    ));
                };
                let keys = map.next_value()?;
                if let Some(second) = map.next_key::<String>()? {
                    return Err(A::Error::custom(format_args!(
                        "a pod can have only one state; nest {second} inside the state or remove \
                         it"
                    )));
                }
                Ok(Pod { phase, keys })
            }
        }
        deserializer.deserialize_any(PodVisitor)
    }
}

/// The kind of response that the API server gives to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    Ok,
    Silence,
    Lost,
    Exists,
    ExistsOther,
    LabelsRemoved,
    NotFound,
    Conflict,
    Quota,
    MemoryQuota,
    NoCapacity,
    Webhook,
    ClassMissing,
    QuotaConflict,
    Terminating,
    Forbidden,
    Invalid,
    Throttled,
    ServerError,
    Unreachable,
    Timeout,
}

/// A configured response, and the number of requests that it applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reply {
    pub answer: Answer,
    /// The `Retry-After` value of a throttled response.
    pub retry_after: Option<Duration>,
    /// Number of requests that get this response before it reverts to `ok`. `None` means unlimited.
    pub times: Option<u32>,
}

impl Reply {
    pub const OK: Self = Self::plain(Answer::Ok);

    const fn plain(answer: Answer) -> Self {
        Self {
            answer,
            retry_after: None,
            times: None,
        }
    }
}

impl<'de> Deserialize<'de> for Reply {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct Throttle {
            #[serde(default)]
            retry_after: Option<Duration>,
        }
        #[derive(Default, Deserialize)]
        #[serde(
            default,
            deny_unknown_fields,
            expecting = "a reply such as quota, {throttled: {retry_after: 5s}}, or {times: 2, with: quota}"
        )]
        struct Long {
            times: Option<u32>,
            with: Option<Reply>,
            throttled: Option<Throttle>,
        }
        struct ReplyVisitor;
        impl<'de> Visitor<'de> for ReplyVisitor {
            type Value = Reply;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(
                    "a reply such as quota, {throttled: {retry_after: 5s}}, or {times: 2, with: \
                     quota}",
                )
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Reply, E> {
                Answer::deserialize(serde::de::value::StrDeserializer::new(text)).map(Reply::plain)
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Reply, A::Error> {
                let long = Long::deserialize(MapAccessDeserializer::new(map))?;
                match (long.times, long.with, long.throttled) {
                    (Some(times), Some(with), None) => Ok(Reply {
                        times: Some(times),
                        ..with
                    }),
                    (None, None, Some(throttle)) => Ok(Reply {
                        retry_after: throttle.retry_after,
                        ..Reply::plain(Answer::Throttled)
                    }),
                    _ => Err(A::Error::custom(
                        "invalid reply; use the form {times: 2, with: quota}, or {throttled: \
                         {retry_after: 5s}}",
                    )),
                }
            }
        }
        deserializer.deserialize_any(ReplyVisitor)
    }
}

/// The responses to subsequent requests, by request type.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map such as {create: quota, delete: ok}"
)]
pub struct ReplyKeys {
    pub create: Option<Reply>,
    pub delete: Option<Reply>,
    pub label: Option<Reply>,
    pub resize: Option<Reply>,
    pub claim: Option<Reply>,
    pub list: Option<Reply>,
}

/// An expected termination cause. Details that are omitted match any value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CausePattern {
    pub name: String,
    pub exit_code: Option<i32>,
    pub reason: Option<String>,
}

impl<'de> Deserialize<'de> for CausePattern {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Default, Deserialize)]
        #[serde(
            default,
            deny_unknown_fields,
            expecting = "a map such as {exit_code: 1} or {reason: forbidden}"
        )]
        struct Detail {
            exit_code: Option<i32>,
            reason: Option<String>,
        }
        struct CauseVisitor;
        impl<'de> Visitor<'de> for CauseVisitor {
            type Value = CausePattern;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a cause such as killed, or {app_failed: {exit_code: 1}}")
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<CausePattern, E> {
                parse_cause_name(text)
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<CausePattern, A::Error> {
                let Some((name, detail)) = map.next_entry::<String, Detail>()? else {
                    return Err(A::Error::custom(
                        "expected a cause such as {app_failed: {exit_code: 1}}",
                    ));
                };
                if map.next_key::<String>()?.is_some() {
                    return Err(A::Error::custom(
                        "an executor can have only one cause; remove the others",
                    ));
                }
                Ok(CausePattern {
                    exit_code: detail.exit_code,
                    reason: detail.reason,
                    ..parse_cause_name(&name)?
                })
            }
        }
        deserializer.deserialize_any(CauseVisitor)
    }
}

/// The names of all termination causes.
const CAUSES: [&str; 17] = [
    "completed",
    "app_failed",
    "oom_killed",
    "evicted",
    "preempted",
    "node_lost",
    "deleted_by_other",
    "vanished",
    "missing",
    "start_timeout",
    "start_failed",
    "create_rejected",
    "unhealthy",
    "released",
    "killed",
    "shrunk",
    "rolled",
];

fn parse_cause_name<E: Error>(name: &str) -> Result<CausePattern, E> {
    if !CAUSES.contains(&name) {
        let all = CAUSES.join(", ");
        return Err(E::custom(format_args!(
            "{name:?} is not a valid cause; expected one of {all}"
        )));
    }
    Ok(CausePattern {
        name: name.to_owned(),
        exit_code: None,
        reason: None,
    })
}

/// Metric values by name. Each is an integer or a quantity such as 900Mi.
#[derive(Clone, Debug)]
pub struct MetricValues(pub Vec<(String, i64)>);

impl<'de> Deserialize<'de> for MetricValues {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(transparent)]
        struct Amount(Number);
        let entries = Ordered::<String, Amount>::deserialize(deserializer)?.0;
        let entries = entries.into_iter();
        Ok(Self(
            entries
                .map(|(name, Amount(Number(value)))| (name, value))
                .collect(),
        ))
    }
}

struct Number(i64);

impl<'de> Deserialize<'de> for Number {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct NumberVisitor;
        impl Visitor<'_> for NumberVisitor {
            type Value = Number;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an integer or a quantity such as 900Mi")
            }

            fn visit_u64<E: Error>(self, number: u64) -> Result<Number, E> {
                i64::try_from(number).map(Number).map_err(E::custom)
            }

            fn visit_i64<E: Error>(self, number: i64) -> Result<Number, E> {
                Ok(Number(number))
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Number, E> {
                let bytes = Bytes::deserialize(serde::de::value::StrDeserializer::new(text))?;
                i64::try_from(bytes.0).map(Number).map_err(E::custom)
            }
        }
        deserializer.deserialize_any(NumberVisitor)
    }
}
