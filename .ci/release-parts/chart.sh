#!/usr/bin/env bash
# The Helm chart, the probe, Argo CD's health check, and Celery under the HPA.
source .ci/lib/common.sh
source .ci/lib/chart.sh

prepare_chart_tests
chart_tests -k 'not keda and not drains and not examples and not released'
