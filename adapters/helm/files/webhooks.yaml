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
# With --cascade=foreground, the garbage collector would delete the workers of a Fleet that still drains.
- name: garbage-collection.evenkeel.dev
  admissionReviewVersions: [v1]
  sideEffects: None
  rules:
  - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  objectSelector:
    matchExpressions:
    - {key: evenkeel.dev/fleet, operator: Exists}
    - {key: evenkeel.dev/state, operator: In, values: [idle, busy, draining, unknown]}
  matchConditions:
  - name: garbage-collector
    expression: >-
      request.userInfo.username in ['system:serviceaccount:kube-system:generic-garbage-collector', 'system:kube-controller-manager'] &&
      has(request.options.preconditions) && !has(oldObject.metadata.deletionTimestamp)
