#!/usr/bin/env bash
# The node suite and a Spark job that runs out of memory, on cgroup v2. A machine with v1 runs them in a guest kernel, which is
# slow, so the machine must be idle.
source .ci/lib/common.sh
source tests/node/cgroups.sh

if ! is_cgroup_v2; then
  install_packages linux.uml=user-mode-linux /sbin/modprobe=kmod
  export NODE_GUEST=1
fi
.ci/run assets
node_available cgroup_v2 || exit 0
cargo build --locked --workspace --bins
export EVENKEEL_BIN=$PWD/target/debug/evenkeel EVENKEEL_WORDCOUNT=$PWD/target/debug/wordcount EVENKEEL_SHUFFLE=$PWD/target/debug/shuffle

step node cargo test --locked --workspace --test node
bash .ci/parts/spark_on_node.sh allocator.test_memory_on_node.OversizedTask.test_python_job_survives_a_killed_worker
