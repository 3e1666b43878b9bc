//! Completion in shells: they ask this command, and it asks the fleets that run here for their groups and executors.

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

/// A shell that asks sets this.
const COMPLETE_VAR: &str = "EVENKEEL_COMPLETE";
const SHELLS: Shells<'_> = Shells(&[&bash::Bash, &Elvish, &Fish, &Powershell, &Zsh]);
/// How long fleets may take to answer, all of it: somebody waits at a prompt.
const TIMEOUT: Duration = Duration::from_millis(700);

/// Answers a shell that asks, and ends then.
pub fn complete_if_requested() {
    let completer = CompleteEnv::with_factory(Cli::command).var(COMPLETE_VAR);
    completer.shells(SHELLS).complete();
}

/// Prints the script by which that shell asks.
pub fn script(shell: Shell) -> Exit {
    let mut program = PathBuf::from(env::args_os().next().unwrap_or_default());
    // By a name alone, it is found as it was now.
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

/// The fleets that run here; and what may stand in their place, where there is only one.
pub fn fleets() -> Vec<CompletionCandidate> {
    let fleets = local::fleets();
    let operands = match (fleets.len(), partial_command()) {
        (1, Some((command, _))) => fetch_candidates(command, None),
        _ => Vec::new(),
    };
    let candidates = fleets.into_iter().chain(operands);
    candidates.map(CompletionCandidate::new).collect()
}

/// What the command that is being written takes after a fleet: its groups, or its executors.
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
    // Other machines are not asked for a completion.
    let is_remote = fleet.as_ref().is_some_and(|name| !local::is_name(name));
    if lacks_number || is_remote {
        return Vec::new();
    }
    let candidates = fetch_candidates(command, fleet).into_iter();
    candidates.map(CompletionCandidate::new).collect()
}

/// The command that is being written, and its arguments so far.
fn partial_command() -> Option<(String, ArgMatches)> {
    let words = env::args_os().skip_while(|word| word != "--").skip(1);
    let (words, _) = bash::rejoin_words(words);
    let cli = Cli::command().ignore_errors(true);
    cli.try_get_matches_from(words).ok()?.remove_subcommand()
}

/// What that command takes of that fleet here, or of the only one; nothing, where the answer takes long.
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
    // It ends with this process.
    thread::spawn(move || sender.send(fetch()));
    let result = receiver.recv_timeout(TIMEOUT).ok();
    result.flatten().unwrap_or_default()
}
