//! Records the library's metrics and renders them in the Prometheus text format.
//!
//! This module combines the registry and the formatter that `PrometheusRecorder` is made of. That
//! recorder cannot remove a series, which must happen when a group or one of the operator's Fleets
//! is removed.

use evenkeel_core::{Name, Status};
use evenkeel_port::util::lock;
use metrics::{
    Counter, Gauge, Histogram, Key, KeyName, Label, Metadata, Recorder, SharedString, Unit,
};
use metrics_exporter_prometheus::{
    LabelSet,
    formatting::{write_help_line, write_metric_line, write_type_line},
};
use metrics_util::registry::{AtomicStorage, Registry};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Display,
    sync::{Arc, Mutex, OnceLock, atomic::Ordering},
    time::Duration,
};
use tokio::{sync::watch, time::sleep};

/// A removed group keeps its series for one to two of these intervals, so that a scrape can still
/// read their final values.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(35);

/// A registry of all metrics recorded so far. Clones share the same registry.
#[derive(Clone)]
pub struct Metrics {
    registry: Arc<Registry<Key, AtomicStorage>>,
    /// The help text of each metric name.
    help: Arc<Mutex<BTreeMap<String, SharedString>>>,
}

impl Metrics {
    fn new() -> Self {
        Self {
            registry: Arc::new(Registry::atomic()),
            help: Arc::default(),
        }
    }

    /// Returns the process's registry. The first call installs it as the global recorder. If the
    /// program has installed its own, the registry stays empty.
    pub fn global() -> &'static Self {
        static GLOBAL: OnceLock<Metrics> = OnceLock::new();
        GLOBAL.get_or_init(|| {
            let metrics = Self::new();
            let _ = metrics::set_global_recorder(metrics.clone());
            metrics
        })
    }

    /// Renders all metrics in the Prometheus text format.
    pub fn render(&self) -> String {
        let counters = self.registry.get_counter_handles().into_iter();
        let counters = counters.map(|(key, value)| (key, value.load(Ordering::Relaxed)));
        let gauges = self.registry.get_gauge_handles().into_iter();
        let gauges = gauges.map(|(key, bits)| (key, f64::from_bits(bits.load(Ordering::Relaxed))));
        self.render_kind("counter", counters.collect())
            + &self.render_kind("gauge", gauges.collect())
    }

    /// Renders the series of one metric type, grouped by name.
    fn render_kind(&self, kind: &str, mut series: Vec<(Key, impl Display)>) -> String {
        series.sort_by(|(a, _), (b, _)| a.cmp(b));
        let mut text = String::new();
        for family in series.chunk_by(|(a, _), (b, _)| a.name() == b.name()) {
            let name = family[0].0.name();
            if let Some(help) = lock(&self.help).get(name) {
                write_help_line(&mut text, name, None, None, help);
            }
            write_type_line(&mut text, name, None, None, kind);
            for (key, value) in family {
                let labels = LabelSet::from_key_and_global(key, &Default::default());
                write_metric_line::<&str, _>(&mut text, name, None, &labels, None, value, None);
            }
            text.push('\n');
        }
        text
    }

    /// Removes all series of one of the operator's Fleets.
    pub fn remove_fleet(&self, namespace: &str, fleet: &str) {
        let labels = [
            Label::new("namespace", namespace.to_owned()),
            Label::new("fleet", fleet.to_owned()),
        ];
        self.retain(|key| !key.labels().as_slice().starts_with(&labels));
    }

    /// Keeps removing the series of the groups that have left a fleet's status.
    pub(crate) async fn expire_groups(&self, fleet: Name, status: watch::Receiver<Arc<Status>>) {
        fn label<'a>(key: &'a Key, name: &str) -> Option<&'a str> {
            key.labels().find(|it| it.key() == name).map(Label::value)
        }
        let mut missing = BTreeSet::new();
        loop {
            sleep(EXPIRY_INTERVAL).await;
            let (status, expired) = (status.borrow().clone(), std::mem::take(&mut missing));
            self.retain(|key| {
                let group = label(key, "group").filter(|_| label(key, "fleet") == Some(&fleet));
                group.is_none_or(|group| {
                    let is_missing = !status.groups.contains_key(group);
                    let is_expired = is_missing && expired.contains(group);
                    if is_missing && !is_expired {
                        missing.insert(group.to_owned());
                    }
                    !is_expired
                })
            });
        }
    }

    fn retain(&self, mut is_kept: impl FnMut(&Key) -> bool) {
        self.registry.retain_counters(|key, _| is_kept(key));
        self.registry.retain_gauges(|key, _| is_kept(key));
    }
}

