//! How the types in [`input`](crate::input) carry the values that they have no field for. Flight
//! records use the same encodings, so they are stable formats, not text for people.
//!
//! | value | carried in |
//! | --- | --- |
//! | [`Denial`] | the message of [`Refusal::NotPermitted`] |
//! | [`ClusterMetric`] | an [`EngineReport::Metric`] with a reserved name |
//! | [`WorkReport`] | an [`EngineReport::Metric`] with a reserved name |
//! | [`PodFlag`] | an entry of [`PodView::waiting`] |

use crate::{
    input::{EngineReport, PodView, Refusal},
    observed::{ClusterMetric, Conditions, Denial, Load, Report, Source, WorkReport, ZoneId},
    types::{ExecutorId, Name},
    work::WorkState,
};
use std::collections::BTreeMap;

/// Precedes [`Refusal::NO_OWNER`], which programs expect at the end of that refusal.
const NO_OWNER_LEAD_IN: &str = "; nothing exists ";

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

    /// Returns an [`input::Refusal`](Refusal) with this cause and any `message`.
    /// [`Refusal::denial`] returns both.
    #[must_use]
    pub fn refusal(self, message: &str) -> Refusal {
        let tag = self.tag();
        Refusal::NotPermitted(match self {
            Self::OwnerMissing => {
                format!("{tag}{message}{NO_OWNER_LEAD_IN}{}", Refusal::NO_OWNER).into()
            }
            // The server's own messages are stored verbatim if they imply the cause.
            _ if Self::decode(message) == (self, message) => message.into(),
            _ => format!("{tag}{message}").into(),
        })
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
    pub(crate) fn decode(encoded: &str) -> (Self, &str) {
        for denial in Self::ALL {
            if let Some(message) = encoded.strip_prefix(denial.tag()) {
                let without_suffix = message
                    .strip_suffix(Refusal::NO_OWNER)
                    .and_then(|message| message.strip_suffix(NO_OWNER_LEAD_IN));
                return (denial, without_suffix.unwrap_or(message));
            }
        }
        // A message without a tag comes from the server, from an older flight record, or from an
        // adapter that constructs the refusal itself.
        let contains = |fragment: &&str| encoded.contains(fragment);
        let denial = if encoded.contains("webhook \"") {
            Self::WebhookFailing
        } else if encoded.ends_with(Refusal::NO_OWNER) {
            Self::OwnerMissing
        } else if Refusal::IN_TROUBLE.iter().any(contains) {
            Self::ServerNotReady
        } else {
            Self::Permission
        };
        (denial, encoded)
    }
}

impl ClusterMetric {
    /// Returns this value for `executor` as an [`input::Input`](crate::input::Input) carries it.
    #[must_use]
    pub fn report(self, executor: ExecutorId) -> EngineReport {
        let (name, value) = match self {
            Self::Zone(zone) => (EngineReport::ZONE, zone.0),
            Self::Pulling(pulling) => (EngineReport::PULLING, pulling.into()),
            Self::DiskLimit(bytes) => (
                EngineReport::DISK_LIMIT,
                bytes.try_into().unwrap_or(i64::MAX),
            ),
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
            EngineReport::ZONE => Some(Self::Zone(ZoneId(value))),
            EngineReport::PULLING => Some(Self::Pulling(value != 0)),
            EngineReport::DISK_LIMIT => value.try_into().ok().map(Self::DiskLimit),
            _ => None,
        }
    }
}

impl WorkReport {
    /// The metric's name is this prefix, the state, any load after a colon and, after a slash, any
    /// source but the pod. Its value is the sequence number, or -1.
    const PREFIX: &str = "cluster/work/";

    /// Returns this report as an [`input::Input`](crate::input::Input) carries it.
    #[must_use]
    pub fn encode(self) -> EngineReport {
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
    #[must_use]
    pub fn decode(report: &EngineReport) -> Option<Self> {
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

/// A condition of a pod that an adapter derives from its status. Test it with [`PodView::has`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PodFlag {
    /// An image is being pulled, and the container needs nothing else (GROW-6).
    Pulling,
    /// Some nodes have capacity for the pod, but its claim's volume cannot be attached to them
    /// (CLAIM).
    VolumeNodeConflict,
    /// The pod is unscheduled, and was created with an affinity that excludes failing nodes
    /// (GROW-7).
    NodesExcluded,
    /// A scheduling gate holds the pod until it is admitted, as in a Kueue queue (GROW-6).
    Queued,
    /// The fleet created this pod, but its labels do not identify the executor (SEE-4). An adapter
    /// sets this only in the outcome of a create, which is then [`Outcome::Exists`] even if the
    /// create succeeded, because `Done` cannot carry a pod.
    ///
    /// [`Outcome::Exists`]: crate::input::Outcome::Exists
    LabelsChanged,
}

impl PodFlag {
    /// Returns the entry of [`PodView::waiting`] that sets this flag.
    #[must_use]
    pub fn entry(self) -> Name {
        self.encoding().into()
    }

    /// Returns the flag's encoding, which no kubelet uses as a waiting reason.
    const fn encoding(self) -> &'static str {
        match self {
            Self::Pulling => PodView::PULLING,
            Self::VolumeNodeConflict => PodView::VOLUME_ELSEWHERE,
            Self::NodesExcluded => PodView::NODES_LEFT_OUT,
            Self::Queued => PodView::QUEUED,
            Self::LabelsChanged => "LabelsChanged",
        }
    }
}

impl PodView {
    /// Returns whether `flag` is set for this pod.
    #[must_use]
    pub fn has(&self, flag: PodFlag) -> bool {
        self.waiting.iter().any(|entry| **entry == *flag.encoding())
    }
}

impl Conditions {
    /// Returns each flag with its field, in the order in which they are encoded.
    fn flags(&mut self) -> [(PodFlag, &mut bool); 5] {
        [
            (PodFlag::Pulling, &mut self.pulling),
            (PodFlag::Queued, &mut self.queued),
            (PodFlag::VolumeNodeConflict, &mut self.volume_node_conflict),
            (PodFlag::NodesExcluded, &mut self.nodes_excluded),
            (PodFlag::LabelsChanged, &mut self.labels_changed),
        ]
    }
}

/// Decodes [`input::PodView::waiting`](PodView::waiting).
impl From<Vec<Name>> for Conditions {
    fn from(mut entries: Vec<Name>) -> Self {
        let mut conditions = Self::default();
        entries.retain(|entry| {
            let mut flags = conditions.flags().into_iter();
            let flag = flags.find(|(flag, _)| **entry == *flag.encoding());
            flag.map(|(_, is_set)| *is_set = true).is_none()
        });
        conditions.waiting = entries;
        conditions
    }
}

/// Encodes [`input::PodView::waiting`](PodView::waiting).
impl From<Conditions> for Vec<Name> {
    fn from(mut conditions: Conditions) -> Self {
        let mut entries = std::mem::take(&mut conditions.waiting);
        let set = conditions
            .flags()
            .into_iter()
            .filter(|(_, is_set)| **is_set);
        entries.extend(set.map(|(flag, _)| flag.entry()));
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
            && let Some(metric) = ClusterMetric::decode(name, *value)
        {
            return Self::Cluster(*executor, metric);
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
        }
    }
}

/// Returns the disk limit that a snapshot in an older flight record stores among the metrics.
pub(crate) fn stored_disk_limit(metrics: &BTreeMap<Name, i64>) -> Option<u64> {
    (*metrics.get(EngineReport::DISK_LIMIT)?).try_into().ok()
}
