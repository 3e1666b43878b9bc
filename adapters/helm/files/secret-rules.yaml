# The operator's permissions in its own namespace: it stores the key for the workers' tokens.
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [evenkeel-operator]
  verbs: [get, patch]
