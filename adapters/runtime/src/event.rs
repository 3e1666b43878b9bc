//! The events that a running fleet emits, and the stream that delivers them.

use crate::{
    diagnostic::{Diagnostic, Warning},
    drop_guard::Ownership,
    status_lines,
};
use evenkeel_core::{
    ActionId,
    observed::Outcome,
    output::{Action, Notice},
};
use futures_util::Stream;
use std::{
    fmt,
    pin::Pin,
    task::{Context, Poll},
};
use tokio::sync::mpsc;

/// An event emitted by a running fleet. `Display` gives one line for a log, whose wording may change.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Event {
    /// A notice for the engine, for example that an executor started or was lost.
    Notice(Notice),
    /// A write to the cluster is starting. Emitted only with
    /// [`FleetBuilder::emit_actions`](super::FleetBuilder::emit_actions).
    Action {
        /// The action's id, repeated in the matching [`Event::Answer`].
        id: ActionId,
        /// The write to perform.
        action: Action,
    },
    /// The result of a write to the cluster. Emitted only with
    /// [`FleetBuilder::emit_actions`](super::FleetBuilder::emit_actions).
    Answer {
        /// The id of the matching [`Event::Action`].
        id: ActionId,
        /// Whether the write took effect, as far as that is known.
        outcome: Outcome,
    },
    /// A diagnostic for the operator, for example that the connection to the cluster failed or
    /// recovered. To match on it, use [`Event::warning`] or [`Event::diagnostic`].
    Trouble(Warning),
}

impl Event {
    /// Returns the warning that this event carries, or `None` for any other event.
    #[must_use]
    pub fn warning(&self) -> Option<&Warning> {
        match self {
            Self::Trouble(warning) => Some(warning),
            _ => None,
        }
    }

    /// Returns the diagnostic of a [warning](Self::warning), or `None` for any other event.
    #[must_use]
    pub fn diagnostic(&self) -> Option<&Diagnostic> {
        self.warning()?.diagnostic()
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Notice(notice) => notice.fmt(f),
            Self::Action { id, action } => write!(f, "action {}: {action}", id.0),
            Self::Answer { id, outcome } => {
                let problem = status_lines::outcome_error(outcome);
                write!(
                    f,
                    "action {}: {}",
                    id.0,
                    problem.as_deref().unwrap_or("done")
                )
            }
            Self::Trouble(warning) => warning.fmt(f),
        }
    }
}

/// The fleet's events, in order: a `Stream` that ends when the fleet has ended.
#[derive(Debug)]
pub struct Events {
    pub(super) receiver: mpsc::UnboundedReceiver<Event>,
    pub(super) _ownership: Ownership,
}

impl Events {
    /// Waits for the next event. Returns `None` once the fleet has ended. Cancellation-safe.
    pub async fn recv(&mut self) -> Option<Event> {
        self.receiver.recv().await
    }

    /// Returns the next event if one is already queued, without waiting.
    pub fn try_recv(&mut self) -> Option<Event> {
        self.receiver.try_recv().ok()
    }
}

impl Stream for Events {
    type Item = Event;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Event>> {
        self.receiver.poll_recv(context)
    }
}
