# shellcheck shell=bash
build_simulator() { cargo build --locked --profile search -p evenkeel-sim --features backend; }
simulator() { target/search/evenkeel-sim "$@"; }
