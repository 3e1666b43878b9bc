#!/usr/bin/env bash
# Runs the README's demo.
source .ci/lib/common.sh

cargo run --locked -- run examples/demo.yaml
