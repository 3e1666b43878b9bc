# shellcheck shell=bash
# The long tests of the allocator for Spark's Kubernetes backend. Needs common.sh, and micromamba for Java 11 and Helm.
source .ci/lib/spark.sh

tools=$PWD/target/spark-tools

prepare_allocator_tests() {
  [ -x "$tools/bin/helm" ] || micromamba create -q -y -p "$tools" -c conda-forge openjdk=11 kubernetes-helm
  python3 -m venv target/spark-python
  export PATH=$PWD/target/spark-python/bin:$PATH:$tools/bin
  python3 -m pip install -q pyyaml
  .ci/run assets
  sh adapters/spark/tests/rig/kubeflow/build.sh "$PWD/target/spark-operator"
  use_release_binary
}

# Changes to the tests' directory, and selects the Java for the Spark version $1.
enter_allocator_tests() {
  [[ $1 != 3.* ]] || export JAVA_HOME=$tools/lib/jvm
  cd adapters/spark/tests || return
}

# unit_tests SPARK_VERSION: Java 11 can run the tests, but cannot compile them against Spark 4.
unit_tests() {
  local jvm=()
  [[ $1 != 3.* ]] || jvm=("-Djvm=$tools/lib/jvm/bin/java")
  mvn -q -B -f adapters/spark test "-Dspark.home=$SPARK_HOME" "${jvm[@]}"
}

# simulated_tests SPARK_VERSION
simulated_tests() (
  first_seed=$((RANDOM * 10))
  step "$1-unit" unit_tests "$1" || exit
  enter_allocator_tests "$1" || exit
  for suite in allocator.{test_allocator.{Links,Simulated},test_child_process,test_guards.{Fetches,Allocator,HandOver},test_memory,test_policies,test_same_pods}; do
    step "$1-$suite" python3 -m unittest -v "$suite" || exit
  done
  DIFFERENTIAL_SEEDS=$first_seed..$((first_seed + 10)) step "$1-differential" python3 -m unittest -v allocator.test_differential || exit
  [[ $1 != 4.0.* ]] || step heap python3 -m unittest -v allocator.test_heap
)

# on_node SPARK_VERSION COMMAND...
on_node() (
  up=$PWD/tests/node/up.sh
  enter_allocator_tests "$1" && "$up" "${@:2}"
)

# node_tests SPARK_VERSION
node_tests() (
  for suite in allocator.{test_allocator.RealExecutors,test_memory_on_node,test_cluster_mode.{Short,Decommissioning}}; do
    step "$1-$suite" on_node "$1" python3 -m unittest -v "$suite" || exit
  done
  jar=$(build_jar_with_binary) || exit
  unset EVENKEEL_BIN
  EVENKEEL_JAR=$jar on_node "$1" python3 -m unittest -v allocator.test_cluster_mode.Long
)
