# With surviveDrains, the operator's only permission outside namespaces.
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
