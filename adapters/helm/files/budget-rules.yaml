# Unless drainProtection is none, the operator's further permissions in each namespace whose Fleets it runs.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list, watch, create, patch, delete]
