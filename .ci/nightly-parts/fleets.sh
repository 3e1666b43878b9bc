#!/usr/bin/env bash
# The benchmarks of one operator with 10,000 workers, which report or are probed.
source .ci/lib/common.sh

sh tests/control-plane/build.sh "$PWD/target/control-plane"
cargo build --locked --profile dist
EVENKEEL_BIN=$PWD/target/dist/evenkeel cargo test --locked --workspace --test operator -- --ignored --nocapture --test-threads 1 many_fleets many_probes
