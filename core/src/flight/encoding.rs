//! How flight records store the inputs that their format has no field for. These encodings are
//! stable formats, not text for people.
//!
//! | value | stored in |
//! | --- | --- |
//! | [`Denial`] | the message of [`StoredRefusal::NotPermitted`] |
//! | [`ClusterMetric`] | an [`EngineReport::Metric`] with a reserved name |
//! | [`TaskReport`] | an [`EngineReport::Metric`] with a reserved name |
//! | [`WorkReport`] | an [`EngineReport::Metric`] with a reserved name |
//! | [`Conditions`] | the list of a pod's waiting reasons |

use crate::{
    input::{EngineReport, Failure},
    observed::{
        ClusterMetric, Conditions, Denial, Load, Refusal, Report, Source, TaskReport, WorkReport,
        ZoneId,
    },
    types::{ExecutorId, Name},
    work::WorkState,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const ZONE: &str = "cluster/zone";
const PULLING: &str = "cluster/pulling";
const LOG_IN_USE: &str = "cluster/log-in-use";
const DISK_LIMIT: &str = "cluster/disk_limit";
const TASK_COMPLETED: &str = "cluster/task-completed";
const TASK_SUSPECT: &str = "cluster/task-suspect";

/// Ends the message of a refusal because the executors' owner no longer exists.
const NO_OWNER: &str = "any more to own new executors";
/// Precedes [`NO_OWNER`] in a message that has a tag.
const NO_OWNER_LEAD_IN: &str = "; nothing exists ";

/// A [`Refusal`] as flight records store it.
#[derive(Serialize, Deserialize)]
#[serde(rename = "Refusal")]
pub(crate) enum StoredRefusal {
    NotSent(Failure),
    TooLate,
    Throttled { retry_after_ms: Option<u64> },
    Quota(Name),
    QuotaRace,
    NotPermitted(Name),
    Forbidden(Name),
    Invalid(Name),
    NamespaceGone,
    Unauthorized,
}

impl From<Refusal> for StoredRefusal {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::NotSent(error) => Self::NotSent(error.failure),
            Refusal::TooLate => Self::TooLate,
            Refusal::Throttled { retry_after_ms } => Self::Throttled { retry_after_ms },
            Refusal::Quota(message) => Self::Quota(message),
            Refusal::QuotaRace => Self::QuotaRace,
            Refusal::NotPermitted(denial, message) => Self::NotPermitted(denial.encode(&message)),
            Refusal::Forbidden(message) => Self::Forbidden(message),
            Refusal::Invalid(message) => Self::Invalid(message),
            Refusal::NamespaceGone => Self::NamespaceGone,
            Refusal::Unauthorized => Self::Unauthorized,
        }
    }
}

impl From<StoredRefusal> for Refusal {
    fn from(stored: StoredRefusal) -> Self {
        match stored {
            StoredRefusal::NotSent(failure) => Self::NotSent(failure.into()),
            StoredRefusal::TooLate => Self::TooLate,
            StoredRefusal::Throttled { retry_after_ms } => Self::Throttled { retry_after_ms },
            StoredRefusal::Quota(message) => Self::Quota(message),
            StoredRefusal::QuotaRace => Self::QuotaRace,
            StoredRefusal::NotPermitted(encoded) => {
                let (denial, message) = Denial::decode(&encoded);
                Self::NotPermitted(denial, message.into())
            }
            StoredRefusal::Forbidden(message) => Self::Forbidden(message),
            StoredRefusal::Invalid(message) => Self::Invalid(message),
            StoredRefusal::NamespaceGone => Self::NamespaceGone,
            StoredRefusal::Unauthorized => Self::Unauthorized,
        }
    }
}

impl Denial {
    const ALL: [Self; 8] = [
        Self::Permission,
        Self::ServerNotReady,
        Self::WebhookFailing,
        Self::OwnerMissing,
        Self::PriorityClassMissing,
        Self::RuntimeClassMissing,
        Self::LabelsChanged,
        Self::NoCapacity,
    ];

