#!/usr/bin/env bash
# spark.sh TEST: runs a module, a class or a test of adapters/spark/tests that needs no real node.
source .ci/lib/common.sh

export SPARK_HOME=$PWD/target/spark-${TESTED_SPARK:-4.0.2}
# The other parts keep the cores busy, and sequences that share their JVMs need less CPU time.
export DIFFERENTIAL_JOBS=${DIFFERENTIAL_JOBS:-1}
cd adapters/spark/tests
python3 -m unittest -v "$1"
