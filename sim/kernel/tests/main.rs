//! Runs this test binary itself as the simulated program.

#![cfg(supported)]

mod failures;
mod files;
mod kit;
mod network;
mod threads;
