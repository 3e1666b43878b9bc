# With the webhook, the operator's further permissions in each namespace whose Fleets it runs.
# It reserves a disruption in the user's budget before it drains a worker.
- apiGroups: [policy]
  resources: [poddisruptionbudgets/status]
  verbs: [patch]
# It tests the webhook with a dry run.
- apiGroups: [""]
  resources: [pods/eviction]
  resourceNames: [evenkeel-exec-0-0]
  verbs: [create]
