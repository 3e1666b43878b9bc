# The webhooks of the ValidatingWebhookConfiguration evenkeel-operator-NAMESPACE, without their clientConfig and their namespaces.
- name: evictions.evenkeel.dev
  admissionReviewVersions: [v1]
  sideEffects: NoneOnDryRun
  rules:
  - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction]}
  # An eviction does not have the labels of its pod.
  matchConditions:
  - name: worker
    expression: request.name.matches('-exec-[0-9]+-[0-9]+$')
