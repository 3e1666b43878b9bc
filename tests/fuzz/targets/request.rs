//! Fuzzes requests to the control API.
#![cfg_attr(fuzzing, no_main)]

evenkeel_fuzz::target!(request);
