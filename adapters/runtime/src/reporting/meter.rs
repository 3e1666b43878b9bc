//! Fleet metrics, published through the `metrics` facade. A program receives them by installing a
//! recorder. Without one, they cost almost nothing.

use crate::variant_names::variant_name;
use evenkeel_core::{
    Group, Name, Status,
    output::{Cause, Notice},
    plan::{Assessment, GroupStatus, State, Unmet},
};
use metrics::{Label, counter, describe_counter, describe_gauge, gauge};
use std::{collections::BTreeMap, sync::Arc};

/// The verbs that [`Cluster::calls`](evenkeel_port::Cluster::calls) counts.
const VERBS: [&str; 7] = [
    "create", "delete", "get", "list", "patch", "update", "watch",
];

/// Returns one cause of each kind.
fn all_causes() -> [Cause; 17] {
    let reason = Name::default;
    [
        Cause::Completed,
        Cause::AppFailed { exit_code: None },
        Cause::OomKilled,
        Cause::Evicted,
        Cause::Preempted,
        Cause::NodeLost,
        Cause::DeletedByOther,
        Cause::Vanished,
        Cause::Missing,
        Cause::StartTimeout,
        Cause::StartFailed { reason: reason() },
        Cause::CreateRejected { reason: reason() },
        Cause::Released,
        Cause::Killed,
        Cause::Shrunk,
        Cause::Rolled,
        Cause::Unhealthy { reason: reason() },
    ]
}

/// Records the metrics of one fleet.
pub(crate) struct Meter {
    /// The labels that identify the fleet.
    fleet: Vec<Label>,
    /// The last recorded status. Gauges for entries that are missing from a newer status are set to
    /// 0.
    last: Arc<Status>,
    /// The last recorded assessment of each group.
    groups: BTreeMap<Group, Assessment>,
    /// The last recorded request counts, by verb.
    sent: BTreeMap<&'static str, u64>,
}

impl Meter {
    pub(crate) fn new(fleet: &Name, namespace: Option<String>) -> Self {
        describe();
        let namespace = namespace.map(|namespace| Label::new("namespace", namespace));
        let fleet = Label::new("fleet", fleet.to_string());
        let meter = Self {
            fleet: namespace.into_iter().chain([fleet]).collect(),
            last: Arc::default(),
            groups: BTreeMap::new(),
            sent: BTreeMap::new(),
        };
        // Export every counter at 0. Prometheus cannot see the increase with which a series first
        // appears.
        for name in ["evenkeel_drains_total", "evenkeel_halts_total"] {
            counter!(name, meter.labels(&[])).increment(0);
        }
        for cause in all_causes() {
            let labels = meter.labels(&[("cause", cause.name())]);
            counter!("evenkeel_executors_lost_total", labels).increment(0);
        }
        for verb in VERBS {
            let labels = meter.labels(&[("verb", verb)]);
            counter!("evenkeel_api_requests_total", labels).increment(0);
        }
        meter
    }

