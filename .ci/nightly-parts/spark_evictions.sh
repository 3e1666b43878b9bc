#!/usr/bin/env bash
# Evicts and scales in real executors in many ways, and runs the benchmark of evictions, on each supported version of Spark.
source .ci/lib/common.sh
source .ci/lib/spark-allocator.sh

eviction_tests() {
  step "$1-test_spot" on_node "$1" python3 -m unittest -v allocator.test_spot allocator.test_scale_in &&
    on_node "$1" python3 -m bench.compare_evictions evenkeel
}

prepare_allocator_tests
for version in 3.5.10 4.0.5 4.3.0; do
  step "$version" with_spark "$version" eviction_tests "$version"
done
