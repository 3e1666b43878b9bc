#!/usr/bin/env bash
# Builds everything that a release ships, installs each artifact outside the checkout, and runs its main job. The top of each
# script names the tools that it needs.
source .ci/lib/common.sh

.ci/run assets
.ci/dist
.ci/check-artifacts
