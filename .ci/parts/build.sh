#!/usr/bin/env bash
# Runs the README's two build commands, and checks that the second rebuilds no dependency.
source .ci/lib/common.sh

build_evenkeel 2>&1 | tee "$logs/command.log"
cargo test --locked --workspace --no-run 2>&1 | tee "$logs/tests.log"

# Cargo prints a path in parentheses after each crate of the workspace.
rebuilt=$(awk '/Compiling/ && !/\(/' "$logs/command.log" "$logs/tests.log" | sort | uniq -d)
if [ -n "$rebuilt" ]; then
  printf 'built twice:\n%s\n' "$rebuilt"
  exit 1
fi
