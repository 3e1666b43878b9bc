# These policies need a network plugin that enforces them. They keep the users' code away from the rest of the cluster. They
# cannot separate users from each other, because a pod does not show which user has hired it: Dask's TLS and Spark's
# authentication do that.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: driver, namespace: pool}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: evenkeel, app.kubernetes.io/component: driver}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector: {matchLabels: {evenkeel.dev/fleet: warm}}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: notebooks}}
    ports:
    - {port: https}
  - from:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}    # where Prometheus runs
    ports:
    - {port: metrics}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: executors, namespace: pool}
spec:
  podSelector:
    matchLabels: {evenkeel.dev/fleet: warm}
  policyTypes: [Ingress, Egress]
  ingress:
  - from:
    - podSelector: {matchLabels: {evenkeel.dev/fleet: warm}}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: notebooks}}
  egress:
  - to:
    - podSelector: {}           # the driver and the other executors
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: notebooks}}
  - ports:                      # DNS
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
  # Add the users' data sources, such as an object store:
  # - to: [{ipBlock: {cidr: 203.0.113.0/24}}]
