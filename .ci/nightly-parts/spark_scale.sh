#!/usr/bin/env bash
# The benchmark of the Spark plugin's cost with 100 and 1,000 scripted executors. It has time limits, so it needs an idle machine.
source .ci/lib/common.sh

.ci/run control_plane spark_assets
use_release_binary
export SPARK_HOME=$PWD/target/spark-4.0.2
cd adapters/spark/tests
python3 -m bench.scale --output "$logs/spark_scale"
