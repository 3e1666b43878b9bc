//! Fuzzes the fleet file parser.
#![cfg_attr(fuzzing, no_main)]

evenkeel_fuzz::target!(fleet_file);
