#!/usr/bin/env bash
# Lints all Rust code.
source .ci/lib/common.sh

cargo fmt --all --check
workspace=(--locked --workspace --features evenkeel/openapi)
# `--all-targets` would check each library a second time as a benchmark, even if it has no tests.
cargo clippy "${workspace[@]}" --lib --bins --examples --tests -- -D warnings
cargo clippy "${workspace[@]}" --test '*' --bench '*' -- -D warnings
