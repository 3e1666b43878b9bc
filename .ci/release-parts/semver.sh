#!/usr/bin/env bash
# API compatibility: compares the documented API of the published crates with that of earlier releases.
source .ci/lib/common.sh

# The tool must be able to read the toolchain's rustdoc JSON, so a newer Rust may need a newer version.
cargo install --locked --debug --root target/tools cargo-semver-checks --version 0.51.0
export PATH=$PWD/target/tools/bin:$PATH
for commit in d1c0085 93575a1c; do
  cargo semver-checks --baseline-rev "$commit" --release-type minor --all-features \
    --package evenkeel --package evenkeel-core --package evenkeel-api
done
