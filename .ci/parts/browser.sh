#!/usr/bin/env bash
# Browser tests of the dashboard and the report pages.
source .ci/lib/common.sh

install_packages chromium npm
cargo test --locked --workspace --test command --test outside --no-run
cd tests/browser
npm ci
npm test
