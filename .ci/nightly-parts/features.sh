#!/usr/bin/env bash
# Type checks for other builds: the workspace with the oldest supported Rust, the library with each feature alone, the command
# and its tests for macOS, and the library for Windows. Nothing is linked or run. Also builds the API documentation, and compares
# the OpenAPI document with the handlers.
source .ci/lib/common.sh

JOBS=1 .ci/run rustdoc openapi

# Clippy finds library functions that are newer than `rust-version`, but not changes to the language.
check_oldest_rust() (
  version=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
  install_tool rustc "rust=$version"
  [[ $(rustc --version) = "rustc $version."* ]] || { echo "install micromamba, or Rust $version" >&2 && exit 1; }
  cargo check --locked --workspace --all-targets --target-dir target/oldest-rust
)
check_oldest_rust

# check_feature FEATURE: with that feature alone, the library has no warning or broken link.
check_feature() {
  local only=(--locked --package evenkeel --features "$1")
  cargo clippy "${only[@]}" -- -D warnings
  RUSTDOCFLAGS="-D warnings" cargo doc "${only[@]}" --no-deps
}
# `kube` alone does not build, because its user selects the Kubernetes version. `kubernetes` adds only that selection.
for feature in '' backend driver fake file http kubernetes metrics openapi process timeline; do check_feature "$feature"; done
# The workspace enables all of this crate's features, but most users enable none.
cargo clippy --locked --package evenkeel-testing -- -D warnings

macos=aarch64-apple-darwin windows=x86_64-pc-windows-gnu
rustup target add "$macos" "$windows"

# Some dependencies compile C in their build scripts. A type check does not use the objects, so no compiler has to run.
export TARGET_CC=true TARGET_AR=true
# Without an SDK path, the `cc` crate would run Apple's `xcrun`.
export SDKROOT=/

cargo check --locked --target "$macos" --package evenkeel-cli --all-targets

# `process` enables tokio's multi-threaded runtime. Enabling it in both checks lets them share their dependencies.
library=(cargo check --locked --target "$windows" --package evenkeel --features tokio/rt-multi-thread
  --features "backend,fake,file,http,kubernetes,timeline")
"${library[@]}"

# With `process`, the build must fail with the explanation and no other error.
log=$logs/cross-process.log
"${library[@]}" --features process --message-format short 2>"$log" || true
errors=$(grep -E '\.rs:[0-9]+:[0-9]+: error' "$log" || true)
if [ "$(wc -l <<<"$errors")" != 1 ] || [[ $errors != *"feature requires Unix"* ]]; then
  cat "$log"
  echo "expected exactly one error for the process feature on Windows" >&2
  exit 1
fi
