# RBAC rules for a driver in its namespace: exactly the permissions that Evenkeel uses.
#
#   kubectl apply -f driver-rights.yaml
#
# Run the driver's pod with `serviceAccountName: driver`. The project's tests run with these rules, and check the error
# that is reported when each verb is missing.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: driver
  namespace: engines          # the namespace of your drivers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: evenkeel
  namespace: engines
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, create, get, delete, patch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update, delete]
- apiGroups: [""]
  resources: [persistentvolumeclaims]     # only if a group has `claims`
  verbs: [list, create, get, delete]
- apiGroups: [""]
  resources: [pods/resize]                # only for `resize` and `more_memory_for_all`
  verbs: [patch]
- apiGroups: [""]
  resources: [pods/log]                   # only for executor logs in `evenkeel logs` and the dashboard
  verbs: [get]
- apiGroups: [batch]
  resources: [jobs]                       # only without `owner`, so that the executors of a killed driver expire
  verbs: [get, create, patch, delete]
- apiGroups: [apps]
  resources: [deployments]                # only if `owner` is the driver's Deployment
  resourceNames: [driver]
  verbs: [get]
- apiGroups: [events.k8s.io]
  resources: [events]                     # only so that `kubectl describe` shows why a fleet is unhealthy,
  verbs: [create, patch, list]            # and `evenkeel explain` why a pod is stuck if its status does not
- apiGroups: [""]
  resources: [persistentvolumeclaims]     # only to change their owner, as after a restore from a backup
  verbs: [patch]
- apiGroups: [""]
  resources: [secrets]                    # only for the executors' tokens and Dask's key
  verbs: [create]
- apiGroups: [""]
  resources: [resourcequotas]             # only to report by how much a quota is too small for the fleet
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: evenkeel
  namespace: engines
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: evenkeel
subjects:
- kind: ServiceAccount
  name: driver
  namespace: engines
