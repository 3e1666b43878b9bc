//! Dynamic shell completion. The shell calls this command, which queries local fleets for their
//! groups and executors.

mod bash;

use crate::{
    args::Cli,
    client::{api::Api, local, responses::Executors},
    exit::Exit,
    manage, print,
};
use clap::{ArgMatches, CommandFactory};
use clap_complete::{
    CompleteEnv, Shell,
    engine::CompletionCandidate,
    env::{Elvish, Fish, Powershell, Shells, Zsh},
};
use evenkeel::status::FleetStatus;
use std::{
    env,
    path::{self, PathBuf},
    sync::mpsc,
    thread,
    time::Duration,
};

/// The environment variable that a shell sets to request completions.
const COMPLETE_VAR: &str = "EVENKEEL_COMPLETE";
const SHELLS: Shells<'_> = Shells(&[&bash::Bash, &Elvish, &Fish, &Powershell, &Zsh]);
/// Total time allowed for querying fleets. It is short because the user is waiting at a prompt.
const TIMEOUT: Duration = Duration::from_millis(700);

/// If a shell is requesting completions, prints them and exits.
pub fn complete_if_requested() {
    let completer = CompleteEnv::with_factory(Cli::command).var(COMPLETE_VAR);
    completer.shells(SHELLS).complete();
}

/// Prints the completion script for a shell.
pub fn script(shell: Shell) -> Exit {
    let mut program = PathBuf::from(env::args_os().next().unwrap_or_default());
    // Make a relative path absolute. A bare name is left for the shell to look up in `PATH` again.
    if program.components().count() > 1 {
        program = path::absolute(&program).unwrap_or(program);
    }
    let (program, mut script) = (program.to_string_lossy(), Vec::new());
    let name = "evenkeel";
    let shell = SHELLS.completer(&shell.to_string());
    match shell.map(|completer| {
        completer.write_registration(COMPLETE_VAR, name, name, &program, &mut script)
    }) {
        Some(Ok(())) => print::text(&String::from_utf8_lossy(&script)),
        _ => Exit::Failed,
    }
}

/// Completes the fleet argument with the names of local fleets. If there is only one, it may be
/// omitted, so its groups or executors are offered too.
pub fn fleets() -> Vec<CompletionCandidate> {
    let fleets = local::fleets();
    let operands = match (fleets.len(), partial_command()) {
        (1, Some((command, _))) => fetch_candidates(command, None),
        _ => Vec::new(),
    };
    let candidates = fleets.into_iter().chain(operands);
    candidates.map(CompletionCandidate::new).collect()
}

/// Completes the arguments after the fleet with its groups or executors, depending on the
/// subcommand.
pub fn groups_or_executors() -> Vec<CompletionCandidate> {
    let Some((command, args)) = partial_command() else {
        return Vec::new();
    };
    let values = |id| args.try_get_many::<String>(id).ok().flatten();
    let groups: Vec<&String> = values("groups").into_iter().flatten().collect();
    let lacks_number = matches!(groups[..], [.., before, _] if !before.contains('='));
    let fleet = values("fleet").and_then(|mut names| names.next());
    let is_operand = |arg: &&String| match &*command {
        "scale" => manage::is_target(arg),
        "kill" => manage::is_executor(arg),
        _ => false,
    };
    let fleet = fleet.filter(|arg| !is_operand(arg)).cloned();
    // Completion never contacts remote fleets.
    let is_remote = fleet.as_ref().is_some_and(|name| !local::is_name(name));
    if lacks_number || is_remote {
        return Vec::new();
    }
    let candidates = fetch_candidates(command, fleet).into_iter();
    candidates.map(CompletionCandidate::new).collect()
}

/// Parses the command line being completed, and returns its subcommand and the arguments so far.
fn partial_command() -> Option<(String, ArgMatches)> {
    let words = env::args_os().skip_while(|word| word != "--").skip(1);
    let (words, _) = bash::rejoin_words(words);
    let cli = Cli::command().ignore_errors(true);
    cli.try_get_matches_from(words).ok()?.remove_subcommand()
}

/// Fetches the groups or executors that a subcommand accepts from the given local fleet, or from
/// the only one. Returns nothing on timeout.
fn fetch_candidates(command: String, fleet: Option<String>) -> Vec<String> {
    let fetch = move || {
        let api = || Api::resolve(fleet.as_deref(), None).ok();
        let groups = || {
            let fleet: FleetStatus = api()?.get("fleet").ok()?;
            Some(fleet.groups.into_keys().map(|group| group.to_string()))
        };
        match &*command {
            "logs" | "kill" => {
                let executors = api()?.get::<Executors>("executors").ok()?.executors;
                Some(executors.into_iter().map(|executor| executor.id).collect())
            }
            "scale" => Some(groups()?.map(|group| group + "=").collect()),
            "roll" | "explain" => Some(groups()?.collect()),
            _ => None,
        }
    };
    let (sender, receiver) = mpsc::channel();
    // The thread is not joined; it ends when the process exits.
    thread::spawn(move || sender.send(fetch()));
    let result = receiver.recv_timeout(TIMEOUT).ok();
    result.flatten().unwrap_or_default()
}
