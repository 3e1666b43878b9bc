# Registers webhook.py. The installer substitutes the variables.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: locked-down
webhooks:
- name: namespaces.locked-down.test
  rules:
  - apiGroups: [""]
    apiVersions: [v1]
    operations: [CREATE]
    resources: [namespaces]
  namespaceSelector:
    matchExpressions:
    - {key: kubernetes.io/metadata.name, operator: NotIn, values: [default, kube-node-lease, kube-public, kube-system]}
  clientConfig: {url: "$url", caBundle: "$ca_bundle"}
  admissionReviewVersions: [v1]
  sideEffects: None
  timeoutSeconds: 30
- name: objects.locked-down.test
  rules:
  - apiGroups: ["", batch, coordination.k8s.io, policy]
    apiVersions: [v1]
    operations: [CREATE, UPDATE]
    resources: [pods, secrets, persistentvolumeclaims, leases, jobs, poddisruptionbudgets]
  namespaceSelector:
    matchExpressions:
    - {key: locked-down.test/policies, operator: Exists}
  clientConfig: {url: "$url", caBundle: "$ca_bundle"}
  admissionReviewVersions: [v1]
  sideEffects: None
  timeoutSeconds: 30
