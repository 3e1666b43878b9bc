# Unless drainProtection is none, the operator watches for nodes that are about to be drained or lost.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
