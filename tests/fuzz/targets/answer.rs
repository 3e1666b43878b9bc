//! Fuzzes the API server's responses to pod writes and lease reads.
#![cfg_attr(fuzzing, no_main)]

evenkeel_fuzz::target!(answer);
