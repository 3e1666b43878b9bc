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

/// What a page without a matching sample shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Meaning {
    /// The worker has no task.
    Zero,
    /// The worker has started, and may have a task.
    Running,
    /// The probe has failed.
    Nothing,
}

/// For each [series](super::Probe::series) that a worker has had a sample of, the hashes of the
/// templates of such workers. The Fleet's status stores this.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Samples(pub BTreeMap<String, BTreeSet<u64>>);

impl Samples {
    pub fn record(&mut self, series: String, template: u64) {
        self.0.entry(series).or_default().insert(template);
    }

    /// Returns what a page without a sample shows. `had_sample` says whether the same run of the
    /// worker had one before, so that its exporter has probably failed.
    pub fn meaning(
        &self,
        (series, template): (&str, u64),
        absence: Absence,
        had_sample: bool,
    ) -> Meaning {
        let templates = self.0.get(series);
        let is_confirmed = templates.is_some_and(|it| it.contains(&template));
        match absence {
            Absence::Declared => Meaning::Zero,
            Absence::OtherLabels if is_confirmed => Meaning::Zero,
            _ if had_sample => Meaning::Nothing,
            _ if is_confirmed => Meaning::Zero,
            // The release may have had no task yet, or it may have broken its exporter.
            Absence::EmptyPage if templates.is_some() => Meaning::Running,
            _ => Meaning::Nothing,
        }
    }

    /// Forgets the series and the templates that are no longer in use.
    pub fn retain(&mut self, series: &BTreeSet<String>, is_used: impl Fn(u64) -> bool) {
        self.0.retain(|name, confirmed| {
            confirmed.retain(|hash| is_used(*hash));
            series.contains(name)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Absence::{Declared, EmptyPage, OtherLabels, OtherMetrics};
    use Meaning::{Running, Zero};

    #[test]
    fn no_sample_means_zero_only_if_the_selector_is_known_to_be_right() {
        let mut samples = Samples::default();
        samples.record("tasks".to_owned(), 1);
        let with = |meaning, samples: &Samples, worker, had_sample| {
            let mut all = vec![Declared, OtherLabels, OtherMetrics, EmptyPage];
            all.retain(|absence| samples.meaning(worker, *absence, had_sample) == meaning);
            all
        };
        assert_eq!(with(Zero, &samples, ("tasks", 1), false).len(), 4);
        assert_eq!(
            with(Zero, &samples, ("tasks", 1), true),
            [Declared, OtherLabels]
        );
        assert_eq!(with(Zero, &samples, ("tasks", 2), false), [Declared]);
        assert_eq!(with(Running, &samples, ("tasks", 2), false), [EmptyPage]);
        assert_eq!(with(Zero, &samples, ("tsaks", 1), false), [Declared]);
        assert_eq!(with(Running, &samples, ("tsaks", 1), false), []);

        samples.retain(&["tasks".to_owned()].into(), |it| it == 2);
        assert_eq!(with(Zero, &samples, ("tasks", 1), false), [Declared]);
        samples.retain(&BTreeSet::new(), |it| it == 2);
        assert_eq!(samples, Samples::default());
    }
}
