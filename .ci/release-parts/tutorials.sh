#!/usr/bin/env bash
# Follows each tutorial in docs/ with tests/tutorials/run.py, and continues after a failure. The Fleet, Rust and Spark tutorials run
# on a real, locked-down node. TUTORIALS selects some of them, as in TUTORIALS="dask pool". EVENKEEL_BIN, EVENKEEL_JAR and SPARK_HOME are
# built or downloaded unless they are set.
source .ci/lib/common.sh
source .ci/lib/chart.sh
source .ci/lib/spark.sh

follow() { tests/tutorials/run.py docs/*/"tutorial-$1.md"; }
follow_on_node() { tests/node/up.sh --locked-down tests/tutorials/run.py docs/*/"tutorial-$1.md"; }
# As in a pod on that node, the user has a random id, no name and no home. A user namespace keeps the checkout readable.
follow_as_random_user() {
  env -u HOME -u USER -u LOGNAME unshare --map-user=$((1000000000 + RANDOM)) --map-group=0 tests/tutorials/run.py docs/*/"tutorial-$1.md"
}

# The node has no network, so everything that a tutorial needs there is prepared first.
run_tutorial() {
  case $1 in
    fleet)
      node_available tutorials || return 0
      prepare_chart_tests
      follow_on_node fleet
      ;;
    rust)
      node_available tutorials || return 0
      cargo fetch --locked
      CARGO_NET_OFFLINE=true follow_on_node rust
      ;;
    spark)
      node_available tutorials || return 0
      prepare_chart_tests
      if [ -z "${EVENKEEL_JAR-}" ]; then
        # The part `artifacts` has already compiled this profile.
        EVENKEEL_JAR=$(PROFILE=dist build_jar_with_binary)
        export EVENKEEL_JAR
      fi
      if [ -n "${SPARK_HOME-}" ]; then follow_on_node spark; else with_spark 4.3.0 follow_on_node spark; fi
      ;;
    dask) follow_as_random_user dask ;;
    quick-start) tests/tutorials/run.py docs/quick-start.md ;;
    *) follow "$1" ;;
  esac
}

[ -n "${EVENKEEL_BIN-}" ] || use_release_binary

failed=()
for name in ${TUTORIALS:-quick-start dask pool rust fleet spark}; do
  # Bash would ignore `set -e` in the subshell if it were the operand of `||`.
  set +e
  (set -e; run_tutorial "$name")
  status=$?
  set -e
  [ $status = 0 ] || failed+=("$name")
done
[ ${#failed[@]} = 0 ] || { echo "failed tutorials: ${failed[*]}"; exit 1; }
