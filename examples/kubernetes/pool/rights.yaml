# The executors run the users' code, so their account has no role and its token is not mounted.
apiVersion: v1
kind: ServiceAccount
metadata: {name: executor, namespace: pool}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: driver, namespace: pool}
---
# The part of ../driver-rights.yaml that a pool needs.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: driver, namespace: pool}
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [list, watch, create, get, delete, patch]
- apiGroups: [""]
  resources: [pods/log]         # to send an executor's output to its user
  verbs: [get]
- apiGroups: [""]
  resources: [secrets]          # for the executors' tokens
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update, delete]
- apiGroups: [apps]
  resources: [deployments]      # the executors' owner
  resourceNames: [driver]
  verbs: [get]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: driver, namespace: pool}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: driver}
subjects:
- {kind: ServiceAccount, name: driver, namespace: pool}
---
# To verify the users' tokens. TokenReviews have no namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: evenkeel-pool}
rules:
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: evenkeel-pool}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: evenkeel-pool}
subjects:
- {kind: ServiceAccount, name: driver, namespace: pool}
---
# To revoke a user whose account is deleted. Repeat this for each namespace in the users file.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: evenkeel-pool, namespace: notebooks}
rules:
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-pool, namespace: notebooks}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: evenkeel-pool}
subjects:
- {kind: ServiceAccount, name: driver, namespace: pool}
