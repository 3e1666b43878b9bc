#!/usr/bin/env bash
# Runs the cluster suites and the node suite on the newer supported Kubernetes versions, which are compiled. Each control plane
# is large, and is removed once its suites have passed.
source .ci/lib/common.sh

versions=(v1.38.0-rc.0 v1.37.2 v1.36.3 v1.35.4)
suites=(chaos node end_to_end obstacles rules_on_kube fidelity conformance_kube kube_server operator operator.differential deployment control_plane)

# test_version VERSION
test_version() {
  local -x KUBEBUILDER_ASSETS=$PWD/target/control-plane-$1
  echo "Kubernetes $1"
  sh tests/control-plane/build.sh "$KUBEBUILDER_ASSETS" "$1" kubelet &&
    JOBS=3 .ci/run "${suites[@]/#/suite/}" && rm -rf "$KUBEBUILDER_ASSETS"
}

failed=()
for version in "${versions[@]}"; do
  step "$version" test_version "$version" || failed+=("$version")
done
[ ${#failed[@]} = 0 ] || { echo "failed on Kubernetes ${failed[*]}"; exit 1; }