    /// Returns a message from which [`decode`](Self::decode) recovers this cause and `message`.
    pub(super) fn encode(self, message: &str) -> Name {
        let tag = self.tag();
        match self {
            Self::OwnerMissing => format!("{tag}{message}{NO_OWNER_LEAD_IN}{NO_OWNER}").into(),
            // The server's own messages are stored verbatim if they imply the cause.
            _ if Self::decode(message) == (self, message) => message.into(),
            _ => format!("{tag}{message}").into(),
        }
    }

    /// Returns the prefix that identifies this cause in an encoded message.
    const fn tag(self) -> &'static str {
        match self {
            Self::Permission => "[permission] ",
            Self::ServerNotReady => "[server_not_ready] ",
            Self::WebhookFailing => "[webhook_failing] ",
            Self::OwnerMissing => "[owner_missing] ",
            Self::PriorityClassMissing => "[priority_class_missing] ",
            Self::RuntimeClassMissing => "[runtime_class_missing] ",
            Self::LabelsChanged => "[labels_changed] ",
            Self::NoCapacity => "[no_capacity] ",
        }
    }

    /// Splits an encoded message into its cause and the text for people.
    pub(super) fn decode(encoded: &str) -> (Self, &str) {
        for denial in Self::ALL {
            if let Some(message) = encoded.strip_prefix(denial.tag()) {
                let without_suffix = message
                    .strip_suffix(NO_OWNER)
                    .and_then(|message| message.strip_suffix(NO_OWNER_LEAD_IN));
                return (denial, without_suffix.unwrap_or(message));
            }
        }
        // A message without a tag comes from the server, or from an older flight record.
        let contains = |fragment: &&str| encoded.contains(fragment);
        let denial = if encoded.contains("webhook \"") {
            Self::WebhookFailing
        } else if encoded.ends_with(NO_OWNER) {
            Self::OwnerMissing
        } else if Refusal::SERVER_NOT_READY.iter().any(contains) {
            Self::ServerNotReady
        } else {
            Self::Permission
        };
        (denial, encoded)
    }
}

impl ClusterMetric {
    /// Returns this value for `executor` as flight records store it.
    fn report(self, executor: ExecutorId) -> EngineReport {
        let (name, value) = match self {
            Self::Zone(zone) => (ZONE, zone.0),
            Self::Pulling(pulling) => (PULLING, pulling.into()),
            Self::LogInUse(is_in_use) => (LOG_IN_USE, is_in_use.into()),
            Self::DiskLimit(bytes) => (DISK_LIMIT, bytes.try_into().unwrap_or(i64::MAX)),
        };
        EngineReport::Metric {
            executor,
            name: name.into(),
            value,
        }
    }

    /// Decodes a metric. Returns `None` for the engine's own metrics.
    pub(crate) fn decode(name: &str, value: i64) -> Option<Self> {
        match name {
            ZONE => Some(Self::Zone(ZoneId(value))),
            PULLING => Some(Self::Pulling(value != 0)),
            LOG_IN_USE => Some(Self::LogInUse(value != 0)),
            DISK_LIMIT => value.try_into().ok().map(Self::DiskLimit),
            _ => None,
        }
    }
}

impl TaskReport {
    /// Returns this report about `executor` as flight records store it.
    fn encode(self, executor: ExecutorId) -> EngineReport {
        let (name, value) = match self {
            Self::Completed => (TASK_COMPLETED, 1),
            Self::Suspect(is_suspect) => (TASK_SUSPECT, is_suspect.into()),
        };
        EngineReport::Metric {
            executor,
            name: name.into(),
            value,
        }
    }

    /// Decodes a metric. Returns `None` if it does not carry a report about tasks.
    fn decode(name: &str, value: i64) -> Option<Self> {
        match name {
            TASK_COMPLETED => Some(Self::Completed),
            TASK_SUSPECT => Some(Self::Suspect(value != 0)),
            _ => None,
        }
    }
}

impl WorkReport {
    /// The metric's name is this prefix, the state, any load after a colon and, after a slash, any
    /// source but the pod. Its value is the sequence number, or -1.
    const PREFIX: &str = "cluster/work/";

