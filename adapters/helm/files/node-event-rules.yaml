# Unless drainProtection is none, the operator's permissions in the namespace `default`, where Events announce the loss of a node.
- apiGroups: [""]
  resources: [events]
  verbs: [list, watch]
