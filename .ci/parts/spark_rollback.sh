#!/usr/bin/env bash
# Checks a query's rows after a rollback and a migration, with the newest Spark on a real node.
source .ci/lib/common.sh

export TESTED_SPARK=4.3.0
adapters/spark/tests/rig/home.sh $TESTED_SPARK "$PWD/target/spark-$TESTED_SPARK"
bash .ci/parts/spark_on_node.sh allocator.test_results.Short
