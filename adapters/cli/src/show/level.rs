//! How much what happens matters: from which level of the log on it is told.

use crate::run::running_fleet::Event;
use evenkeel::core::output::{Cause, Notice};
use tracing::Level;

/// The level of an event. What went wrong and that it is over have the same, so that no reader has one without the other.
pub fn for_event(event: &Event) -> Level {
    match event {
        Event::Notice(notice) => match notice {
            Notice::Halted => Level::ERROR,
            Notice::Lost { cause, .. } if is_intended(cause) => Level::INFO,
            Notice::Lost { .. }
            | Notice::Raised(_)
            | Notice::Cleared(_)
            | Notice::Backoff { .. } => Level::WARN,
            Notice::Started { .. } | Notice::Drain { .. } | Notice::Refuse { .. } => Level::INFO,
        },
        Event::Action { .. } => Level::INFO,
        // Only those that are trouble are told.
        Event::Answer { .. } | Event::Trouble(_) => Level::WARN,
    }
}

/// Whether the engine, the fleet or the executor itself meant it to end so.
fn is_intended(cause: &Cause) -> bool {
    matches!(
        cause,
        Cause::Completed | Cause::Released | Cause::Killed | Cause::Shrunk | Cause::Rolled
    )
}
