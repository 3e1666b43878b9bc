//! Detects bugs with the search of the async runtime, on the simulated cluster or on `KubeCluster`.

use evenkeel_kube_search::engine::{self, Connect};
use evenkeel_planted::{bugs::Bug, switch};
use evenkeel_testing::Simulation;

const SEEDS: u64 = 1000;

/// Describes the first failure that the bug causes. Its seed must pass without the bug.
pub fn find(bug: &Bug, connect: Connect, threads: usize) -> Result<String, String> {
    // Seeded processes would repeat this program's earlier searches.
    let base = Simulation::new().threads(threads).allow_nondeterminism();
    let result = switch::with_bug_globally(bug, || engine::check(base.clone(), connect, 0..SEEDS));
    let failure = result.err().ok_or(format!("{SEEDS} seeds pass"))?;
    let (seed, faults) = (failure.seed(), failure.faults().len());
    engine::check(base, connect, seed..seed + 2)
        .map_err(|it| format!("seed {} also fails without the bug", it.seed()))?;
    let message = failure.message().replace('\n', " ");
    Ok(format!("seed {seed} with {faults} faults: {message}"))
}
