#!/usr/bin/env bash
# API compatibility: compares the documented API of the core and of evenkeel-api with that of the last release, which has passed
# the same check against the releases before it. The tool does not follow the re-exports of the facade, which tests/released checks.
source .ci/lib/common.sh

# The tool must be able to read the toolchain's rustdoc JSON, so a newer Rust may need a newer version.
# Its debug profile optimizes all dependencies, which takes longer than it saves in one check.
cargo install --locked --debug --config 'profile.dev.package."*".opt-level=0' --config profile.dev.debug=false \
  --root target/tools cargo-semver-checks --version 0.51.0
export PATH=$PWD/target/tools/bin:$PATH
cargo semver-checks --baseline-rev e61517d2 --release-type minor --all-features --package evenkeel-core --package evenkeel-api
