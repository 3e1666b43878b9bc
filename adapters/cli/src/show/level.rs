//! Assigns a log level to each event of a run.

use evenkeel::Event;
use evenkeel::core::output::{Cause, Notice};
use tracing::Level;

/// Returns the level of an event. A problem and its recovery have the same level, so a filter never
/// shows one without the other.
pub fn for_event(event: &Event) -> Level {
    match event {
        Event::Notice(notice) => match notice {
            Notice::Halted => Level::ERROR,
            Notice::Lost { cause, .. } if is_intended(cause) => Level::INFO,
            Notice::Lost { .. }
            | Notice::Raised(_)
            | Notice::Cleared(_)
            | Notice::Backoff { .. } => Level::WARN,
            _ => Level::INFO,
        },
        // Responses are only printed if the request failed.
        Event::Answer { .. } | Event::Trouble(_) => Level::WARN,
        _ => Level::INFO,
    }
}

/// Returns whether the engine, the fleet or the executor itself intended the termination.
fn is_intended(cause: &Cause) -> bool {
    matches!(
        cause,
        Cause::Completed | Cause::Released | Cause::Killed | Cause::Shrunk | Cause::Rolled
    )
}
