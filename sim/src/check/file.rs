//! The format of a scenario file. Parsing is strict: unknown keys are errors.

use super::values::{CausePattern, GroupedIds, Ids, MetricValues, Observations, Ordered};
use evenkeel::{
    core::{
        Group,
        input::Shutdown,
        service::Service,
        work::{WorkReply, WorkState},
    },
    file::{Bytes, ConfigKeys, Duration, GroupKeys, OrNever},
};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

pub use super::values::{Ago, Id, Pod, PodKeys, Reply, ReplyKeys};

/// A scenario file.
#[derive(Debug, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a scenario: a map with the keys scenario, groups and steps"
)]
pub struct ScenarioFile {
    /// One sentence that describes the behavior under test.
    pub scenario: String,
    /// The rules that the scenario tests, and its origin.
    #[serde(default, rename = "about")]
    pub _about: Option<String>,
    /// The fleet's configuration.
    #[serde(default)]
    pub config: ConfigKeys,
    /// The configuration of each group.
    pub groups: BTreeMap<Group, GroupKeys>,
    /// The config of the self-reporting groups as services. Their previous template is version 0.
    #[serde(default)]
    pub service: Option<Service>,
    /// Pods of incarnation 1 that appear in the first list. If set, the scenario runs as
    /// incarnation 2.
    #[serde(default)]
    pub adopt: Option<Observations>,
    /// The steps, in order.
    pub steps: Vec<Step>,
}

/// A second parse of the file that records which `config` keys are set explicitly.
#[derive(Debug, Deserialize)]
pub struct ExplicitKeys {
    /// The keys under `config`. Their values are ignored.
    #[serde(default)]
    pub config: BTreeMap<String, serde::de::IgnoredAny>,
}

/// One step of a scenario.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// The engine sets targets.
    Target(BTreeMap<Group, u64>),
    /// The engine changes the templates of groups to these versions. Groups start with version 0.
    Template(BTreeMap<Group, u16>),
    /// Replaces the fleet's configuration.
    Config(Box<ConfigKeys>),
    /// Replaces the configuration of the groups. Their targets and templates are kept.
    Groups(BTreeMap<Group, GroupKeys>),
    /// Delivers one watch event per pod, in file order.
    Pods(Observations),
    /// Delivers a complete list of pods.
    List(Observations),
    /// Ends or silences the watch.
    Watch(WatchStep),
    /// Delivers reports and requests from the engine.
    Engine(EngineKeys),
    /// Delivers reports from self-reporting workers, and asserts the replies (WORK).
    Work(ById<WorkKeys>),
    /// Disruption notices (SPOT).
    Disrupt(ById<DisruptReason>),
    /// Virtual time passes.
    Advance(Duration),
    /// Sets how the API server responds to subsequent write and list requests.
    Replies(ReplyKeys),
    /// Responds to requests that a `silence` reply left pending.
    Answer(AnswerKeys),
    /// Sets all of the fleet's claims and delivers them in a list.
    Claims(BTreeMap<String, ClaimStep>),
    /// Suspends or resumes the fleet.
    Suspend(bool),
    /// Removes a group from the desired state.
    RemoveGroup(Group),
    /// Shuts the fleet down.
    Shutdown(Shutdown),
    /// Crashes the controller, which loses its in-memory state, and starts a new one.
    Crash(CrashKeys),
    /// Starts the fleet again after a shutdown has removed its executors.
    Restart(CrashKeys),
    /// Makes the controller lose or reacquire the lease.
    Lease(LeaseStep),
    /// Asserts everything that the controller did since the previous expectation.
    Expect(Expect),
    /// Like `Expect`, but ignores the kinds of output that are not listed.
    ExpectWithin(Expect),
    /// Asserts the current status of groups.
    State(BTreeMap<Group, StateKeys>),
    /// Asserts whether the shutdown has completed.
    Finished(bool),
    /// Asserts how long it is until the passage of time alone could change the plan.
    Wake(OrNever),
}

/// A map keyed by executor that preserves file order.
pub type ById<T> = Ordered<Id, T>;

/// The argument of a `watch` step.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WatchStep {
    /// The server closes the watch.
    Closed,
    /// The watch expires with 410 Gone.
    Expired,
    /// The watch stays open but delivers no more events.
    Silent,
}

/// The argument of a `lease` step.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LeaseStep {
    /// Another controller takes over the lease.
    Lost,
    /// The controller reacquires the lease as a new incarnation.
    Won,
    /// Another controller holds the lease, and has renewed it since the last attempt.
    Renewed,
    /// Another controller holds the lease, and has not renewed it since the last attempt.
    Unchanged,
}

/// The reason given in a disruption notice.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DisruptReason {
    /// The pod is preempted in favor of another pod.
    Preempted,
    /// The pod is evicted by the kubelet or through the eviction API.
    Evicted,
    /// The pod's node is going away.
    NodeLost,
}

/// Reports and requests from the engine, applied in field order.
#[derive(Debug, Default, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map such as {registered: [1, 2]}"
)]
pub struct EngineKeys {
    pub registered: Vec<Id>,
    pub idle: Vec<Id>,
    pub busy: Vec<Id>,
    pub drained: Vec<Id>,
    pub release: Vec<Id>,
    pub kill: Vec<Id>,
    pub failed: ById<String>,
    pub resume: bool,
    pub metrics: ById<MetricValues>,
}

