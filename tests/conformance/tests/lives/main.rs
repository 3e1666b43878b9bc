//! Tests with recorded pod traces: how the library interprets them, and whether the fake and
//! process adapters reproduce them.

mod format;
mod on_fake;
mod on_processes;
mod outcomes;
