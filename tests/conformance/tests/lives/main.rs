//! The lives of real pods: what the library makes of them, and whether the fake and processes give the same.

mod format;
mod on_fake;
mod on_processes;
mod outcomes;
