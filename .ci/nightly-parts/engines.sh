#!/usr/bin/env bash
# Runs async engines in the simulation: the searches of the runtime and of KubeCluster, the examples, the planted bugs, and a test with tokio's seed.
# It also compares the simulated kernel with Linux.
# SEARCH_ROUND=N selects the Nth range of seeds.
source .ci/lib/common.sh

install_packages python3 ip=iproute2 sqlite3 go=golang-go node=nodejs
install_packages_without_services redis-server

round=${SEARCH_ROUND:-0}
package=(--locked -p evenkeel-testing --features turmoil)

search_runtime() {
  RUNTIME_SEEDS=$((round * 10000))..$(((round + 1) * 10000)) \
    cargo test "${package[@]}" --profile search --test integration runtime:: -- --nocapture
}

search_kube_cluster() {
  KUBE_SEEDS=$((round * 5000))..$(((round + 1) * 5000)) \
    cargo test --locked -p evenkeel-kube-search --profile search -- --nocapture
}

# The flag changes every crate, so this build has its own directory.
test_with_tokio_seed() {
  RUSTFLAGS='--cfg tokio_unstable' cargo test "${package[@]}" --target-dir target/tokio-unstable --test integration determinism::
}

step lint cargo clippy "${package[@]}" --all-targets -- -D warnings
step runtime search_runtime
step kube search_kube_cluster
step jobs cargo run "${package[@]}" --profile search --example jobs 2000
step network cargo run "${package[@]}" --profile search --example network 500
step workers env WORKERS_SEEDS=10000 cargo test "${package[@]}" --profile search --test integration workers::
step shuffle env SHUFFLE_SEEDS=2000 cargo test --locked -p shuffle --profile search --test simulation
step wordcount env WORDCOUNT_SEEDS=1000 cargo test --locked -p wordcount --profile search --test simulation -- --nocapture
step queue env QUEUE_SEEDS=200 cargo test --locked -p evenkeel-queue-engine --profile search -- --include-ignored --nocapture
step linux env KERNEL_SEQUENCES=$((round * 10000))..$(((round + 1) * 10000)) cargo test --locked -p evenkeel-kernel differential::
step planted cargo test "${package[@]}" --profile search --test planted -- --ignored --nocapture
step tokio-seed test_with_tokio_seed
