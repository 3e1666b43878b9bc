#!/usr/bin/env bash
# Static checks of the shell scripts, the licenses, the Rust code and its documentation. The `python` part runs ruff.
source .ci/lib/common.sh

install_packages shellcheck
.ci/lint-scripts shell
.ci/licences --check
cargo fmt --all --check
workspace=(--locked --workspace --features evenkeel/openapi)
cargo clippy "${workspace[@]}" --all-targets -- -D warnings
cargo clippy "${workspace[@]}" --test '*' -- -D warnings
RUSTC_WORKSPACE_WRAPPER=$PWD/.ci/each-feature cargo check "${workspace[@]}" --example engine_test
RUSTDOCFLAGS="-D warnings" cargo doc "${workspace[@]}" --no-deps
