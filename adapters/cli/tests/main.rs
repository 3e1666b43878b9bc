//! The command as it is used, in one program: each further one would be linked anew.

mod api_protection;
mod chaos;
mod command;
mod completions;
mod config;
mod docs;
mod import;
mod import_spark;
mod kit;
mod logging;
mod manage;
mod names;
mod pool;
mod processes;
mod python;
mod reload;
mod run_output;
mod secrets;
mod server;
mod serving;
mod spark_pods;
mod terminal;
mod validate;
mod waits;
