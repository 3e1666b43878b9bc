#!/usr/bin/env bash
# API compatibility: the released library's tests call each of its functions, and must still compile against this version.
source .ci/lib/common.sh

copy=$PWD/target/released
# The tests include one script of the dashboard, which has been renamed since.
paths=(adapters/tests examples/wordcount sim/examples adapters/src/http/dashboard/script/words.js)
for commit in 3e5f0e9 d1c0085; do
  rm -rf "$copy"
  git clone -q --shared . "$copy"
  git -C "$copy" checkout -q "$commit" -- "${paths[@]}"
  (cd "$copy" && CARGO_TARGET_DIR=$PWD/.. cargo check --workspace --test outside --bin wordcount --example own_engine)
done
