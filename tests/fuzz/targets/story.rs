//! Fuzzes the parsers for simulator test cases and explorer paths.
#![cfg_attr(fuzzing, no_main)]

evenkeel_fuzz::target!(story);
