//! All end-to-end tests of the CLI, in one binary, because each additional binary would have to be
//! linked separately.

mod alerts;
#[cfg(target_os = "linux")]
mod api_protection;
#[cfg(target_os = "linux")]
mod chaos;
mod command;
mod completions;
mod config;
mod docs;
mod docs_generated;
mod exit_status;
mod hire;
mod import;
mod import_fields;
mod import_mistakes;
mod import_operators;
mod kit;
#[cfg(target_os = "linux")]
mod local_workers;
mod logging;
mod manage;
mod many_groups;
mod names;
mod pool;
mod pool_access;
#[cfg(target_os = "linux")]
mod pool_callers;
#[cfg(target_os = "linux")]
mod pool_sharing;
#[cfg(target_os = "linux")]
mod processes;
mod python;
mod reload;
mod resource;
mod run_output;
mod secrets;
mod server;
#[cfg(target_os = "linux")]
mod service;
mod serving;
#[path = "../../tests/skip.rs"]
mod skip;
#[cfg(target_os = "linux")]
mod slow_readers;
mod standard_streams;
mod stopping;
#[cfg(target_os = "linux")]
mod targets;
#[cfg(target_os = "linux")]
mod terminal;
mod tls;
mod untrusted_input;
mod validate;
mod verdict;
mod waits;
