# Allows only pods in the driver's namespace to connect to its control API. The kubelet's probes are always allowed.
# Requires a network plugin that enforces NetworkPolicies. Applied by kustomization.yaml.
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
    - podSelector: {}           # engine and executors
    # An engine or Prometheus in another namespace:
    # - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
    ports:
    - {port: http}
