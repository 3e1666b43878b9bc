#!/usr/bin/env bash
# The tests with upper bounds on response times. `cargo test` ignores them, because they need an idle machine.
source .ci/lib/common.sh

cargo test --locked --workspace --tests --no-fail-fast -- --ignored --test-threads 1 timing_of_
cargo run --locked --release --package evenkeel-task-cost
