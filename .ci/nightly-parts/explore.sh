#!/usr/bin/env bash
# Exhaustive exploration of small configurations.
source .ci/lib/common.sh
source .ci/lib/simulator.sh

explore() {
  echo "explore $*"
  step "$*" simulator explore "$@" --path target/path.yaml
}

build_simulator
step tests cargo test --locked -p evenkeel-sim --test integration -- --ignored
explore --targets 2 --faults 2
explore --targets 2 --faults 1 --crashes 1
explore --targets 2 --faults 1 --engine registering
explore --targets 2,1 --faults 1                                  # the target changes
explore --targets 1,0 --faults 1 --crashes 1 --engine registering # the target drops to zero
explore --targets 1 --faults 1 --order free                       # events arrive in any order
explore --targets 2 --faults 2 --crashes 1                        # takes nearly all of the time
