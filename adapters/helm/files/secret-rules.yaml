# The operator's permissions in its own namespace: it stores the key for the workers' tokens, and the webhook's certificate.
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [evenkeel-operator]
  verbs: [get, patch]
