#!/usr/bin/env bash
# Runs generated test cases of every size, and compares each with a fault-free run of the same case.
source .ci/lib/common.sh
source .ci/lib/simulator.sh

build_simulator
simulator search --size small --seeds 0..100000 --story target/small.yaml
simulator search --size middle --seeds 0..3000 --story target/middle.yaml
simulator search --size large --seeds 0..60 --story target/large.yaml
simulator search --faults pool --no-oracle --seeds 0..1000000 --story target/pool.yaml
simulator search --faults workers --no-oracle --seeds 0..100000 --story target/workers.yaml

# The wrapper for back ends. This rebuilds the simulator with another feature, so it comes last.
BACKEND_SEEDS=0..10000 cargo test --locked --profile search -p evenkeel-sim --test outside backend::
