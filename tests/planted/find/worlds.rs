//! Detects bugs by exhaustively exploring worlds of one or two executors, with a fault or a crash.

use evenkeel::core::config::EngineMode;
use evenkeel_planted::{bugs::Bug, switch};
use evenkeel_sim::explore::{Order, Progress, Scope, explore, replay};

fn scope(name: &str) -> Option<Scope> {
    let (engine, targets, faults, crashes) = match name {
        "one-too-many" => (EngineMode::None, vec![2], 0, 0),
        "in-flight-forgotten" | "lost-again" => (EngineMode::None, vec![2], 1, 0),
        "never-again" => (EngineMode::None, vec![1], 1, 0),
        "early-idle-lost" => (EngineMode::Registering, vec![2, 1], 1, 1),
        _ => return None,
    };
    Some(Scope {
        engine,
        targets,
        order: Order::Prompt,
        faults,
        crashes,
    })
}

/// Explores the bug's world, checks that the violation reproduces on the recorded path, and
/// describes it.
pub fn find(bug: &Bug, jobs: usize) -> Result<String, String> {
    let scope = scope(&bug.name).ok_or("no small world is defined for this bug")?;
    switch::with_bug_globally(bug, || {
        let found = explore(&scope, jobs, &Progress::default());
        let found = found.ok_or_else(|| format!("no violation in {scope:?}"))?;
        if replay(&found.path).0.as_ref() != Some(&found.violation) {
            return Err(format!(
                "{}: the violation does not reproduce on its recorded path",
                found.violation
            ));
        }
        let steps = found.path.choices.len();
        Ok(format!(
            "{} breaks after {steps} steps",
            found.violation.invariant
        ))
    })
}
