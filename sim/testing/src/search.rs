//! Runs seeds in parallel, checks that they repeat, and shrinks the first failure.

use crate::{
    Failure, Fault, Simulation, fault,
    replay::{self, Token},
    run::{Plan, run},
    state::{Log, lock},
    trace::first_difference,
};
use evenkeel::Span;
use evenkeel_sim::search::drop_chunks;
use std::{collections::BTreeMap, fmt, sync::Mutex, thread};

/// The first seeds run twice, and then one of each `REPEAT_INTERVAL`.
const REPEAT_FIRST: usize = 8;
const REPEAT_INTERVAL: usize = 10;
/// The maximum number of runs that shrinking takes.
const MAX_SHRINK_RUNS: u32 = 400;

/// The coverage of a successful check.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    seeds: u64,
    faults: BTreeMap<Fault, u64>,
    reached: BTreeMap<String, u64>,
}

impl Summary {
    /// Returns the number of seeds that ran.
    #[must_use]
    pub fn seeds(&self) -> u64 {
        self.seeds
    }

    /// Returns how many faults of this kind were injected. A fault does not count if it had no
    /// victim, such as a crash while no worker was running.
    #[must_use]
    pub fn injected(&self, fault: Fault) -> u64 {
        self.faults.get(&fault).copied().unwrap_or(0)
    }

    /// Returns the number of seeds that [reached](crate::reached) this situation.
    #[must_use]
    pub fn reached(&self, situation: &str) -> u64 {
        self.reached.get(situation).copied().unwrap_or(0)
    }

    fn add(&mut self, log: &Log) {
        self.seeds += 1;
        for situation in &log.observed.reached {
            *self.reached.entry(situation.clone()).or_default() += 1;
        }
        for fault in log.faults.iter().filter_map(|(fault, _)| *fault) {
            *self.faults.entry(fault).or_default() += 1;
        }
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} seeds passed", self.seeds)?;
        let mut faults = self.faults.iter();
        faults.try_for_each(|(fault, count)| write!(f, ", {count} × {fault:?}"))
    }
}

/// A run that has failed, or that differs from its repetition.
struct Found {
    plan: Plan,
    log: Log,
    difference: Option<[String; 2]>,
}

/// Runs the `saved` seeds, which the summary leaves out, and then `seeds`.
pub(crate) fn search(
    simulation: &Simulation,
    saved: &[Token],
    seeds: impl Iterator<Item = u64> + Send,
) -> Result<Summary, Failure> {
    if let Some(token) = Token::from_env() {
        return replay(simulation, &token);
    }
    for token in saved {
        let checked = check(
            simulation,
            plan(simulation, token.seed, token.period),
            false,
        );
        checked.map_err(|found| explain(simulation, *found))?;
    }
    let period = fault_period(simulation).map_err(|found| explain(simulation, *found))?;
    let seeds = Mutex::new(seeds.enumerate());
    let (summary, failures) = (Mutex::default(), Mutex::new(BTreeMap::new()));
    let next_seed = || lock(&failures).is_empty().then(|| lock(&seeds).next())?;
    let work = || {
        while let Some((position, seed)) = next_seed() {
            let repeats = position < REPEAT_FIRST || position % REPEAT_INTERVAL == 0;
            match check(simulation, plan(simulation, seed, period), repeats) {
                Ok((log, _)) => Summary::add(&mut lock(&summary), &log),
                Err(found) => drop(lock(&failures).insert(position, found)),
            }
        }
    };
    thread::scope(|scope| {
        for _ in 0..simulation.threads {
            scope.spawn(work);
        }
    });
    // All earlier seeds have finished, so the result does not depend on the threads.
    if let Some((_, found)) = lock(&failures).pop_first() {
        return Err(explain(simulation, *found));
    }
    let summary = lock(&summary).clone();
    assert!(summary.seeds > 0, "the range of seeds is empty");
    let mut expected = simulation.sometimes.iter();
    match expected.find(|situation| summary.reached(situation) == 0) {
        Some(situation) => Err(Failure::unreached(situation, summary.seeds)),
        None => Ok(summary),
    }
}

