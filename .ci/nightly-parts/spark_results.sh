#!/usr/bin/env bash
# Checks the results of queries under faults, with all of the allocator's options on and real executors.
source .ci/lib/common.sh
source .ci/lib/spark.sh

.ci/run binaries assets
node_available spark_results || exit 0
export EVENKEEL_BIN=$PWD/target/debug/evenkeel WORKLOAD_ASSETS=$PWD/target/spark-workloads SHARE_CLASSES=1 RESULT_JOBS=2
adapters/spark/tests/allocator/results/assets.sh "$WORKLOAD_ASSETS"

# check TEST...
check() (
  first=$((RANDOM * 100)) up=$PWD/tests/node/up.sh
  cd adapters/spark/tests && RESULT_SEEDS=$first..$((first + 15)) GENERATED_SEEDS=$first..$((first + 10)) \
    "$up" python3 -m unittest -v "$@"
)
defects() (cd adapters/spark/tests && python3 -m unittest -v defects.test_defects)
step defects-4.0.5 with_spark 4.0.5 defects
step defects-4.3.0 with_spark 4.3.0 defects
step known-seeds .ci/run spark_rollback
step 3.5.10 with_spark 3.5.10 check allocator.test_results.{Races,Evictions,Seeds}
step 4.0.5 with_spark 4.0.5 check allocator.test_workloads.{Lakehouse,Libraries} allocator.test_generated
step 4.1.4 with_spark 4.1.4 check allocator.test_results.{Short,Rollback} allocator.test_workloads.Comet
with_spark 4.3.0 check allocator.test_results allocator.test_generated allocator.test_workloads.TpcH
