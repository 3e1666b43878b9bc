# Allows connections to the driver's control API only from its own namespace, and to its metrics also from Prometheus.
# The kubelet's probes are always allowed. Requires a network plugin that enforces policies. Applied by kustomization.yaml.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: driver
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: evenkeel
      app.kubernetes.io/component: driver
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector: {}           # the engine and the executors
    # An engine in another namespace:
    # - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: my-engine}}
    ports:
    - {port: http}
  - from:
    - podSelector: {}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}    # where Prometheus runs
    ports:
    - {port: metrics}
