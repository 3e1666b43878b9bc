#!/usr/bin/env bash
# Runs the cluster suites on the other supported Kubernetes versions. The next control plane is built while the current one is
# tested. Each is large and is removed afterward.
source .ci/lib/common.sh

versions=(v1.34.4 v1.35.4 v1.37.2)
suites=(chaos end_to_end rules_on_kube fidelity conformance_kube kube_server operator deployment control_plane)

# If the build fails, so do the suites of that version, and the other versions are still tested.
build_control_plane() { nice sh tests/control-plane/build.sh "$PWD/target/control-plane-$1" "$1" || true; }

command -v faketime || { echo "chaos needs Debian's package faketime"; exit 1; }
export CARGO_INCREMENTAL=0 # as in .ci/lib/env.sh, with which the suites run
build_evenkeel
cargo test --locked --workspace "${suites[@]/#/--test=}" --no-run

failed=()
build_control_plane "${versions[0]}"
for index in "${!versions[@]}"; do
  version=${versions[index]} next=${versions[index + 1]-}
  if [ -n "$next" ]; then build_control_plane "$next" & fi
  echo "Kubernetes $version"
  KUBEBUILDER_ASSETS=$PWD/target/control-plane-$version run_suites 2 "${suites[@]}" || failed+=("$version")
  rm -rf "target/control-plane-$version"
  wait
done
[ ${#failed[@]} = 0 ] || { echo "failed on Kubernetes ${failed[*]}"; exit 1; }
