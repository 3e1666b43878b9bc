#!/usr/bin/env bash
# Tests the allocator on Spark 3.5 with Java 11, and on Spark 4. The release part `spark_node` has the newest Spark on a real node.
source .ci/lib/common.sh
source .ci/lib/spark-allocator.sh

all_tests() { simulated_tests "$1" && node_tests "$1"; }

prepare_allocator_tests
first=$((RANDOM * 5000))
step planners mvn -q -B -f adapters/spark test -Dtest=SimulationTest "-Dseeds=$first..$((first + 5000))"
for version in 3.5.10 4.0.5; do
  step "$version" with_spark "$version" all_tests "$version"
done
with_spark 4.3.0 simulated_tests 4.3.0
