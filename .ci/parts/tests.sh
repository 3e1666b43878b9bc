#!/usr/bin/env bash
# The tests that need no cluster.
source .ci/lib/common.sh

install_packages promtool=prometheus faketime python3
command -v promtool faketime python3

# The README's test command, as a user without a cluster would run it.
env -u CI KUBEBUILDER_ASSETS=none cargo test --locked --workspace
# The bookkeeping of .ci/run and .ci/before-release.
python3 -B -m unittest discover -s .ci/tests
# The simulator's slow tests.
cargo test --locked --workspace --test outside -- --ignored --skip larger_worlds
# The handlers match the OpenAPI document.
cargo test --locked --workspace --features evenkeel/openapi --test openapi
