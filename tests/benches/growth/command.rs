//! The subcommands that run to completion.

use crate::{Costs, Size, fleet::Workload};
use evenkeel_tests::{end_to_end::binary, usage::children_cpu};
use std::{fs, path::Path, process::Command};

/// Returns the command with these arguments, which are separated by spaces. It keeps its files and
/// its socket in `dir`.
pub fn evenkeel(dir: &Path, arguments: &str) -> Command {
    let mut command = Command::new(binary());
    command.args(arguments.split(' ')).current_dir(dir);
    command.env("XDG_RUNTIME_DIR", dir).env_remove("RUST_LOG");
    command
}

pub fn run(command: &mut Command) {
    let output = command.output().expect("the program starts");
    assert!(output.status.success(), "{command:?}: {output:?}");
}

pub fn measure(size: Size, costs: &mut Costs) {
    let dir = tempfile::tempdir().expect("a directory");
    let workload = Workload::many_groups(size);
    let file = dir.path().join("fleet.json");
    fs::write(file, workload.file().to_string()).expect("the file is written");
    for (feature, arguments) in [
        ("validate", "validate fleet.json"),
        ("run", "run fleet.json --until-converged --record flight"),
        (
            "run as JSON",
            "run fleet.json --until-converged --format json",
        ),
        ("replay", "replay flight"),
        ("report", "report flight"),
    ] {
        let run = || run(&mut evenkeel(dir.path(), arguments));
        costs.repeat(
            ["command", feature, "group"],
            size.groups,
            children_cpu,
            run,
        );
    }
}
