//! Runs seeds in parallel, checks that they repeat, and shrinks the first failure.

use crate::{
    Failure, Simulation, Summary,
    record::{Detail, Job, Record},
    replay::{self, Token},
    runner::{Runner, Runners},
    state::lock,
};
use evenkeel::Span;
use evenkeel_sim::search::drop_chunks;
use std::{collections::BTreeMap, sync::Mutex, thread};

/// The first seeds run twice, and then one of each `REPEAT_INTERVAL`.
const REPEAT_FIRST: usize = 8;
const REPEAT_INTERVAL: usize = 10;
/// The maximum number of runs that shrinking takes.
const MAX_SHRINK_RUNS: u32 = 400;
/// If a failure needs more faults than this, up to `MAX_EXTRA_SEEDS` later seeds may show it with fewer.
const FEW_FAULTS: usize = 3;
const MAX_EXTRA_SEEDS: usize = 100;

/// A run that has failed, or that differs from its repetition.
#[derive(Default)]
pub(crate) struct Found {
    pub token: Token,
    pub record: Record,
    pub difference: Option<[String; 2]>,
}

/// Runs the `saved` seeds, which the summary leaves out, and then `seeds`.
#[track_caller]
pub(crate) fn search(
    simulation: &Simulation,
    saved: &[Token],
    seeds: impl Iterator<Item = u64> + Send,
) -> Result<Summary, Failure> {
    let replayed = Token::from_env();
    let is_replay = replayed.is_some();
    let mut runners = Runners::start(simulation);
    let result = match replayed {
        Some(token) => replay(&mut runners.all[0], token),
        None => run_seeds(simulation, &mut runners.all, saved, seeds),
    };
    let summary = result.map_err(|found| explain(simulation, &mut runners, *found))?;
    let mut expected = simulation.sometimes.iter().filter(|_| !is_replay);
    match expected.find(|situation| summary.reached(situation) == 0) {
        Some(situation) => Err(Failure::unreached(simulation, situation, summary.seeds())),
        None => Ok(summary),
    }
}

fn explain(simulation: &Simulation, runners: &mut Runners<'_>, mut found: Found) -> Failure {
    if found.record.problem.is_some() {
        let recorded = rerun(&mut runners.all[0], &found.token, Detail::Flights);
        if recorded.fails_like(&found.record) {
            found.record.flights = recorded.flights;
        }
    }
    Failure::new(simulation, found, runners.why_unseeded())
}

fn run(runner: &mut Runner<'_>, token: &Token, detail: Detail) -> Record {
    runner.run(&Job {
        token: token.clone(),
        detail,
        is_repetition: false,
    })
}

fn rerun(runner: &mut Runner<'_>, token: &Token, detail: Detail) -> Record {
    runner.run(&Job {
        token: token.clone(),
        detail,
        is_repetition: true,
    })
}

fn run_seeds(
    simulation: &Simulation,
    runners: &mut [Runner<'_>],
    saved: &[Token],
    seeds: impl Iterator<Item = u64> + Send,
) -> Result<Summary, Box<Found>> {
    for saved in saved {
        let token = simulation.token(saved.seed, saved.period);
        check(&mut runners[0], token, false).map_err(|it| shrink_faults(&mut runners[0], it))?;
    }
    let period = fault_period(simulation, &mut runners[0])?;
    let seeds = Mutex::new(seeds.enumerate());
    let (summary, failures) = (Mutex::default(), Mutex::new(BTreeMap::new()));
    let taken = Mutex::new(BTreeMap::new());
    let next_seed = || {
        let (position, seed) = lock(&failures).is_empty().then(|| lock(&seeds).next())??;
        lock(&taken).insert(position, seed);
        Some((position, seed))
    };
    let work = |runner: &mut Runner<'_>| {
        while let Some((position, seed)) = next_seed() {
            let repeats = simulation.requires_determinism
                && (position < REPEAT_FIRST || position % REPEAT_INTERVAL == 0);
            match check(runner, simulation.token(seed, period), repeats) {
                Ok(record) => Summary::add(&mut lock(&summary), &record),
                Err(found) => drop(lock(&failures).insert(position, found)),
            }
        }
    };
    thread::scope(|scope| {
        for runner in &mut *runners {
            scope.spawn(|| work(runner));
        }
    });
    // All earlier seeds have finished, so the result does not depend on the threads.
    if let Some((position, found)) = lock(&failures).pop_first() {
        let mut taken = std::mem::take(&mut *lock(&taken));
        taken.extend(lock(&seeds).by_ref().take(MAX_EXTRA_SEEDS));
        let later = taken.range(position + 1..).take(MAX_EXTRA_SEEDS);
        let later = later.map(|(_, seed)| simulation.token(*seed, period));
        return Err(simplest(&mut runners[0], found, later));
    }
    let summary = lock(&summary).clone();
    assert!(summary.seeds() > 0, "the range of seeds is empty");
    Ok(summary)
}

