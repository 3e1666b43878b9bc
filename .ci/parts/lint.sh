#!/usr/bin/env bash
# Static checks of the shell scripts, the dependencies, the Rust code and its documentation. The `python` part runs ruff.
source .ci/lib/common.sh

# Cargo locks its target directory, and .ci/run runs this part during the tests.
export CARGO_TARGET_DIR=$PWD/target/static-checks

install_packages shellcheck
.ci/lint-scripts shell
# conda-forge's build installs in seconds. Compiling the tool takes minutes.
tools=$PWD/target/cargo-deny deny_version=0.19.0
if [ ! -x "$tools/bin/cargo-deny" ]; then
  micromamba create -q -y -p "$tools" -c conda-forge "cargo-deny=$deny_version" ||
    cargo install --locked --debug --root "$tools" cargo-deny --version "$deny_version"
fi
"$tools/bin/cargo-deny" --locked check licenses sources
.ci/licences --check
cargo fmt --all --check
workspace=(--locked --workspace --features evenkeel/openapi)
cargo clippy "${workspace[@]}" --all-targets -- -D warnings
cargo clippy "${workspace[@]}" --test '*' -- -D warnings
RUSTC_WORKSPACE_WRAPPER=$PWD/.ci/each-feature cargo check "${workspace[@]}" --example engine_test
RUSTDOCFLAGS="-D warnings" cargo doc "${workspace[@]}" --no-deps
