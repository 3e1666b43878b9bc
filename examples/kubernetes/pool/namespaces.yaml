# The driver and the executors. Users must have no permissions here: reading pods reveals the executors' tokens.
apiVersion: v1
kind: Namespace
metadata:
  name: pool
  labels: {pod-security.kubernetes.io/enforce: restricted}
---
# The users' pods, each user with a service account of their own. A user who may create pods here can use any of the accounts.
apiVersion: v1
kind: Namespace
metadata:
  name: notebooks