    /// Returns the fleet's labels, followed by `more`.
    fn labels(&self, more: &[(&'static str, &str)]) -> Vec<Label> {
        let more = more
            .iter()
            .map(|&(key, value)| Label::new(key, value.to_owned()));
        self.fleet.iter().cloned().chain(more).collect()
    }

    /// Exports a new group's series at 0.
    fn add_group(&self, group: &Group) {
        let group = ("group", &**group);
        counter!("evenkeel_executors_started_total", self.labels(&[group])).increment(0);
        // Alerts recognize the leader among a fleet's drivers by this series being 0.
        let labels = self.labels(&[group, ("reason", &variant_name(&Unmet::NoLease))]);
        gauge!("evenkeel_unmet", labels).set(0);
    }

    pub(crate) fn notice(&self, notice: &Notice) {
        let (name, label) = match notice {
            Notice::Started { group, .. } => (
                "evenkeel_executors_started_total",
                Some(("group", &**group)),
            ),
            Notice::Lost { cause, .. } => (
                "evenkeel_executors_lost_total",
                Some(("cause", cause.name())),
            ),
            Notice::Drain { .. } => ("evenkeel_drains_total", None),
            Notice::Halted => ("evenkeel_halts_total", None),
            _ => return,
        };
        counter!(name, self.labels(label.as_slice())).increment(1);
    }

    /// Updates the gauges from `status`, unless it has already been recorded.
    pub(crate) fn record_status(&mut self, status: &Arc<Status>) {
        if Arc::ptr_eq(status, &self.last) {
            return;
        }
        gauge!("evenkeel_at_target", self.labels(&[])).set(if status.at_target { 1 } else { 0 });
        gauge!("evenkeel_findings", self.labels(&[])).set(float(status.findings.len() as u64));
        self.record_verdict(None, self.last.assessment, status.assessment);
        let empty = GroupStatus::default();
        for (group, previous, current) in status.changes_since(&self.last) {
            if previous.is_none() {
                self.add_group(group);
            }
            let (previous, current) = (previous.unwrap_or(&empty), current.unwrap_or(&empty));
            let group = ("group", &**group);
            for (name, value) in [
                ("evenkeel_executors_desired", current.target),
                ("evenkeel_executors_current", current.counting),
                ("evenkeel_executors_ready", current.serving),
                ("evenkeel_failures", current.failures),
            ] {
                gauge!(name, self.labels(&[group])).set(float(value));
            }
            for class in previous.by_class.keys().chain(current.by_class.keys()) {
                let count = current.by_class.get(class).copied().unwrap_or(0);
                let labels = self.labels(&[group, ("class", &variant_name(class))]);
                gauge!("evenkeel_executors", labels).set(float(count));
            }
            for reason in previous.unmet.keys().chain(current.unmet.keys()) {
                // A reason that applies to the whole group is reported as 1.
                let count = current
                    .unmet
                    .get(reason)
                    .map_or(0, |shortfall| shortfall.executors.max(1));
                let labels = self.labels(&[group, ("reason", &variant_name(reason))]);
                gauge!("evenkeel_unmet", labels).set(float(count));
            }
        }
        self.last = status.clone();
    }

    /// Updates the verdicts of the groups whose assessments have changed.
    pub(crate) fn record_groups(
        &mut self,
        changes: impl Iterator<Item = (Group, Option<Assessment>)>,
    ) {
        for (group, now) in changes {
            let before = match now {
                Some(now) => self.groups.insert(group.clone(), now),
                None => self.groups.remove(&group),
            };
            let [before, now] = [before, now].map(Option::unwrap_or_default);
            self.record_verdict(Some(&group), before, now);
        }
    }

    /// Moves the value 1 to the series of the new assessment, unless that is unknown.
    fn record_verdict(&self, group: Option<&Group>, before: Assessment, now: Assessment) {
        let name = group.map_or("evenkeel_verdict", |_| "evenkeel_group_verdict");
        for (assessment, value) in [(before, 0), (now, 1)] {
            if before != now && assessment.state != State::Unknown {
                let state = variant_name(&assessment.state);
                let action = variant_name(&assessment.action);
                let mut labels = self.labels(group.map(|it| ("group", &**it)).as_slice());
                labels.extend([Label::new("state", state), Label::new("action", action)]);
                gauge!(name, labels).set(value);
            }
        }
    }

    /// Updates the counters from the total number of requests sent to the cluster.
    pub(crate) fn record_requests(&mut self, sent: BTreeMap<&'static str, u64>) {
        if sent == self.sent {
            return;
        }
        for (verb, count) in &sent {
            counter!(
                "evenkeel_api_requests_total",
                self.labels(&[("verb", verb)])
            )
            .absolute(*count);
        }
        self.sent = sent;
    }

    /// Resets the gauges when the fleet ends. Otherwise they would keep their last values and could
    /// trigger alerts.
    pub(crate) fn reset_gauges(&mut self) {
        let mut empty = Status::default();
        empty.at_target = true;
        self.record_status(&Arc::new(empty));
        let groups = Vec::from_iter(self.groups.keys().map(|group| (group.clone(), None)));
        self.record_groups(groups.into_iter());
    }
}

#[allow(clippy::cast_precision_loss, reason = "far below 2^52")]
fn float(number: u64) -> f64 {
    number as f64
}

/// One metric per line: its name, then its help text.
const COUNTERS: &str = "
evenkeel_executors_started_total Executors that were first seen running
evenkeel_executors_lost_total Executors that ended, by cause
evenkeel_drains_total Executors that the engine was asked to drain
evenkeel_halts_total Times the failure budget was exhausted
evenkeel_api_requests_total Requests sent to the cluster, by verb
";
const GAUGES: &str = "
evenkeel_verdict 1 for the fleet's current state, and for whether a person has to act
evenkeel_group_verdict 1 for each group's current state, and for whether a person has to act
evenkeel_at_target 1 while every group is at its target
evenkeel_findings Number of current findings (detected problems)
evenkeel_executors_desired Each group's target
evenkeel_executors_current Executors that count towards the target
evenkeel_executors_ready Executors that count towards the target and are registered with the engine (engine: none: running); \
    during rollouts and for Fleet resources, their pods must be Ready too
evenkeel_failures Failures within failure_window
evenkeel_executors Existing executors, by class
evenkeel_unmet Executors below or above a group's target, by reason
";

fn describe() {
    let rows = |text: &'static str| text.lines().filter_map(|row| row.split_once(' '));
    for (name, description) in rows(COUNTERS) {
        describe_counter!(name, description);
    }
    for (name, description) in rows(GAUGES) {
        describe_gauge!(name, description);
    }
}

#[cfg(test)]
mod tests {
    use crate::Fleet;
    use evenkeel_core::input::Shutdown;
    use evenkeel_fake::{FakeCluster, World, WorldConfig};
    use evenkeel_port::{template::PodTemplate, util::lock};
    use metrics::{
        Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit,
        set_default_local_recorder,
    };
    use serde_json::json;
    use std::{
        collections::BTreeMap,
        sync::{
            Arc, Mutex,
            atomic::{AtomicU64, Ordering},
        },
        time::Duration,
    };

    /// A recorder that stores metric values in memory. Gauges are stored as the bits of an `f64`.
    #[derive(Default)]
    struct TestRecorder(Mutex<BTreeMap<String, Arc<AtomicU64>>>);

    impl TestRecorder {
        fn value(&self, key: &Key) -> Arc<AtomicU64> {
            let labels = key.labels().map(|label| format!(" {}", label.value()));
            let name = key.name().to_owned() + &labels.collect::<String>();
            lock(&self.0).entry(name).or_default().clone()
        }

        /// Returns the nonzero metrics whose key starts with `name`.
        fn nonzero_with_prefix(&self, name: &str) -> BTreeMap<String, u64> {
            let all = lock(&self.0);
            let matching = all.iter().filter(|(key, _)| key.starts_with(name));
            let values = matching.map(|(key, value)| (key.clone(), value.load(Ordering::Relaxed)));
            values.filter(|(_, value)| *value != 0).collect()
        }
    }

    impl Recorder for TestRecorder {
        fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
            Counter::from_arc(self.value(key))
        }

        fn register_gauge(&self, key: &Key, _: &Metadata<'_>) -> Gauge {
            Gauge::from_arc(self.value(key))
        }

        fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
            Histogram::noop()
        }
    }

