#!/usr/bin/env bash
# Static checks of the scripts, the workflows, the Go code and the dependencies. The `python` part runs ruff.
source .ci/lib/common.sh

install_packages shellcheck
.ci/lint-scripts shell
python3 -B -m unittest discover -s .ci/tests

install_tool actionlint actionlint=1.7.12
actionlint .github/workflows/*.yml
install_tool just just=1.48.1
just --list >/dev/null
unformatted=$(gofmt -l tests/control-plane tests/node)
[ -z "$unformatted" ] || { echo "run gofmt on: $unformatted" && exit 1; }

# Only a nightly check builds this example, whose lock file includes our crates' dependencies.
cargo update --quiet --workspace --locked --manifest-path examples/ballista/Cargo.toml

install_tool cargo-deny cargo-deny=0.19.0
cargo-deny --locked check licenses sources
.ci/licences --check
