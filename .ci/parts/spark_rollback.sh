#!/usr/bin/env bash
# Checks the rows of queries after rollbacks and migrations, with the newest Spark on a real node.
source .ci/lib/common.sh

export TESTED_SPARK=4.3.0
adapters/spark/tests/rig/home.sh $TESTED_SPARK "$PWD/target/spark-$TESTED_SPARK"
bash .ci/parts/spark_on_node.sh allocator.test_results.Short
# This seed evicts an executor, and then crashes one that has received its data.
GENERATED_SEEDS=5101 bash .ci/parts/spark_on_node.sh allocator.test_generated
