//! Runs the unchanged executable under the faults of a simulated cluster. `WORDCOUNT_SEEDS` sets the
//! number of seeds.

#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use evenkeel_testing::Simulation;
use std::{env, fs};

const PROGRAM: &str = env!("CARGO_BIN_EXE_wordcount");
const FILES: usize = 12;

#[test]
fn counts_are_correct_under_faults() {
    let directory = tempfile::tempdir().unwrap();
    let text = directory.path().join("text");
    fs::write(&text, "to be or not to be\n".repeat(100)).unwrap();
    let counts = [("be", 2), ("not", 1), ("or", 1), ("to", 2)];
    let counts = counts.map(|(word, count)| format!("{:7} {word}\n", count * 100 * FILES));

    let args = ["--cluster", "kube", "--image", "wordcount:1"];
    let args = args.into_iter().chain([text.to_str().unwrap(); FILES]);
    let seeds = env::var("WORDCOUNT_SEEDS").map_or(10, |seeds| seeds.parse().unwrap());
    let summary = Simulation::new()
        .driver_program(PROGRAM, args)
        .image("wordcount:1", PROGRAM)
        .processing_speed(1000)
        .expect_output(counts.concat())
        .sometimes("did not finish")
        .check(0..seeds);
    println!("{summary}");
}
