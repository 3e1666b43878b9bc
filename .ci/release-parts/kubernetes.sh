#!/usr/bin/env bash
# Runs the cluster suites on the other supported Kubernetes versions. Each control plane is large, and is removed once its
# suites have passed.
source .ci/lib/common.sh

versions=(v1.34.4 v1.35.4 v1.37.2)
suites=(chaos end_to_end rules_on_kube fidelity conformance_kube kube_server operator deployment control_plane)

# test_version VERSION
test_version() {
  local -x KUBEBUILDER_ASSETS=$PWD/target/control-plane-$1
  echo "Kubernetes $1"
  sh tests/control-plane/build.sh "$KUBEBUILDER_ASSETS" "$1" && run_suites 2 "${suites[@]}" && rm -rf "$KUBEBUILDER_ASSETS"
}

install_packages faketime
command -v faketime || { echo "chaos needs Debian's package faketime"; exit 1; }
build_evenkeel
cargo test --locked --workspace "${suites[@]/#/--test=}" --no-run

failed=()
for version in "${versions[@]}"; do
  step "$version" test_version "$version" || failed+=("$version")
done
[ ${#failed[@]} = 0 ] || { echo "failed on Kubernetes ${failed[*]}"; exit 1; }
