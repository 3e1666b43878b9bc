#!/usr/bin/env bash
# The Helm chart, the probe, and Celery under the HPA.
source .ci/lib/common.sh
source .ci/lib/chart.sh

chart_tests -k 'not keda'
