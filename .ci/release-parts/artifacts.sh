#!/usr/bin/env bash
# Builds everything that a release ships, installs each artifact outside the checkout, and runs its main job. The top of each
# script names the tools that it needs.
source .ci/lib/common.sh

[ "$(uname -m)" != x86_64 ] || install_packages aarch64-linux-gnu-gcc=gcc-aarch64-linux-gnu none=libc6-dev-arm64-cross qemu-aarch64=qemu-user
tools=$PWD/target/artifact-tools
[ -x "$tools/bin/helm" ] || micromamba create -q -y -p "$tools" -c conda-forge 'kubernetes-helm>=4'
export PATH=$tools/bin:$PATH

.ci/run assets
.ci/dist
.ci/check-artifacts
