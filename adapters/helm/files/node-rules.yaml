# With standing budgets, the operator's only permission outside namespaces.
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
