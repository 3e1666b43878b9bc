#!/usr/bin/env bash
# The Ballista example, which is slow to build: ten queries while executors are killed at random, as processes and as pods,
# and then its simulation.
source .ci/lib/common.sh

.ci/run assets
cd examples/ballista
cargo fmt --check
cargo test --locked -- --nocapture
../../tests/node/up.sh -n 2 cargo test --locked --offline -- --ignored --nocapture
cd ../..
cargo test --locked -p ballista-simulation -- --ignored --nocapture --test-threads 1
