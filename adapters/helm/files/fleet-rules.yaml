# The operator's permissions in each namespace whose Fleets it runs.
# It patches a Fleet only to remove the finalizer of version 0.3.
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
# The workers' tokens are in Secrets that their pods own. An admission policy keeps the operator from writing other Secrets.
# It deletes none, but adding an owner requires `delete` where OwnerReferencesPermissionEnforcement is enabled.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create, patch, delete]
# The operator finds a deleted Fleet by its Lease, and deletes that Lease once the workers have drained.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list, create, update, patch, delete]
# The role with these rules owns the Leases and the budgets, so that an uninstall leaves nothing that blocks a deletion or a drain.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, clusterroles]
  resourceNames: [evenkeel-operator]
  verbs: [get]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [list, create, patch]
