#!/usr/bin/env bash
# Compares `evenkeel validate` with `evenkeel run` under 100 random Roles and quotas.
source .ci/lib/common.sh

OBSTACLE_SEEDS=0..100 .ci/change suite/obstacles
