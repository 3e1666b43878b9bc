# The operator's permissions in each namespace whose Fleets it runs.
# It patches only a Fleet's finalizers.
- apiGroups: [evenkeel.dev]
  resources: [fleets]
  verbs: [get, list, watch, patch]
- apiGroups: [evenkeel.dev]
  resources: [fleets/status]
  verbs: [patch]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, create, patch, delete]
# The operator sets the readiness gate that takes a draining pod out of its Services.
- apiGroups: [""]
  resources: [pods/status]
  verbs: [patch]
# The workers' tokens are in Secrets that their pods own. The operator never reads one.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
# Setting the owner of a Lease requires `delete` where OwnerReferencesPermissionEnforcement is enabled.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update, patch, delete]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [list, create, patch]
