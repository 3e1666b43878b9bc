//! Deliberately planted bugs. Each is an edit to the core or the runtime that is defined in `bugs`
//! and applied to a copy.
//!
//! Modules: `bugs` loads the definitions, `text` applies edits to source text, `copy` maintains the
//! copy, `switch` selects the bug that is enabled for a thread, and `args` defines the command
//! line.

pub mod args;
pub mod bugs;
pub mod copy;
pub mod switch;
pub mod text;
