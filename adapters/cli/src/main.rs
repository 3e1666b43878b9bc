//! The `evenkeel` command: runs, checks and replays fleets.

mod args;
mod client;
mod complete;
mod config;
mod escape;
mod exit;
mod explain;
mod hire;
mod import;
mod log;
mod manage;
mod messages;
mod operator;
mod print;
mod replay;
mod report;
mod run;
mod runtime;
mod show;
mod streams;
mod validate;
mod verdict;
mod wait;

use args::{Cli, Command};
use clap::Parser;
use evenkeel_file::stdio;
use exit::CliError;
use std::process::ExitCode;

fn main() -> ExitCode {
    complete::complete_if_requested();
    let cli = Cli::parse();
    let default_log = matches!(cli.command, Command::Operator(_)).then_some(operator::DEFAULT_LOG);
    let runs_fleets = matches!(cli.command, Command::Run(_) | Command::Operator(_));
    let _streams = runs_fleets.then(streams::spool);
    let run_level = log::init(cli.log, default_log);
    let result = match cli.command {
        Command::Run(args) => run::run(&args, run_level),
        Command::Validate(args) => validate::validate(&args),
        Command::Config(args) => config::config(&args),
        Command::Import(args) => import::import(&args),
        Command::Replay(args) => replay::replay(&args),
        Command::Report(args) => report::report(&args),
        Command::Explain(args) => explain::explain(&args),
        Command::Status(args) => manage::status(&args),
        Command::Scale(args) => manage::scale(&args),
        Command::Roll(args) => manage::roll(&args),
        Command::Kill(args) => manage::kill(&args),
        Command::Suspend(args) => manage::suspend(&args),
        Command::Resume(args) => manage::resume(&args),
        Command::Stop(args) => manage::stop(&args),
        Command::Logs(args) => manage::logs(&args),
        Command::Hire(args) => hire::hire(&args),
        Command::Operator(args) => operator::operator(&args),
        Command::Wait(args) => wait::wait(&args),
        Command::Crd => Ok(operator::crd()),
        Command::Completions(args) => Ok(complete::script(args.shell)),
    };
    let report_error = |CliError(exit, message)| {
        print::error(&message);
        exit
    };
    result.unwrap_or_else(report_error).into()
}
