#!/usr/bin/env bash
# Builds the tests and the suites in $SUITES, and checks that the README's second command rebuilds no dependency of the first.
source .ci/lib/common.sh

cargo test --locked --workspace --no-run 2>&1 | tee "$logs/tests-build.txt"
read -ra suites <<<"${SUITES:?}"
cargo test --locked --workspace --no-run "${suites[@]/#suite\//--test=}"

# Cargo prints a path in parentheses after each crate of the workspace.
compiled() { awk '/Compiling/ && !/\(/' "$@" | sort -u; }
rebuilt=$(comm -12 <(compiled "$logs/command-build.txt") <(compiled "$logs"/{programs,tests}-build.txt))
if [ -n "$rebuilt" ]; then
  printf 'built twice:\n%s\n' "$rebuilt"
  exit 1
fi
