//! Decides whether a page without a sample of the probe's metric means zero.
//!
//! A gauge with labels has no sample before a worker's first task. A misspelled metric has none
//! either, so the page or another worker must show that the selector is right.

use std::collections::{BTreeMap, BTreeSet};

/// The content of a page that has no matching sample.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Absence {
    /// It declares the gauge, and has no sample of it.
    Declared,
    /// It has samples of the metric, but with other labels.
    OtherLabels,
    /// It has only other content.
    OtherMetrics,
    /// It has no sample of any metric.
    EmptyPage,
}

/// For each [series](super::Probe::series) that a worker has had a sample of, the hashes of the
/// templates of such workers. The Fleet's status stores this.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Samples(pub BTreeMap<String, BTreeSet<u64>>);

impl Samples {
    pub fn record(&mut self, series: String, template: u64) {
        self.0.entry(series).or_default().insert(template);
    }

    /// Returns whether a worker without a sample has no task. `had_sample` says whether the same run
    /// of its containers had one before, so that its exporter has probably failed.
    pub fn means_zero(
        &self,
        (series, template): (&str, u64),
        absence: Absence,
        had_sample: bool,
    ) -> bool {
        let templates = self.0.get(series);
        let is_confirmed = templates.is_some_and(|it| it.contains(&template));
        match absence {
            Absence::Declared => true,
            Absence::OtherLabels => is_confirmed,
            Absence::OtherMetrics => is_confirmed && !had_sample,
            // If a release has renamed the metric, the page of a busy worker is not empty.
            Absence::EmptyPage => templates.is_some() && !had_sample,
        }
    }

    /// Forgets the series and the templates that are no longer in use.
    pub fn retain(&mut self, series: &BTreeSet<String>, templates: &BTreeSet<u64>) {
        self.0.retain(|name, confirmed| {
            confirmed.retain(|hash| templates.contains(hash));
            series.contains(name)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Absence::{Declared, EmptyPage, OtherLabels, OtherMetrics};

    #[test]
    fn no_sample_means_zero_only_if_the_selector_is_known_to_be_right() {
        let mut samples = Samples::default();
        samples.record("tasks".to_owned(), 1);
        let zeros = |samples: &Samples, worker, had_sample| {
            let mut all = vec![Declared, OtherLabels, OtherMetrics, EmptyPage];
            all.retain(|absence| samples.means_zero(worker, *absence, had_sample));
            all
        };
        assert_eq!(zeros(&samples, ("tasks", 1), false).len(), 4);
        assert_eq!(zeros(&samples, ("tasks", 1), true), [Declared, OtherLabels]);
        assert_eq!(zeros(&samples, ("tasks", 2), false), [Declared, EmptyPage]);
        assert_eq!(zeros(&samples, ("tsaks", 1), false), [Declared]);

        samples.retain(&["tasks".to_owned()].into(), &[2].into());
        assert_eq!(zeros(&samples, ("tasks", 1), false), [Declared, EmptyPage]);
        samples.retain(&BTreeSet::new(), &[2].into());
        assert_eq!(samples, Samples::default());
    }
}
