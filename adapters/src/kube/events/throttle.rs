//! When something is told: what lasts, once when it begins, and now and then while it goes on.

use std::{collections::BTreeMap, time::Duration};
use tokio::time::Instant;

/// Told when nothing is wrong any more.
pub(super) const RECOVERED: &str = "Recovered";

/// How soon, and how often, something is told.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    /// What is over sooner is not told.
    pub lasts: Duration,
    /// The same kind of thing is not told again before this has passed; and then it is, while it goes on.
    pub again: Duration,
}

impl Default for Pace {
    /// What is wrong for 10 seconds, every 5 minutes: Kubernetes forgets Events after an hour.
    fn default() -> Self {
        Self {
            lasts: Duration::from_secs(10),
            again: Duration::from_secs(300),
        }
    }
}

/// What was wrong lately.
pub(super) struct Throttle {
    pace: Pace,
    problems: BTreeMap<String, Problem>,
    /// Something was told, and not yet that it is over.
    recovery_pending: bool,
}

struct Problem {
    note: String,
    since: Instant,
    /// Since when it is away. What comes back soon was never over: a full quota is tried now and then.
    absent_since: Option<Instant>,
    reported_at: Option<Instant>,
}

impl Problem {
    fn due_at(&self, pace: Pace) -> Option<Instant> {
        let first_due = self.since + pace.lasts;
        let next_due = self
            .reported_at
            .map_or(first_due, |reported_at| reported_at + pace.again);
        self.absent_since
            .is_none()
            .then_some(first_due.max(next_due))
    }
}

impl Throttle {
    pub(super) fn new(pace: Pace) -> Self {
        Self {
            pace,
            problems: BTreeMap::new(),
            recovery_pending: false,
        }
    }

    /// Takes in what is wrong now.
    pub(super) fn observe(&mut self, now: Instant, current: BTreeMap<String, String>) {
        for (reason, problem) in &mut self.problems {
            if !current.contains_key(reason) {
                problem.absent_since.get_or_insert(now);
            }
        }
        for (reason, note) in current {
            let problem = self.problems.entry(reason).or_insert_with(|| Problem {
                note: String::new(),
                since: now,
                absent_since: None,
                reported_at: None,
            });
            problem.note = note;
            let absent_since = problem.absent_since.take();
            if absent_since.is_some_and(|absent_since| now - absent_since >= self.pace.lasts) {
                problem.since = now;
            }
        }
    }

    /// What is to be told now, and counts as told from here on.
    pub(super) fn take_due(&mut self, now: Instant) -> Vec<(String, String)> {
        let pace = self.pace;
        let mut due = Vec::new();
        for (reason, problem) in &mut self.problems {
            if problem.due_at(pace).is_some_and(|at| at <= now) {
                problem.reported_at = Some(now);
                self.recovery_pending = true;
                due.push((reason.clone(), problem.note.clone()));
            }
        }
        if self.recovery_due_at().is_some_and(|at| at <= now) {
            self.recovery_pending = false;
            let note = "all that was wrong is over";
            due.push((RECOVERED.to_owned(), note.to_owned()));
        }
        due
    }

    /// When it is to be told that nothing is wrong any more, if nothing changes.
    fn recovery_due_at(&self) -> Option<Instant> {
        let absent_since = self.problems.values().map(|problem| problem.absent_since);
        let last = absent_since
            .collect::<Option<Vec<_>>>()?
            .into_iter()
            .max()?;
        self.recovery_pending.then_some(last + self.pace.lasts)
    }

    /// When something is due, if nothing changes.
    pub(super) fn next_wake(&self) -> Option<Instant> {
        let due = self
            .problems
            .values()
            .filter_map(|problem| problem.due_at(self.pace));
        due.chain(self.recovery_due_at()).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What is told, and in which second, where this is wrong in each of them.
    fn simulate(
        seconds: u64,
        problems_at: impl Fn(u64) -> Vec<&'static str>,
    ) -> Vec<(u64, String)> {
        let start = Instant::now();
        let mut throttle = Throttle::new(Pace::default());
        let mut reported = Vec::new();
        for second in 0..seconds {
            let now = start + Duration::from_secs(second);
            let current = problems_at(second).into_iter();
            throttle.observe(
                now,
                current
                    .map(|reason| (reason.to_owned(), String::new()))
                    .collect(),
            );
            reported.extend(
                throttle
                    .take_due(now)
                    .into_iter()
                    .map(|(reason, _)| (second, reason)),
            );
        }
        reported
    }

    fn to_owned(expected: &[(u64, &str)]) -> Vec<(u64, String)> {
        expected
            .iter()
            .map(|(at, reason)| (*at, (*reason).to_owned()))
            .collect()
    }

    #[test]
    fn brief_problem_is_not_reported() {
        assert_eq!(
            simulate(100, |second| if second < 9 { vec!["A"] } else { vec![] }),
            []
        );
    }

    #[test]
    fn lasting_problem_is_repeated_until_recovery() {
        let until_400 = |second| if second < 400 { vec!["A"] } else { vec![] };
        let expected = to_owned(&[(10, "A"), (310, "A"), (410, RECOVERED)]);
        assert_eq!(simulate(2000, until_400), expected);
    }

    #[test]
    fn short_gap_is_not_a_recovery() {
        let gap_every_8s = |second| if second % 8 == 7 { vec![] } else { vec!["A"] };
        assert_eq!(simulate(300, gap_every_8s), to_owned(&[(10, "A")]));
    }

    #[test]
    fn flapping_problem_is_reported_at_most_twelve_times_an_hour() {
        let half_of_each_minute = |second| {
            if second % 60 < 30 {
                vec!["A", "B"]
            } else {
                vec![]
            }
        };
        let reported = simulate(3600, half_of_each_minute);
        for reason in ["A", "B", RECOVERED] {
            let times = reported.iter().filter(|(_, name)| name == reason).count();
            assert!((1..=12).contains(&times), "{reason}: {times}");
        }
    }
}
