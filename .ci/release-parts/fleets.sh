#!/usr/bin/env bash
# The benchmark of one operator with 1,000 Fleets.
source .ci/lib/common.sh

cargo build --locked --release
EVENKEEL_BIN=$PWD/target/release/evenkeel cargo test --locked --workspace --test operator -- --ignored --nocapture
