#!/usr/bin/env bash
# Installs a real control plane, and the kubelet of the same version. The locked-down profile needs Python.
source .ci/lib/common.sh

install_packages python3
sh tests/control-plane/build.sh "$PWD/target/control-plane" kubelet
