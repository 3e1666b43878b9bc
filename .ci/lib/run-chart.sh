#!/usr/bin/env bash
# The chart's check of .ci/check-artifacts. Runs in its scratch directory, inside the cluster of tests/node/up.sh.
set -euo pipefail
# shellcheck source=.ci/lib/main-jobs.sh
source "$(dirname "$0")/main-jobs.sh"
trap '[ $? = 0 ] || { kubectl get pods,fleets; kubectl logs --tail=50 deploy/evenkeel-operator; }' EXIT

user=$(sed -n 's/^USER //p' image/Dockerfile)
entrypoint=$(sed -n 's/^ENTRYPOINT \["\(.*\)"\]$/\1/p' image/Dockerfile)
show image registry.example/evenkeel:1 rootfs --user "$user" -- "$entrypoint"
show helm install evenkeel artifacts/evenkeel-chart-*.tgz --set image=registry.example/evenkeel:1 --wait --timeout 5m

cat >fleet-resource.yaml <<'EOF'
apiVersion: evenkeel.dev/v1alpha1
kind: Fleet
metadata: {name: workers}
spec:
  replicas: 2
  template:
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: worker
        image: busybox:1
        command:
        - sh
        - -c
        - |
          while sleep 2; do
            wget -qO- --post-data= --header "Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN" \
              "$EVENKEEL_URL/v1/executors/$EVENKEEL_EXECUTOR_ID/work?state=idle"
          done
EOF
show kubectl apply -f fleet-resource.yaml
show kubectl wait fleet/workers --for=jsonpath='{.status.readyReplicas}=2' --timeout=5m
show kubectl wait fleet/workers --for=condition=Reporting --timeout=5m
show kubectl get fleets,pods
