#!/usr/bin/env bash
# Checks that each package builds from its packaged files alone.
source .ci/lib/common.sh

cargo package --locked --workspace
