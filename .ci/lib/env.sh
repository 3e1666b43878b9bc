# shellcheck shell=bash
# The environment of .ci/run. Everything is built with the same settings as the tests, so that no crate is built twice.
export CI=1 CARGO_TERM_COLOR=never CARGO_INCREMENTAL=0 RUST_BACKTRACE=1 NO_COLOR=1
export EVENKEEL_BIN=$PWD/target/debug/evenkeel
