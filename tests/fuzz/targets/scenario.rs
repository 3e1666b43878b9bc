//! Fuzzes the parsing and execution of scenario files.
#![cfg_attr(fuzzing, no_main)]

evenkeel_fuzz::target!(scenario);
