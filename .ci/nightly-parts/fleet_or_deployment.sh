#!/usr/bin/env bash
# Compares a Fleet with a Deployment: a check of quick releases with Temporal and Dramatiq, and a benchmark with Celery. Each takes
# about 12 minutes. SEED selects the schedule of tasks.
source .ci/lib/common.sh
source .ci/lib/chart.sh

prepare_chart_tests
install_temporal
pip install -q 'dramatiq[redis,prometheus]'
tests/node/up.sh python3 adapters/helm/tests/releases.py --seed "${SEED:-1}"
tests/node/up.sh python3 adapters/helm/tests/benchmark.py --seed "${SEED:-1}"
