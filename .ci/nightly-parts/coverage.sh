#!/usr/bin/env bash
# The coverage report of the Rust tests, including those on the control plane.
source .ci/lib/common.sh

install_packages promtool=prometheus faketime
sh tests/control-plane/build.sh "$PWD/target/control-plane"
.ci/coverage conformance_kube deployment end_to_end kube_server obstacles operator rules_on_kube
