#!/usr/bin/env bash
# Builds a real control plane and a real node from published Go modules.
source .ci/lib/common.sh
source .ci/lib/spark.sh

install_packages pkg-config busybox=busybox-static ip=iproute2 openssl python3
pkg-config --exists libseccomp || install_packages none=libseccomp-dev

# Download Spark concurrently. If that fails, the `spark` part tries again.
spark_assets >"$logs/spark-assets.log" 2>&1 &
trap wait EXIT
sh tests/control-plane/build.sh "$PWD/target/control-plane"
sh tests/node/build.sh "$PWD/target/node"
