#!/usr/bin/env bash
# The suites that need the control plane or the node.
source .ci/lib/common.sh

suites=(
  chaos node end_to_end rules_on_kube fidelity conformance_kube soak operator deployment
  tools kube_server control_plane manifests authority dependencies
)

install_packages faketime
# `--test counts` builds the wordcount example, which the `node` suite runs in a pod.
cargo test --locked --workspace "${suites[@]/#/--test=}" --test counts --no-run
export EVENKEEL_WORDCOUNT=$PWD/target/debug/wordcount
run_suites 3 "${suites[@]}" pods
