//! Fuzzes the API server's watch stream.
#![cfg_attr(fuzzing, no_main)]

evenkeel_fuzz::target!(watch);
