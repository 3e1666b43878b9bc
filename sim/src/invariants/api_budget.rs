//! S6: the controller does not overload the API server. It never retries a write before its backoff
//! expires, never repeats a successful write, and makes no writes once the fleet has converged.

use super::{
    ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result,
    executor::{uid_of, verb},
    violated,
};
use evenkeel::core::{Config, Output, output::Action};
use std::collections::BTreeMap;

/// Backoff after the first failure of a write.
const MIN_BACKOFF_MS: u64 = 1000;
/// Number of lists or watches that a converged fleet may request in addition to the expected ones.
const EXTRA_REQUESTS: u64 = 3;

/// Checks invariant S6.
#[derive(Clone, Debug, Default)]
pub struct ApiBudget {
    lists: u64,
    watches: u64,
    writes: BTreeMap<&'static str, u64>,
}

impl Invariant for ApiBudget {
    fn name(&self) -> &'static str {
        "S6"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output, FactKind::ProcessDied]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let Fact::Output {
            process, output, ..
        } = fact
        else {
            return Ok(());
        };
        match output {
            Output::Execute {
                action, why: rule, ..
            } => {
                let name = verb(action);
                *self.writes.entry(name).or_default() += 1;
                let Some(executor) = action.executor() else {
                    return Ok(());
                };
                let Some(record) = ground_truth.executor_record(*process, executor) else {
                    return Ok(());
                };
                if let Some(failed) = record
                    .failed_write
                    .as_ref()
                    .filter(|failed| failed.matches(action, *rule))
                {
                    let (at, now) = (failed.at, ground_truth.now);
                    let too_soon = match name {
                        // Creates share their group's backoff, which starts at the first failure.
                        // One retry may therefore follow quickly.
                        "create" => {
                            u64::from(failed.count)
                                > 2 + now.since(failed.first_failed_at).0 / MIN_BACKOFF_MS
                        }
                        _ => now.since(at).0 + 1 < backoff_ms(&ground_truth.config, failed.count),
                    };
                    if too_soon {
                        return violated(format!(
                            "{name} of executor {executor} was retried after only {} ms, \
                             following {} failures",
                            now.since(at).0,
                            failed.count
                        ));
                    }
                }
                if let Action::Resize { memory, .. } = action
                    && record.resized == Some(*memory)
                {
                    return violated(format!(
                        "executor {executor} was resized to the same memory again after a \
                         successful resize"
                    ));
                }
                if record.completed_writes.contains(&(name, uid_of(action)))
                    && matches!(name, "create" | "delete" | "mark")
                    && !record.is_out_of_view(action)
                {
                    return violated(format!(
                        "{name} of executor {executor} was repeated after it had succeeded"
                    ));
                }
                Ok(())
            }
            Output::List { .. } => {
                self.lists += 1;
                Ok(())
            }
            Output::Watch { .. } => {
                self.watches += 1;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn on_converged(&mut self) {
        *self = Self::default();
    }

    fn check_converged(
        &mut self,
        ground_truth: &GroundTruth,
        converged: &ConvergedFleet<'_>,
    ) -> Result {
        if converged.stable_for.0 == 0 {
            // The fleet never converged, which L1 reports.
            return Ok(());
        }
        let minutes = converged.stable_for.0 / 60_000;
        if converged.is_quiet && !self.writes.is_empty() {
            return violated(format!(
                "the controller made writes during {minutes} minutes after convergence: {:?}",
                self.writes
            ));
        }
        let interval = ground_truth.config.seeing.relist_every;
        let expected = interval.map_or(0, |interval| converged.stable_for.0 / interval.0.max(1));
        if self.lists > expected + EXTRA_REQUESTS {
            return violated(format!(
                "in {minutes} minutes after convergence, the controller listed {} times; \
                 expected {expected}",
                self.lists
            ));
        }
        // The API server closes a watch after 5 to 10 minutes.
        let max_watches = minutes / 4 + EXTRA_REQUESTS;
        if self.watches > max_watches {
            return violated(format!(
                "in {minutes} minutes after convergence, the controller opened {} watches",
                self.watches
            ));
        }
        Ok(())
    }
}

/// Returns the required backoff after the given number of consecutive failures.
fn backoff_ms(config: &Config, failures: u32) -> u64 {
    let doubled = 1u64
        .checked_shl(failures.saturating_sub(1))
        .unwrap_or(u64::MAX);
    MIN_BACKOFF_MS
        .saturating_mul(doubled)
        .min(config.growing.api_retry_max.0)
}
