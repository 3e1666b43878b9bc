//! Fuzzes the replay of flight records and their report pages.
#![cfg_attr(fuzzing, no_main)]

evenkeel_fuzz::target!(flight_record);
