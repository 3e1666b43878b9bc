#!/usr/bin/env bash
# Type checks for other systems: the command and its tests for macOS. Nothing is linked or run.
source .ci/lib/common.sh

macos=aarch64-apple-darwin
rustup target add "$macos"

# Some dependencies compile C in their build scripts. A type check does not use the objects, so no compiler has to run.
export TARGET_CC=true TARGET_AR=true
# Without an SDK path, the `cc` crate would run Apple's `xcrun`.
export SDKROOT=/

cargo check --locked --target "$macos" --package evenkeel-cli --all-targets
