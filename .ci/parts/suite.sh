#!/usr/bin/env bash
# suite.sh NAME: runs a suite of tests/tests. The operator's comparison with a Deployment is the separate part operator.differential.
source .ci/lib/common.sh

[ "$1" != chaos ] || install_packages faketime
export EVENKEEL_WORDCOUNT=$PWD/target/debug/wordcount EVENKEEL_SHUFFLE=$PWD/target/debug/shuffle
filter=()
case $1 in
  operator) filter=(--skip differential::) ;;
  operator.differential) filter=(differential::) ;;
esac
cargo test --locked --workspace --test "${1%.*}" -- "${filter[@]}"
