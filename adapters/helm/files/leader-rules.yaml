# Before the operator takes a Fleet from one of version 0.3 in another namespace, it checks that no operator leads there.
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [evenkeel-operator.leader]
  verbs: [get]
