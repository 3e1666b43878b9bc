#!/usr/bin/env bash
# area.sh NAME: runs those tests of the `tests` part that belong to one area.
source .ci/lib/common.sh

# These two packages enable the features that the whole workspace has, so that no dependency is built again.
run_tests() { cargo test --locked --package evenkeel-shared --package evenkeel-cli "$@"; }

[[ $1 != @(cli|docs) ]] || install_packages promtool=prometheus
case $1 in
  core) run_tests --package evenkeel-core --package evenkeel-sim --test integration ;;
  library)
    run_tests --package=evenkeel{,-api,-port,-runtime,-store,-fake,-process,-backend,-kube,-kube-events} \
      --package=evenkeel-{file,timeline,http,driver,operator,conformance} --lib --test={integration,wire,process,page,conformance,lives}
    ;;
  cli) run_tests --package evenkeel-import ;;
  docs)
    run_tests --test command docs
    run_tests --package evenkeel-manual --lib --test complete
    ;;
esac