/// One report in a `work` step.
#[derive(Debug, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a map such as {state: busy, reply: continue}"
)]
pub struct WorkKeys {
    pub state: WorkState,
    #[serde(default)]
    pub seq: Option<u64>,
    /// The number of the worker's tasks.
    #[serde(default)]
    pub tasks: Option<u32>,
    /// The expected reply. Compared only if the key is present.
    #[serde(default)]
    pub reply: Option<WorkReply>,
}

/// Responses to requests that a `silence` reply left pending.
#[derive(Debug, Default, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map such as {create: {1: ok}}"
)]
pub struct AnswerKeys {
    pub create: ById<Reply>,
    pub delete: ById<Reply>,
    pub label: ById<Reply>,
    pub resize: ById<Reply>,
}

/// A claim in a `claims` step.
#[derive(Debug, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a map such as {group: g, size: 10Gi}"
)]
pub struct ClaimStep {
    /// Defaults to the file's only group.
    #[serde(default)]
    pub group: Option<Group>,
    pub size: Bytes,
    #[serde(default)]
    pub class: Option<String>,
    /// The executor whose pod uses it.
    #[serde(default)]
    pub held_by: Option<Id>,
    /// Creation time. Defaults to the time of the step that introduces the claim.
    #[serde(default)]
    pub created: Option<Ago>,
}

/// The argument of a `crash` or `restart` step.
#[derive(Debug, Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a map such as {list: {\"1-1\": running}}"
)]
pub struct CrashKeys {
    /// The pods in the first list that the next incarnation receives.
    pub list: Observations,
}

/// The expected controller output, by kind.
#[derive(Debug, Default, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map of expected actions such as {create: [1, 2]}"
)]
pub struct Expect {
    pub create: Option<GroupedIds>,
    pub delete: Option<Ids>,
    pub drain: Option<Ids>,
    /// The time that each drain notice allowed. Compared only if the key is present.
    pub deadline: Option<ById<Duration>>,
    pub lose: Option<ById<CausePattern>>,
    pub refuse: Option<Ids>,
    pub label: Option<Ids>,
    pub resize: Option<ById<Bytes>>,
    /// Executors created with more memory than their template specifies, with the amount.
    /// `more_disk` is the same for disk, as a percentage of the template's limits.
    pub more_memory: Option<ById<Bytes>>,
    pub more_disk: Option<ById<u32>>,
    pub create_claim: Option<u64>,
    pub reuse_claim: Option<ById<String>>,
    pub delete_claim: Option<u64>,
    /// Nodes that the new executors must avoid. Compared only if the key is present.
    pub avoid: Option<BTreeSet<String>>,
    /// New executors created from a fallback template, with its 1-based index. Compared only if the
    /// key is present.
    pub fallback: Option<ById<u64>>,
    /// New executors created from a service's previous template. Compared only if the key is present.
    pub restore: Option<Ids>,
    pub halt: Option<String>,
    pub list: Option<u64>,
    pub watch: Option<u64>,
    pub finding: Option<BTreeSet<String>>,
}

/// The expected status of a group. Only the keys that are present are compared.
#[derive(Debug, Default, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map such as {counting: 2, unmet: [quota]}"
)]
pub struct StateKeys {
    pub target: Option<u64>,
    pub counting: Option<u64>,
    pub running: Option<u64>,
    pub pending: Option<u64>,
    pub in_flight: Option<u64>,
    pub unmet: Option<BTreeSet<String>>,
    /// The precise reasons, of which `unmet` has only the categories.
    pub reasons: Option<BTreeSet<String>>,
    pub ready: Option<u64>,
    /// Whether the whole fleet is at its target.
    pub at_target: Option<bool>,
    /// Total time that the group's executors have been scheduled on nodes (COST).
    pub executor_seconds: Option<u64>,
}

impl Step {
    /// Returns the YAML key of this step.
    pub fn key(&self) -> &'static str {
        match self {
            Self::Target(_) => "target",
            Self::Template(_) => "template",
            Self::Config(_) => "config",
            Self::Groups(_) => "groups",
            Self::Pods(_) => "pods",
            Self::List(_) => "list",
            Self::Watch(_) => "watch",
            Self::Engine(_) => "engine",
            Self::Work(_) => "work",
            Self::Disrupt(_) => "disrupt",
            Self::Advance(_) => "advance",
            Self::Replies(_) => "replies",
            Self::Answer(_) => "answer",
            Self::Claims(_) => "claims",
            Self::Suspend(_) => "suspend",
            Self::RemoveGroup(_) => "remove_group",
            Self::Shutdown(_) => "shutdown",
            Self::Crash(_) => "crash",
            Self::Restart(_) => "restart",
            Self::Lease(_) => "lease",
            Self::Expect(_) => "expect",
            Self::ExpectWithin(_) => "expect_within",
            Self::State(_) => "state",
            Self::Finished(_) => "finished",
            Self::Wake(_) => "wake",
        }
    }
}
