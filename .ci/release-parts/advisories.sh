#!/usr/bin/env bash
# Checks the crates in Cargo.lock against RustSec's advisory-db, which is published as a git repository.
source .ci/lib/common.sh

database=${ADVISORIES:-$HOME/.cargo/advisory-db}
if [ ! -d "$database/crates" ]; then
  [ -z "${ADVISORIES-}" ] || { echo "there is no advisory database in $database" >&2; exit 1; }
  skip advisories "there is no advisory database in $database; clone one there, or set ADVISORIES to its directory"
  exit
fi
install_tool cargo-audit cargo-audit=0.22.1
# With --no-fetch, the tool looks for yanked crates in the local copy of the index.
cargo fetch --locked
# This advisory concerns only kube's connector for OpenSSL, and the version with the fix needs a newer Rust than ours.
ignored=(--ignore RUSTSEC-2026-0600)
! grep -qs '^name = "openssl"$' Cargo.lock || ignored=()
cargo audit --color never --no-fetch --db "$database" "${ignored[@]}" 2>&1 | tee "$logs/advisories.txt"
# The tool also succeeds with an empty database.
grep -qE 'Loaded [1-9][0-9]* security advisories' "$logs/advisories.txt" || { echo "$database contains no advisories" >&2; exit 1; }
