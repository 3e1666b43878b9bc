#!/usr/bin/env bash
# Runs all tests of the Spark masters with one jar on the latest patch release of each Spark 4.
source .ci/lib/common.sh
source .ci/lib/spark.sh

plugin_tests() { (cd adapters/spark/tests && python3 -m unittest -v master.test_spark allocator.{test_allocator.Links,test_guards.Master}); }

export PATH=$PWD/target/spark-python/bin:$PATH
python3 -m venv target/spark-python
python3 -m pip install -q numpy 'pandas<3' pyarrow # for the examples
export EVENKEEL_BIN=$PWD/target/release/evenkeel
cargo build --locked --release
.ci/run assets
for version in 4.0.5 4.1.4 4.2.1 4.3.0; do
  step "$version" with_spark "$version" plugin_tests
done
