#!/usr/bin/env bash
# run-suite.sh NAME: runs one cluster suite, and prints its result, or the end of its log if it fails.
source .ci/lib/common.sh
source .ci/lib/env.sh

suite=$1 log=$logs/$1.log
if [ "$suite" = pods ]; then
  command=(bash .ci/lib/dask-pods.sh)
else
  command=(cargo test --locked --workspace --test "$suite")
fi
if "${command[@]}" >"$log" 2>&1; then
  echo "$suite passed in $SECONDS s: $(grep -h '^test result\|passed in\|^SKIPPED' "$log" | tail -n 1)"
else
  tail -n 300 "$log"
  echo "$suite FAILED after $SECONDS s"
  exit 1
fi
