#!/usr/bin/env bash
# Checks that each published package builds from its packaged files alone.
source .ci/lib/common.sh

# The unpublished packages share source files across directories, so they cannot build alone.
excluded=$(cargo metadata --locked --no-deps --format-version 1 | python3 -c '
import json, sys
print(*("--exclude=" + package["name"] for package in json.load(sys.stdin)["packages"] if package["publish"] == []))')
read -ra options <<<"$excluded"
cargo package --locked --workspace "${options[@]}"
