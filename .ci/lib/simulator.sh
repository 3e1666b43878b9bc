# shellcheck shell=bash
build_simulator() { cargo build --locked --profile search -p evenkeel-sim; }
simulator() { target/search/evenkeel-sim "$@"; }