/// Returns the time within which random faults start. By default, this is the duration of a run
/// without faults, so that they reach every phase of the engine.
fn fault_period(simulation: &Simulation) -> Result<Span, Box<Found>> {
    if simulation.random_faults().is_empty() {
        return Ok(Span(0));
    }
    if let Some(period) = simulation.fault_period {
        return Ok(period);
    }
    let (_, duration) = check(simulation, Plan::new(0, Span(0), Vec::new()), false)?;
    Ok(Span::seconds(duration.0.div_ceil(1000).max(1)))
}

fn plan(simulation: &Simulation, seed: u64, period: Span) -> Plan {
    let kinds = simulation.random_faults();
    let faults = fault::draw(seed, &kinds, period, &simulation.scripted);
    Plan::new(seed, period, faults)
}

/// Runs a plan, and runs it again if it fails or `repeats` is set.
fn check(simulation: &Simulation, plan: Plan, repeats: bool) -> Result<(Log, Span), Box<Found>> {
    let (log, duration) = run(simulation, &plan, Log::default());
    let mut difference = None;
    if log.problem.is_some() || repeats && simulation.requires_determinism {
        let (second, _) = run(simulation, &plan, Log::default());
        difference = compare(&log, &second);
    }
    if log.problem.is_none() && difference.is_none() {
        return Ok((log, duration));
    }
    Err(Box::new(Found {
        plan,
        log,
        difference,
    }))
}

fn compare(first: &Log, second: &Log) -> Option<[String; 2]> {
    first_difference(&first.entries, &second.entries).or_else(|| {
        let results = [first, second].map(|log| match &log.problem {
            Some(problem) => problem.message.clone(),
            None => "the run passes".to_owned(),
        });
        (results[0] != results[1]).then_some(results)
    })
}

fn recording() -> Log {
    Log {
        flights: Some(Vec::new()),
        ..Log::default()
    }
}

fn explain(simulation: &Simulation, mut found: Found) -> Failure {
    let drawn = found.plan.faults.len();
    if let Some(key) = found.log.problem.as_ref().map(|it| it.key.clone()) {
        let fails = |log: &Log| log.problem.as_ref().is_some_and(|it| it.key == key);
        let whole = found.plan.clone();
        let mut runs = 0..MAX_SHRINK_RUNS;
        found.plan.faults = shrink(found.plan.faults, |faults| {
            runs.next()?;
            let (log, _) = run(simulation, &whole.with_faults(faults), Log::default());
            let still_fails = fails(&log);
            if still_fails {
                found.log = log;
            }
            Some(still_fails)
        });
        let (recorded, _) = run(simulation, &found.plan, recording());
        found.difference = (found.difference).or_else(|| compare(&found.log, &recorded));
        if fails(&recorded) {
            found.log = recorded;
        }
    }
    Failure::new(&found.plan, drawn, found.log, found.difference)
}

/// Returns the fewest faults that it finds for which `still_fails` holds.
fn shrink<T: Clone>(
    mut faults: Vec<T>,
    mut still_fails: impl FnMut(&[T]) -> Option<bool>,
) -> Vec<T> {
    let all = faults.clone();
    loop {
        let before = faults.len();
        faults = drop_chunks(faults, &mut still_fails);
        if faults.len() == before {
            break;
        }
    }
    // Faults shift the timing for each other, so one that was dropped may be enough by itself.
    if faults.len() > 1
        && let Some(single) = all.chunks(1).find(|it| still_fails(it) == Some(true))
    {
        return single.to_vec();
    }
    faults
}

fn replay(simulation: &Simulation, token: &Token) -> Result<Summary, Failure> {
    let mut plan = plan(simulation, token.seed, token.period);
    let drawn = plan.faults.len();
    (plan.faults).retain(|(index, _)| token.faults.contains(index));
    eprintln!("{} is set, so only {token} runs", replay::VARIABLE);
    let log = Log {
        is_verbose: true,
        ..recording()
    };
    let (log, _) = run(simulation, &plan, log);
    if log.problem.is_some() {
        return Err(Failure::new(&plan, drawn, log, None));
    }
    let mut summary = Summary::default();
    summary.add(&log);
    Ok(summary)
}
