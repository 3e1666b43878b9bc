#!/usr/bin/env bash
# Kills a Rust program, a Dask program and a driver of local processes, and waits for the documented times.
source .ci/lib/common.sh

export EVENKEEL_REAL_EXPIRY=1
cargo test --locked --workspace --test command -- --ignored executors_of_a_killed_driver
.ci/run assets
cargo test --locked --workspace --test node -- killed_program
.ci/run dask_pods
