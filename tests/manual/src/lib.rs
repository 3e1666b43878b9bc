//! Every Rust block of the manual and the README, compiled exactly as it is printed.
//!
//! Each block is a module of its own, so it must contain whole items and its own imports.

#![allow(
    dead_code,
    unnameable_test_items,
    reason = "the snippets are compiled, but not run"
)]
#![allow(
    clippy::duplicate_mod,
    reason = "a tutorial's programs share their modules"
)]
#![cfg_attr(
    not(test),
    allow(unused_imports, reason = "only tests use some imports")
)]

include!(concat!(env!("OUT_DIR"), "/snippets.rs"));

/// Also runs the README's program. `sim/testing/tests/readme.rs` runs its simulated test.
#[cfg(doctest)]
#[doc = include_str!("../../../README.md")]
struct Readme;
