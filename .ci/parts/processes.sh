#!/usr/bin/env bash
# Chaos test of a fleet of local processes.
source .ci/lib/common.sh

CHAOS_SECONDS=120 cargo test --locked --workspace --test command -- --ignored --nocapture chaos
