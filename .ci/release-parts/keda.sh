#!/usr/bin/env bash
# Celery under a real KEDA. Its module has `replace` lines, so it is built from a copy of its source.
source .ci/lib/common.sh
source .ci/lib/chart.sh

module=github.com/kedacore/keda/v2@v2.20.2
export KEDA=$PWD/target/keda
go mod download "$module"
rm -rf "$KEDA"
cp -r --no-preserve=mode "$(go env GOMODCACHE)/$module" "$KEDA"
go build -C "$KEDA" -mod=mod -o keda ./cmd/operator
chart_tests -k keda
