//! Fuzzes the API server's responses to lists of pods and claims.
#![cfg_attr(fuzzing, no_main)]

evenkeel_fuzz::target!(listing);