    /// A recorder built against another version of `metrics` silently receives nothing, so the docs
    /// must name the right one.
    #[test]
    fn docs_name_the_metrics_crate_version() {
        let manifest = include_str!("../../../../Cargo.toml").lines();
        let mut versions = manifest.filter_map(|line| line.strip_prefix("metrics = "));
        let version = versions
            .next()
            .expect("metrics is a dependency")
            .trim_matches('"');
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/operating.md");
        let page = std::fs::read_to_string(page).expect("docs page is readable");
        assert!(page.contains(&format!("version {version} of")), "{version}");
    }

    #[test]
    fn every_cause_has_a_counter() {
        // The error for an unknown variant lists all variants in backticks.
        let error = serde_json::from_str::<super::Cause>("\"\"").expect_err("no such cause");
        let variants = error.to_string().matches('`').count() / 2 - 1;
        let names = std::collections::BTreeSet::from(super::all_causes().map(|cause| cause.name()));
        assert_eq!(names.len(), variants, "{error}");
    }

    #[tokio::test(start_paused = true)]
    async fn gauges_are_reset_when_the_fleet_ends() {
        let recorder = TestRecorder::default();
        let _recorder = set_default_local_recorder(&recorder);
        let spec = json!({"spec": {"containers": [{"name": "main", "image": "worker:1"}]}});
        let template = PodTemplate::from_value(spec).expect("template is valid");
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
        let builder = Fleet::builder("demo").group("a", 3, template);
        let mut fleet = builder.start(Arc::new(cluster)).expect("fleet starts");
        // No executor registers, so the group stays below its target.
        tokio::time::sleep(Duration::from_secs(60)).await;
        let gauges = [
            "evenkeel_executors_desired",
            "evenkeel_executors ",
            "evenkeel_unmet",
        ];
        for gauge in gauges {
            assert!(!recorder.nonzero_with_prefix(gauge).is_empty(), "{gauge}");
        }
        fleet
            .handle
            .shutdown(Shutdown::Leave)
            .expect("fleet is running");
        fleet.finished().await.expect("fleet shuts down cleanly");
        let created = recorder.nonzero_with_prefix("evenkeel_api_requests_total demo create");
        // Three pods and the Lease.
        assert!(created.into_values().eq([4]));
        for gauge in gauges {
            assert_eq!(
                recorder.nonzero_with_prefix(gauge),
                BTreeMap::new(),
                "{gauge}"
            );
        }
    }
}
