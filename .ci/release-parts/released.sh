#!/usr/bin/env bash
# Stored data: the operator adopts the Fleets and pods that the operator of each release has created, and the
# driver adopts the processes of version 0.3.0.
source .ci/lib/common.sh
source .ci/lib/chart.sh

copy=$PWD/target/released
# The copy shares this repository's commits, and keeps its builds for the next run.
[ -d "$copy/.git" ] || git clone -q --shared . "$copy"

.ci/run assets
for commit in 93575a1c d55fe944 e61517d2 9eb8ed3c; do
  git -C "$copy" checkout -q --force "$commit"
  (cd "$copy" && cargo build --locked --package evenkeel-cli)
  EVENKEEL_RELEASED_BIN=$copy/target/debug/evenkeel cargo test --locked -p evenkeel-tests --test operator -- --ignored upgrade
done
# The last of them also leaves pods without an owner.
EVENKEEL_RELEASED_BIN=$copy/target/debug/evenkeel cargo test --locked -p evenkeel-tests --test end_to_end -- upgrade_of_ownerless_pods

# Helm 3 and Helm 4 remove a webhook in different ways, so both upgrade the chart of version 0.3.0.
git -C "$copy" checkout -q --force f200a8c4
(cd "$copy" && cargo build --locked --package evenkeel-cli)
export EVENKEEL_RELEASED_BIN=$copy/target/debug/evenkeel
cargo test --locked -p evenkeel-cli --test command -- upgrade_replaces_no_process
prepare_chart_tests
chart_tests -k released
[ -x target/helm3/bin/helm ] || micromamba create -q -y -p "$PWD/target/helm3" -c conda-forge 'kubernetes-helm<4'
PATH=$PWD/target/helm3/bin:$PATH chart_tests -k released
