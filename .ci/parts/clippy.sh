#!/usr/bin/env bash
# Lints all Rust code.
source .ci/lib/common.sh

cargo fmt --all --check
workspace=(--locked --workspace --features evenkeel/openapi)
cargo clippy "${workspace[@]}" --all-targets -- -D warnings
cargo clippy "${workspace[@]}" --test '*' -- -D warnings
