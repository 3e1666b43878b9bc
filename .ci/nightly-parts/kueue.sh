#!/usr/bin/env bash
# Tests a fleet and Spark applications with a real Kueue, which takes longer to build than a control plane.
source .ci/lib/common.sh

.ci/run binaries assets
sh tests/control-plane/build.sh "$PWD/target/control-plane" kubelet kueue
step fleet cargo test --locked --workspace --test kueue

export EVENKEEL_BIN=$PWD/target/debug/evenkeel SPARK_HOME=$PWD/target/spark-4.0.2
step spark bash .ci/parts/spark_on_node.sh allocator.test_kueue
# This small run only checks that the benchmark works.
cd adapters/spark/tests
python3 -m bench.compare_queue --applications 2 --stagger 2 --quota 10 --max-executors 10 --wide-tasks 20 --narrow-seconds 5
