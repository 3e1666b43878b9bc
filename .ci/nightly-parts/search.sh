#!/usr/bin/env bash
# Runs generated test cases of the controller in every size, and those of Fleets and the back ends.
# SEARCH_ROUND=N selects the Nth range of seeds.
source .ci/lib/common.sh
source .ci/lib/simulator.sh

round=${SEARCH_ROUND:-0}

# search NAME SEEDS SEEDS-PER-STEP OPTION...
search() {
  local name=$1 seeds=$2 per_step=$3 first
  for ((first = round * seeds; first < (round + 1) * seeds; first += per_step)); do
    step "$name-$first" simulator search "${@:4}" --seeds "$first..$((first + per_step))" --story "target/$name.yaml"
  done
}

build_simulator
search small 100000 10000 --size small
search middle 3000 300 --size middle
search large 60 6 --size large
search scale-in 20000 10000 --size small --faults scale-in
search shared-queue 10000 5000 --size small --faults shared-queue
search pool 1000000 100000 --faults pool --no-oracle
search workers 100000 10000 --faults workers --no-oracle
search fleets 20000 10000 --faults fleets
search backend 10000 2000 --target backend
search cloud 10000 2000 --target backend --faults cloud
