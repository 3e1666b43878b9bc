#!/usr/bin/env bash
# The README's test command, as a user without a cluster would run it.
source .ci/lib/common.sh

install_packages promtool=prometheus faketime python3 ip=iproute2 sqlite3 go=golang-go node=nodejs
install_packages_without_services redis-server
# Many tests wait for a timer or a process.
export RUST_TEST_THREADS=${RUST_TEST_THREADS:-$(($(nproc) + 2))}
env -u CI KUBEBUILDER_ASSETS=none cargo test --locked --workspace --no-fail-fast
