//! Runs this test binary itself as the simulated program.

#![cfg(supported)]

mod differential;
mod failures;
mod files;
mod kit;
mod network;
#[path = "../../../adapters/tests/skip.rs"]
mod skip;
mod storage;
mod threads;