/// Returns the time within which random faults start. By default, this is the duration of a run
/// without faults, so that they reach every phase of the engine.
fn fault_period(simulation: &Simulation, runner: &mut Runner<'_>) -> Result<Span, Box<Found>> {
    if simulation.random_faults().is_empty() {
        return Ok(Span(0));
    }
    if let Some(period) = simulation.fault_period {
        return Ok(period);
    }
    let duration = check(runner, Token::default(), false)?.duration;
    Ok(Span::seconds(duration.0.div_ceil(1000).max(1)))
}

/// Executes a run, and repeats it if it fails or `repeats` is set.
fn check(runner: &mut Runner<'_>, token: Token, repeats: bool) -> Result<Record, Box<Found>> {
    let detail = if repeats {
        Detail::Events
    } else {
        Detail::Result
    };
    let record = run(runner, &token, detail);
    let mut difference = None;
    if record.problem.is_some() || repeats {
        difference = record.difference(&rerun(runner, &token, Detail::Events));
    }
    if record.problem.is_none() && difference.is_none() {
        return Ok(record);
    }
    Err(Box::new(Found {
        token,
        record,
        difference,
    }))
}

/// Shrinks a failure, and looks among the `later` runs for the same one with fewer faults.
fn simplest(
    runner: &mut Runner<'_>,
    found: Box<Found>,
    mut later: impl Iterator<Item = Token>,
) -> Box<Found> {
    let mut best = shrink_faults(runner, found);
    while best.record.problem.is_some()
        && best.record.faults.len() > FEW_FAULTS
        && let Some(token) = later.next()
    {
        if let Err(found) = check(runner, token, false)
            && found.record.fails_like(&best.record)
        {
            let found = shrink_faults(runner, found);
            if found.record.faults.len() < best.record.faults.len() {
                best = found;
            }
        }
    }
    best
}

fn shrink_faults(runner: &mut Runner<'_>, mut found: Box<Found>) -> Box<Found> {
    if found.record.problem.is_none() {
        return found;
    }
    let (mut token, mut runs) = (found.token.clone(), 0..MAX_SHRINK_RUNS);
    found.token.faults = shrink(token.faults.clone(), |faults| {
        runs.next()?;
        token.faults = faults.to_vec();
        let record = rerun(runner, &token, Detail::Result);
        let still_fails = record.fails_like(&found.record);
        if still_fails {
            found.record = record;
        }
        Some(still_fails)
    });
    if found.difference.is_none() {
        let repeated = rerun(runner, &found.token, Detail::Events);
        found.difference = found.record.difference(&repeated);
    }
    found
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

fn replay(runner: &mut Runner<'_>, token: Token) -> Result<Summary, Box<Found>> {
    eprintln!("{} is set, so only {token} runs", replay::VARIABLE);
    let record = run(runner, &token, Detail::Verbose);
    if record.problem.is_some() {
        let difference = None;
        return Err(Box::new(Found {
            token,
            record,
            difference,
        }));
    }
    let mut summary = Summary::default();
    summary.add(&record);
    Ok(summary)
}
