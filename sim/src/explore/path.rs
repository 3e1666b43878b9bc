//! Counterexample paths: replaying, shrinking, and reading and writing them as text.

use super::{Choice, Scope, liveness::ConvergingStates, state::State};
use crate::{case_file::first_line, invariants::Violation, recorder::Recorder};
use evenkeel::core::Time;
use serde::Deserialize;
use std::{fmt::Write, sync::Arc};

/// Version of the path file format.
const FORMAT: u32 = 1;

/// A sequence of transitions through the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path {
    /// The parameters of the model.
    pub scope: Scope,
    /// The transitions, in order. A transition that is not enabled when its turn comes is skipped.
    pub choices: Vec<Choice>,
}

/// Error for a file that is not a valid path.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct PathError(String);

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
struct File {
    format: u32,
    scope: Scope,
    path: Vec<Choice>,
}

/// Replays `choices` up to the first invariant violation. Returns the final state and the choices
/// that were enabled. If the fault and crash budgets are used up, also runs the liveness check.
pub(super) fn replay_choices(
    scope: &Arc<Scope>,
    choices: &[Choice],
    recorder: Option<Recorder>,
) -> (State, Vec<Choice>) {
    let mut state = State::initial(Arc::clone(scope), recorder);
    let mut taken = Vec::new();
    for choice in choices {
        if state.violation().is_some() {
            break;
        }
        if state.try_apply(*choice) {
            taken.push(*choice);
        }
    }
    if state.violation().is_none() && state.is_budget_exhausted() {
        // Any violation is recorded in the state, so the result can be ignored.
        let fingerprint = state.fingerprint();
        let _ = ConvergingStates::default().check_convergence(&mut state, fingerprint);
    }
    (state, taken)
}

/// Shrinks a path while it still violates the same invariant, by removing runs of choices of
/// decreasing length.
pub(super) fn shrink(scope: &Arc<Scope>, path: Vec<Choice>) -> (Vec<Choice>, Violation) {
    let find_violation = |choices: &[Choice]| {
        let (state, taken) = replay_choices(scope, choices, None);
        Some((taken, state.violation()?.clone()))
    };
    let not_reproduced = || Violation {
        invariant: "L1",
        at: Time(0),
        what: "replaying the path did not reproduce the violation: the controller is not \
             deterministic"
            .to_owned(),
    };
    let (mut best, mut violation) =
        find_violation(&path).unwrap_or_else(|| (path, not_reproduced()));
    let mut length = best.len().div_ceil(2);
    while length > 0 {
        let mut at = 0;
        while at < best.len() {
            let mut candidate = best.clone();
            candidate.drain(at..(at + length).min(best.len()));
            match find_violation(&candidate) {
                Some((taken, found)) if found.invariant == violation.invariant => {
                    (best, violation) = (taken, found);
                }
                _ => at += length,
            }
        }
        length = match length {
            1 => 0,
            _ => length.div_ceil(2),
        };
    }
    (best, violation)
}

impl Path {
    /// Reads the file at `path`.
    ///
    /// # Errors
    /// Fails if the file cannot be read or is not a valid path. The error gives the file, the
    /// location and the problem.
    pub fn read(path: &std::path::Path) -> Result<Self, PathError> {
        let with_file_name = |reason: String| PathError(format!("{}: {reason}", path.display()));
        let text = evenkeel_file::text(path).map_err(|error| PathError(error.to_string()))?;
        Self::parse(&text).map_err(|PathError(reason)| with_file_name(reason))
    }

    /// Parses a path from YAML text.
    ///
    /// # Errors
    /// See [`read`](Self::read).
    pub fn parse(text: &str) -> Result<Self, PathError> {
        let file: File =
            serde_saphyr::from_str(text).map_err(|error| PathError(first_line(&error)))?;
        if file.format != FORMAT {
            return Err(PathError(format!(
                "format: {} is not supported; this version reads format {FORMAT}",
                file.format
            )));
        }
        file.scope.validate().map_err(PathError)?;
        Ok(Self {
            scope: file.scope,
            choices: file.path,
        })
    }

    /// Formats the path as YAML, with the violation and the timeline as comments.
    #[must_use]
    pub fn write(&self, violation: &Violation, timeline: &[String]) -> String {
        let scope = serde_json::to_string(&self.scope).unwrap_or_default();
        let mut text = String::from(
            "# A path found by evenkeel-sim explore. To replay it: evenkeel-sim explore --replay \
             FILE\n",
        );
        let _ = writeln!(
            text,
            "# Violates {}: {}",
            violation.invariant, violation.what
        );
        let _ = writeln!(text, "format: {FORMAT}\nscope: {scope}\npath:");
        for choice in &self.choices {
            let choice = serde_json::to_string(choice).unwrap_or_default();
            let _ = writeln!(text, "  - {choice}");
        }
        text.push_str("# Timeline, in milliseconds of simulated time:\n");
        for line in timeline {
            let _ = writeln!(text, "# {line}");
        }
        text
    }
}
