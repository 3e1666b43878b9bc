//! `planted`: creates a copy of the source with all bugs planted, builds it, and runs the tests
//! that must detect them.

use clap::Parser;
use evenkeel_planted::{args::Args, bugs, copy};
use std::{
    env, fs,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

fn main() -> ExitCode {
    match run(&Args::parse()) {
        Ok(code) => code,
        Err(reason) => {
            eprintln!("planted: {reason}");
            ExitCode::from(2)
        }
    }
}

fn run(args: &Args) -> Result<ExitCode, String> {
    let root = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
    let root = root.canonicalize().map_err(|error| error.to_string())?;
    let all = bugs::all(&root)?;
    let chosen = args.choose(&all)?;
    if args.list {
        for bug in chosen {
            let found_by = bug.spec.found_by.join(" ");
            println!(
                "{:<24} {:<9} {found_by:<20} {}",
                bug.name, bug.spec.rule, bug.spec.what
            );
        }
        return Ok(ExitCode::SUCCESS);
    }
    let target = env::var_os("CARGO_TARGET_DIR").map_or_else(|| root.join("target"), PathBuf::from);
    let target = std::path::absolute(target).map_err(|error| error.to_string())?;
    let copy_dir = target.join("planted");
    copy::create(&root, &copy_dir, &all)?;
    let status = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        .args([
            "test",
            "--quiet",
            "--profile",
            "search",
            "-p",
            "evenkeel-planted",
            "--test",
            "find",
            "--",
        ])
        .args(env::args_os().skip(1))
        .current_dir(&copy_dir)
        // Share the target directory, so that dependencies are not rebuilt.
        .env("CARGO_TARGET_DIR", &target)
        .status()
        .map_err(|error| format!("cargo: {error}"))?;
    if args.search {
        let cases = chosen.iter().map(|bug| bug.case_path());
        for case in cases.filter(|case| copy_dir.join(case).exists()) {
            fs::copy(copy_dir.join(&case), root.join(&case))
                .map_err(|error| format!("{}: {error}", case.display()))?;
        }
    }
    Ok(match status.code() {
        Some(0) => ExitCode::SUCCESS,
        Some(2) => ExitCode::from(2),
        _ => ExitCode::FAILURE,
    })
}