impl Recorder for Metrics {
    fn describe_counter(&self, name: KeyName, _: Option<Unit>, help: SharedString) {
        lock(&self.help).insert(name.as_str().to_owned(), help);
    }

    fn describe_gauge(&self, name: KeyName, unit: Option<Unit>, help: SharedString) {
        self.describe_counter(name, unit, help);
    }

    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        Counter::from_arc(self.registry.get_or_create_counter(key, Arc::clone))
    }

    fn register_gauge(&self, key: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::from_arc(self.registry.get_or_create_gauge(key, Arc::clone))
    }

    /// The library records no histograms.
    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use metrics::{counter, describe_gauge, gauge, with_local_recorder};

    #[test]
    fn output_is_prometheus_text_format() {
        let metrics = Metrics::new();
        with_local_recorder(&metrics, || {
            describe_gauge!("wanted", "How many\nare \\ wanted");
            describe_gauge!("never_measured", "Nothing");
            gauge!("wanted", "group" => "a \"b\" \\", "fleet" => "demo").set(2.5);
            gauge!("wanted", "group" => "c").set(3);
            counter!("lost_total").increment(1);
            counter!("lost_total").increment(2);
        });
        assert_eq!(
            metrics.render(),
            "# TYPE lost_total counter\nlost_total 3\n\n\
             # HELP wanted How many\\nare \\\\ wanted\n# TYPE wanted gauge\n\
             wanted{group=\"c\"} 3\nwanted{group=\"a \\\"b\\\" \\\\\",fleet=\"demo\"} 2.5\n\n"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn series_of_a_removed_group_expire() {
        let metrics = Metrics::new();
        with_local_recorder(&metrics, || {
            for (fleet, group) in [("own", "kept"), ("own", "removed"), ("other", "removed")] {
                counter!("started_total", "fleet" => fleet, "group" => group).increment(1);
                gauge!("ready", "fleet" => fleet, "group" => group).set(0);
            }
        });
        let mut status = Status::default();
        status.groups.insert("kept".into(), Default::default());
        let status = watch::channel(Arc::new(status)).1;
        let mut expiry = std::pin::pin!(metrics.expire_groups("own".into(), status));
        for expected in [6, 4] {
            let _ = tokio::time::timeout(Duration::from_secs(40), &mut expiry).await;
            assert_eq!(metrics.render().matches("group=").count(), expected);
        }
        assert!(!metrics.render().contains(r#"fleet="own",group="removed""#));
    }

    #[test]
    fn removing_a_fleet_keeps_the_series_of_others() {
        let metrics = Metrics::new();
        with_local_recorder(&metrics, || {
            for (namespace, fleet) in [("a", "one"), ("a", "one-more"), ("b", "one")] {
                let labels = [("namespace", namespace), ("fleet", fleet), ("group", "g")];
                counter!("started_total", &labels).increment(1);
                gauge!("ready", &labels).set(1);
            }
        });
        metrics.remove_fleet("a", "one");
        let text = metrics.render();
        assert_eq!(text.matches("group=").count(), 4, "{text}");
        assert!(!text.contains(r#"namespace="a",fleet="one","#), "{text}");
    }
}
