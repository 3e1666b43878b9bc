# The operator's permissions in its own namespace: it stores the key for the workers' tokens, and the webhook's certificate.
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [evenkeel-operator]
  verbs: [get, patch]
# If this namespace is deleted, it removes the Fleets' finalizers before it exits.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
