#!/usr/bin/env bash
# API compatibility: the tests and examples of each release call its public functions, and must still compile against this version.
source .ci/lib/common.sh

copy=$PWD/target/released

# check_release COMMIT: checks the `targets` of this version, with the files in `paths` taken from that commit.
check_release() {
  rm -rf "$copy"
  git clone -q --shared . "$copy"
  git -C "$copy" checkout -q "$1" -- "${paths[@]}"
  # A few tests read source files, which have moved since.
  sed -i -E 's|include_str!\("\.\./src/[^"]*"\)|""|' "$copy"/adapters/tests/*.rs
  # Released programs use deprecated names; omit those warnings.
  (cd "$copy" && CARGO_TARGET_DIR=$PWD/.. cargo check --workspace --message-format short "${targets[@]}" 2>&1 | sed '/use of deprecated/d')
}

targets=(--test outside --bin wordcount --example own_engine)
paths=(adapters/tests examples/wordcount sim/examples)
check_release 3e5f0e9
check_release d1c0085

targets+=(--test conformance --test lives --example engine_test --example fake_cluster)
paths=(adapters/{tests,examples} core/tests examples/wordcount sim/examples tests/conformance/{src,tests})
check_release 93575a1c
check_release d55fe944
check_release e61517d2

# The operator adopts the pods that the released one has created.
.ci/run assets
for commit in 93575a1c d55fe944 e61517d2; do
  git -C "$copy" checkout -q --force "$commit"
  (cd "$copy" && cargo build --locked --package evenkeel-cli)
  EVENKEEL_RELEASED_BIN=$copy/target/debug/evenkeel cargo test --locked -p evenkeel-tests --test operator -- --ignored upgrade
done
