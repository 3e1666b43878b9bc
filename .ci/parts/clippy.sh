#!/usr/bin/env bash
# Lints all Rust code.
source .ci/lib/common.sh

cargo fmt --all --check
workspace=(--locked --workspace --features evenkeel/openapi)
cargo clippy "${workspace[@]}" --all-targets -- -D warnings
cargo clippy "${workspace[@]}" --test '*' -- -D warnings
# The workspace enables all of this crate's features, but most users enable none.
cargo clippy --locked --package evenkeel-testing -- -D warnings