    /// Returns this report as flight records store it.
    fn encode(self) -> EngineReport {
        let signed = |sequence: u64| sequence.try_into().unwrap_or(i64::MAX);
        let source = match self.source {
            Source::Pod => String::new(),
            Source::Probe => "/probe".to_owned(),
            Source::Reporter(reporter) => format!("/{reporter}"),
            Source::Sigterm => "/sigterm".to_owned(),
        };
        let load = self.load.map(|load| format!(":{}", load.0));
        let (state, load) = (self.state.name(), load.unwrap_or_default());
        EngineReport::Metric {
            executor: self.executor,
            name: format!("{}{state}{load}{source}", Self::PREFIX).into(),
            value: self.sequence.map_or(-1, signed),
        }
    }

    /// Decodes an engine report. Returns `None` if it does not carry a worker's report.
    fn decode(report: &EngineReport) -> Option<Self> {
        let EngineReport::Metric {
            executor,
            name,
            value,
        } = report
        else {
            return None;
        };
        let name = name.strip_prefix(Self::PREFIX)?;
        let (state, source) = match name.split_once('/') {
            None => (name, Source::Pod),
            Some((state, "probe")) => (state, Source::Probe),
            Some((state, "sigterm")) => (state, Source::Sigterm),
            Some((state, reporter)) => (state, Source::Reporter(reporter.parse().ok()?)),
        };
        let (state, load) = match state.split_once(':') {
            Some((state, load)) => (state, Some(Load(load.parse().ok()?))),
            None => (state, None),
        };
        let state = WorkState::from_name(state)?;
        let report = Self::new(*executor, state, (*value).try_into().ok());
        Some(report.with_source(source).with_load(load))
    }
}

impl Conditions {
    /// Returns each flag with its entry, which no kubelet uses as a waiting reason. They are
    /// stored in this order.
    fn flags(&mut self) -> [(&'static str, &mut bool); 8] {
        [
            ("Pulling", &mut self.pulling),
            ("Queued", &mut self.queued),
            ("VolumeElsewhere", &mut self.volume_node_conflict),
            ("NodesLeftOut", &mut self.nodes_excluded),
            ("LabelsChanged", &mut self.labels_changed),
            ("QueuedSeparately", &mut self.queued_separately),
            ("QueuedTogether", &mut self.queued_together),
            ("Provisioned", &mut self.provisioned),
        ]
    }
}

impl From<Vec<Name>> for Conditions {
    fn from(mut entries: Vec<Name>) -> Self {
        let mut conditions = Self::default();
        entries.retain(|entry| {
            let mut flags = conditions.flags().into_iter();
            let flag = flags.find(|(flag, _)| **entry == **flag);
            flag.map(|(_, is_set)| *is_set = true).is_none()
        });
        conditions.waiting = entries;
        conditions
    }
}

impl From<Conditions> for Vec<Name> {
    fn from(mut conditions: Conditions) -> Self {
        let mut entries = std::mem::take(&mut conditions.waiting);
        let set = conditions
            .flags()
            .into_iter()
            .filter(|(_, is_set)| **is_set);
        entries.extend(set.map(|(flag, _)| flag.into()));
        entries
    }
}

impl From<EngineReport> for Report {
    fn from(report: EngineReport) -> Self {
        if let Some(work) = WorkReport::decode(&report) {
            return Self::Work(work);
        }
        if let EngineReport::Metric {
            executor,
            name,
            value,
        } = &report
        {
            if let Some(metric) = ClusterMetric::decode(name, *value) {
                return Self::Cluster(*executor, metric);
            }
            if let Some(task) = TaskReport::decode(name, *value) {
                return Self::Task(*executor, task);
            }
        }
        Self::Engine(report)
    }
}

impl From<Report> for EngineReport {
    fn from(report: Report) -> Self {
        match report {
            Report::Engine(report) => report,
            Report::Work(work) => work.encode(),
            Report::Cluster(executor, metric) => metric.report(executor),
            Report::Task(executor, task) => task.encode(executor),
        }
    }
}

/// Returns the disk limit that a snapshot in an older flight record stores among the metrics.
pub(crate) fn stored_disk_limit(metrics: &BTreeMap<Name, i64>) -> Option<u64> {
    (*metrics.get(DISK_LIMIT)?).try_into().ok()
}
